//! What the controller and the agents of a deterministic run ask of the simulator around them.

use crate::cluster::host::protocol::Trace;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::PathBuf;

#[derive(Serialize, Deserialize)]
pub enum Order {
    /// The caller is the agent of the host with this name.
    Enter(String),
    /// From an agent: follow the syncs in these folders of its node.
    Watch(Vec<PathBuf>, Trace),
    /// From an agent: a fault of the clock or the disk has started or healed.
    Retrace(Trace),
    /// From an agent: make all files durable.
    Flush,
    Plug(usize),
    Unplug(usize),
    /// A fault starts on the links from one host to another.
    AddRule(usize, BTreeSet<(usize, usize)>),
    /// Answers with the packets that the fault has hit.
    RemoveRule(usize),
    /// Answers with the bytes that a host has sent and been sent.
    HostBytes(usize),
    /// Answers with the bytes that nodes have sent to nodes.
    PeerBytes,
    DelayedSyncs(usize),
    FailedSyncs(usize),
    /// Answers once a process has done something that is not simulated.
    AwaitRefusal,
}

impl Order {
    pub fn give(&self) -> u64 {
        let message = postcard::to_allocvec(self).expect("an order is plain data");
        aftermath_interpose::trace::ask(&message).expect("the simulator ends the run at an error")
    }
}
