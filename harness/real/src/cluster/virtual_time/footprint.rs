//! Writes down what a run uses of this machine: its variables, and the files that its programs name.

use crate::cluster::sandbox::{dependencies, environment, layout};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::finding::{Access, FILE_USES_FILE, FileUse, SURROUNDINGS_FILE, Surroundings};
use aftermath_core::image::{Volume, VolumeSource};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Paths at which a host has something of its own, besides [`layout::FRESH`].
const REPLACED: [&str; 5] = ["/dev", "/proc", "/sys", "/etc/hosts", "/etc/resolv.conf"];

pub struct Footprint {
    /// The folder of the archive; `None` if the files are listed as the dependencies of a sweep.
    folder: Option<PathBuf>,
    /// Whether the programs may have used further files.
    is_partial: bool,
    surroundings: Surroundings,
    /// The `private` folders of all roles.
    private: Vec<String>,
    /// For each node, the volumes of its image; `None` if it has no image.
    volumes: Vec<Option<Vec<Volume>>>,
    uses: BTreeSet<FileUse>,
}

impl Footprint {
    /// `None` unless the run is asked for its footprint.
    pub fn of(spec: &ClusterSpec) -> Option<Footprint> {
        let folder = spec.archiving.footprint.clone();
        if folder.is_none() && !Path::new(dependencies::LIST_FILES).exists() {
            return None;
        }
        let mut footprint = Footprint {
            folder,
            is_partial: false,
            surroundings: Surroundings {
                here: spec.folder.clone(),
                variables: environment::inherited(spec),
                kept: environment::kept_paths(spec),
            },
            private: spec.roles.iter().flat_map(|role| role.private.clone()).collect(),
            volumes: spec.nodes().map(|(_, role)| Some(role.unpacked()?.volumes.clone())).collect(),
            uses: BTreeSet::new(),
        };
        // aftermath itself reads the source of each bind mount.
        for volume in footprint.volumes.iter().flatten().flatten() {
            if let VolumeSource::Bind(source) = &volume.source {
                footprint
                    .uses
                    .insert(FileUse { path: spec.folder.join(source), access: Access::Read });
            }
        }
        Some(footprint)
    }

    /// Notes a path as a host has named it, unless the file is the host's own.
    pub fn add(&mut self, host: Option<usize>, path: PathBuf, access: Access) {
        if let Some(Some(volumes)) = host.and_then(|host| self.volumes.get(host)) {
            let path = source_of(&path, volumes).map(|source| self.surroundings.here.join(source));
            let path = path.filter(|path| path.to_str().is_some());
            return self.uses.extend(path.map(|path| FileUse { path, access }));
        }
        let path = match path.strip_prefix(layout::inside(layout::HERE)) {
            Ok(below_alias) => self.surroundings.here.join(below_alias),
            Err(_) if self.is_of_host(&path) => return,
            Err(_) => path,
        };
        // JSON has no form for other paths.
        if path.to_str().is_some() {
            self.uses.insert(FileUse { path, access });
        } else {
            self.is_partial = true;
        }
    }

    /// Notes the target of a new symbolic link. A path through that link looks like the host's own.
    pub fn add_link(&mut self, host: Option<usize>, target: PathBuf) {
        let is_in_image = matches!(host.and_then(|host| self.volumes.get(host)), Some(Some(_)));
        let is_of_machine =
            target.starts_with(layout::inside(layout::HERE)) || !self.is_of_host(&target);
        if self.folder.is_none() && is_of_machine && !is_in_image {
            self.is_partial |= !target.is_file();
            self.add(host, target, Access::Read);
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
        let Some(folder) = &self.folder else {
            if !self.is_partial {
                fs::write(dependencies::USED_FILES, serde_json::to_vec(&self.uses)?)?;
            }
            return Ok(());
        };
        fs::write(folder.join(SURROUNDINGS_FILE), serde_json::to_vec(&self.surroundings)?)?;
        let mut lines = Vec::new();
        for file_use in &self.uses {
            serde_json::to_writer(&mut lines, file_use)?;
            lines.push(b'\n');
        }
        let path = folder.join(FILE_USES_FILE);
        File::options().create(true).append(true).open(path)?.write_all(&lines)
    }
}

/// The file of the machine that a path in an image stands for, if it lies in a bind mount. The digest
/// of the image covers all others.
fn source_of(path: &Path, volumes: &[Volume]) -> Option<PathBuf> {
    let volume = volumes.iter().rfind(|volume| path.starts_with(&volume.target))?;
    let VolumeSource::Bind(source) = &volume.source else { return None };
    Some(Path::new(source).iter().chain(path.strip_prefix(&volume.target).ok()?).collect())
}
