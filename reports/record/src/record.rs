//! One run, one JSON line: the contract between running and reporting. No record names a date, a
//! host or a path. Times are virtual, but for those of real processes ([`REAL`]). Integers only,
//! times in nanoseconds, so that two records can be compared for equality.
//!

pub use crate::checker::Checker;
use crate::evidence::Unproven;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// Raised whenever the meaning of a field changes, or one is renamed or removed. New fields do not
/// raise it.
pub const FORMAT_VERSION: u32 = 3;
/// The oldest version that can still be read: version 3 has removed fields that nothing needs.
pub const OLDEST_FORMAT: u32 = 2;

/// The reason that stands in the record of a run in which two worlds differ.
pub const WORLDS_DIFFER: &str = "the two worlds differ";

/// The world of services: hosts that run their own code.
pub const SERVICE: &str = "service";

/// The world of engines: real processes on some computer. A seed gives the instants of their
/// faults, and not their results.
pub const REAL: &str = "real";

/// The world of outputs that another system wrote: its records know no seed, fault, time or cost.
pub const OBSERVED: &str = "observed";

/// A guarantee, claimed or observed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Guarantee {
    /// Outputs may be (were) missing.
    pub gap: bool,
    /// Outputs may come (came) more than once.
    pub duplicates: bool,
    pub value: ValueClass,
    /// Whether the operator state ends as in the twin.
    pub state_same: bool,
    /// Whether retained memory stays bounded; `None`: not judged.
    pub memory_bounded: Option<bool>,
    /// Whether the stream drained after the faults had healed.
    pub settles: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueClass {
    /// Always as in the twin.
    Same,
    /// Wrong for a bounded time, then the same.
    Converges,
    Diverges,
}

/// The promise of the strategy for everything that happened.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Claimed {
    Guarantee(Guarantee),
    NotCovered(String),
}

/// The judgement of one run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// Every promise and expectation held.
    Held,
    /// The situation was one about which the strategy promises nothing.
    NotCovered,
    /// Nothing was broken, but evidence is missing: see the reasons of the record.
    Inconclusive,
    /// A promise or an expectation was broken.
    Broken,
}

/// Outputs counted against the twin.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Counts {
    pub expected: u64,
    /// Outputs that arrived, all copies.
    pub delivered: u64,
    /// Different expected outputs that arrived.
    pub unique: u64,
    /// Expected outputs that never arrived.
    pub lost: u64,
    /// Expected outputs that the system still had when the run ended. They are not in `lost`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub pending: u64,
    pub duplicates: u64,
    /// Outputs of which a copy carried another value than in the twin.
    pub wrong: u64,
    /// Outputs that the twin does not have.
    pub unexpected: u64,
    /// First copies that arrived after a later one of the same key.
    pub reordered: u64,
    /// The longest time for which a row of a table showed an older value than before, ns; `None`:
    /// outputs are not read as a table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outdated_ns: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Time {
    Ns(u64),
    /// The stream ended first: it is more than this, ns. Left out of means.
    MoreThanNs(u64),
    /// There is no such thing in this run (no activation).
    None,
}

impl Time {
    pub fn ns(self) -> Option<u64> {
        match self {
            Time::Ns(ns) => Some(ns),
            Time::MoreThanNs(_) | Time::None => None,
        }
    }
}

/// Recovery from one fault, measured at the sink from the start of the fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Recovery {
    /// R1: the first output of any kind that descends from an activation after the fault.
    pub r1: Time,
    /// R2: the first new one.
    pub r2: Time,
    /// R3: the first new output from which on none lags more than the twin's worst lag + 50 us.
    pub r3: Time,
    /// Longest gap between arrivals of new outputs that overlaps [fault start, R3], ns.
    pub silence_ns: u64,
    /// Largest lag of a new output, ns.
    pub peak_lag_ns: u64,
    /// Whether a new output was late; `None`: inputs come at an even rate, and the lag tells.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late: Option<bool>,
    /// Anatomy: fault start to the return of the machine, ns; only if no spare replaced it.
    pub down: Time,
    /// Anatomy: fault start to suspicion, ns; none if the machine was back first.
    pub detect: Time,
    /// Anatomy: streams are led to the new leader, ns.
    pub redirect: Time,
    /// Anatomy: the further time of the activation or restart, ns: asking for state, reading and
    /// loading it, waiting for the others of a region. None if there is nothing to restore.
    pub restore: Time,
    /// Anatomy: from there to the first new output, ns.
    pub replay: Time,
    /// Anatomy: from there to R3, ns.
    pub catch_up: Time,
}

