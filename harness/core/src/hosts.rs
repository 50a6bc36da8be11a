//! The interface to systems that are not written for aftermath: named hosts, a client that sends
//! inputs, and a sink that reports outputs. Plans and results are plain values, because a run may
//! happen in another process.

pub use crate::capabilities::{Capabilities, FaultLimit, Feature, Unsupported};
use crate::cluster::Control;
pub use crate::injection::{
    Exit, HostAt, HostEnd, HostFault, HostPlace, HostPoint, InjectedFault, LeftOut, PointKind,
};
use crate::source_lines::{SourceLine, WantedCall};
use crate::start::{StartRecording, StartScope};
use crate::stopped::StopOutcome;
use crate::workload::{LoadPlan, Recorded};
use aftermath_check::Checker;
pub use aftermath_record::record::Computer;
use aftermath_units::Nanos;
use aftermath_units::options::{OptionDoc, Options};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Why a run has no result or cannot start, with a hint.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{why}")]
pub struct RunError {
    why: String,
    is_unsupported: bool,
}

impl<T: Into<String>> From<T> for RunError {
    fn from(why: T) -> RunError {
        RunError { why: why.into(), is_unsupported: false }
    }
}

impl RunError {
    /// The backend cannot run the plan or a call of the system. That is no failure of the system.
    pub fn unsupported(why: impl Into<String>) -> RunError {
        RunError { why: why.into(), is_unsupported: true }
    }

    /// Whether it was made by [`RunError::unsupported`].
    pub fn is_unsupported(&self) -> bool {
        self.is_unsupported
    }
}

/// A run that a backend is asked for.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "a run has only one")]
pub enum Request {
    /// A client sends inputs, and a sink reports outputs.
    Inputs(HostsPlan),
    /// Clients perform a workload or drive an application, and their history is recorded.
    Load(LoadPlan),
}

impl Request {
    /// The plan, for a backend that runs only inputs.
    ///
    /// # Errors
    /// Returns an error for a workload.
    pub fn inputs(&self) -> Result<&HostsPlan, RunError> {
        match self {
            Request::Inputs(plan) => Ok(plan),
            Request::Load(_) => {
                Err("this system has no clients that run a workload; remove [workload]".into())
            }
        }
    }
}

/// A control run, in which every host is lost with its disk.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LossControl {
    /// A run without faults, from which the control takes its variant, settings and inputs.
    pub request: Request,
    /// Whether each input must have its output once, which a service may ensure by remembering it.
    pub forbids_duplicates: bool,
}

/// The result of a [`Request`] of the same kind.
#[derive(Clone, PartialEq, Eq, Debug)]
#[allow(clippy::large_enum_variant, reason = "a run has only one")]
pub enum Response {
    Inputs(RunResult),
    Load(Recorded),
}

/// A backend: a system that a scenario can name and run.
pub trait Hosts: Send + Sync {
    /// Runs the system once, from a fresh state.
    ///
    /// # Errors
    /// Returns an error if the backend does not support this kind of request, or if the run ends
    /// without a result, such as when its process exits early.
    fn execute(&self, request: &Request) -> Result<Response, RunError>;

    /// Validates a request before the first run, without running it. A deterministic backend also
    /// gets a trial run.
    ///
    /// # Errors
    /// Returns why it cannot be run, with a hint.
    fn check(&self, _request: &Request) -> Result<(), RunError> {
        Ok(())
    }

    /// Repeats a run, with or without faults, and lists what its hosts did. Ordinary runs only count
    /// their points.
    ///
    /// # Errors
    /// As [`Hosts::execute`], or if the backend sees no points.
    fn survey(&self, _request: &Request) -> Result<Survey, RunError> {
        Err(NO_POINTS.into())
    }

    /// Causes failures on purpose, and reports whether the system's clients notice them.
    ///
    /// # Errors
    /// If the system cannot be set up, or the backend has no such test.
    fn self_test(&self, _plan: &LoadPlan) -> Result<Vec<Control>, RunError> {
        Err(RunError::unsupported("only clusters have a self-test"))
    }

    /// Makes a run until an instant on the clock of its plan, and keeps its processes and disks as
    /// they are then.
    ///
    /// # Errors
    /// If the run fails before that instant, or the backend cannot stop one.
    fn stop_at(&self, _plan: &LoadPlan, _at_ns: Nanos) -> Result<StopOutcome, RunError> {
        Err(RunError::unsupported("only a deterministic cluster can be stopped"))
    }

    /// For each of these calls in the run of a plan, the user's lines that have made it, the innermost
    /// first. A call has none unless they are certain.
    fn source_lines(&self, _plan: &LoadPlan, calls: &[WantedCall]) -> Vec<Vec<SourceLine>> {
        vec![Vec::new(); calls.len()]
    }

    /// Makes the run of an application, and records its start. The second result says why that was
    /// not possible, which does not affect the run.
    fn record_with_start(
        &self,
        plan: &LoadPlan,
        _scope: StartScope,
    ) -> (Result<Recorded, RunError>, Result<StartRecording, String>) {
        (self.record(plan), Err(NO_START.to_string()))
    }

