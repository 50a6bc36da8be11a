//! The record of a run: one JSON line, and the contract between running and reporting. A record
//! contains no date, host or path. Times are virtual, except for real processes ([`REAL`]). Numbers
//! are integers and times are nanoseconds, so that records can be compared for equality.

use crate::format::application::Application;
pub use crate::format::checker::Checker;
use crate::format::conditions::Conditions;
use crate::format::counts::is_zero;
pub use crate::format::counts::{Counts, Guarantee, InputCounts, ValueClass};
use crate::format::coverage::RunCoverage;
use crate::format::evidence::Unproven;
use crate::format::grounds::Grounds;
use crate::format::history::History;
use crate::format::monthly::Monthly;
pub use crate::format::overhead::{BackPressure, Overhead, Traffic};
pub use crate::format::recovery::{Disruption, PlannedStop, Recovery, Rescaling};
pub use crate::format::source_lag::SourceLag;
use crate::format::step::{Step, WHOLE_WEIGHT};
use crate::format::system::System;
pub use crate::format::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The version of the record format. It is raised whenever the meaning of a field changes, or one
/// is renamed or removed. New fields do not raise it.
pub const FORMAT_VERSION: u32 = 3;
/// The oldest version that can still be read: version 3 has removed fields that nothing needs.
pub const OLDEST_FORMAT: u32 = 2;

/// The reason recorded for a run in which two worlds differ.
pub const WORLDS_DIFFER: &str = "the two worlds differ";

/// The world of runs that were made in the event world and cross-checked on turmoil.
pub const BOTH: &str = "both";

/// The world of services: hosts that run their own code.
pub const SERVICE: &str = "service";

/// The world of engines: real processes. A seed determines when faults are injected, but not the
/// results.
pub const REAL: &str = "real";

/// The world of deterministic clusters: real processes in virtual time.
pub const DETERMINISTIC: &str = "deterministic";

/// The world of outputs that another system wrote: its records have no seed, fault, time or cost.
pub const OBSERVED: &str = "observed";

/// The cause of the traffic between the hosts of a service.
pub const BETWEEN_HOSTS: &str = "between-hosts";

/// The guarantee that the system claims for the faults of a run. It is stored as an object with one
/// key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Claimed {
    /// The claimed guarantee.
    Guarantee(Guarantee),
    /// Why no guarantee is claimed: the faults are outside the system's fault model.
    NotCovered(String),
}

/// A guarantee that a run must show, whatever its system claims.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Demanded {
    /// The guarantee that `--guarantee` named.
    pub guarantee: Guarantee,
    /// Whether the run showed that guarantee; `None` if evidence is missing.
    pub met: Option<bool>,
    /// The verdict on the run's own claim, which the demand does not change. `None` in records of
    /// earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim_status: Option<Status>,
}

/// The verdict on a run or a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// Every guarantee and expectation held.
    Held,
    /// The system claims no guarantee for the faults of the run.
    NotCovered,
    /// Nothing was broken, but evidence is missing: see the reasons of the record.
    Inconclusive,
    /// A guarantee or an expectation was broken.
    Broken,
}

/// How often a probabilistic fault took effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Rate {
    /// The configured probability.
    pub configured_ppm: u32,
    /// Transmissions (or arrivals) that the fault could have affected.
    pub of: u64,
    /// Transmissions that the fault affected.
    pub changed: u64,
    /// Delayed transmissions that were overtaken by a later one.
    pub overtaken: u64,
}

/// A fault that was injected in the run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fault {
    /// The fault's kind, as scenarios name it: `process-crash`, `partition`.
    pub kind: String,
    /// The targeted node or links: `source -> count`, `count/0/0 <-> count/0/1`.
    pub node: String,
    /// When the fault started.
    pub at_ns: u64,
    /// When the fault healed.
    pub healed_ns: u64,
    /// The fault's effects, as text; empty if it had none.
    pub met: Vec<String>,
    /// How often the fault took effect; `None` unless it is probabilistic.
    #[serde(default)]
    pub rate: Option<Rate>,
    /// The recovery from the fault; `None` if it had no effect.
    pub recovery: Option<Recovery>,
    /// The fault as a noun phrase, such as `a lost machine`; empty in old records.
    #[serde(default)]
    pub noun: String,
    /// The protocol point that triggered the fault, if it had no fixed time: `3rd checkpoint-cut of
    /// count`. The fault was injected when a machine reached that point, or a tick later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
}

/// A fault that was never injected, because no machine reached its trigger point.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Unreached {
    /// The fault's kind, as scenarios name it.
    pub kind: String,
    /// The fault's target: `count`, `count/0/1`, `source -> count`.
    pub node: String,
    /// The trigger point, as text.
    pub point: String,
}

