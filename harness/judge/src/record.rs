//! Builds the record of a run: one constructor for all judges.

use crate::demand::Demand;
use crate::expect;
use crate::status::{Decision, Findings};
use aftermath_core::claims::Claims;
use aftermath_record::conditions::Conditions;
use aftermath_record::coverage::RunCoverage;
use aftermath_record::history::History;
use aftermath_record::record::{
    BackPressure, Check, Checker, Computer, Counts, FORMAT_VERSION, Fault, Overhead, PlannedStop,
    Record, Rescaling, RunIdentity, SourceLag, Status, Unreached, Witness,
};
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_scenario::without_folders;
use std::collections::BTreeMap;

/// Which run of a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RunId {
    pub seed: u64,
    /// The stratum, in a stratified case.
    pub stratum: Option<u32>,
}

/// What a record says about a run before anything is measured: which run it is, and how to repeat
/// it.
#[derive(Default)]
pub struct RunDescription<'a> {
    pub scenario: String,
    pub case: String,
    pub strategy: String,
    pub options: BTreeMap<String, String>,
    pub planted: Option<String>,
    pub seed: u64,
    pub stratum: Option<u32>,
    pub world: &'a str,
    pub setting: BTreeMap<String, Vec<String>>,
    /// The version that the running system reported.
    pub version: Option<String>,
    pub rows_left_out: u64,
    pub warnings: Vec<String>,
    pub replay: String,
    pub schedule: Option<String>,
    /// The case whose expectations the run must meet, and which names its system.
    pub expectations: Option<AnyCase<'a>>,
    pub demanded: Option<Claims>,
}

impl<'a> RunDescription<'a> {
    /// The parts that cases of all kinds have.
    pub fn of_case(scenario: &Scenario, case: AnyCase<'a>, id: RunId) -> Self {
        RunDescription {
            scenario: scenario.name.clone(),
            case: case.name().to_string(),
            strategy: case.label().to_string(),
            seed: id.seed,
            stratum: id.stratum,
            rows_left_out: case.input().rows_left_out(),
            replay: line_about("replay", (scenario, case), id),
            expectations: Some(case),
            demanded: scenario.demanded,
            ..RunDescription::default()
        }
    }
}

/// What a judge measured; the fields are those of [`Record`]. A judge leaves out what its backend
/// cannot measure.
#[derive(Default)]
pub struct Measurements {
    pub counts: Counts,
    pub faults: Vec<Fault>,
    pub unreached: Vec<Unreached>,
    pub must_reach: BTreeMap<String, bool>,
    pub coverage: Option<Box<RunCoverage>>,
    pub inputs: Option<u64>,
    pub refused: Option<u64>,
    pub restarts: Option<u64>,
    pub rescaling: Option<Rescaling>,
    pub planned_stop: Option<PlannedStop>,
    pub back_pressure: Option<BackPressure>,
    pub checkpoint_ns: Option<u64>,
    pub dedup_bytes: Option<u64>,
    pub source_lag: Option<SourceLag>,
    pub tuples_needed: Option<u64>,
    pub computer: Option<Computer>,
    pub history: Option<Box<History>>,
    pub overhead: Overhead,
    pub witnesses: Vec<Witness>,
    pub excuses: Vec<String>,
    pub conditions: Conditions,
    pub retained_unpaired: u64,
    pub handlers: u64,
    pub length_ns: u64,
    pub trace_hash: String,
    pub twin_hash: String,
}