    /// Makes a run that begins as the recorded one did, without computing its start.
    ///
    /// # Errors
    /// If the start differs, or the run fails in any other way. It must then be made whole.
    fn record_after_start(
        &self,
        _plan: &LoadPlan,
        _start: &StartRecording,
    ) -> Result<Recorded, String> {
        Err(NO_START.to_string())
    }

    /// Makes a control run. If acknowledged data survives it, returns why no crash of this system
    /// proves anything, with a hint. Many runs ask for the same one, so a backend should keep it.
    fn outliving_state(&self, _control: &LossControl) -> Option<String> {
        None
    }

    /// The reference run, which has no faults. A backend may compute it if its outputs follow from
    /// its inputs.
    ///
    /// # Errors
    /// As [`Hosts::execute`].
    fn without_faults(&self, plan: &HostsPlan) -> Result<RunResult, RunError> {
        self.run(plan)
    }

    /// A reference run of an application. Many runs ask for the same one, so a backend may keep it.
    ///
    /// # Errors
    /// As [`Hosts::execute`].
    fn record_reference(&self, plan: &LoadPlan) -> Result<Arc<Recorded>, RunError> {
        self.record(plan).map(Arc::new)
    }

    /// The container images that its runs use; none if they cannot be found.
    fn images(&self) -> Vec<crate::image::UsedImage> {
        Vec::new()
    }

    /// A warning about options that are valid, but probably not intended.
    fn warning(&self) -> Option<String> {
        None
    }

    /// What the runs so far cannot have shown, for the reader of their results.
    fn note(&self) -> Option<String> {
        None
    }

    /// The options that scenarios can set.
    fn options(&self) -> &'static [OptionDoc] {
        &[]
    }

    /// The same system with these values of its options; `None` if it has none.
    fn with_options(&self, _options: &Options) -> Option<Arc<dyn Hosts>> {
        None
    }

    /// The user's checker, which replaces that of the workload's model.
    fn checker(&self) -> Option<Checker> {
        None
    }

    /// What the backend can do. This decides which faults and commands are rejected, and how runs
    /// are judged.
    fn capabilities(&self) -> Capabilities {
        Capabilities::SERVICES
    }

    /// Compares two runs of one plan, which must be equal. Returns the first difference, with its
    /// usual causes.
    fn difference(&self, first: &RunResult, second: &RunResult) -> Option<String> {
        (first != second).then(|| "two runs of one seed differ".to_string())
    }

    /// Shorthand for [`Hosts::execute`] with inputs. Backends do not override it.
    ///
    /// # Errors
    /// As [`Hosts::execute`].
    fn run(&self, plan: &HostsPlan) -> Result<RunResult, RunError> {
        match self.execute(&Request::Inputs(plan.clone()))? {
            Response::Inputs(seen) => Ok(seen),
            Response::Load(_) => Err(RunError::unsupported(WRONG_RESPONSE)),
        }
    }

    /// Shorthand for [`Hosts::execute`] with a workload. Backends do not override it.
    ///
    /// # Errors
    /// As [`Hosts::execute`].
    fn record(&self, plan: &LoadPlan) -> Result<Recorded, RunError> {
        match self.execute(&Request::Load(plan.clone()))? {
            Response::Load(recorded) => Ok(recorded),
            Response::Inputs(_) => Err(RunError::unsupported(WRONG_RESPONSE)),
        }
    }
}

const WRONG_RESPONSE: &str = "the backend returned the result of another kind of run";

const NO_START: &str = "only an application in virtual time has a start that can be skipped";

const NO_POINTS: &str =
    "this system reports no sends or file operations; spread a fault with `strata` instead";

/// The number of hosts that are not part of the system: the client and the sink, which come last.
pub const OUTSIDE: usize = 2;

/// Everything that determines a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostsPlan {
    /// One of the variants that the system was registered with; empty if it has none.
    pub variant: String,
    pub seed: u64,
    /// Outputs refer to an input by its index here.
    pub inputs: Vec<Input>,
    /// The one-way latency between two hosts.
    pub latency_ns: Nanos,
    /// Empty in the reference run.
    pub faults: Vec<HostFault>,
    /// The client's timeout for one input.
    pub patience_ns: Nanos,
    /// The run ends after this long without an output, once all inputs are sent and all faults
    /// have healed.
    pub quiet_ns: Nanos,
    /// The scenario sets no `drain_within`, so the backend decides how much longer than `quiet_ns`
    /// it waits for late outputs.
    pub default_drain: bool,
    /// The maximum length of the run.
    pub longest_ns: Nanos,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Input {
    pub due: Nanos,
    pub key: String,
    pub value: String,
}