/// Evidence for one violation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Witness {
    /// The checker that found the violation.
    pub checker: Checker,
    /// The output or machine concerned ("origin DTW, row 51").
    pub subject: String,
    /// What the checker expected, as text.
    pub expected: String,
    /// What the checker observed, as text.
    pub observed: String,
    /// When the violation was observed.
    pub at_ns: Option<u64>,
}

/// The result of checking one expectation or formula.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Check {
    /// The number or property that was compared: `lost`, `recovery.r2`, `observed`, …
    pub what: String,
    /// The limit, as text ("passive.r2 = 639.000 ms within 1% or 2 tuples").
    pub expected: String,
    /// The measured value, as text.
    pub measured: String,
    /// Whether the expectation was met.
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

/// Identifies a run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RunIdentity {
    /// The name of the scenario.
    pub scenario: String,
    /// The name of the case.
    pub case: String,
    /// The system under test: a strategy, or a mixture of them (`a + b`).
    pub strategy: String,
    /// Options of the strategy that differ from their defaults.
    pub options: BTreeMap<String, String>,
    /// The planted bug, if any.
    pub planted: Option<String>,
    /// The seed of all random choices in the run.
    pub seed: u64,
    /// The index of the run within its seed, from 0, in a case with `strata`, a stepped fault, or
    /// failures that are tried one by one.
    pub stratum: Option<u32>,
    /// Where the run was made. Strategies have `events`, `turmoil` or `both` (under `sample`,
    /// whichever this seed ran in). Simulated services have `service`, real processes in real time
    /// `real`, and clusters in virtual time `deterministic`. `aftermath compare` writes `observed`:
    /// there `case` and `strategy` are the two files, and the record has no seed, fault, time, cost
    /// or `replay`.
    #[serde(default = "events")]
    pub world: String,
    /// Reserved for numbering several runs of one seed; aftermath does not write it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repetition: Option<u32>,
}

impl RunIdentity {
    /// Whether the run was of real processes, in real or in virtual time.
    pub fn is_real(&self) -> bool {
        self.world == REAL || self.world == DETERMINISTIC
    }

    /// The scenario, case and strategy of the run.
    pub fn case_name(&self) -> CaseName {
        let RunIdentity { scenario, case, strategy, .. } = self.clone();
        CaseName { scenario, case, strategy }
    }
}

