//! Faults of named hosts: as planned, as injected, and the exits that no fault explains.

use crate::faults::FaultSettings;
use aftermath_systems::protocol::Nanos;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostFault {
    pub settings: FaultSettings,
    pub place: HostPlace,
    pub at: HostAt,
    /// The duration; if `None`, the fault lasts until the inputs and all other faults are over.
    pub for_ns: Option<Nanos>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum HostPlace {
    Host(String),
    /// The host that set this mark last: `node = "leads"`.
    Marked(String),
    /// Each list has one host or more.
    Link {
        from: Vec<String>,
        to: Vec<String>,
        both_ways: bool,
    },
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum HostAt {
    Instant(Nanos),
    /// When a host sets a mark for the nth time, counted from 1 over all hosts that count.
    Mark {
        name: String,
        /// Any host if `None`.
        host: Option<String>,
        nth: u64,
    },
    /// This long after the start of the previous fault.
    After(Nanos),
}

/// A fault as it was injected.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Struck {
    /// Its start; `None` if it waited for a mark that never came.
    pub at: Option<Nanos>,
    pub until: Nanos,
    /// The host, or "a <-> b".
    pub place: String,
    /// Its effects, as text; empty if it changed nothing.
    pub effects: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostEnd {
    pub at: Nanos,
    pub host: String,
    /// "returned Err(AddrInUse)", "panicked: …", "returned".
    pub why: String,
}