/// The result of one run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RunResult {
    /// Why the run could not be made or observed, through no fault of the system. Then nothing else
    /// in here is judged.
    pub impossible: Option<String>,
    /// The test environment, if the processes were real.
    pub computer: Option<Computer>,
    /// In the order in which the system names them; the client and the sink are the last two.
    pub hosts: Vec<String>,
    /// One for each input.
    pub sent: Vec<Sent>,
    /// In the order of arrival.
    pub outputs: Vec<Output>,
    /// Inputs whose output values are not compared, because two reference runs disagree.
    pub unstable_values: BTreeSet<u64>,
    /// One for each fault.
    pub faults: Vec<InjectedFault>,
    /// Hosts that ended, or in which a task panicked, without a fault or after their restart.
    pub ended: Vec<HostEnd>,
    pub marks: Vec<HostMark>,
    /// The marks that some run of the case must reach, and whether this one did.
    pub must_reach: BTreeMap<String, bool>,
    /// All packets between hosts, in the order in which they were sent.
    pub packets: Vec<Packet>,
    pub length_ns: Nanos,
    /// Whether the client finished sending every input before the run ended.
    pub drained: bool,
    /// Set if the run ended while the system was known to have work left.
    pub pending: Option<Pending>,
    /// The CPU time that hosts have booked, if the system models it.
    pub cpu_ns: Nanos,
}

impl RunResult {
    /// A run that the harness could not make.
    pub fn impossible(why: String) -> RunResult {
        RunResult { impossible: Some(why), ..RunResult::default() }
    }

    /// Whether the system accepted this input.
    pub fn accepted(&self, input: u64) -> bool {
        matches!(self.sent.get(input as usize), Some(Sent::Accepted { .. }))
    }

    /// The inputs that have at least one output.
    pub fn inputs_with_output(&self) -> BTreeSet<u64> {
        self.outputs.iter().map(|output| output.input).collect()
    }

    /// The last output or answer to the client. A later fault tests nothing.
    pub fn over_at(&self) -> Nanos {
        let answered = |sent: &Sent| match sent {
            Sent::Accepted { at } | Sent::Refused { at, .. } | Sent::ClientExited { at, .. } => *at,
            Sent::Unanswered => Nanos::MAX,
        };
        let outputs = self.outputs.iter().map(|output| output.at);
        outputs.chain(self.sent.iter().map(answered)).max().unwrap_or(0)
    }

    /// The first rejected input from this one on, with the reason.
    pub fn rejection_from(&self, input: usize) -> Option<(usize, &str)> {
        let mut later = self.sent.iter().enumerate().skip(input);
        later.find_map(|(input, sent)| Some((input, sent.rejection()?)))
    }
}

/// What the hosts of a run did, for choosing the time and the target of faults.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Survey {
    /// All hosts; packets refer to them by their index here.
    pub hosts: Vec<String>,
    /// The number of the system's own hosts, which come first.
    pub nodes: usize,
    /// The last output or answer, or the end of the load.
    pub active_until: Nanos,
    /// The points of the system's own hosts, in order.
    pub points: Vec<HostPoint>,
    /// All packets between hosts, in the order in which they were sent.
    pub packets: Vec<Packet>,
}

/// Work that the system had not finished when the run ended.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pending {
    /// The evidence, as a clause: "10 messages were still in the engine".
    pub why: String,
    /// The inputs whose outputs may still come. Missing outputs of other inputs are lost.
    pub inputs: PendingInputs,
}

/// What a backend knows about the inputs that are still pending.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PendingInputs {
    Ids(BTreeSet<u64>),
    /// Only their number.
    AtMost(u64),
    Unknown,
}

/// The outcome of an input, as the client saw it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Sent {
    /// The system acknowledged it, so the guarantee covers it.
    Accepted { at: Nanos },
    /// It was rejected or timed out, and no guarantee covers it.
    Refused { at: Nanos, why: String },
    /// The client exited before it had an answer. No guarantee covers the input, and the system may
    /// never have seen it.
    ClientExited { at: Nanos, why: String },
    /// The run ended first.
    Unanswered,
}

impl Sent {
    /// Why the input counts as rejected, if it does.
    pub fn rejection(&self) -> Option<&str> {
        match self {
            Sent::Refused { why, .. } | Sent::ClientExited { why, .. } => Some(why),
            Sent::Accepted { .. } | Sent::Unanswered => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Output {
    pub at: Nanos,
    /// The number of its input.
    pub input: u64,
    /// Distinguishes several outputs of one input; empty if there is one.
    pub what: String,
    pub value: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HostMark {
    pub at: Nanos,
    pub host: String,
    pub name: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Packet {
    pub at: Nanos,
    /// Numbers of hosts and their ports.
    pub from: (u16, u16),
    pub to: (u16, u16),
    pub kind: PacketKind,
    /// With its headers.
    pub bytes: u32,
    /// A hash of its content.
    pub hash: u64,
}

/// A segment of TCP, or a datagram of UDP.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PacketKind {
    Syn,
    SynAck,
    Ack,
    Data,
    DataAndFin,
    Fin,
    Reset,
    Datagram,
}

impl PacketKind {
    /// Whether it only opens, acknowledges or closes a connection in the ordinary way.
    pub fn is_control(self) -> bool {
        matches!(self, PacketKind::Syn | PacketKind::SynAck | PacketKind::Ack | PacketKind::Fin)
    }
}
