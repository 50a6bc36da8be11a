//! What a deterministic cluster does so that a finding can be sent to another machine.
//!
//! A seed repeats only if its programs see the same paths and variables. So the sender's run lists
//! what it has used, and the receiver's run shows its programs the sender's [`Surroundings`].

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// The file of [`Archiving::footprint`] that has the [`Surroundings`] of the run, as JSON.
pub const SURROUNDINGS_FILE: &str = "surroundings.json";

/// The file of [`Archiving::footprint`] that has one [`FileUse`] on each line, as JSON.
pub const FILE_USES_FILE: &str = "file-uses.jsonl";

/// The disks are copied around at most so many faults of a run.
pub const COPIED_FAULTS_MAX: usize = 8;

/// The extra work of a run that makes or replays an archive. By default there is none.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Archiving {
    /// An existing folder, into which the run writes what it has used of this machine.
    pub footprint: Option<PathBuf>,
    /// An existing folder, into which the run copies the disks of its nodes.
    pub disks: Option<PathBuf>,
    /// The machine that the programs see in place of this one.
    pub origin: Option<Origin>,
    /// Whether a power loss at a step keeps only what was synced with every seed, as it did in the
    /// release that made the archive.
    pub has_one_outcome_at_steps: bool,
}

/// The paths and variables that a run takes from its user.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Surroundings {
    /// The absolute path of the scenario's folder.
    pub here: PathBuf,
    /// The variables that the hosts inherit.
    pub variables: BTreeMap<String, String>,
    /// The paths that the hosts see although they have their own /tmp, /run and /dev/shm.
    pub kept: BTreeSet<PathBuf>,
}

/// The sender's machine, as the receiver's run rebuilds it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Origin {
    pub surroundings: Surroundings,
    /// What the programs find at some of the sender's paths. All other paths are this machine's.
    pub grafts: BTreeMap<PathBuf, Graft>,
    /// By the name that the scenario gives to each image.
    pub images: BTreeMap<String, ImageChoice>,
}

/// The image that stands for one of the sender.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ImageChoice {
    /// The same one, which has this digest.
    Digest(String),
    /// The one with this name or path, which the receiver has chosen.
    Replaced(String),
}

/// What stands at a path of the sender.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Graft {
    /// A file or a folder of this machine.
    Local(PathBuf),
    /// A symbolic link to another path of the sender.
    Link(PathBuf),
}

/// A path that a program has passed to the kernel. It may not exist.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct FileUse {
    pub path: PathBuf,
    pub access: Access,
}

/// What a program has done with a path. Each kind needs more of the file than the one before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Access {
    /// It has asked whether the file exists or how large it is, or has only written to it.
    Looked,
    Read,
    Executed,
}
