//! What a run of a deterministic cluster says about the steps of its programs.
//!
//! A *point* is one send, receipt, change of a file or sync of a node. A *step* is a kind of point,
//! with a name such as "XACK orders to queue1".

use serde::{Deserialize, Serialize};

/// The steps of the programs of a deterministic cluster. A point is one send, receipt, change of a
/// file or sync of a node, and a step is a named kind of point.
///
/// This is a part of a [`History`](super::history::History).
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ProgramSteps {
    /// The faults that started at a step, in the order of their starts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<StepFault>,
    /// The points around those faults, in the order of time, for a sequence diagram.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<ShownPoint>,
    /// What the nodes were doing when crashes came at planned times.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub timed_crashes: Vec<TimedCrash>,
    /// The plan of a sweep. Only the first run of the sweep has it, which has no fault at a step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sweep: Option<SweepPlan>,
    /// For each other run of a sweep, where it belongs in the table: one entry, or two with
    /// `--second`, in the order of the faults.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trial: Vec<TriedStep>,
    /// For such a run that has not held, where each fault came in the program, in words that do not
    /// depend on its reads: "in POST /orders, after COMMIT of INSERT orders".
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub places: Vec<String>,
    /// For the run that stands for a finding, the user's code around its first fault.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub source: Vec<CallSource>,
    /// The finding of the sweep's baseline that has this fault at this place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known: Option<KnownAs>,
    /// The other places in the table at which this fault leaves the same state, and which therefore
    /// have no run of their own.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stands_for: Vec<TriedStep>,
    /// With `--second`: the number of runs that add a second fault to the fault of this run.
    #[serde(skip_serializing_if = "is_zero")]
    pub second_runs: u64,
    /// With `--second`: whether a part of the recovery from this run's fault came after the load, so
    /// that no second fault could try it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub misses_recovery: bool,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl ProgramSteps {
    /// Whether a baseline accepts all the harm of this run.
    pub fn is_accepted(&self) -> bool {
        self.known.as_ref().is_some_and(|known| !known.is_worse)
    }

    /// Whether there is nothing to store.
    pub fn is_empty(&self) -> bool {
        *self == ProgramSteps::default()
    }
}

/// The user's code that has made a call next to a fault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CallSource {
    /// Whether the fault came `at`, `after` or `before` the call.
    pub relation: String,
    /// The user's frames on the stack, the innermost first.
    pub lines: Vec<SourceLine>,
}

/// One line of the user's code.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct SourceLine {
    /// Its file, relative to the folder of the scenario. If the project lacks that file, this is its
    /// path in the image or in its Go module.
    pub file: String,
    /// Its number, from 1.
    pub line: u32,
    /// Its text without the indentation; empty if that is not known.
    pub code: String,
}

/// A finding of a baseline, as a run has met it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct KnownAs {
    /// Its name in the baseline.
    pub name: String,
    /// Why the user has accepted it; it may be empty.
    pub reason: String,
    /// Whether the run has done other or greater harm than was accepted. It then fails the sweep.
    pub is_worse: bool,
}

/// A fault that started right after a point.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StepFault {
    /// Its name in scenarios, such as `process-crash` or `lost-reply`.
    pub fault: String,
    /// When the node passed the point.
    pub at_ns: u64,
    /// The node that passed the point.
    pub node: String,
    /// What the fault hit, if that is not this node: other nodes, or a link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// The name of the point, as in `at = { step = "…" }`.
    pub step: String,
    /// How often the node had passed a point of that name, this one included. It is the `nth` of
    /// `at`.
    pub nth: u64,
    /// What the node had just done, in short: "XACK orders". For a lost reply, the request.
    pub after: String,
    /// What it did next without the fault, in short: "INSERT payments". Only a sweep knows that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// How the fault was set, as words that follow its place: "while its copy came in" for an
    /// overlap, or "after its effect" for an error reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manner: Option<String>,
}

/// A point in a sequence diagram.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShownPoint {
    /// When the node passed it.
    pub at_ns: u64,
    /// The node's name.
    pub node: String,
    /// What the node did.
    pub action: PointAction,
    /// The other host of a send or a receipt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    /// Its name without the peer: "XACK orders", "reply to XACK orders" or "sync wal".
    pub text: String,
    /// How often the node made the same change of a file again at once.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub repeats: u64,
    /// The input or the row that the message is known to be about: "orders-3".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<String>,
    /// What the call is known to have done wrong: "duplicated a row of charges".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<String>,
}

/// What a node does at a point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PointAction {
    /// It sends to another host.
    Send,
    /// It receives from another host.
    Receive,
    /// It changes or syncs a file.
    File,
}

/// A crash at a planned time, with the place in the program that it met.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TimedCrash {
    /// The role of the node that crashed.
    pub role: String,
    /// The last step of the node before the crash; `None` if it had made none during the load.
    pub after: Option<String>,
    /// Whether the node was only waiting for its next input.
    pub was_idle: bool,
    /// The number of different steps that the node had made during the load until then.
    pub steps: u64,
}

/// What a sweep found to try, and what it left out.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SweepPlan {
    /// The steps of the swept roles: role by role, each in the order of its program.
    pub steps: Vec<PlannedStep>,
    /// What no shard of the sweep tries, as clauses: "3 steps that --step leaves out".
    pub not_tried: Vec<String>,
    /// The number of planned places that get no run, because another run stands for them.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub shared: u64,
    /// The number of planned runs that `--limit` leaves out, in all shards together.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub beyond_limit: u64,
    /// Whether the sweep had `--second`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_second_faults: bool,
    /// The number of timers whose steps the plan lacks, as when the sweep was cut short.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unsurveyed_timers: u64,
    /// Whether it lacks them because a run that lists them has failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_failed_survey: bool,
    /// The name of a file of the programs that was edited during the sweep. The runs may then have
    /// tested another program than their reference runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edited_file: Option<String>,
    /// The names of the baseline's findings that a whole sweep with these options has had.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub known_findings: Vec<String>,
}

/// One row of the table of steps.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedStep {
    /// The role whose nodes make it.
    pub role: String,
    /// Its name: "XACK orders to queue1".
    pub name: String,
    /// How often the nodes made it during the load.
    pub count: u64,
    /// The faults that apply to it, whether or not an option has left their runs out.
    pub faults: Vec<PlannedFault>,
}

/// One cell of the table of steps.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedFault {
    /// The fault's name in scenarios.
    pub fault: String,
    /// The runs with this fault alone that the whole sweep has, over all of its shards.
    pub runs: u64,
}

/// One fault of a run of a sweep.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TriedStep {
    /// The role whose nodes make the step.
    pub role: String,
    /// The name of the step. That of a second fault may be one that only a recovery has.
    pub step: String,
    /// The name of the fault in scenarios.
    pub fault: String,
}
