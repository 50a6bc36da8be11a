//! The recorded start of an application, with which later runs of its seed skip the computing.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;

/// The start of the programs of one run. It has all their secrets.
pub struct StartRecording {
    /// It has no name and is in memory, so it ends with the command.
    pub file: File,
    pub scope: StartScope,
    pub cost: StartCost,
}

/// The nodes whose start is recorded.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StartScope {
    AllNodes,
    WithoutServers,
}

/// What a recorded start has taken.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StartCost {
    /// The CPU time of the recorded processes, ns.
    pub cpu_ns: u64,
    /// By node, the part of that in JVMs which use their optimising compiler.
    pub of_jvms_ns: BTreeMap<String, u64>,
}
