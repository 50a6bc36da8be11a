//! What a node from an image writes outside its own volumes. That survives a restart, as in Docker,
//! and no fault of the disk reaches it.

use crate::cluster::sandbox::layout;
use aftermath_core::image::{Unpacked, VolumeSource};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Programs keep no data in these folders, under these names, or in files with these endings. Stripe's
/// SDK writes `telemetry_id` at its first call.
const SCRATCH_FOLDERS: [&str; 5] = ["/etc", "/run", "/var/cache", "/var/log", "/var/run"];
const SCRATCH_NAMES: [&str; 3] = [".cache", "__pycache__", "telemetry_id"];
const SCRATCH_ENDINGS: [&str; 3] = ["lock", "pid", "pyc"];

/// The size and the real date of each file that may be data, by its path in the image.
#[derive(Default)]
pub struct Written(BTreeMap<PathBuf, (u64, i64, i64)>);

impl Written {
    /// The files in all such places. Other nodes may have written those of a shared mount.
    pub fn by(node: &str, image: &Unpacked) -> Written {
        let mut written = Written::over_image(node);
        written.0.extend(Written::in_bind_mounts(image).0);
        for volume in &image.volumes {
            if let VolumeSource::Shared(name) = &volume.source {
                let folder = layout::outside(&layout::shared_volume(name));
                written.add(folder.as_ref(), volume.target.as_ref());
            }
        }
        written
    }

    pub fn over_image(node: &str) -> Written {
        let mut written = Written::default();
        written.add(&upper(node), Path::new("/"));
        written
    }

    pub fn in_bind_mounts(image: &Unpacked) -> Written {
        let mut written = Written::default();
        for volume in &image.volumes {
            if let VolumeSource::Bind(source) = &volume.source {
                written.add(&upper(&layout::bound(source)), volume.target.as_ref());
            }
        }
        written
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The first file that is new or has changed.
    pub fn since(&self, earlier: &Written) -> Option<PathBuf> {
        let mut files = self.0.iter();
        files
            .find(|(path, state)| earlier.0.get(*path) != Some(state))
            .map(|(path, _)| path.clone())
    }

    fn add(&mut self, folder: &Path, in_image: &Path) {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = in_image.join(entry.file_name());
            match entry.metadata() {
                _ if is_scratch(&path) => {}
                Ok(about) if about.is_dir() => self.add(&entry.path(), &path),
                Ok(about) if about.is_file() && about.len() > 0 => {
                    self.0.insert(path, (about.len(), about.mtime(), about.mtime_nsec()));
                }
                _ => {}
            }
        }
    }
}

fn upper(layer: &str) -> PathBuf {
    Path::new(&layout::outside(&layout::layer(layer))).join(layout::UPPER)
}

fn is_scratch(path: &Path) -> bool {
    SCRATCH_FOLDERS.iter().any(|folder| path.starts_with(folder))
        || path.iter().any(|part| SCRATCH_NAMES.iter().any(|name| part == *name))
        || path.extension().is_some_and(|ending| SCRATCH_ENDINGS.iter().any(|it| ending == *it))
}
