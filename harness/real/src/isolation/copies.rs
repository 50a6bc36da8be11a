//! Copies entries of the machine into a folder that mirrors it.
//!
//! In a user namespace, no overlay can have a folder with a mount below it, such as `/`. The cover
//! copies the entries of such a folder, and gives each subfolder an overlay of its own. It also copies
//! the foreign entries that the `survey` has found.

use super::below;
use nix::sys::stat::{Mode, SFlag, mknod};
use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};

/// A folder that mirrors a part of the machine.
pub struct Mirror {
    root: PathBuf,
    /// Its folders, each with the attributes that it gets once it is filled.
    folders: BTreeMap<PathBuf, Option<Metadata>>,
}

impl Mirror {
    pub fn new(root: PathBuf) -> Mirror {
        Mirror { root, folders: BTreeMap::new() }
    }

    /// Creates a folder of the machine, with those above it.
    pub fn add_folder(&mut self, path: &Path) -> io::Result<()> {
        if !self.folders.contains_key(path) {
            self.add_parent(path)?;
            fs::create_dir_all(below(&self.root, path))?;
            self.folders.insert(path.into(), path.metadata().ok());
        }
        Ok(())
    }

    fn add_parent(&mut self, path: &Path) -> io::Result<()> {
        path.parent().map_or(Ok(()), |parent| self.add_folder(parent))
    }

    /// Whether the mirror has anything in a folder.
    pub fn has_entries_in(&self, path: &Path) -> bool {
        fs::read_dir(below(&self.root, path)).is_ok_and(|mut entries| entries.next().is_some())
    }

    /// Copies an entry that is no folder. A socket or a pipe becomes one that leads nowhere.
    pub fn add_file(&mut self, path: &Path, about: &Metadata) -> io::Result<()> {
        self.add_parent(path)?;
        copy_entry(path, about, &below(&self.root, path))
    }

    /// Creates an empty file, on which something else can be mounted.
    pub fn add_mount_point(&mut self, path: &Path) -> io::Result<()> {
        self.add_parent(path)?;
        let copy = below(&self.root, path);
        if copy.symlink_metadata().is_ok() { Ok(()) } else { File::create(copy).map(drop) }
    }

    /// Gives the folders the modes and the dates that they have on the machine. A date of this run
    /// would differ in the next one.
    pub fn finish(self) -> io::Result<()> {
        for (path, about) in &self.folders {
            if let Some(about) = about {
                set_attributes(&below(&self.root, path), about)?;
            }
        }
        Ok(())
    }
}

/// Copies what a folder has into another, with the modes and the dates.
pub fn copy_contents(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    let mut entries = fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    // The order of creation decides the order in which a program lists them.
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let (about, copy) = (entry.metadata()?, to.join(entry.file_name()));
        if about.is_dir() {
            copy_contents(&entry.path(), &copy)?;
            set_attributes(&copy, &about)?;
        } else {
            copy_entry(&entry.path(), &about, &copy)?;
        }
    }
    Ok(())
}

/// Copies an entry that is no folder. Devices are left out.
pub fn copy_entry(from: &Path, about: &Metadata, to: &Path) -> io::Result<()> {
    let kind = about.file_type();
    if kind.is_file() {
        fs::copy(from, to)?;
        set_attributes(to, about)
    } else if kind.is_symlink() {
        symlink(fs::read_link(from)?, to)
    } else if kind.is_socket() || kind.is_fifo() {
        let kind = if kind.is_fifo() { SFlag::S_IFIFO } else { SFlag::S_IFSOCK };
        Ok(mknod(to, kind, Mode::from_bits_truncate(about.mode()), 0)?)
    } else {
        Ok(())
    }
}

/// Gives a file or a folder the mode and the date of another.
pub fn set_attributes(path: &Path, about: &Metadata) -> io::Result<()> {
    let file = File::open(path)?;
    file.set_modified(about.modified()?)?;
    file.set_permissions(about.permissions())
}