/// How often a fault of chance did something.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Rate {
    /// How often it should, in parts per million.
    pub configured_ppm: u32,
    /// Transmissions (or arrivals) about which was drawn.
    pub of: u64,
    pub changed: u64,
    /// Of those that were held up: how many really came after one that had been sent later.
    pub overtaken: u64,
}

/// One fault of the run, as it happened.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fault {
    /// Its kind, as scenarios name it: `process-crash`, `partition`.
    pub kind: String,
    /// The node that it hit, or the links: `source -> count`, `count/0/0 <-> count/0/1`.
    pub node: String,
    pub at_ns: u64,
    /// End, ns: when it healed.
    pub healed_ns: u64,
    /// Its effects, for people; empty if it had none.
    pub met: Vec<String>,
    /// How often it did something, of a fault of chance.
    #[serde(default)]
    pub rate: Option<Rate>,
    /// Recovery from it; `None` if it had no effect.
    pub recovery: Option<Recovery>,
    /// Its noun in a sentence: `a lost machine`; empty: an old record.
    #[serde(default)]
    pub noun: String,
    /// The protocol point that it waited for, if it had no instant of its own, for people: `3rd
    /// checkpoint-cut of count`. It struck when a machine reached that point, or a tick later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
}

/// A fault that never struck: no machine reached its point.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Unreached {
    /// Its kind, as scenarios name it.
    pub kind: String,
    /// Its target: `count`, `count/0/1`, `source -> count`.
    pub node: String,
    /// The point that it waited for, for people.
    pub point: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Traffic {
    pub messages: u64,
    pub bytes: u64,
}

/// The cost of protection while nothing fails: measured without faults.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Overhead {
    /// Traffic by cause (`tuple`, `copy`, `state`, `log`, `ack`, `trim`, `heartbeat`, …) of the
    /// whole pipeline. `tuple` is the dataflow itself, everything else is overhead.
    pub traffic: BTreeMap<String, Traffic>,
    /// Overhead bytes without heartbeats ÷ tuple bytes of one hop, in parts per million.
    pub bytes_per_hop_ppm: u64,
    /// All overhead bytes ÷ all tuple bytes, in parts per million.
    pub bytes_ppm: u64,
    pub saves: u64,
    /// Parts of checkpoints that tasks have cut: how often `checkpoint-cut` was marked.
    #[serde(default)]
    pub checkpoints: u64,
    /// CPU time served by all nodes, ns.
    pub cpu_ns: u64,
    /// Mean lag of outputs, ns.
    pub lag_mean_ns: u64,
    /// Largest lag of an output, ns.
    pub lag_max_ns: u64,
    /// Largest number of retained tuples, all nodes together.
    pub retained_max: u64,
}

impl Overhead {
    /// Messages that carry, confirm or co-ordinate checkpoints (`state`, `log`, `ack`, `trim`,
    /// `marker`, `control`) for each checkpoint cut, in thousandths; `None`: none was cut.
    pub fn messages_per_checkpoint_milli(&self) -> Option<u64> {
        let causes = ["state", "log", "ack", "trim", "marker", "control"];
        let messages = causes.iter().filter_map(|cause| self.traffic.get(*cause));
        let messages: u64 = messages.map(|traffic| traffic.messages).sum();
        (messages * 1000).checked_div(self.checkpoints)
    }
}

/// Evidence for one violation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Witness {
    pub checker: Checker,
    /// The output or machine that it is about ("origin DTW, row 51").
    pub subject: String,
    pub expected: String,
    pub observed: String,
    pub at_ns: Option<u64>,
}

