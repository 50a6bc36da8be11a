//! The conditions under which a result holds, and the causes of its losses, as values.
//! `aftermath_terminal::caveats` has their words.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the outcome and the numbers of a run of a strategy depend on. None of it affects the status.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Conditions {
    /// The sentences of `real_job.notes`, such as the guesses of an import.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The value of `sink.reads`, if duplicates would show without that reader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deduplicating_reader: Option<Reader>,
    /// The restarts and failovers of the reference run, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_fault: Option<Restarts>,
    /// The checkpoints of the reference run that timed out, if any did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpoint_timeouts: Option<u64>,
    /// Set if the reference run does not keep up with its input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overload: Option<Overload>,
    /// Set if outputs of the reference run wait for an idle branch until the stream ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_back: Option<HeldBack>,
    /// The operators that replayed inputs without a cost in CPU time.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub free_replay: BTreeSet<String>,
    /// The operators that restored a large state in no time.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub free_restore: BTreeSet<String>,
    /// The operators whose incremental checkpoints contain nothing of their `state_bytes`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub free_checkpoints: BTreeSet<String>,
    /// Whether the tuples retained for replay grow with the stream. If the run is too short to show
    /// that, the strategy's claim decides.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unbounded_memory: bool,
    /// What the checkpoints contain. A mixture of strategies can have both kinds.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub checkpoints: BTreeSet<Checkpoints>,
    /// Why outputs were lost. A loss that nothing explains has no entry.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub losses: BTreeSet<Loss>,
    /// If a sample of the keys was simulated, the factor by which its counts were multiplied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scale: Option<u64>,
    /// The number of unconnected pipelines that all restarted for the failure of one task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pipelined_regions: Option<u64>,
    /// Whether a checkpoint was skipped because the previous one was still in progress.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skipped_checkpoints: bool,
    /// How far the downtime or the recovery time of a sample of the keys may be off, if by 10 % or
    /// more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_error_ppm: Option<u64>,
    /// Whether the input of an application ended before its stepped fault had met the longest recovery.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub input_too_short: bool,
    /// Set if no transaction was lost to its timeout, but the same fault could lose one at another
    /// instant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_in_reach: Option<TimeoutInReach>,
    /// By how much the latency stays higher after a fault or a rescaling, although the backlog is
    /// gone. It is the median rise on the path through the job where that is largest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency_rise_ns: Option<u64>,
    /// What the lasting nuisances cost in the run without its other faults. The counts of the run
    /// include this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nuisances: Option<NuisanceCost>,
    /// If the sinks differ in their kinds or readers, the errors at each of them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub sinks: BTreeMap<String, SinkErrors>,
}

/// The part of a run's errors that one sink has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SinkErrors {
    /// Outputs that never arrived.
    pub lost: u64,
    /// Copies of outputs beyond the first.
    pub duplicates: u64,
    /// Outputs that have a wrong value, or that the reference run does not have.
    pub wrong: u64,
}

/// The cost of the faults that last and stop nothing, such as packet loss or reordered inputs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct NuisanceCost {
    /// Outputs that never arrived.
    pub lost: u64,
    /// Copies of outputs beyond the first.
    pub duplicates: u64,
    /// Inputs that a count, sum or window should contain and does not.
    pub inputs_missing: u64,
    /// Inputs that a count, sum or window contains more than once.
    pub inputs_repeated: u64,
    /// The longest time by which an output came later than in the reference run.
    pub delay_ns: u64,
}

/// A transaction timeout that a checkpoint interval and a restart together exceed.
///
/// The order is by age.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct TimeoutInReach {
    /// The age that a transaction can reach if the fault delays its commit.
    pub age_ns: u64,
    /// The value of `sink.transaction_timeout`.
    pub timeout_ns: u64,
}

/// A reader that hides repeated outputs, by its value of `sink.reads`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reader {
    Idempotent,
    Upsert,
}

/// Recoveries that no fault caused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Restarts {
    /// Restarts of regions, and failovers outside them.
    pub restarts: u64,
    /// Transactions that timed out.
    pub transaction_timeouts: u64,
}

/// More input than the job can process.
///
/// The order is by load.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Overload {
    /// The CPU time that the busiest machine needs, as a share of the stream's length.
    pub load_ppm: u64,
    /// The operator of the busiest machine; `None` if that machine keeps up, and a link or a store
    /// does not.
    pub operator: Option<String>,
    /// The largest lag of an output.
    pub lag_ns: u64,
}

/// Outputs that only the end of the stream releases.
///
/// The order is by share.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct HeldBack {
    /// The share of all outputs that were held back.
    pub share_ppm: u64,
    /// The largest lag of an output that was held back.
    pub lag_ns: u64,
}

/// The content of a checkpoint.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Checkpoints {
    /// The entries that changed since the previous one.
    Changes,
    /// The whole state.
    WholeState,
}

/// A cause of lost outputs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Loss {
    /// Their transaction timed out before its commit.
    TransactionTimeout,
    /// The strategy does not recover them after a failover.
    Failover,
    /// A source cannot send their inputs again.
    SourceCannotReplay,
    /// A store lost a checkpoint that it had reported durable.
    LostSave,
    /// Older rows replaced them in a table.
    Overwritten,
    /// Inputs that came twice changed which outputs exist.
    RepeatedInputs,
    /// The faults are outside the fault model; the claim of the run says why.
    NotCovered,
    /// Later inputs overtook theirs, which deduplication by position then took for copies.
    Overtaken,
    /// Their inputs came after the watermark.
    LateEvents,
}

impl Conditions {
    pub fn is_empty(&self) -> bool {
        *self == Conditions::default()
    }
}
