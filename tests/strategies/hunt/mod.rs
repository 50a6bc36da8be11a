//! One search finds the planted bugs: `scenarios/explore.toml`, with nothing changed but the bug
//! and its strategy. Honest code passes under the same schedules.
//!
//! Three bugs need a second failure before the first has been recovered from. A sweep over pairs of
//! failures must find them, too.
//!
//! `AFTERMATH_FIRST_SEED` moves the search to other seeds, `AFTERMATH_BUGS` limits it to a list of
//! names, and `AFTERMATH_RUNS` sets the runs within which each of them must be found.

mod uniform;

use crate::support::effort::{first_seed, number};
use crate::support::{campaign, load, parse, text_of};
use aftermath_core::seed::Seed;
use aftermath_judge::record::RunId;
use aftermath_record::record::{Record, Status};
use aftermath_runner::dataflow::subject::StrategySubject;
use aftermath_runner::subject::Subject;
use aftermath_scenario::config::{Case, Scenario, Worlds};
use aftermath_streams::aim::aim;
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::judge::record::{Context, record};
use aftermath_streams::sweep::{Lengths, Sweep, SweptRun};
use aftermath_systems::planted_bugs::ALL;
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

const SEARCH: &str = "scenarios/explore.toml";
/// The runs that a bug may take.
const RUNS_MAX: u64 = 1_000;
/// Seeds of each strategy under which honest code must pass.
const HONEST_SEEDS: u64 = 100;

/// Bugs that were written after the search was tuned, and without knowledge of it. Do not tune it on
/// them: they estimate how much it finds of other people's bugs.
const HELD_OUT: [&str; 9] = [
    "end-not-resent",
    "source-log-not-rebuilt",
    "source-term-reused",
    "sink-positions-per-term",
    "committed-bounds-forgotten",
    "unknown-commit-skipped",
    "duplicate-moves-position",
    "old-confirmation-counted",
    "trigger-obeyed-twice",
];

/// Duration of the second failure, ms: longer than detection.
const LAST_MS: u64 = 40;

/// A planted bug, the duration of the first failure, and the number of pairs tried.
struct Pairs {
    bug: &'static str,
    first_ms: u64,
    pairs: usize,
}

const PAIRS: [Pairs; 3] = [
    // The neighbour of a region dies while it sends again after a rollback.
    Pairs { bug: "no-fence", first_ms: LAST_MS, pairs: 120 },
    // The spare stays down while the leader crashes and returns, longer than a failure excuses a
    // missing leader.
    Pairs { bug: "restart-onto-dead-spare", first_ms: 1_200, pairs: 60 },
    // Two neighbours fail in turn, the second before the first has recovered.
    Pairs { bug: "unshipped-log-promised", first_ms: LAST_MS, pairs: 120 },
];

fn path(bug: &str) -> String {
    format!("scenarios/planted/{bug}.toml")
}

/// The bug's own scenario without its faults, and without the bug if `honest`.
fn bare(bug: &str, honest: bool) -> String {
    let mut text = String::new();
    let mut skipping = false;
    for line in text_of(&path(bug)).lines() {
        if line.starts_with('[') {
            skipping = line == "[[fault]]";
        }
        if !(skipping || honest && line.starts_with("plant =")) {
            text += line;
            text += "\n";
        }
    }
    text
}

impl Pairs {
    /// Runs the pairs of failures. Returns the numbers of the pairs that break a claim, and the
    /// number of all pairs.
    fn swept(&self, honest: bool) -> (Vec<usize>, usize) {
        let bug = self.bug;
        let text = bare(bug, honest).replace("take = 2000", "take = 600");
        let scenario = parse(&text, &path(bug));
        let ns = |ms: u64| ms * 1_000_000;
        let sweep = Sweep {
            case: &scenario.cases[0],
            seed: 0,
            lengths: Lengths { first_ns: ns(self.first_ms), last_ns: ns(LAST_MS) },
            audit_millionths: 10_000,
            limit: None,
            pairs: Some(self.pairs),
            jobs: 2,
            has_demand: true,
        };
        let found = sweep.run(&AtomicBool::new(false), &|| ()).found;
        let broken =
            |found: &SweptRun| found.verdict.as_ref().is_some_and(|v| v.status == Status::Broken);
        let all = found.iter().enumerate();
        let numbers = all.filter(|(_, found)| broken(found)).map(|(nth, _)| nth);
        assert!(found.iter().all(|found| !matches!(found.audit, Some(Some(_)))), "{bug}");
        (numbers.collect(), found.len())
    }
}

/// The strategies that protect an operator in the bug's own scenario.
fn strategies(bug: &str) -> BTreeSet<&'static str> {
    let scenario = load(&path(bug));
    let configs = scenario.cases.iter().map(|case| &case.config);
    let used = configs.flat_map(|it| it.protect.iter().map(|name| it.strategy_of(name).0.name));
    used.collect()
}

