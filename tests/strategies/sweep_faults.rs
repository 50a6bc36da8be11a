//! A sweep with pauses, refused saves, redeliveries and failing sources. Honest strategies pass, it
//! finds bugs that kills do not, and a run that it ends early has the verdict of the whole run.

use crate::support::{Scratch, aftermath, load, parse, text_of};
use aftermath_core::Registry;
use aftermath_harness::sweep::cells_of;
use aftermath_record::record::Status;
use aftermath_scenario::config::Case;
use aftermath_streams::sweep::{FAULTS, Faults, Lengths, Sweep, Swept, SweptRun};
use aftermath_systems::claim::FaultKind::{
    self, MachineLoss, Pause, ProcessCrash, Redelivery, StorageRefuse,
};
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

const SCENARIO: &str = "scenarios/faults-sweep.toml";
const MS: u64 = 1_000_000;

/// Every run is audited.
fn sweep_of(case: &Case, length_ms: u64) -> Sweep<'_> {
    let lengths = Lengths { first_ns: length_ms * MS, last_ns: length_ms * MS };
    Sweep {
        case,
        seed: 0,
        lengths,
        audit_millionths: 1_000_000,
        limit: None,
        pairs: None,
        jobs: 2,
        has_demand: true,
    }
}

/// Asserts that every failure struck and that no audit disagrees.
#[track_caller]
fn swept(sweep: &Sweep, faults: &Faults) -> Swept {
    let swept = sweep.run_with(faults, &AtomicBool::new(false), &|| ());
    let label = format!("{}, {}", sweep.case.name, sweep.case.config.label());
    for SweptRun { failures, verdict, late, audit, .. } in &swept.found {
        assert!(verdict.is_some() || *late, "{label}: {failures:?} never struck");
        assert_eq!(audit.clone().flatten(), None, "{label}: {failures:?}");
    }
    swept
}

fn broken(swept: &Swept) -> Vec<&SweptRun> {
    let is_broken =
        |run: &&SweptRun| run.verdict.as_ref().is_some_and(|v| v.status == Status::Broken);
    swept.found.iter().filter(is_broken).collect()
}

/// A planted bug, and the sweep that finds it.
struct Planted {
    bug: &'static str,
    case: &'static str,
    strategy: &'static str,
    length_ms: u64,
    faults: Faults,
    limit: Option<usize>,
    pairs: Option<usize>,
}

impl Planted {
    fn new(bug: &'static str, case: &'static str, strategy: &'static str, faults: Faults) -> Self {
        Planted { bug, case, strategy, length_ms: 40, faults, limit: Some(20), pairs: None }
    }

    /// Asserts that these faults find the bug, and as many of the default ones do not.
    fn is_found(&self) {
        let text = format!("plant = \"{}\"\n{}", self.bug, text_of(SCENARIO));
        let scenario = parse(&text, SCENARIO);
        let case = crate::support::case(&scenario, self.case, self.strategy);
        let sweep =
            Sweep { limit: self.limit, pairs: self.pairs, ..sweep_of(case, self.length_ms) };
        assert!(!broken(&swept(&sweep, &self.faults)).is_empty(), "{}", self.bug);
        let unaudited = Sweep { audit_millionths: 0, ..sweep };
        assert_eq!(broken(&swept(&unaudited, &Faults::default())).first(), None, "{}", self.bug);
    }
}

fn faults(first: &[FaultKind], last: FaultKind) -> Faults {
    Faults::new(first, &[last], false).expect("a sweep has these kinds")
}

#[test]
fn a_refused_save_finds_an_ignored_refusal() {
    for strategy in ["passive-standby", "checkpoint-rollback"] {
        Planted::new("refusal-ignored", "window", strategy, faults(&[], StorageRefuse)).is_found();
    }
}

#[test]
fn a_failing_source_finds_skipped_inputs() {
    let sources = Faults::new(&[], &[ProcessCrash], true).expect("a sweep has this kind");
    Planted::new("missed-inputs-skipped", "window", "passive-standby", sources).is_found();
}

#[test]
fn a_pause_finds_an_outlived_lease() {
    let case = "two coordinators";
    let strategy = "checkpoint-rollback";
    let planted = Planted::new("lease-outlived", case, strategy, faults(&[], Pause));
    Planted { length_ms: 85, limit: Some(150), ..planted }.is_found();
}

#[test]
fn a_redelivery_during_a_recovery_finds_an_obeyed_old_command() {
    let faults = faults(&[MachineLoss], Redelivery);
    let planted = Planted::new("old-command-obeyed", "window", "checkpoint-rollback", faults);
    Planted { limit: None, pairs: Some(40), ..planted }.is_found();
}

#[test]
fn a_kill_after_a_redelivery_finds_an_applied_old_checkpoint() {
    let faults = faults(&[Redelivery], MachineLoss);
    let case = "two operators";
    let strategy = "passive-standby";
    let planted = Planted::new("old-checkpoint-applied", case, strategy, faults);
    Planted { limit: None, pairs: Some(100), ..planted }.is_found();
}

#[test]
fn a_failure_without_effect_is_not_counted() {
    let scenario = load(SCENARIO);
    let case = crate::support::case(&scenario, "window", "upstream-backup");
    let pauses = faults(&[], Pause);
    let sweep = Sweep { limit: Some(100), audit_millionths: 0, ..sweep_of(case, 5) };
    let swept = swept(&sweep, &pauses);
    // An idle standby is paused for a moment.
    let void = swept.found.iter().filter(|run| run.is_void()).count();
    let cells = cells_of(&swept, &pauses, ("", "", ""));
    let counted: u64 = cells.iter().map(|gathered| gathered.cell.tally.runs()).sum();
    let judged = swept.found.iter().filter(|run| run.verdict.is_some()).count();
    assert!(void > 0 && counted > 0, "{void}, {counted}");
    assert_eq!(counted as usize + void, judged);
}

