//! Writes the record of a run.

use crate::judge::checkers::{self, Comparison, TwinFacts};
use crate::judge::expect;
use crate::judge::impact::{FaultFacts, rate};
use crate::judge::metrics::overhead::overhead;
use crate::judge::metrics::rescaling::rescaling;
use crate::judge::status::Decision;
use crate::scenario::config::{AnyCase, Case, Scenario, Worlds};
use crate::scenario::{setting, write_faults};
use crate::world::run::RunLog;
use aftermath_record::record::{
    Check, Checker, Counts, FORMAT_VERSION, Fault, Record, RunIdentity, Status, Witness,
};
use aftermath_systems::planted_bugs;

/// Which run of a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RunId {
    pub seed: u64,
    /// The stratum, in a stratified case.
    pub stratum: Option<u32>,
}

/// The case of a run, and the worlds in which it ran.
pub struct Context<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a Case,
    pub worlds: Worlds,
}

/// Judges a run and writes its record.
pub fn record(context: &Context, id: RunId, run: &RunLog, twin: &RunLog) -> Record {
    let (scenario, case) = (context.scenario, context.case);
    let twin_facts = TwinFacts::of(twin);
    let comparison = Comparison::new(run, twin, &twin_facts);
    let verdict = checkers::judge(&comparison);
    let findings = verdict.findings;
    let config = &case.config;
    // Runs of one case have one setting, also if their seeds draw parts of it.
    let of_all = case.draws.as_ref().map_or(config, |draws| draws.first());
    let mut all_settings = setting(of_all, scenario.folder());
    let drawn = case.draws.as_ref().map(|draws| ("draw".to_string(), draws.lines()));
    all_settings.extend(drawn);
    let planted = planted_bugs::ALL.iter().find(|entry| Some(entry.bug) == config.plant);
    let measured = Record {
        format_version: FORMAT_VERSION,
        run: RunIdentity {
            scenario: scenario.name.clone(),
            case: case.name.clone(),
            strategy: case.strategy.clone(),
            options: case.fixed_options(),
            planted: planted.map(|entry| entry.name.to_string()),
            seed: id.seed,
            stratum: id.stratum,
            world: context.worlds.name().to_string(),
            repetition: None,
        },
        setting: all_settings,
        status: Status::Held,
        reasons: Vec::new(),
        unproven: None,
        claimed: findings.claimed.clone(),
        observed: findings.observed,
        counts: Counts { outdated_ns: run.outdated_ns, ..verdict.counts },
        faults: comparison.faults.iter().map(|facts| fault(&comparison, facts)).collect(),
        unreached: verdict.unreached,
        inputs: None,
        refused: None,
        restarts: run.restarts(),
        rescaling: rescaling(run),
        computer: None,
        overhead: overhead(twin),
        checks: Vec::new(),
        witnesses: verdict.witnesses,
        retained_unpaired: verdict.retained_unpaired,
        handlers: run.handlers(),
        length_ns: run.length_ns,
        rows_left_out: config.input.rows_left_out(),
        warnings: case.warnings.clone(),
        trace_hash: format!("{:016x}", run.hash),
        twin_hash: format!("{:016x}", twin.hash),
        replay: replay_line(context, id),
        schedule: drawn_of(case, run),
    };
    let Decision { status, reasons, unproven, checks } =
        findings.decide(|status| expect::check_run(case.into(), &measured, status));
    let witnesses = [measured.witnesses.clone(), failed(&checks)].concat();
    Record { status, reasons, unproven, checks, witnesses, ..measured }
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

/// The settings and faults that the seed drew, as a scenario would write them.
fn drawn_of(case: &Case, run: &RunLog) -> Option<String> {
    let faults = run.plan.drawn.as_ref().map(|drawn| write_faults(&drawn.faults));
    let all = [case.drawn.clone(), faults].into_iter().flatten();
    all.reduce(|settings, faults| format!("{settings}\n{faults}"))
}

fn fault(comparison: &Comparison, facts: &FaultFacts) -> Fault {
    let (run, hit) = (comparison.run, facts.hit);
    let entry = crate::faults::of(facts.kind);
    let effects = facts.reported();
    let recovery = comparison.recovery(hit.fault).filter(|_| !effects.is_empty());
    Fault {
        kind: entry.name.into(),
        node: run.place(facts.node, hit).to_string(),
        at_ns: hit.at,
        healed_ns: hit.healed.unwrap_or(run.length_ns),
        met: effects.to_vec(),
        rate: rate(run, hit),
        recovery: recovery.map(|recovery| recovery.recovery),
        noun: entry.noun.into(),
        point: run.plan.faults[hit.fault].trigger.as_ref().map(|trigger| trigger.text.clone()),
    }
}

/// The command that runs this alone.
fn replay_line(context: &Context, id: RunId) -> String {
    let mut line = line_about("replay", (context.scenario, context.case.into()), id);
    let scenario = context.scenario;
    if context.worlds != scenario.worlds.of_seed(id.seed) || context.worlds != Worlds::default() {
        line += &format!(" --world {}", context.worlds.name());
    }
    line
}

/// A command about one run.
pub fn line_about(command: &str, (scenario, case): (&Scenario, AnyCase), id: RunId) -> String {
    let mut line =
        format!("{} {command} {}", scenario.registry.program(), path_word(&scenario.path));
    line += &scenario.engine.as_ref().map_or_else(String::new, |name| option("engine", name));
    line += &format!("{}{}", option("case", case.name()), option("strategy", case.label()));
    line += &format!(" --seed {}", id.seed);
    if let Some(stratum) = id.stratum {
        line += &format!(" --stratum {stratum}");
    }
    line
}

/// An option with its value; one that begins with a dash must not look like an option itself.
fn option(name: &str, value: &str) -> String {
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
