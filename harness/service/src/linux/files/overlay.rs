//! The real machine's files below a simulated disk.
//!
//! A path that the disk has never known is read from the real machine. Before it is changed, it is
//! copied to the disk, as if it had been part of the machine's image.

use crate::disk::{At, Disk, Entry, Handle, Kind, Target};
use aftermath_interpose::unsimulated;
use std::fs;
use std::io::Result;
use std::os::unix::fs::{DirEntryExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The real file behind a target, if the disk has never known that path.
pub(super) fn real_path(disk: &Disk, target: Target) -> Option<PathBuf> {
    match target {
        Target::Handle(_) => None,
        Target::Link(_) if disk.stat(target).is_ok() => None,
        Target::Path(at) | Target::Link(at) => behind(at, &disk.unknown(at)?),
    }
}

/// The real file behind `absolute`, which `at` leads to. The simulated root is the working
/// directory, so it stands for both the real root and the real working directory.
fn behind(at: At, absolute: &Path) -> Option<PathBuf> {
    let is_relative = at.dir.is_none() && at.path.is_relative();
    let relative = absolute.strip_prefix("/").unwrap_or(absolute);
    let first = if is_relative { at.path } else { absolute };
    let found = unsimulated(|| {
        [first, relative].into_iter().find(|path| fs::symlink_metadata(path).is_ok())
    })?;
    // A final slash asks for a directory, and is not part of `absolute`.
    let has_slash = at.path.as_os_str().as_encoded_bytes().ends_with(b"/");
    Some(if has_slash { found.join("") } else { found.to_path_buf() })
}

/// Copies a real file or directory to the disk. If there is none, imports the real directory in
/// which it would be created.
pub(super) fn import(disk: &Disk, at: At) -> Result<()> {
    let Some(absolute) = disk.unknown(at) else { return Ok(()) };
    if let Some(real) = behind(at, &absolute) {
        return unsimulated(|| match fs::metadata(&real) {
            Ok(found) if found.is_dir() => disk.import_dir(&absolute),
            Ok(found) if found.is_file() => {
                disk.import_file(&absolute, &fs::read(&real)?, found.permissions().mode() & 0o7777)
            }
            // A socket, a FIFO or a dangling link keeps only its name.
            _ => disk.import_file(&absolute, &[], 0o644),
        });
    }
    let (Some(path), Some(parent)) = (at.path.parent(), absolute.parent()) else { return Ok(()) };
    match behind(At { path, ..at }, parent) {
        Some(real) if unsimulated(|| real.is_dir()) => disk.import_dir(parent),
        _ => Ok(()),
    }
}

/// The entries that a directory has only on the real machine. The root has none: a service that
/// lists its working directory finds only its own files.
pub(super) fn real_entries(disk: &Disk, dir: Handle) -> Result<Vec<Entry>> {
    let path = disk.path(dir)?;
    let real = path.parent().and_then(|_| behind(At::from(&path), &path));
    let Some(real) = real else { return Ok(Vec::new()) };
    unsimulated(|| {
        let mut entries = Vec::new();
        for entry in fs::read_dir(real).into_iter().flatten() {
            let entry = entry?;
            let name = entry.file_name();
            let at = At { dir: Some(dir), path: Path::new(&name) };
            if disk.unknown(at).is_none() || disk.stat(Target::Link(at)).is_ok() {
                continue;
            }
            let kind = match entry.file_type() {
                Ok(kind) if kind.is_dir() => Kind::Directory,
                Ok(kind) if kind.is_symlink() => Kind::Symlink,
                _ => Kind::File,
            };
            entries.push(Entry { name, inode: entry.ino(), kind });
        }
        Ok(entries)
    })
}
