//! The disk of a node, from the controller: its folders, and what faults do to them.

use super::layer::Written;
use crate::cluster::host::syncs::open_disk;
use crate::cluster::sandbox::layout;
use crate::disk::{self, Durable, Layer, Model, Remains, Unsynced};
use crate::error::{Error, Result};
use crate::os::guard::empty_folder;
use crate::os::mounts;
use aftermath_core::seed::Draw;
use nix::sys::statvfs::statvfs;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A folder that is not full may take this much of the memory, as by default.
const UNLIMITED: &str = "50%";

/// A server may write between measuring and resizing, so that is tried so often.
const RESIZES_MAX: u32 = 1_000;

/// The most files that an error lists.
const LISTED_MAX: usize = 8;

/// How a file is damaged.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Damage {
    /// This many bytes change.
    Corrupt { bytes: u64 },
    /// This many bytes are cut off the end.
    Truncate { bytes: u64 },
}

pub struct Disk {
    node: String,
    roots: [String; 2],
    store: String,
    /// The folder that holds the node's /tmp and /dev/shm.
    memory: PathBuf,
    /// The folder with what the node has written over its image, if it has one.
    layer: PathBuf,
    /// What it had written outside its own folders when the load began.
    pub layer_before_load: Written,
    /// The number of its changes until then that no fault can undo.
    pub unreached_before_load: usize,
    /// Whether it can lose power, so that durable copies are kept.
    pub has_copies: bool,
    /// The number of faults that keep it full.
    fillings: u32,
}

impl Disk {
    /// A disk that can fill up lies in memory, where its size can be set.
    pub fn new(node: &str, has_copies: bool, can_fill: bool) -> io::Result<Disk> {
        let roots = layout::disk(node).map(|folder| layout::outside(&folder));
        let store = layout::outside(&layout::durable(node));
        roots.iter().chain([&store]).try_for_each(fs::create_dir_all)?;
        roots.iter().filter(|_| can_fill).try_for_each(mounts::mount_memory)?;
        let memory = layout::outside(&layout::memory(node)).into();
        let layer = layout::outside(&layout::layer(node)).into();
        let layer_before_load = Written::default();
        Ok(Disk {
            node: node.to_string(),
            roots,
            store,
            memory,
            layer,
            layer_before_load,
            unreached_before_load: 0,
            has_copies,
            fillings: 0,
        })
    }

    /// A script may have replaced a folder with a link, whose target a fault must not touch.
    fn roots(&self) -> Result<&[String; 2]> {
        let is_folder = |path: &String| fs::symlink_metadata(path).is_ok_and(|it| it.is_dir());
        if self.roots.iter().chain([&self.store]).all(is_folder) {
            return Ok(&self.roots);
        }
        Err(Error::Setup(
            "a script has removed $DIR or replaced it with a link, which faults do not follow; keep \
             the data in $DIR itself, or list its folder in `private`".into(),
        ))
    }

    fn durable(&self) -> Result<Durable> {
        self.roots()?;
        Ok(open_disk(&self.node, layout::outside)?)
    }

    /// Its part of the layer over the machine; `None` if the run does not follow who writes there.
    pub fn part_of_layer(&self) -> io::Result<Option<Layer>> {
        Layer::open(layout::outside(layout::COVER).as_ref(), &self.node)
    }

    /// Makes everything durable. The node must be down.
    pub fn flush(&self) -> Result<()> {
        if self.has_copies {
            self.durable()?.flush()?;
        }
        Ok(())
    }

    /// Takes what was not synced and is not among the `remains`. The node must be down.
    pub fn lose_power(&self, model: Model, remains: Remains, draw: &mut Draw) -> Result<Unsynced> {
        self.with_room(|| Ok(disk::lose_power(&mut self.durable()?, model, remains, draw)?))
    }

    /// The files with data in the node's /tmp and /dev/shm that it has synced since it last lost
    /// power. The node must be down.
    pub fn synced_in_memory(&self) -> Result<Vec<PathBuf>> {
        let mut synced = Vec::new();
        if self.memory.is_dir() {
            let durable = self.durable()?;
            for file in disk::data_files(&self.memory, "*")? {
                if durable.was_synced_in_memory(&fs::metadata(self.memory.join(&file))?) {
                    synced.push(Path::new("/").join(file));
                }
            }
        }
        Ok(synced)
    }