fn judged(scenario: &Scenario, case: &Case, id: RunId) -> Record {
    StrategySubject::new(scenario, case, Worlds::Events).run(id).record
}

/// Runs the search until a run is broken, and says how long that took. The strategies of the bug
/// share the runs. A run that also breaks honest code is no find, and is added to `alarms`.
fn hunt(bug: &str, runs_max: u64, alarms: &mut Vec<String>) -> Option<String> {
    let scenario = &parse(&format!("plant = \"{bug}\"\n{}", text_of(SEARCH)), SEARCH);
    let strategies = strategies(bug);
    let cases = || scenario.cases.iter().filter(|it| strategies.contains(it.config.strategy.name));
    assert_eq!(cases().count(), strategies.len(), "{bug}");
    let runs = (first_seed()..).flat_map(|seed| cases().map(move |case| (case, seed)));
    let mut probes = 0;
    for (nth, (case, seed)) in (1..=runs_max).zip(runs) {
        let case = &*drawn_case(case, seed);
        let worlds = Worlds::Events;
        let id = RunId { seed, stratum: None };
        let config = &case.config;
        let reference = &StrategySubject::new(scenario, case, worlds).reference(seed).log;
        let aimed = aim(config, config.aimed_swarm().expect("it is aimed"), Seed(seed), reference);
        probes += aimed.probes;
        let found = record(&Context { scenario, case, worlds }, id, &aimed.log, reference);
        if found.status != Status::Broken {
            continue;
        }
        // The schedule follows the run, so honest code may draw another one. It must pass both.
        let mut drawing = case.clone();
        drawing.config.plant = None;
        let mut same = drawing.clone();
        same.config.swarm = None;
        same.config.faults = aimed.log.plan.drawn.clone().expect("it is drawn").faults;
        let honest = [drawing, same].map(|case| judged(scenario, &case, id));
        if let Some(honest) = honest.iter().find(|record| record.status == Status::Broken) {
            alarms.push(format!("without {bug}: {}: {:?}", honest.replay, honest.reasons));
            continue;
        }
        let strategy = config.strategy.name;
        let reason = &found.reasons[0];
        return Some(format!("{nth} runs, {probes} probes ({strategy}, seed {seed}): {reason}"));
    }
    None
}

/// All but `escapes_max` of these bugs must be found.
fn assert_search_finds(bugs: &[&str], escapes_max: usize) {
    let runs_max = number("AFTERMATH_RUNS").unwrap_or(RUNS_MAX);
    let mut escaped = Vec::new();
    let mut alarms = Vec::new();
    for bug in bugs {
        match hunt(bug, runs_max, &mut alarms) {
            Some(found) => println!("{bug}: {found}"),
            None => escaped.push(*bug),
        }
    }
    assert!(alarms.is_empty(), "honest code is broken: {alarms:#?}\nnot found: {escaped:?}");
    println!("not found in {runs_max} runs: {escaped:?}");
    assert!(escaped.len() <= escapes_max, "too many bugs escaped");
}

#[test]
#[ignore = "gate"]
fn one_search_finds_bugs_of_five_kinds() {
    assert_search_finds(
        &[
            "static-role",
            "trim-before-confirmed",
            "trim-on-receipt",
            "incomplete-checkpoint",
            "commit-when-prepared",
        ],
        0,
    );
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn honest_code_passes_the_same_search() {
        let seeds = first_seed()..first_seed() + HONEST_SEEDS;
        let records = campaign(&Scenario { seeds, ..load(SEARCH) }).records;
        for record in &records {
            let reasons = record.reasons.join("; ");
            assert_ne!(record.status, Status::Broken, "{}: {reasons}", record.replay);
        }
        let held = records.iter().filter(|record| record.status == Status::Held).count();
        assert!(4 * held >= 3 * records.len(), "only {held} of {} runs held", records.len());
    }

    #[test]
    #[ignore = "wide"]
    fn one_search_finds_every_bug_that_it_was_tuned_on() {
        let chosen = std::env::var("AFTERMATH_BUGS").ok();
        let all = || ALL.iter().map(|bug| bug.name).filter(|it| !HELD_OUT.contains(it)).collect();
        let bugs: Vec<&str> = chosen.as_ref().map_or_else(all, |names| names.split(',').collect());
        assert_search_finds(&bugs, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn one_search_finds_eight_of_nine_bugs_that_it_was_not_tuned_on() {
        assert_search_finds(&HELD_OUT, 1);
    }
}

#[test]
#[ignore = "gate"]
fn a_sweep_of_two_failures_finds_its_three_bugs_and_honest_code_passes() {
    for pairs in &PAIRS {
        let (broken, runs) = pairs.swept(false);
        let bug = pairs.bug;
        let first = broken.first().unwrap_or_else(|| panic!("{bug} escapes {runs} pairs"));
        println!("{bug}: by a sweep, after {} runs, by {} of {runs}", first + 1, broken.len());
        assert_eq!(pairs.swept(true).0, [0; 0], "{bug}: the honest code");
    }
}
