//! Works around what an overlay does differently from a disk.

use super::below;
use super::copies::set_attributes;
use rustix::fs::lgetxattr;
use std::os::unix::fs::lchown;
use std::path::Path;
use std::{fs, io};
use walkdir::WalkDir;

/// Marks a folder among the changes that adds to a folder of the machine.
const MERGED: &str = "user.overlay.origin";

/// Marks one that takes the place of the machine's.
const OPAQUE: &str = "user.overlay.opaque";

/// The name of a folder while it takes the contents of another.
const DRAFT: &str = ".aftermath-move";

fn has_mark(folder: &Path, mark: &str) -> bool {
    lgetxattr(folder, mark, &mut [0_u8; 256]).is_ok()
}

/// Copies a file or a folder of the machine into the layer, as any change to it would.
pub fn copy_up(path: &Path) -> io::Result<()> {
    lchown(path, None, None)
}

/// Whether the run has replaced a folder of the machine, which a copy of its changes would not show.
/// `machine` leads to the machine's own files.
pub fn has_replaced_folder(changes: &Path, machine: &Path) -> bool {
    let mut folders =
        WalkDir::new(changes).into_iter().flatten().filter(|it| it.file_type().is_dir());
    folders.any(|folder| {
        let path = folder.path().strip_prefix(changes).unwrap_or(folder.path());
        has_mark(folder.path(), OPAQUE) && below(machine, path).exists()
    })
}

/// Whether this is a folder of the machine, which an overlay in a user namespace refuses to rename, with
/// `EXDEV`. `changed` is its place among the changes.
pub fn is_immovable(folder: &Path, changed: &Path) -> bool {
    let is_folder = folder.symlink_metadata().is_ok_and(|it| it.is_dir());
    is_folder && (!changed.exists() || has_mark(changed, MERGED))
}

/// Puts a folder of the layer in the place of such a folder, with the same contents.
pub fn make_movable(folder: &Path) -> io::Result<()> {
    let draft = folder.with_file_name(DRAFT);
    // Only such a folder gives this error. A mount point, for one, must stay as it is.
    match fs::rename(folder, &draft) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
            move_by_entries(folder, &draft)?
        }
        Err(_) => return Ok(()),
        Ok(()) => {}
    }
    fs::rename(draft, folder)
}

fn move_by_entries(from: &Path, to: &Path) -> io::Result<()> {
    let about = fs::metadata(from)?;
    fs::create_dir(to)?;
    let mut entries = fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let target = to.join(entry.file_name());
        match fs::rename(entry.path(), &target) {
            Err(error)
                if error.kind() == io::ErrorKind::CrossesDevices && entry.file_type()?.is_dir() =>
            {
                move_by_entries(&entry.path(), &target)?;
            }
            moved => moved?,
        }
    }
    set_attributes(to, &about)?;
    fs::remove_dir(from)
}
