//! Applies the layers of an image to one folder. Nobody has checked the archive, so each path is
//! resolved within that folder, and no link is followed when a file is written.
//!
//! All files belong to the user, who may read and change them. Devices and pipes are left out.

#![allow(clippy::disallowed_types, reason = "these dates are those of files, and reach no record")]

use super::tree;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use tar::{Archive, Entry, EntryType};

/// A file with this prefix removes the file of the earlier layers that has the rest as its name.
const WHITEOUT: &str = ".wh.";
/// A file of this name removes all that earlier layers have in its folder.
const OPAQUE: &str = ".wh..wh..opq";

/// Owners are kept only for folders that may be volumes, and not for each package of a program.
const OWNED_DEPTH_MAX: usize = 6;

/// The most that an image may have when it is unpacked.
#[derive(Clone, Copy)]
pub struct Limits {
    pub bytes: u64,
    pub files: u64,
}

impl Limits {
    pub const USUAL: Limits = Limits { bytes: 20_000_000_000, files: 2_000_000 };

    pub fn exceeded(self) -> io::Error {
        io::Error::other(format!(
            "it has more than {} GB or {} files, which is the limit; use a smaller image",
            self.bytes as f64 / 1e9,
            self.files
        ))
    }
}

pub struct Unpacker<'a> {
    root: &'a Path,
    limits: Limits,
    bytes: u64,
    files: u64,
    /// The user and the group of each folder that does not belong to root.
    pub owners: BTreeMap<String, (u32, u32)>,
    /// What the present layer has written, with all parents. Its own whiteouts spare that.
    written: BTreeSet<PathBuf>,
}

impl<'a> Unpacker<'a> {
    pub fn new(root: &'a Path, limits: Limits) -> Unpacker<'a> {
        let (owners, written) = Default::default();
        Unpacker { root, limits, bytes: 0, files: 0, owners, written }
    }

    /// Applies one layer, which is a tar archive without compression.
    pub fn apply(&mut self, layer: &mut dyn Read) -> io::Result<()> {
        self.written.clear();
        // Docker accepts a layer that ends right after its last file. Its checksum shows any other cut.
        let padded: &mut dyn Read = &mut layer.chain(&[0; 1024][..]);
        for entry in Archive::new(padded).entries()? {
            let mut entry = entry?;
            let path = entry.path()?.into_owned();
            self.files += 1;
            self.bytes = self.bytes.saturating_add(entry.size());
            if self.bytes > self.limits.bytes || self.files > self.limits.files {
                return Err(self.limits.exceeded());
            }
            self.add(&path, &mut entry).map_err(|error| {
                io::Error::other(format!("cannot unpack {}: {error}", path.display()))
            })?;
        }
        Ok(())
    }

    fn add(&mut self, path: &Path, entry: &mut Entry<&mut dyn Read>) -> io::Result<()> {
        let Some(place) = self.place(path)? else { return Ok(()) };
        let folder = place.parent().expect("it has a name");
        let name = place.file_name().expect("it has a name").to_string_lossy();
        if name == OPAQUE {
            return self.remove_earlier_within(folder);
        }
        if let Some(removed) = name.strip_prefix(WHITEOUT) {
            if ["", ".", ".."].contains(&removed) {
                return Err(io::Error::other("this whiteout names no file"));
            }
            return self.remove_earlier(&folder.join(removed));
        }
        fs::create_dir_all(self.root.join(folder))?;
        self.written.extend(place.ancestors().map(Path::to_path_buf));
        let target = self.root.join(&place);
        match entry.header().entry_type() {
            EntryType::Directory => self.add_folder(&place, entry.header()),
            EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                remove(&target)?;
                add_file(&target, entry)
            }
            EntryType::Symlink => {
                remove(&target)?;
                symlink(entry.link_name()?.unwrap_or_default(), &target)
            }
            EntryType::Link => {
                let original = self.place(&entry.link_name()?.unwrap_or_default())?;
                remove(&target)?;
                fs::hard_link(self.root.join(original.unwrap_or_default()), &target)
            }
            _ => Ok(()),
        }
    }

    /// Where a path of the archive lies in the root; `None` for the root itself. A link at its end is
    /// not followed.
    fn place(&self, path: &Path) -> io::Result<Option<PathBuf>> {
        if path.components().any(|part| part == Component::ParentDir) {
            return Err(io::Error::other("its path leads out of the image"));
        }
        let Some((folder, name)) = path.parent().zip(path.file_name()) else { return Ok(None) };
        Ok(Some(tree::resolve(self.root, folder)?.join(name)))
    }

    fn add_folder(&mut self, place: &Path, header: &tar::Header) -> io::Result<()> {
        let target = self.root.join(place);
        if !is_folder(&target) {
            remove(&target)?;
            fs::create_dir(&target)?;
        }
        let id = |id: io::Result<u64>| id.ok().and_then(|id| id.try_into().ok()).unwrap_or(0);
        let name = format!("/{}", place.display());
        self.owners.remove(&name);
        if id(header.uid()) != 0 && place.iter().count() <= OWNED_DEPTH_MAX {
            self.owners.insert(name, (id(header.uid()), id(header.gid())));
        }
        fs::set_permissions(target, Permissions::from_mode(header.mode()? & 0o1777 | 0o700))
    }

    fn remove_earlier(&self, place: &Path) -> io::Result<()> {
        if self.written.contains(place) {
            self.remove_earlier_within(place)
        } else {
            remove(&self.root.join(place))
        }
    }

    fn remove_earlier_within(&self, folder: &Path) -> io::Result<()> {
        if is_folder(&self.root.join(folder)) {
            for entry in fs::read_dir(self.root.join(folder))? {
                self.remove_earlier(&folder.join(entry?.file_name()))?;
            }
        }
        Ok(())
    }
}

/// The file keeps its date, by which Python tells whether its byte code is current.
fn add_file(target: &Path, entry: &mut Entry<&mut dyn Read>) -> io::Result<()> {
    let mut file = File::create_new(target)?;
    io::copy(entry, &mut file)?;
    file.set_permissions(Permissions::from_mode(entry.header().mode()? & 0o777 | 0o600))?;
    let since_1970 = Duration::from_secs(entry.header().mtime().unwrap_or(0));
    file.set_modified(UNIX_EPOCH.checked_add(since_1970).unwrap_or(UNIX_EPOCH))
}

fn is_folder(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|about| about.is_dir())
}

fn remove(path: &Path) -> io::Result<()> {
    match if is_folder(path) { fs::remove_dir_all(path) } else { fs::remove_file(path) } {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(())
        }
        removed => removed,
    }
}
