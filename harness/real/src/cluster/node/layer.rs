//! What a node has written outside its own folders, where some faults of its disk do not reach: over its
//! image, or over the machine.

use crate::cluster::sandbox::layout;
use crate::isolation;
use aftermath_core::dependencies::is_bytecode;
use aftermath_core::image::{Unpacked, VolumeSource};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

/// Programs keep no data under these names, or in files with these endings. Stripe's SDK writes
/// `telemetry_id` at its first call.
const SCRATCH_NAMES: [&str; 3] = [".cache", "__pycache__", "telemetry_id"];
const SCRATCH_ENDINGS: [&str; 3] = ["lock", "pid", "pyc"];

const JAVA_COUNTERS: &str = "/tmp/hsperfdata_";

/// What counts as data in a place.
struct Rule {
    scratch_folders: &'static [&'static str],
    /// Whether empty files, links and the marks of removed files count.
    counts_names: bool,
    /// Whether a name such as `.cache` shows that a file is no data. Byte code never is.
    trusts_names: bool,
}

/// Programs touch empty files in their image to show that they are alive.
const IN_IMAGE: Rule = Rule {
    scratch_folders: &["/etc", "/run", "/var/cache", "/var/log", "/var/run"],
    counts_names: false,
    trusts_names: true,
};

const IN_MOUNT: Rule = Rule {
    scratch_folders: &["/run", "/var/cache", "/var/log", "/var/run"],
    counts_names: true,
    trusts_names: true,
};

/// A task may leave its result anywhere.
const ALL: Rule = Rule { scratch_folders: &[], counts_names: true, trusts_names: true };

/// A program or its data can be anywhere on the machine.
const ON_MACHINE: Rule = Rule { scratch_folders: &[], counts_names: true, trusts_names: false };

/// The size and the real date of each file that may be data, by its path in the image.
#[derive(Default)]
pub struct Written(BTreeMap<PathBuf, (u64, i64, i64)>);

impl Written {
    /// The files in all such places. Other nodes may have written those of a shared mount.
    pub fn by(node: &str, image: &Unpacked) -> Written {
        let mut written = Written::over_image(node);
        written.add_bind_mounts(image, &IN_MOUNT);
        for volume in &image.volumes {
            if let VolumeSource::Shared(name) = &volume.source {
                let folder = layout::outside(&layout::shared_volume(name));
                written.add(folder.as_ref(), volume.target.as_ref(), &IN_MOUNT);
            }
        }
        written
    }

    /// The files that any host has changed below the cover of the machine.
    pub fn over_machine() -> Written {
        let mut written = Written::default();
        let changes = isolation::changed(layout::outside(layout::COVER).as_ref(), Path::new("/"));
        written.add(&changes, Path::new("/"), &ON_MACHINE);
        written
    }

    pub fn over_image(node: &str) -> Written {
        let mut written = Written::default();
        written.add(&upper(node), Path::new("/"), &IN_IMAGE);
        written
    }

    pub fn anywhere_in_bind_mounts(image: &Unpacked) -> Written {
        let mut written = Written::default();
        written.add_bind_mounts(image, &ALL);
        written
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The files that are new, have changed or are gone.
    pub fn since<'a>(&'a self, earlier: &'a Written) -> impl Iterator<Item = &'a PathBuf> {
        let paths = self.0.keys().chain(earlier.0.keys());
        paths.filter(|path| self.0.get(*path) != earlier.0.get(*path))
    }

    /// A folder has a layer with its changes, and a single file is a copy.
    fn add_bind_mounts(&mut self, image: &Unpacked, rule: &Rule) {
        for volume in &image.volumes {
            if let VolumeSource::Bind(source) = &volume.source {
                let name = layout::bound(source);
                let copy = PathBuf::from(layout::outside(&name));
                let place = if copy.is_file() { copy } else { upper(&name) };
                self.add(&place, volume.target.as_ref(), rule);
            }
        }
    }

    fn add(&mut self, place: &Path, in_image: &Path, rule: &Rule) {
        let Ok(about) = place.symlink_metadata() else { return };
        if rule.is_scratch(in_image) || about.file_type().is_socket() {
            return;
        }
        if about.is_dir() {
            for entry in fs::read_dir(place).into_iter().flatten().flatten() {
                self.add(&entry.path(), &in_image.join(entry.file_name()), rule);
            }
        } else if rule.counts_names || (about.is_file() && about.len() > 0) {
            self.0.insert(in_image.into(), (about.len(), about.mtime(), about.mtime_nsec()));
        }
    }
}

impl Rule {
    fn is_scratch(&self, path: &Path) -> bool {
        if !self.trusts_names {
            return is_bytecode(path);
        }
        self.scratch_folders.iter().any(|folder| path.starts_with(folder))
            || path.to_string_lossy().starts_with(JAVA_COUNTERS)
            || path.iter().any(|part| SCRATCH_NAMES.iter().any(|name| part == *name))
            || path.extension().is_some_and(|end| SCRATCH_ENDINGS.iter().any(|it| end == *it))
    }
}

fn upper(layer: &str) -> PathBuf {
    Path::new(&layout::outside(&layout::layer(layer))).join(layout::UPPER)
}
