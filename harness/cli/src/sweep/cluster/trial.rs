//! What a sweep is asked to try, and one fault at one point.

use aftermath_core::points::Point;
use aftermath_runner::steps::Step;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;
use std::ops::Range;

/// A fault that a sweep can inject at a step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    Crash,
    LostReply,
    PowerLoss,
    MachineLoss,
    Pause,
}

impl Kind {
    pub const ALL: [Kind; 5] =
        [Kind::Crash, Kind::LostReply, Kind::PowerLoss, Kind::MachineLoss, Kind::Pause];

    /// The kinds of a sweep without `--faults`.
    pub const DEFAULT: [Kind; 3] = [Kind::Crash, Kind::LostReply, Kind::PowerLoss];

    /// Its name in scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Crash => "process-crash",
            Kind::LostReply => "lost-reply",
            Kind::PowerLoss => "power-loss",
            Kind::MachineLoss => "machine-loss",
            Kind::Pause => "pause",
        }
    }

    pub fn kills(self) -> bool {
        matches!(self, Kind::Crash | Kind::PowerLoss | Kind::MachineLoss)
    }
}

/// What the user has chosen to sweep.
#[derive(Clone, Default)]
pub struct Scope {
    /// The nodes; if there are none, all but those of backing services.
    pub nodes: BTreeSet<String>,
    /// Parts of the names of steps; all steps if there are none.
    pub steps: Vec<String>,
    pub kinds: BTreeSet<Kind>,
    /// Whether the user has named the kinds. A power loss then also hits nodes that write no file.
    pub has_named_kinds: bool,
    pub every_point: bool,
    /// The periods in which an application handles an input that a later one refers to.
    pub followed: Vec<Range<Nanos>>,
}

impl Scope {
    pub fn selects(&self, step: &Step) -> bool {
        self.steps.is_empty() || self.steps.iter().any(|part| step.name.contains(part))
    }
}

/// One fault at one point.
#[derive(Clone, Debug)]
pub struct Trial {
    pub kind: Kind,
    pub point: Point,
    pub role: String,
    /// The row of the table.
    pub step: String,
    /// What the node does next if the fault does not come.
    pub before: Option<String>,
    /// Its place among the trials of its step and kind, from 0.
    pub rank: usize,
    /// Whether the point is the reply to its step, and not the step itself.
    pub is_at_reply: bool,
    /// The least `workload.after` with which the point lies within the load, ns.
    pub after_ns: Nanos,
}
