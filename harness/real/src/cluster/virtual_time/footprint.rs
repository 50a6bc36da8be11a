//! Writes down what a run uses of this machine: its variables, and the files that its programs name.

use crate::cluster::sandbox::images::source_of;
use crate::cluster::sandbox::{environment, layout, listing, snapshot};
use crate::isolation::{Place, Places};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::dependencies::{FileListing, MachineChange};
use aftermath_core::finding::{Access, FILE_USES_FILE, FileUse, SURROUNDINGS_FILE, Surroundings};
use aftermath_core::image::{Volume, VolumeSource};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Paths at which a host has something of its own, besides [`layout::FRESH`].
const REPLACED: [&str; 5] = ["/dev", "/proc", "/sys", "/etc/hosts", "/etc/resolv.conf"];

pub struct Footprint {
    /// The folder of the archive; `None` if the files are listed as the dependencies of a sweep.
    folder: Option<PathBuf>,
    surroundings: Surroundings,
    places: Places,
    /// The `private` folders of all roles.
    private: Vec<String>,
    /// For each node, the volumes of its image; `None` if it has no image.
    volumes: Vec<Option<Vec<Volume>>>,
    /// The numbers of the nodes that are tasks.
    tasks: BTreeSet<usize>,
    listing: FileListing,
    /// What has been added. Programs repeat most paths, and bytes compare much faster than paths.
    seen: BTreeSet<(Option<usize>, Access, OsString)>,
}

impl Footprint {
    /// `None` unless the run is asked for its footprint.
    pub fn of(spec: &ClusterSpec, places: &Places) -> Option<Footprint> {
        let folder = spec.archiving.footprint.clone();
        if folder.is_none() && !Path::new(listing::LIST_FILES).exists() {
            return None;
        }
        let tasks = spec.nodes().enumerate().filter(|(_, (_, role))| role.is_once);
        let mut footprint = Footprint {
            folder,
            places: places.clone(),
            surroundings: Surroundings {
                here: spec.folder.clone(),
                variables: environment::inherited(spec),
                kept: environment::kept_paths(spec),
            },
            private: spec.roles.iter().flat_map(|role| role.private.clone()).collect(),
            volumes: spec.nodes().map(|(_, role)| Some(role.unpacked()?.volumes.clone())).collect(),
            tasks: tasks.map(|(node, _)| node).collect(),
            listing: FileListing::default(),
            seen: BTreeSet::new(),
        };
        // aftermath itself reads the source of each bind mount.
        for volume in footprint.volumes.iter().flatten().flatten() {
            if let VolumeSource::Bind(source) = &volume.source {
                footprint
                    .listing
                    .uses
                    .push(FileUse { path: spec.folder.join(source), access: Access::Read });
            }
        }
        Some(footprint)
    }

    /// Notes a path as a host has named it, unless the file is the host's own.
    pub fn add(&mut self, host: Option<usize>, path: PathBuf, access: Access) {
        if !self.seen.insert((host, access, path.clone().into())) {
            return;
        }
        let path = match self.volumes_of(host) {
            Some(volumes) => {
                source_of(&path, volumes).map(|source| self.surroundings.here.join(source))
            }
            None => self.on_machine(path),
        };
        match path {
            Some(path) if path.to_str().is_some() => {
                self.listing.uses.push(FileUse { path, access });
            }
            // JSON has no form for other paths.
            Some(_) => self.listing.is_partial = true,
            None => {}
        }
    }

    /// Notes a file that a host changes, if that reaches the machine. A node from an image changes only
    /// copies.
    pub fn add_change(&mut self, host: Option<usize>, path: PathBuf, change: MachineChange) {
        if !self.places.passed.is_empty()
            && self.volumes_of(host).is_none()
            && let Some(path) = self.on_machine(path)
            && let Place::Passed(path) = self.places.find(Path::new("/"), &path, true)
        {
            self.listing.add_change(&path, change);
        }
    }

    pub fn add_given_date(&mut self, host: usize) {
        self.listing.has_uncopied_result |= self.tasks.contains(&host);
    }

    /// Looks for statements of a task whose effect a restart of the database would change.
    pub fn add_sent_bytes(&mut self, host: usize, bytes: &[u8]) {
        self.listing.has_uncopied_result |= self.tasks.contains(&host)
            && !snapshot::survives_restart(&String::from_utf8_lossy(bytes));
    }

    fn volumes_of(&self, host: Option<usize>) -> Option<&[Volume]> {
        self.volumes.get(host?)?.as_deref()
    }

    fn on_machine(&self, path: PathBuf) -> Option<PathBuf> {
        match path.strip_prefix(layout::inside(layout::HERE)) {
            Ok(below_alias) => Some(self.surroundings.here.join(below_alias)),
            Err(_) => (!self.is_of_host(&path)).then_some(path),
        }
    }

    /// Notes the target of a new symbolic link. A path through that link looks like the host's own.
    pub fn add_link(&mut self, host: Option<usize>, target: PathBuf) {
        let is_in_image = self.volumes_of(host).is_some();
        let is_of_machine =
            target.starts_with(layout::inside(layout::HERE)) || !self.is_of_host(&target);
        if is_of_machine && !is_in_image {
            self.listing.is_partial |= !target.is_file();
            if self.folder.is_none() {
                self.add(host, target, Access::Read);
            }
        }
    }

    fn is_of_host(&self, path: &Path) -> bool {
        if self.private.iter().any(|folder| path.starts_with(folder)) {
            return true;
        }
        let is_kept = self.surroundings.kept.iter().any(|kept| path.starts_with(kept));
        !is_kept && REPLACED.iter().chain(&layout::FRESH).any(|own| path.starts_with(own))
    }

    /// The files are added to those of earlier runs, such as the one that has prepared the data.
    pub fn write(&self) -> io::Result<()> {
        fs::write(listing::USED_FILES, serde_json::to_vec(&self.listing)?)?;
        let Some(folder) = &self.folder else { return Ok(()) };
        fs::write(folder.join(SURROUNDINGS_FILE), serde_json::to_vec(&self.surroundings)?)?;
        let mut lines = Vec::new();
        for file_use in BTreeSet::from_iter(&self.listing.uses) {
            serde_json::to_writer(&mut lines, file_use)?;
            lines.push(b'\n');
        }
        let path = folder.join(FILE_USES_FILE);
        File::options().create(true).append(true).open(path)?.write_all(&lines)
    }
}