/// Decides the status of a run, checks its expectations and builds its record. Every judge ends
/// here.
pub fn build(run: RunDescription, measured: Measurements, mut findings: Findings) -> Record {
    let system = run.expectations.and_then(AnyCase::system);
    let version = run.version.as_deref().map(without_folders);
    let mut record = Record {
        format_version: FORMAT_VERSION,
        run: RunIdentity {
            scenario: run.scenario,
            case: run.case,
            strategy: run.strategy,
            options: run.options,
            planted: run.planted,
            seed: run.seed,
            stratum: run.stratum,
            world: run.world.to_string(),
            repetition: None,
        },
        setting: run.setting,
        system: system.map(|system| system.recorded(version)),
        // Expectations read the record, so the decision is filled in below.
        status: Status::Held,
        reasons: Vec::new(),
        grounds: None,
        unproven: None,
        checks: Vec::new(),
        claimed: findings.claimed.clone(),
        observed: findings.observed,
        counts: measured.counts,
        faults: measured.faults,
        step: None,
        failed_machine: None,
        monthly: None,
        unreached: measured.unreached,
        must_reach: measured.must_reach,
        coverage: measured.coverage,
        inputs: measured.inputs,
        refused: measured.refused,
        restarts: measured.restarts,
        rescaling: measured.rescaling,
        planned_stop: measured.planned_stop,
        back_pressure: measured.back_pressure,
        checkpoint_ns: measured.checkpoint_ns,
        dedup_bytes: measured.dedup_bytes,
        source_lag: measured.source_lag,
        tuples_needed: measured.tuples_needed,
        computer: measured.computer,
        history: measured.history,
        overhead: measured.overhead,
        witnesses: measured.witnesses,
        excuses: measured.excuses,
        demanded: None,
        conditions: measured.conditions,
        retained_unpaired: measured.retained_unpaired,
        handlers: measured.handlers,
        length_ns: measured.length_ns,
        rows_left_out: run.rows_left_out,
        warnings: run.warnings,
        trace_hash: measured.trace_hash,
        twin_hash: measured.twin_hash,
        replay: run.replay,
        schedule: run.schedule,
    };
    let demand = run.demanded.map(|claims| Demand::new(claims, &findings.evidence));
    // A schedule that tested nothing has nothing to measure, and is inconclusive as it is.
    let unmeasured = run.expectations.filter(|_| findings.idle.is_empty());
    let unmeasured = unmeasured.map_or_else(Vec::new, |case| expect::unmeasured(case, &record));
    let reasons = unmeasured.iter().map(|quantity| expect::why_unmeasured(*quantity, &record));
    findings.evidence.undecided.extend(reasons);
    if let Some(history) = &mut record.history {
        history.unchecked = unmeasured.iter().map(|quantity| quantity.name().to_string()).collect();
    }
    let expected = run.expectations.map(|case| (case, &record));
    let Decision { status, reasons, grounds, unproven, checks } = findings.decide(expected);
    record.witnesses.extend(failed(&checks));
    let mut record = Record { status, reasons, grounds, unproven, checks, ..record };
    if let Some(demand) = demand {
        demand.apply(&mut record);
    }
    record
}

/// The evidence of expectations that do not hold.
pub fn failed(checks: &[Check]) -> Vec<Witness> {
    let witness = |check: &Check| Witness {
        checker: Checker::Expectation,
        subject: check.what.clone(),
        expected: check.expected.clone(),
        observed: check.measured.clone(),
        at_ns: None,
    };
    checks.iter().filter(|check| !check.held).map(witness).collect()
}

/// A command about one run.
pub fn line_about(command: &str, (scenario, case): (&Scenario, AnyCase), id: RunId) -> String {
    let mut line =
        format!("{} {command} {}", scenario.registry.program(), path_word(&scenario.path));
    line += &scenario.engine.as_ref().map_or_else(String::new, |name| option("engine", name));
    line += &option("case", case.name());
    // A case of a cluster has one variant.
    if case.cluster().is_none() {
        line += &option("strategy", case.label());
    }
    line += &format!(" --seed {}", id.seed);
    if let Some(stratum) = id.stratum {
        line += &format!(" --stratum {stratum}");
    }
    if case.is_deterministic_cluster() {
        line += " --deterministic";
    }
    if scenario.is_aimed {
        line += " --aimed";
    }
    line + &demand_of(scenario)
}

/// The option that repeats the demand of the command line; empty if there was none.
pub fn demand_of(scenario: &Scenario) -> String {
    scenario.demanded.map_or_else(String::new, |claims| option("guarantee", claims.name()))
}

/// An option with its value; one that begins with a dash must not look like an option itself.
pub fn option(name: &str, value: &str) -> String {
    let between = if value.starts_with('-') { '=' } else { ' ' };
    format!(" --{name}{between}{}", quote(value))
}

/// A path for a shell; one that begins with a dash must not look like an option.
pub fn path_word(path: &str) -> String {
    let here = if path.starts_with('-') { "./" } else { "" };
    quote(&format!("{here}{path}"))
}

/// Quotes a word for a shell where it must be.
pub fn quote(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_string()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