/// A number that an expectation or a formula is about.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Check {
    /// The number or property that was compared: `lost`, `recovery.r2`, `observed`, …
    pub what: String,
    /// The limit, for people ("passive.r2 = 639.000 ms within 1% or 2 tuples").
    pub expected: String,
    /// The measured value, for people.
    pub measured: String,
    pub held: bool,
}

/// A case of a scenario under a strategy or mixture of strategies: `flights / base / amnesia`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct CaseName {
    pub scenario: String,
    pub case: String,
    pub strategy: String,
}

impl fmt::Display for CaseName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} / {} / {}", self.scenario, self.case, self.strategy)
    }
}

/// Which run a record is of.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RunIdentity {
    pub scenario: String,
    pub case: String,
    /// The system under test: a strategy, or a mixture of them (`a + b`).
    pub strategy: String,
    /// Options of the strategy that differ from their defaults.
    pub options: BTreeMap<String, String>,
    /// The planted bug, if any.
    pub planted: Option<String>,
    pub seed: u64,
    /// Which stratum of a stratified case, from 0.
    pub stratum: Option<u32>,
    /// Where it was run: `events`, `turmoil`, or `both`, which agreed unless `reasons` say
    /// otherwise; or [`SERVICE`], [`REAL`] or [`OBSERVED`].
    #[serde(default = "events")]
    pub world: String,
    /// Which run of the same seed, from 0, where one seed can give different runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repetition: Option<u32>,
}

impl RunIdentity {
    pub fn case_name(&self) -> CaseName {
        let RunIdentity { scenario, case, strategy, .. } = self.clone();
        CaseName { scenario, case, strategy }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Record {
    /// [`FORMAT_VERSION`].
    pub format_version: u32,
    #[serde(flatten)]
    pub run: RunIdentity,
    /// The settings: by section of a scenario, its keys with their values as scenarios write them;
    /// of each fault (`fault`) all of them in one line. `top` are keys in no section. A key that is
    /// left out had the default of the program that ran it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub setting: BTreeMap<String, Vec<String>>,
    pub status: Status,
    /// Why it is broken, inconclusive or not covered; empty when held.
    pub reasons: Vec<String>,
    /// The evidence that is missing. If set, `observed` is no guarantee.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unproven: Option<Unproven>,
    pub claimed: Claimed,
    pub observed: Guarantee,
    pub counts: Counts,
    /// The faults, in the order of their start.
    pub faults: Vec<Fault>,
    /// The faults that never struck.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreached: Vec<Unreached>,
    /// Inputs that were offered to a service; `None`: the run is of a strategy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<u64>,
    /// Inputs that a service did not accept; `None`: the run is of a strategy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<u64>,
    /// How often coordinators restarted their regions; `None`: there is no coordinator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u64>,
    /// What another parallelism has cost; `None`: it did not change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rescaling: Option<Rescaling>,
    /// The computer on which it was made; `None`: the run was simulated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub computer: Option<Computer>,
    pub overhead: Overhead,
    /// Predicted values of the formulas that the case names: times in ns, counts in thousandths.
    pub checks: Vec<Check>,
    /// Up to ten pieces of evidence.
    pub witnesses: Vec<Witness>,
    /// Largest retained memory while a pair was incomplete, tuples.
    pub retained_unpaired: u64,
    pub handlers: u64,
    /// Virtual length of the run, ns.
    pub length_ns: u64,
    /// Malformed rows of the recorded stream that were left out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub rows_left_out: u64,
    /// Warnings about the scenario's settings. They do not affect the status.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Hash of every event of every node.
    pub trace_hash: String,
    /// The same of the twin.
    pub twin_hash: String,
    /// A command that runs this again, alone.
    pub replay: String,
    /// The faults as scenarios write them, TOML, if a swarm drew them: pasted in place of the
    /// swarm, they give the same run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<String>,
}

/// An operator has stopped with a savepoint, and continued with another number of instances.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Rescaling {
    /// How long no output came.
    pub stopped: Time,
    /// From then on until an output was as quick as before.
    pub catch_up: Time,
    /// State that instances have read.
    pub moved_bytes: u64,
}

/// Where a run of real processes was made, and what it took there.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Computer {
    /// The engine with its version, as its program says it.
    pub engine: String,
    /// Of its processor.
    pub cores: u32,
    /// One of a hundred timers of the command itself was at least so late, ns.
    pub late_ns: u64,
    /// CPU time of the engine and the consumer, restarts included.
    #[serde(default)]
    pub cpu_ns: u64,
    /// In the second that had the most.
    #[serde(default)]
    pub outputs_per_s: u64,
}

