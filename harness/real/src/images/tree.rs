//! Paths within an unpacked image. Its links are absolute for its own root, and must never lead to
//! the files of the machine.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Component, Path, PathBuf};

/// The most links in one path, as on Linux.
const LINKS_MAX: usize = 40;

/// The path at which `path` ends if `root` is the root of the file system. It is relative to `root`,
/// has no link in it, and need not exist.
pub fn resolve(root: &Path, path: &Path) -> io::Result<PathBuf> {
    let mut resolved = PathBuf::new();
    let mut left = reversed_parts(path);
    let mut links = 0;
    while let Some(part) = left.pop() {
        if part == ".." {
            resolved.pop();
            continue;
        }
        let Ok(target) = fs::read_link(root.join(&resolved).join(&part)) else {
            resolved.push(part);
            continue;
        };
        links += 1;
        if links > LINKS_MAX {
            return Err(io::Error::other(format!("the links of {} form a loop", path.display())));
        }
        if target.is_absolute() {
            resolved.clear();
        }
        left.extend(reversed_parts(&target));
    }
    Ok(resolved)
}

/// The file of the machine that a program in the image finds at this path.
pub fn locate(root: &Path, path: impl AsRef<Path>) -> io::Result<PathBuf> {
    Ok(root.join(resolve(root, path.as_ref())?))
}

/// The path in the image of the first program with this name in the folders of `search_path`.
pub fn find_program(root: &Path, name: &str, search_path: &str) -> Option<PathBuf> {
    let mut candidates = search_path.split(':').map(|folder| Path::new(folder).join(name));
    candidates.find(|path| locate(root, path).is_ok_and(|file| file.is_file()))
}

fn reversed_parts(path: &Path) -> Vec<OsString> {
    let is_step = |part: &Component| matches!(part, Component::Normal(_) | Component::ParentDir);
    path.components().filter(is_step).rev().map(|part| part.as_os_str().to_owned()).collect()
}