    /// Empties it. Returns whether there were any files, and one that stays because another host writes
    /// it too.
    pub fn wipe(&self) -> Result<(bool, Option<PathBuf>)> {
        let had_files =
            !self.files("*")?.is_empty() || fs::read_dir(&self.roots[0])?.next().is_some();
        for folder in self.roots()?.iter().chain([&self.store]) {
            empty_folder(folder.as_ref())?;
        }
        if self.layer.exists() {
            empty_folder(&self.layer)?;
        }
        let wiped = self.part_of_layer()?.map(|layer| layer.wipe(layout::UNCOVERED.as_ref()));
        let (had_changes, shared) = wiped.transpose()?.unwrap_or_default();
        self.flush().map(|()| (had_files || had_changes, shared))
    }

    /// Starts or heals a fault that keeps it full.
    pub fn fill(&mut self, is_on: bool) -> Result<()> {
        self.fillings = if is_on { self.fillings + 1 } else { self.fillings - 1 };
        self.resize(self.fillings > 0)
    }

    fn resize(&self, is_full: bool) -> Result<()> {
        let resize = |root: &str| {
            let about = statvfs(root)?;
            let used =
                (about.blocks() - about.blocks_free()) as u128 * about.fragment_size() as u128;
            // A size of 0 is no limit.
            let size = if is_full { used.max(1).to_string() } else { UNLIMITED.to_string() };
            mounts::resize_memory(root, &size)
        };
        for root in self.roots()? {
            (1..RESIZES_MAX).fold(resize(root), |done, _| done.or_else(|_| resize(root)))?;
        }
        Ok(())
    }

    fn with_room<T>(&self, work: impl FnOnce() -> Result<T>) -> Result<T> {
        if self.fillings == 0 {
            return work();
        }
        let done = self.resize(false).and_then(|()| work())?;
        self.resize(true).map(|()| done)
    }

    /// The files with data that match, each with its name for the node.
    fn files(&self, pattern: &str) -> Result<Vec<(PathBuf, String)>> {
        let mut files = Vec::new();
        for (root, start) in self.roots()?.iter().zip(["", "/"]) {
            let found = disk::data_files(root.as_ref(), pattern)?.into_iter();
            files.extend(found.map(|file| {
                (PathBuf::from(root).join(&file), format!("{start}{}", file.display()))
            }));
        }
        if let Some(layer) = self.part_of_layer()? {
            for file in disk::data_files(&layer.root(), pattern)? {
                if layer.owns(&Path::new("/").join(&file)) {
                    files
                        .push((layer.root().join(&file), layer.shown(&file).display().to_string()));
                }
            }
        }
        Ok(files)
    }

    /// Damages a file, and says how. The node must be down.
    pub fn damage(&self, how: Damage, pattern: &str, draw: &mut Draw) -> Result<String> {
        let files = self.files(pattern)?;
        let Some((path, name)) = files.get(draw.below(files.len().max(1) as u64) as usize) else {
            let all: Vec<String> = self.files("*")?.into_iter().map(|(_, name)| name).collect();
            let known = match all.len() {
                0 => "the node has written none".to_string(),
                1..=LISTED_MAX => format!("the node has {}", all.join(", ")),
                _ => format!("the node has {}, …", all[..LISTED_MAX].join(", ")),
            };
            return Err(Error::Setup(format!("no file with data matches `{pattern}`; {known}")));
        };
        let text = self.with_room(|| match how {
            Damage::Corrupt { bytes } => {
                let (changed, at) = disk::corrupt(path, bytes, draw)?;
                Ok(format!("had {} of {name} changed at offset {at}", describe_bytes(changed)))
            }
            Damage::Truncate { bytes } => {
                let (lost, _) = disk::truncate(path, bytes)?;
                Ok(format!("lost the last {} of {name}", describe_bytes(lost)))
            }
        })?;
        if self.has_copies {
            self.durable()?.overwrite(path)?;
        }
        Ok(text)
    }
}

fn describe_bytes(count: u64) -> String {
    if count == 1 { "1 byte".into() } else { format!("{count} bytes") }
}