impl Computer {
    /// Whether it was too busy to measure times.
    pub fn is_busy(&self) -> bool {
        self.late_ns > 20_000_000
    }
}

/// An output may come so much later than the latest one without faults, ns, and is not late.
pub const LAG_MARGIN: u64 = 50_000;

impl Record {
    /// Whether reports must name no guarantee for this run. The counts are checked too, because
    /// older records have no `unproven`.
    pub fn is_unproven(&self) -> bool {
        let is_stuck = !self.observed.settles && self.counts.lost == 0;
        self.unproven.is_some() || self.counts.delivered == 0 || is_stuck
    }

    /// Whether this run keeps its case from showing a guarantee, whatever the other runs show.
    pub fn casts_doubt(&self) -> bool {
        self.unproven.is_some_and(Unproven::may_hide_a_violation)
            || (self.status == Status::Broken && self.is_unproven())
    }

    pub(crate) fn cpu_per_output_ns(&self) -> Option<u64> {
        let computer = self.computer.as_ref().filter(|computer| computer.cpu_ns > 0)?;
        computer.cpu_ns.checked_div(self.counts.delivered)
    }

    /// A number that only simulated runs have.
    pub(crate) fn simulated(&self, number: u64) -> Option<u64> {
        (self.run.world != REAL).then_some(number)
    }

    /// Recovery from the last fault that outputs felt: some were lost or late.
    pub fn felt_recovery(&self) -> Option<Recovery> {
        let normal = self.overhead.lag_max_ns + LAG_MARGIN;
        let late = |recovery: &Recovery| recovery.late.unwrap_or(recovery.peak_lag_ns > normal);
        let felt = |recovery: &Recovery| self.counts.lost > 0 || late(recovery);
        self.faults.iter().rev().filter_map(|fault| fault.recovery).find(felt)
    }

    /// How long no new output came after that fault, ns. An output that is due once a second has
    /// not stopped for a second if the next one is in time.
    pub fn stopped_ns(&self) -> Option<u64> {
        let felt = self.felt_recovery()?;
        Some(felt.r3.ns().map_or(felt.silence_ns, |normal| felt.silence_ns.min(normal)))
    }

    /// Recovery from the last fault that had an effect; tables and expectations are about this one.
    pub fn last_recovery(&self) -> Option<Recovery> {
        self.faults.iter().rev().find_map(|fault| fault.recovery)
    }
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The world of records that name none.
fn events() -> String {
    "events".to_string()
}

/// The version of cases that do not say so.
fn current() -> u32 {
    FORMAT_VERSION
}

/// The judgement of a case over all its runs: one JSON line each in `cases.jsonl`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CaseResult {
    /// [`FORMAT_VERSION`].
    #[serde(default = "current")]
    pub format_version: u32,
    pub scenario: String,
    pub case: String,
    pub strategy: String,
    /// The worst of its runs and of its checks: broken over inconclusive over not covered over
    /// held. Runs that merely tested nothing make it inconclusive only if all are such.
    pub status: Status,
    /// Number of runs by status.
    pub runs: BTreeMap<String, u64>,
    /// Expectations over all runs: predicted beside measured.
    pub checks: Vec<Check>,
}

impl CaseResult {
    pub fn name(&self) -> CaseName {
        let CaseResult { scenario, case, strategy, .. } = self.clone();
        CaseName { scenario, case, strategy }
    }
}