#[test]
fn the_files_name_both_failures_and_a_scenario_repeats_the_run() {
    let scratch = Scratch::new("redelivered");
    let path = scratch.at("planted.toml");
    let out = scratch.at("out");
    let text = format!("plant = \"old-command-obeyed\"\n{}", text_of(SCENARIO));
    std::fs::write(&path, text).expect("the file can be written");
    let mut args = vec!["sweep", &path, "--out", &out, "--second", "--pairs", "40"];
    args.extend(["--case", "window", "--strategy", "checkpoint-rollback"]);
    args.extend(["--first-faults", "machine-loss", "--faults", "redelivery"]);
    let ran = aftermath(&args).exits(1);
    let read =
        |name: &str| std::fs::read_to_string(format!("{out}/{name}")).expect("it is written");
    assert!(read("sweep.csv").contains(",machine-loss + redelivery,"));
    let map = read("sweep.svg");
    assert!(map.contains("+ redelivery") && map.contains("the result of two faults"), "{map}");
    let command = ran.stdout.lines().find_map(|line| line.trim().strip_prefix("aftermath run "));
    let shown = command.expect("the output has a replay command");
    let alone = aftermath(&["run", shown, "--out", &scratch.at("alone")]).exits(1);
    assert!(alone.stdout.contains("GUARANTEE BROKEN"), "{}", alone.stdout);
}

#[test]
fn a_sweep_that_can_inject_nothing_does_not_pass() {
    let scratch = Scratch::new("nothing");
    let out = scratch.at("out");
    let args = ["sweep", SCENARIO, "--strategy", "amnesia", "--out", &out, "--faults"];
    let never_saves = aftermath(&[&args[..], &["storage-refuse"]].concat()).exits(4);
    assert!(never_saves.stderr.contains("no failure had an effect"), "{}", never_saves.stderr);
    let wrong = aftermath(&[&args[..], &["power-loss"]].concat()).exits(2);
    assert!(wrong.stderr.contains("cannot inject power-loss; choose from"), "{}", wrong.stderr);
}

#[test]
fn flags_that_test_nothing_or_less_say_so() {
    let scratch = Scratch::new("flags");
    let out = scratch.at("out");
    let sweep = |flags: &str| {
        let args = ["sweep", SCENARIO, "--case", "window", "--strategy", "amnesia", "--out", &out];
        aftermath(&Vec::from_iter(args.into_iter().chain(flags.split(' '))))
    };
    sweep("--faults pause --for 0ms").exits(2).complains("length zero tests nothing; raise --for");
    sweep("--second --first-faults redelivery --first-for 0ms").exits(2).complains("--first-for");
    sweep("--first-faults pause --limit 1").exits(2).complains("--first-faults needs --second");
    let none = sweep("--second --pairs 1 --faults storage-refuse").exits(4);
    assert!(!none.complains("raise --pairs").stderr.contains("--limit"), "{}", none.stderr);
    let limited = sweep("--limit 2 --pairs 1 --for 0ms").exits(0);
    limited.complains("warning: --pairs has no effect without --second");
    let rows = std::fs::read_to_string(format!("{out}/sweep.csv")).expect("it is written");
    // A header, and two failures at each kind that was tested.
    let tested = (rows.lines().count() - 1) / 2;
    let said = limited.stdout.split_once("--limit 2 left out ").expect("it says so").1;
    let numbers = Vec::from_iter(said.split(' ').take(3).filter_map(|n| n.parse::<usize>().ok()));
    assert_eq!(numbers[1] - numbers[0], tested, "{}", limited.stdout);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn honest_strategies_pass_and_early_ends_agree_with_whole_runs() {
        let faults = Faults::new(&FAULTS, &FAULTS, true).expect("a sweep has these kinds");
        let scenario = load(SCENARIO);
        let mut held_early = BTreeSet::new();
        let mut strategies = BTreeSet::new();
        for case in &scenario.cases {
            let single = Sweep { limit: Some(3), ..sweep_of(case, 40) };
            for sweep in [single, Sweep { pairs: Some(10), ..sweep_of(case, 40) }] {
                let swept = swept(&sweep, &faults);
                assert_eq!(broken(&swept).first(), None, "{}, {}", case.name, case.config.label());
                let held = swept.found.iter().filter(|run| {
                    let is_held = run.verdict.as_ref().is_some_and(|v| v.status == Status::Held);
                    is_held && run.early && !run.is_void()
                });
                held_early.extend(held.flat_map(|run| &run.failures).map(|failure| failure.kind));
            }
            strategies.insert(case.config.label());
        }
        assert_eq!(held_early.len(), FAULTS.len(), "{held_early:?}");
        assert_eq!(strategies.len(), Registry::built_in().iter().count());
    }

    #[test]
    #[ignore = "wide"]
    fn a_swept_redelivery_reaches_the_process_that_a_crash_restarts() {
        let scratch = Scratch::new("at-restart");
        let planted = text_of("scenarios/planted/old-answer-taken.toml");
        // The scenario keeps its three crashes, and the sweep supplies the redelivery.
        let mut tables: Vec<&str> = planted.split("[[fault]]").collect();
        tables.retain(|table| !table.contains("at_restart"));
        let planted = tables.join("[[fault]]");
        for (text, code) in [(planted.replace("plant =", "# plant ="), 0), (planted, 1)] {
            let path = scratch.write("job.toml", text);
            let out = scratch.at("out");
            aftermath(&["sweep", &path, "--faults", "redelivery", "--limit", "80", "--out", &out])
                .exits(code);
        }
    }
}
