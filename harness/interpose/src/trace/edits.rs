//! The calls that are about to change a file by its name. Every other change goes through a descriptor
//! that one of them has opened.

#![allow(non_upper_case_globals)]

use super::arch::calls::*;
use super::tracee::Tracee;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;

/// The calls that change the entries of a folder.
#[rustfmt::skip]
pub(super) const OF_NAMES: [c_long; 12] = [
    SYS_unlink, SYS_unlinkat, SYS_rmdir, SYS_mkdir, SYS_mkdirat, SYS_link, SYS_linkat, SYS_symlink,
    SYS_symlinkat, SYS_rename, SYS_renameat, SYS_renameat2,
];

/// The flags with which opening a file may change it.
pub(super) const WRITE_FLAGS: c_int = O_ACCMODE | O_CREAT | O_TRUNC;

/// A path is read in pieces that end at multiples of this, so that none reaches into a page that is
/// not mapped.
const PIECE: u64 = 256;

/// What a call will do if it succeeds. Its paths are absolute, as the calling thread sees them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Edit {
    /// It opens a file for writing, or truncates it. A symbolic link is followed.
    Contents { path: PathBuf, is_append: bool },
    /// It removes a name, or adds one for an existing file or a symbolic link.
    Name(PathBuf),
    /// It creates a folder.
    NewFolder(PathBuf),
    /// It renames a file or a folder.
    Move { from: PathBuf, to: PathBuf },
}

impl Edit {
    /// Looks at a call that the kernel has yet to make. A path that cannot be read gives no edit,
    /// because the call fails too.
    pub fn enter(tracee: Tracee, number: c_long, args: [u64; 6]) -> Vec<Edit> {
        let by_name = |index: usize| path_at(tracee, AT_FDCWD, args[index]);
        let in_folder = |index: usize| path_at(tracee, args[index - 1] as c_int, args[index]);
        let opened = |flags: c_int, path: &dyn Fn() -> Option<PathBuf>| {
            // With `O_TMPFILE`, the path is that of a folder, and the file gets its name from a link.
            if flags & WRITE_FLAGS == 0 || flags & O_PATH != 0 || flags & O_TMPFILE == O_TMPFILE {
                return None;
            }
            Some(Edit::Contents { path: path()?, is_append: flags & O_APPEND != 0 })
        };
        let moved =
            |from: Option<PathBuf>, to: Option<PathBuf>| Some(Edit::Move { from: from?, to: to? });
        let linked =
            |paths: [Option<PathBuf>; 2]| paths.into_iter().flatten().map(Edit::Name).collect();
        Vec::from_iter(match number {
            SYS_open => opened(args[1] as c_int, &|| by_name(0)),
            SYS_openat => opened(args[2] as c_int, &|| in_folder(1)),
            SYS_openat2 => {
                let how = tracee.read::<1>(args[2]).ok();
                how.and_then(|[flags]| opened(flags as c_int, &|| in_folder(1)))
            }
            SYS_creat | SYS_truncate => opened(O_WRONLY, &|| by_name(0)),
            SYS_unlink | SYS_rmdir => by_name(0).map(Edit::Name),
            SYS_unlinkat => in_folder(1).map(Edit::Name),
            SYS_symlink => by_name(1).map(Edit::Name),
            SYS_symlinkat => in_folder(2).map(Edit::Name),
            SYS_link => return linked([by_name(0), by_name(1)]),
            SYS_linkat => return linked([in_folder(1), in_folder(3)]),
            SYS_mkdir => by_name(0).map(Edit::NewFolder),
            SYS_mkdirat => in_folder(1).map(Edit::NewFolder),
            SYS_rename => moved(by_name(0), by_name(1)),
            SYS_renameat | SYS_renameat2 => moved(in_folder(1), in_folder(3)),
            _ => None,
        })
    }
}

/// The path of an open file, as its thread sees it. A file that has no name any more has none.
pub fn path_of(tracee: Tracee, fd: c_int) -> Option<PathBuf> {
    let link = if fd == AT_FDCWD { "cwd".to_string() } else { format!("fd/{fd}") };
    let path = std::fs::read_link(tracee.file(&link)).ok()?;
    (!path.to_string_lossy().ends_with(" (deleted)")).then_some(path)
}

/// The absolute form of the path at an address, which may be relative to the folder `dirfd`.
pub fn path_at(tracee: Tracee, dirfd: c_int, address: u64) -> Option<PathBuf> {
    let path = read_path(tracee, address).ok()?;
    if path.is_absolute() { Some(path) } else { Some(path_of(tracee, dirfd)?.join(path)) }
}

/// The path at an address of a thread, as it stands there.
pub(super) fn read_path(tracee: Tracee, mut address: u64) -> std::io::Result<PathBuf> {
    let mut bytes = Vec::new();
    while !bytes.contains(&0) && bytes.len() < PATH_MAX as usize {
        let mut piece = vec![0; (PIECE - address % PIECE) as usize];
        tracee.read_bytes(address, &mut piece)?;
        address += piece.len() as u64;
        bytes.extend(piece);
    }
    bytes.truncate(bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len()));
    Ok(OsString::from_vec(bytes).into())
}
