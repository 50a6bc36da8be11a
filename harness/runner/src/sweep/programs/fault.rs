//! What a sweep is asked to try, and one fault at one point.

use super::impact::CallImpact;
use aftermath_application::targets::late::LoadTiming;
use aftermath_core::faults::Keeps;
use aftermath_core::points::{Point, without_operation};
use aftermath_core::source_lines::WantedCall;
use aftermath_record::program_steps::TriedStep;
use aftermath_systems::protocol::Nanos;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A fault that a sweep can inject at a step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum SweptFaultKind {
    Crash,
    LostReply,
    PowerLoss,
    LostRequest,
    ErrorReply,
    Overlap,
    Stop,
    MachineLoss,
    Pause,
    Outage,
    SlowCall,
    LongCrash,
    /// A crash, which gets the calls that fail during its restart as second faults.
    RestartError,
}

/// Whether a sweep has a fault with this name.
pub fn is_swept_fault(name: &str) -> bool {
    SweptFaultKind::ALL.iter().any(|kind| kind.name() == name)
}

impl SweptFaultKind {
    pub const ALL: [SweptFaultKind; 13] = [
        SweptFaultKind::Crash,
        SweptFaultKind::LostReply,
        SweptFaultKind::PowerLoss,
        SweptFaultKind::LostRequest,
        SweptFaultKind::ErrorReply,
        SweptFaultKind::Overlap,
        SweptFaultKind::Stop,
        SweptFaultKind::MachineLoss,
        SweptFaultKind::Pause,
        SweptFaultKind::Outage,
        SweptFaultKind::SlowCall,
        SweptFaultKind::LongCrash,
        SweptFaultKind::RestartError,
    ];

    /// Whether a sweep without `--faults` has it.
    pub fn is_default(self) -> bool {
        !matches!(self, SweptFaultKind::MachineLoss | SweptFaultKind::Pause)
    }

    /// Whether it is one of the faults of [`long`](super::long).
    pub fn is_long(self) -> bool {
        self.basis() != self
    }

    /// The fault of scenarios that it is made of. An outage of a database or a broker has others.
    pub fn basis(self) -> SweptFaultKind {
        match self {
            SweptFaultKind::Outage => SweptFaultKind::ErrorReply,
            SweptFaultKind::SlowCall => SweptFaultKind::Overlap,
            SweptFaultKind::LongCrash | SweptFaultKind::RestartError => SweptFaultKind::Crash,
            other => other,
        }
    }

    /// Its name in `--faults`. Unless it is long, that is also its name in scenarios.
    pub fn name(self) -> &'static str {
        match self {
            SweptFaultKind::Crash => "process-crash",
            SweptFaultKind::LostReply => "lost-reply",
            SweptFaultKind::PowerLoss => "power-loss",
            SweptFaultKind::LostRequest => "lost-request",
            SweptFaultKind::ErrorReply => "error-reply",
            SweptFaultKind::Overlap => "overlap",
            SweptFaultKind::Stop => "process-stop",
            SweptFaultKind::MachineLoss => "machine-loss",
            SweptFaultKind::Pause => "pause",
            SweptFaultKind::Outage => "outage",
            SweptFaultKind::SlowCall => "slow-call",
            SweptFaultKind::LongCrash => "long-crash",
            SweptFaultKind::RestartError => "restart-error",
        }
    }

    /// Whether it takes its node down or freezes it, so that the next step does not come.
    pub fn interrupts(self) -> bool {
        self.basis().kills() || matches!(self, SweptFaultKind::Stop | SweptFaultKind::Pause)
    }

    pub fn kills(self) -> bool {
        matches!(
            self,
            SweptFaultKind::Crash | SweptFaultKind::PowerLoss | SweptFaultKind::MachineLoss
        )
    }
}

/// What the user has chosen to sweep.
#[derive(Clone, Default)]
pub struct SweepScope {
    /// The nodes; if there are none, all but those of backing services.
    pub nodes: BTreeSet<String>,
    /// Parts of the names of steps; all steps if there are none.
    pub steps: Vec<String>,
    pub kinds: BTreeSet<SweptFaultKind>,
    /// Whether the user has named the kinds. A power loss then also hits nodes that write no file.
    pub has_named_kinds: bool,
    pub every_point: bool,
    /// Whether the runs also have faults of the scenario, which can change what a crash leaves.
    pub has_own_faults: bool,
    /// Whether second faults follow. They do so only after some kinds of run.
    pub has_second_faults: bool,
}

impl SweepScope {
    /// Whether the step with this name is to be swept.
    pub fn selects(&self, step: &str) -> bool {
        self.steps.is_empty() || self.steps.iter().any(|part| step_matches(step, part))
    }
}

/// Whether a value of `--step` selects the step with this name.
pub fn step_matches(step: &str, part: &str) -> bool {
    step.contains(part) || without_operation(step).unwrap_or_default().contains(part)
}

/// One fault at one point.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SweptFault {
    pub kind: SweptFaultKind,
    pub point: Point,
    pub role: String,
    /// The row of the table.
    pub step: String,
    /// Where it comes in the program, in the words of `place.rs`.
    pub place: String,
    /// The phrase of its point, if that is a part of a commit of SQLite.
    pub after: Option<String>,
    /// What the node does next if the fault does not come.
    pub before: Option<String>,
    /// The call that it comes at or after, and the one that it comes before, as far as it has those.
    pub calls: [Option<WantedCall>; 2],
    /// Its place among the trials of its step and kind, from 0.
    pub rank: usize,
    pub impact: CallImpact,
    /// Whether the point is the reply to its step, and not the step itself.
    pub is_at_reply: bool,
    /// The least `workload.after` with which the point lies within the load, ns.
    pub after_ns: Nanos,
    pub form: FaultForm,
    pub timing: LoadTiming,
    /// The places of other trials that would leave the same state, and that are therefore not made.
    pub stands_for: Vec<TriedStep>,
}

impl SweptFault {
    /// The index of its point among those that it was planned from.
    pub fn index_in(&self, points: &[Point]) -> Option<usize> {
        let start = points.partition_point(|point| point.at_ns < self.point.at_ns);
        (start..points.len()).find(|index| points[*index] == self.point)
    }

    /// Its place in the table.
    pub fn cell(&self) -> TriedStep {
        let fault = self.kind.name().to_string();
        TriedStep { role: self.role.clone(), step: self.step.clone(), fault }
    }
}

/// How a fault differs from the usual one of its kind.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum FaultForm {
    Usual,
    /// An error reply comes after the call has taken effect.
    AfterEffect,
    /// A power loss has this outcome. The usual one keeps only what was synced.
    Keeping(Keeps),
    /// An overlap sends the input with this id, and no copy.
    With(String),
    /// The fault comes at this time, while the node waits to make its step, ns.
    InWait(Nanos),
    /// The server of the step restarts before the last input, when all others are done.
    Idle,
}