/// The result of one run: one line of `records.jsonl`.
///
/// ```
/// # use aftermath_record::record::{Record, Status};
/// fn print_if_broken(record: &Record) {
///     if record.status == Status::Broken {
///         println!("seed {}: {} lost; {}", record.run.seed, record.counts.lost, record.replay);
///     }
/// }
/// ```
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The version of the format that this line was written with.
    pub format_version: u32,
    /// The scenario, case, strategy and seed of the run.
    #[serde(flatten)]
    pub run: RunIdentity,
    /// The settings by scenario section, as `key = value` lines of TOML. `fault` has one line per
    /// fault, and `top` has the keys outside any section. A key that is left out had the default of
    /// the program that ran it. Secrets are masked.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub setting: BTreeMap<String, Vec<String>>,
    /// The system that the scenario names; `None` if it has no `[system]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub system: Option<Box<System>>,
    /// The verdict on the run.
    pub status: Status,
    /// Why the run is broken, inconclusive or not covered, as sentences whose wording can change;
    /// empty when held.
    pub reasons: Vec<String>,
    /// Why the run is not held, as values. Scripts should read this instead of `reasons`. `None`
    /// when held, and in records of earlier releases.
    ///
    /// Rust code reads it with [`Record::grounds`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grounds: Option<Grounds>,
    /// The evidence that is missing. If this is set, `observed` is not a guarantee.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unproven: Option<Unproven>,
    /// The guarantee that the system claims for the faults of this run.
    pub claimed: Claimed,
    /// The names of the excuses that withdrew the claim, or allowed something that the run showed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excuses: Vec<String>,
    /// The guarantee that `--guarantee` demanded, if it was given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demanded: Option<Demanded>,
    /// What the result depends on, and why outputs were lost.
    #[serde(default, skip_serializing_if = "Conditions::is_empty")]
    pub conditions: Conditions,
    /// The guarantee that the run showed, if its outputs are compared with the reference run.
    /// `counts.inputs.guarantee` refines it.
    pub observed: Guarantee,
    /// Numbers of outputs, compared with the reference run.
    pub counts: Counts,
    /// The faults, in the order of their start.
    pub faults: Vec<Fault>,
    /// Where this run put the stepped fault; `None` if no fault is stepped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Step>,
    /// The machine of this run, if the case tries a fault at any machine: `count`, `count/1`,
    /// `the standby of count`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_machine: Option<String>,
    /// What the failures of this seed cost in a month; `None` unless they have rates, and all their
    /// runs show a result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monthly: Option<Monthly>,
    /// The faults that were never injected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreached: Vec<Unreached>,
    /// The marks that some run of the case must reach, each with whether this run did.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub must_reach: BTreeMap<String, bool>,
    /// The faults that met protocol points; `None` unless an aimed swarm generated them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coverage: Option<Box<RunCoverage>>,
    /// Inputs that were offered to a service; `None` if the run tests a strategy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<u64>,
    /// Inputs that a service rejected or did not answer in time. No guarantee covers them. `None`
    /// if the run tests a strategy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<u64>,
    /// How often coordinators restarted their regions; `None` if there is no coordinator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u64>,
    /// The cost of rescaling; `None` if the parallelism did not change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rescaling: Option<Rescaling>,
    /// The stop for a rescaling, measured like a fault; `None` without a rescaling, and in records
    /// of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned_stop: Option<PlannedStop>,
    /// The effects of bounded buffers; `None` if `network.credits` is not set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub back_pressure: Option<BackPressure>,
    /// The mean time from the trigger of a checkpoint until it is complete, or without triggers the
    /// mean time of a save. `None` if there was no checkpoint, and in records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint_ns: Option<u64>,
    /// The most memory that the sources need to recognise redelivered inputs, if `source.dedup` is
    /// set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dedup_bytes: Option<u64>,
    /// How far the job fell behind its input; `None` if the run tests no strategy, and in records
    /// of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_lag: Option<SourceLag>,
    /// About how many input tuples the scenario needs for the job to catch up before the stream
    /// ends; `None` if it has enough, or if more would not help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tuples_needed: Option<u64>,
    /// The test environment of real processes; `None` if the run was simulated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub computer: Option<Computer>,
    /// The findings of a run that is judged by its history, or of an application; `None` in all
    /// other runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<Box<History>>,
    /// The cost of fault tolerance, measured in the reference run.
    pub overhead: Overhead,
    /// The results of the expectations about this run.
    pub checks: Vec<Check>,
    /// Evidence for violations: up to ten witnesses.
    pub witnesses: Vec<Witness>,
    /// The peak number of tuples retained while a machine had no spare. No guarantee bounds it.
    pub retained_unpaired: u64,
    /// The number of events that machines handled.
    pub handlers: u64,
    /// The length of the run, in virtual time unless `world` is `real`.
    pub length_ns: u64,
    /// Malformed rows of the recorded stream that were left out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub rows_left_out: u64,
    /// Warnings about the scenario's settings. They do not affect the status.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// A hash of every event of every node, so equal hashes mean equal runs. For a deterministic
    /// cluster it covers system calls, packets and the history, and depends on the machine and the
    /// installed files.
    pub trace_hash: String,
    /// The trace hash of the reference run.
    pub twin_hash: String,
    /// The command that reproduces this run alone.
    pub replay: String,
    /// The faults as TOML, if a swarm generated them. Pasted in place of the swarm, they give the
    /// same run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<String>,
}

/// The test environment of a run of real processes, and the resources that the run used.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Computer {
    /// The engine's name and version, as the engine reports them.
    pub engine: String,
    /// The number of CPU cores of the test machine.
    pub cores: u32,
    /// The 99th percentile of the timer delay in the harness process. Above 20 ms, the times of the
    /// run are unreliable.
    pub late_ns: u64,
    /// The CPU time of the engine and the consumer, restarts included.
    #[serde(default)]
    pub cpu_ns: u64,
    /// The peak throughput over one second.
    #[serde(default)]
    pub outputs_per_s: u64,
}

impl Computer {
    /// Whether the machine was too busy to measure times.
    pub fn is_busy(&self) -> bool {
        self.late_ns > 20_000_000
    }
}

/// The margin by which an output's lag may exceed the worst lag of the reference run before the
/// output counts as late, ns.
pub const LAG_MARGIN: u64 = 50_000;

impl Record {
    /// The guarantee that the run showed, by the account of its inputs if it has one. A total that
    /// lacks some inputs is at most once here, whereas `observed` calls it wrong.
    #[doc(hidden)]
    pub fn shown_guarantee(&self) -> Guarantee {
        self.counts.shown_guarantee(self.observed)
    }

    /// The guarantee that `claimed` is compared with.
    #[doc(hidden)]
    pub fn judged_guarantee(&self) -> Guarantee {
        if self.counts.depends_on_time() { self.shown_guarantee() } else { self.observed }
    }

    /// Whether measured CPU time took virtual time in the run.
    #[doc(hidden)]
    pub fn is_charged(&self) -> bool {
        self.history.as_ref().is_some_and(|history| history.is_charged)
    }

