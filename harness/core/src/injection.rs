//! Faults of named hosts: as planned, as injected, and the exits that no fault explains.

use crate::capabilities::Feature;
use crate::faults::FaultSettings;
use aftermath_units::{Nanos, SECOND};
use serde::{Deserialize, Serialize};
use std::ops::Range;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostFault {
    pub settings: FaultSettings,
    pub place: HostPlace,
    pub at: HostAt,
    /// The duration; if `None`, the fault lasts until the inputs and all other faults are over.
    pub for_ns: Option<Nanos>,
    /// Whether a cluster leaves the fault out if it cannot start, and the run can hold without it.
    pub is_optional: bool,
    /// The number of the random stream from which a cluster draws the fault's target and what it does
    /// to a disk; `None`: its position in the plan.
    pub draws: Option<u64>,
}

impl HostFault {
    /// Whether it outlasts the timeout of a usual request.
    pub fn is_long(&self) -> bool {
        self.for_ns.is_some_and(|ns| ns > 10 * SECOND)
    }

    /// The name of its random stream in a cluster, if it has this position in the plan.
    pub fn stream(&self, position: usize) -> String {
        format!("fault {}", self.draws.unwrap_or(position as u64))
    }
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
    /// Right after the nth point of this kind on the fault's host, counted from 1 over all its
    /// incarnations. The fault must target one host by name.
    Point {
        kind: PointKind,
        nth: u64,
    },
    /// Right after one of these nodes of a deterministic cluster has made the step with this name
    /// for the nth time. Each node counts for itself, from 1 and over all its restarts.
    Step {
        name: String,
        nodes: Vec<String>,
        nth: u64,
        /// The span in which steps count; the whole load if `None`.
        during: Option<Range<Nanos>>,
    },
}

impl HostAt {
    /// The capability that this trigger needs, if any.
    pub fn feature(&self) -> Option<Feature> {
        match self {
            HostAt::Instant(_) | HostAt::After(_) => None,
            HostAt::Mark { .. } | HostAt::Point { kind: PointKind::Mark, .. } => {
                Some(Feature::AtMark)
            }
            HostAt::Point { kind: PointKind::Send, .. } => Some(Feature::AtSend),
            HostAt::Point { kind: PointKind::File, .. } => Some(Feature::AtFileOperation),
            HostAt::Step { .. } => Some(Feature::AtStep),
        }
    }
}

/// A kind of step after which a fault can start, in the middle of a host's turn.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum PointKind {
    /// A write to a socket.
    Send,
    /// A file operation that changes or syncs something.
    File,
    /// A mark. Scenarios address it by its name, with [`HostAt::Mark`].
    Mark,
}

impl PointKind {
    /// Its name in a sentence: "the 3rd file operation".
    pub fn noun(self) -> &'static str {
        match self {
            PointKind::Send => "send",
            PointKind::File => "file operation",
            PointKind::Mark => "mark",
        }
    }
}

/// A point that a host passed in a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostPoint {
    pub at: Nanos,
    pub host: String,
    pub kind: PointKind,
    /// Its number among the points of this kind and host, as in [`HostAt::Point`].
    pub nth: u64,
    /// What the host did, such as "fsync wal"; for a mark, exactly its name.
    pub description: String,
}

/// A fault as it was injected.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct InjectedFault {
    /// Its start; `None` if it waited for a mark that never came.
    pub at: Option<Nanos>,
    pub until: Nanos,
    /// The host, or "a <-> b".
    pub place: String,
    /// Its effects, as text; empty if it changed nothing.
    pub effects: Vec<String>,
    /// Why a cluster did not start the fault although it was due.
    pub left_out: Option<LeftOut>,
}

/// Why a fault that was due did not start.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum LeftOut {
    /// A name such as `leader` or `step-peer` stood for no host that the fault can hit.
    NoTarget,
    /// The fault is optional, and its nodes were already down.
    TargetDown,
}

/// How a process, or one of its tasks, ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Exit {
    /// `main` returned `Ok`, or the process exited with status 0.
    Success,
    /// `main` returned an error, or the process exited with another status or by a signal.
    Error,
    /// `main` panicked. The site is a hash of the file, line and column.
    Panic { site: u64 },
    /// Another task panicked, and the process went on.
    TaskPanic { site: u64 },
    /// The process did not become ready after its restart.
    Hang,
}

impl Exit {
    /// Whether the process chose to end.
    pub fn is_deliberate(self) -> bool {
        matches!(self, Exit::Success | Exit::Error)
    }
}

/// A host that ended, or in which a task panicked.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostEnd {
    pub at: Nanos,
    pub host: String,
    pub exit: Exit,
    /// For people only: "returned Err(AddrInUse)", "panicked: …", "returned".
    pub why: String,
}
