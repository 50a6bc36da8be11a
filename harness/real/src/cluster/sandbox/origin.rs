//! Makes the paths of another machine exist in the sandbox, for the replay of an archive.
//!
//! The sender's scenario may have been in /root/work, which the receiver can neither create nor
//! read. So the deepest folder on the way that does exist is *covered*: a folder in memory with the
//! same entries is mounted over it, and the rest of the path is created there. No file of the
//! machine changes. All this happens before the simulator starts, so it is no part of the run.

use super::layout;
use crate::os::mounts::{Saved, bind, change, mount_memory, move_mount, move_to_root};
use aftermath_core::finding::{Graft, Origin};
use nix::mount::MsFlags;
use rustix::fs::{Access, access};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};

/// The place in the folder of the run at which a cover is filled.
const DRAFT: &str = "cover";

/// What is put at a path.
enum Placed {
    Local(Saved),
    Link(PathBuf),
    /// Any folder, which is created if there is none.
    Folder,
}

/// Changes the mounts of the calling process, which must have a mount namespace of its own.
/// `output` is a folder that the run writes to.
pub fn present(origin: &Origin, output: Option<&Path>) -> io::Result<()> {
    let run_folder = std::env::current_dir()?;
    // A cover can hide any path, so all sources are opened first.
    let mut placements = BTreeMap::new();
    for kept in &origin.surroundings.kept {
        placements.insert(kept.clone(), Saved::open(kept).map_or(Placed::Folder, Placed::Local));
    }
    let program = std::env::current_exe().ok().filter(|program| program.exists());
    for needed in [Some(&*run_folder), program.as_deref(), output].into_iter().flatten() {
        placements.insert(needed.to_path_buf(), Placed::Local(Saved::open(needed)?));
    }
    for (path, graft) in &origin.grafts {
        let placed = match graft {
            Graft::Local(source) => Placed::Local(Saved::open(source)?),
            Graft::Link(target) => Placed::Link(target.clone()),
        };
        placements.insert(path.clone(), placed);
    }

    fs::create_dir(DRAFT)?;
    // Hosts see nothing else of these folders, and each entry of a cover costs a mount.
    for fresh in layout::FRESH {
        if placements.keys().any(|path| path.starts_with(fresh)) {
            mount_memory(fresh)?;
        }
    }
    // The order of paths puts a folder before its contents.
    for (path, placed) in &placements {
        place(path, placed)?;
    }
    if let Some(home) = origin.surroundings.variables.get("HOME").map(Path::new) {
        make_writable_home(home)?;
    }
    std::env::set_current_dir(run_folder)
}

/// Programs keep caches in `$HOME`, and the receiver may not write to the sender's.
fn make_writable_home(home: &Path) -> io::Result<()> {
    if !home.is_absolute() || access(home, Access::WRITE_OK).is_ok() {
        return Ok(());
    }
    if home.is_dir() { cover(home, None) } else { place(home, &Placed::Folder) }
}

fn place(path: &Path, placed: &Placed) -> io::Result<()> {
    match placed {
        Placed::Folder if path.is_dir() => Ok(()),
        Placed::Folder => make_room(path).and_then(|()| fs::create_dir(path)),
        Placed::Link(target) => make_room(path).and_then(|()| symlink(target, path)),
        Placed::Local(source) => {
            let wanted = fs::metadata(source.path())?;
            match fs::metadata(path) {
                Ok(found) if (found.dev(), found.ino()) == (wanted.dev(), wanted.ino()) => Ok(()),
                // A mount on a link would replace the link's target.
                Ok(found) if found.is_dir() == wanted.is_dir() && !path.is_symlink() => {
                    bind(source.path(), path)
                }
                _ => make_room(path).and_then(|()| source.restore(path)),
            }
        }
    }
}

/// Leaves nothing at a path, and makes its parent a folder in memory.
fn make_room(path: &Path) -> io::Result<()> {
    let mut child = path;
    for folder in path.ancestors().skip(1) {
        if folder.is_dir() {
            cover(folder, child.file_name())?;
            break;
        }
        child = folder;
    }
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Mounts a folder in memory over `folder`, with those of its entries that this user can reach.
fn cover(folder: &Path, left_out: Option<&OsStr>) -> io::Result<()> {
    let draft = Path::new(DRAFT);
    mount_memory(DRAFT)?;
    // An entry may contain the draft, which must not be copied into itself.
    change(draft, MsFlags::MS_UNBINDABLE)?;
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name();
        if Some(&*name) == left_out {
            continue;
        }
        if let Ok(target) = fs::read_link(entry.path()) {
            symlink(target, draft.join(name))?;
        } else if let Ok(source) = Saved::open(entry.path()) {
            source.restore(&draft.join(name))?;
        }
    }
    change(draft, MsFlags::MS_PRIVATE)?;
    if folder == Path::new("/") { move_to_root(draft) } else { move_mount(draft, folder) }
}
