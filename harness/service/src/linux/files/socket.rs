//! The files that name Unix sockets. Such a file outlives its socket.

use super::{change, fail, here, imported, overlay};
use crate::disk::{Kind, Target};
use aftermath_interpose::files::At;
use aftermath_interpose::unsimulated;
use std::io::{ErrorKind, Result};
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

/// Creates the file for `bind`, and returns its inode.
pub fn create(path: &Path) -> Result<u64> {
    let what = || format!("bind {}", Path::new("/").join(path).display());
    match change(|disk| disk.create_socket(imported(disk, At { dir: None, path })?), what) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => fail(libc::EADDRINUSE),
        result => result,
    }
}

/// The inode of the socket at this path; `None` if it is a socket of the real machine.
pub fn find(path: &Path) -> Result<Option<u64>> {
    let process = here()?;
    let target = Target::Path(path.into());
    if let Some(real) = overlay::real_path(process.disk(), target) {
        let is_socket = unsimulated(|| real.metadata())?.file_type().is_socket();
        return if is_socket { Ok(None) } else { fail(libc::ECONNREFUSED) };
    }
    let found = process.disk().stat(target)?;
    if found.kind == Kind::Socket { Ok(Some(found.inode)) } else { fail(libc::ECONNREFUSED) }
}