    /// The CPU time of a fixed piece of work in a run that has measured its charges.
    #[doc(hidden)]
    pub fn probe_ns(&self) -> Option<u64> {
        self.history.as_ref()?.probe_ns
    }

    /// Whether reports must name no guarantee for this run. The counts are checked too, because
    /// older records have no `unproven`.
    #[doc(hidden)]
    pub fn is_unproven(&self) -> bool {
        let is_stuck = !self.observed.settles && self.counts.lost == 0;
        self.unproven.is_some() || self.counts.delivered == 0 || is_stuck
    }

    /// The inputs and outputs, if the run is that of an application.
    pub fn application(&self) -> Option<&Application> {
        self.history.as_ref()?.application.as_ref()
    }

    /// The weight of the run in means, ppm. Only the steps of a stepped fault differ in it.
    pub fn weight_ppm(&self) -> u32 {
        self.step.map_or(WHOLE_WEIGHT, |step| step.weight_ppm)
    }

    /// The grounds of the verdict, also of a record of an earlier release.
    pub fn grounds(&self) -> Grounds {
        match &self.grounds {
            Some(grounds) => grounds.clone(),
            // Its reasons may be those of a custom checker, and `history` has its violations.
            None if self.history.is_some() => Grounds::default(),
            None => Grounds::of_old_reasons(&self.reasons),
        }
    }

    /// Whether the run or its reference run was ended early, so that its numbers are partial.
    #[doc(hidden)]
    pub fn was_stopped(&self) -> bool {
        self.grounds().cut_short
    }

    /// The demanded guarantee, if the run was weaker.
    #[doc(hidden)]
    pub fn missed_demand(&self) -> Option<Guarantee> {
        self.demanded
            .filter(|demanded| demanded.met == Some(false))
            .map(|demanded| demanded.guarantee)
    }

    /// The verdict on the claim alone. A run that kept its claim can still be broken, because it
    /// missed a demanded guarantee or an expectation.
    pub fn claim_status(&self) -> Status {
        if let Some(status) = self.demanded.and_then(|demanded| demanded.claim_status) {
            status
        } else if self.is_only_unmet() {
            Status::Held
        } else {
            self.status
        }
    }

    /// Whether failed checks are the only reasons why the run did not hold.
    pub(crate) fn is_only_unmet(&self) -> bool {
        let unmet = self.checks.iter().filter(|check| !check.held).count();
        unmet > 0 && unmet == self.reasons.len()
    }

    /// Whether this run keeps its case from showing a guarantee, whatever the other runs show.
    #[doc(hidden)]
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
        (!self.run.is_real()).then_some(number)
    }

    /// Recovery from the last fault that had an effect; the `recovery.*` quantities are about this one.
    /// A lasting nuisance counts only if no other fault had an effect.
    pub fn last_recovery(&self) -> Option<Recovery> {
        let recoveries = self.faults.iter().filter_map(|fault| fault.recovery);
        recoveries.max_by_key(|recovery| !recovery.is_of_nuisance)
    }
}

/// The world of records that name none.
fn events() -> String {
    "events".to_string()
}

/// The version of cases that do not say so.
fn current() -> u32 {
    FORMAT_VERSION
}

/// The verdict on a case over all its runs: one JSON line each in `cases.jsonl`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CaseResult {
    /// The version of the format that this line was written with.
    #[serde(default = "current")]
    pub format_version: u32,
    /// The name of the scenario.
    pub scenario: String,
    /// The name of the case.
    pub case: String,
    /// The system under test: a strategy, or a mixture of them (`a + b`).
    pub strategy: String,
    /// The worst verdict of the case's runs and checks, in the order broken, inconclusive, not
    /// covered, held. It is relative to `expect`: a run that is expected to be broken, and is,
    /// counts as held. Runs that merely tested nothing make the case inconclusive only if all runs
    /// are such. A loss that must be accepted, and is not, makes it broken.
    pub status: Status,
    /// The number of runs by status. The keys are `held`, `not covered`, `inconclusive` and
    /// `broken`.
    pub runs: BTreeMap<String, u64>,
    /// The results of the expectations over all runs.
    pub checks: Vec<Check>,
    /// Whether runs lost data without breaking a claim, and the case's `expect` or a baseline
    /// accepts that. A bound on the loss of each run is among the checks of that run instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepts_loss: bool,
    /// Whether the case expects its runs to be not covered.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_expected_uncovered: bool,
}

impl CaseResult {
    /// The scenario, case and strategy of the verdict.
    pub fn name(&self) -> CaseName {
        let CaseResult { scenario, case, strategy, .. } = self.clone();
        CaseName { scenario, case, strategy }
    }
}
