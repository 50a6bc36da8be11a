//! Shrinking turns a broken run into the smallest scenario with the same violation. Planted bugs
//! found by a swarm shrink to one or two faults and a few tuples. The written file can be read
//! again, fails by itself and explains the failure. Leaving out a fault or a tuple does not change
//! the random draws of the others.

use crate::support::{
    SMALL, Scratch, aftermath, load, parse, plan, root, run_one, scenarios, text_of,
};
use aftermath_core::seed::Seed;
use aftermath_harness::shrink::{Limits, ShrinkError, Shrunk, judge, schedules, shrink};
use aftermath_judge::plan::settled;
use aftermath_judge::record::RunId;
use aftermath_judge::signature::Signature;
use aftermath_record::record::Status;
use aftermath_scenario::config::{Case, Expect, FaultConfig, InputConfig, Kept, Scenario};
use aftermath_scenario::{Heading, write};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};
use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Enough runs for every test of this file.
const BUDGET: u32 = 500;

/// A swarm on a small window under upstream backup, with a bug that trims each input on receipt.
const TRIMS: &str = r#"
strategies = ["upstream-backup"]
plant = "trim-on-receipt"
seeds = "0..10"

[pipeline]
name = "window"
options = { span = "40ms" }
service = { window = "300us" }

[input]
generated = { tuples = 600, keys = 20 }
rate_per_s = 1000

[timing]
heartbeat = "5ms"
redirect = "3ms"
interval = "20ms"

[storage]
latency = "4ms"

[faults.swarm]
most = 6
"#;

fn id(seed: u64) -> RunId {
    RunId { seed, stratum: None }
}

/// Shrinks the run of a case under this seed.
fn shrunk(scenario: &Scenario, case: &Case, seed: u64, budget: u32) -> Result<Shrunk, ShrinkError> {
    let stop = AtomicBool::new(false);
    let path = root().join("scenarios/shrunk.toml");
    let limits = Limits { budget, path: &path, stop: &stop, progress: &|_| () };
    shrink(scenario, case, id(seed), &limits)
}

/// The first case and seed of a scenario that give a broken run.
fn first_broken(scenario: &Scenario) -> (&Case, u64, Signature) {
    let cases = scenario.cases.iter();
    let mut runs = cases.flat_map(|case| scenario.seeds.clone().map(move |seed| (case, seed)));
    let broken = |(case, seed)| {
        let (record, _) = judge(scenario, case, id(seed));
        Some((case, seed, Signature::of(&record)?))
    };
    runs.find_map(broken).unwrap_or_else(|| panic!("no run of {} is broken", scenario.name))
}

/// The scenario of a planted bug with a swarm in place of its own faults.
fn swarm_for(bug: &str) -> Scenario {
    let path = format!("scenarios/planted/{bug}.toml");
    let text = text_of(&path);
    let without = text.split("[[fault]]").next().expect("the file has a first part");
    parse(&format!("{without}[faults.swarm]\nmost = 6\n"), &path)
}

#[test]
#[ignore = "gate"]
fn a_bug_that_a_swarm_found_becomes_a_file_that_fails_alone() {
    let scenario = parse(TRIMS, "scenarios/trims.toml");
    let (case, seed, found) = first_broken(&scenario);
    let shrunk = shrunk(&scenario, case, seed, BUDGET).expect("the run is broken");
    assert!(shrunk.is_smallest && shrunk.evaluations <= BUDGET);
    assert!(found.is_shown_by(&shrunk.signature), "{found} became {}", shrunk.signature);
    assert!(shrunk.before.tuples == 600, "{:?}", shrunk.before);
    assert!(shrunk.after.faults <= 2 && shrunk.after.tuples <= 20, "{:?}", shrunk.after);

    let scratch = Scratch::new("shrink-alone");
    let path = scratch.write("small.toml", &shrunk.text);
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(1);
    // Only the planted bug makes the scenario fail.
    let honest = shrunk.text.replace("plant = \"trim-on-receipt\"\n", "");
    assert_ne!(honest, shrunk.text);
    let path = scratch.write("honest.toml", &honest);
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(0);
    // Without the bug, the expectation that the file suggests must hold.
    let pinned = format!("expect = {{ status = \"held\" }}\n{honest}");
    let path = scratch.write("pinned.toml", &pinned);
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(0);

    let unwrapped = shrunk.text.replace("\n#   ", " ");
    for told in [
        "# The pipeline is source -> window -> format -> sink; upstream-backup protects window",
        "# Planted bug trim-on-receipt: ",
        "# At ",
        " targets ",
        "reaches `took-over`",
        "# - wrong-value: tuple ",
        "# Found by seed ",
        "# expect = { status = \"held\" }",
    ] {
        assert!(unwrapped.contains(told), "`{told}` is missing in\n{}", shrunk.text);
    }
    assert!(shrunk.text.lines().all(|line| line.chars().count() <= 100), "{}", shrunk.text);
    let mut comments = shrunk.text.lines().filter(|line| line.starts_with("# "));
    assert!(comments.all(|line| line.chars().count() <= 80), "{}", shrunk.text);
}

/// The bug loses more outputs than the machine without memory does. Any run that loses none would
/// miss the expectation as well, and say nothing about the bug.
#[test]
#[ignore = "gate"]
fn a_planted_bug_stays_the_cause() {
    let faults = "[mixture]\nformat = \"amnesia\"\n\
                  [[fault]]\nmachine-loss = { node = \"format\" }\nat = \"80ms\"\nfor = \"20ms\"\n\
                  [[fault]]\nmachine-loss = { node = \"count\" }\nat = \"220ms\"\nfor = \"20ms\"\n";
    let text = SMALL.replace("[\"count\"]", "[\"count\", \"format\"]");
    let lost = |head: &str| {
        let head = format!("strategies = [\"active-standby\"]\n{head}");
        let scenario = parse(&format!("{head}{text}{faults}"), "scenarios/cause.toml");
        let (record, _) = judge(&scenario, &scenario.cases[0], id(0));
        (record.counts.lost, scenario)
    };
    let (honest, _) = lost("");
    let head = format!("plant = \"kept-log-unsent\"\nexpect = {{ lost = {honest} }}\n");
    let (planted, scenario) = lost(&head);
    assert!(planted > honest);
    let small = shrunk(&scenario, &scenario.cases[0], 0, BUDGET).expect("the run is broken");
    let without = small.text.replace("plant = \"kept-log-unsent\"\n", "");
    assert_ne!(without, small.text, "the bug was left out");
    let scenario = parse(&without, "scenarios/without.toml");
    let (record, _) = judge(&scenario, &scenario.cases[0], id(0));
    assert_eq!(record.status, Status::Held, "{}\n{:?}", small.text, record.reasons);
}

#[test]
fn a_property_test_draws_the_same_schedules_and_shrinks_them() {
    let text = TRIMS.replace("trim-on-receipt", "kept-log-unsent");
    let text = text.replace("upstream-backup", "active-standby").replace("600", "200");
    let scenario = parse(&text, "scenarios/property.toml");
    let case = &scenario.cases[0];
    let broken = |faults: &[FaultConfig]| {
        let mut case = case.clone();
        case.config.faults = faults.to_vec();
        case.config.swarm = None;
        let (record, _) = judge(&scenario, &case, id(3));
        record.status == Status::Broken
    };
    let first = Cell::new(0);
    let tried = Cell::new(0);
    let config = Config { cases: 50, max_shrink_iters: 1_000, ..Config::default() };
    let config = Config { failure_persistence: None, ..config };
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let result =
        TestRunner::new_with_rng(config, random).run(&schedules(&scenario, case), |faults| {
            tried.set(tried.get() + 1);
            if !broken(&faults) {
                return Ok(());
            }
            if first.get() == 0 {
                first.set(faults.len());
            }
            Err(TestCaseError::fail("broken"))
        });
    let Err(TestError::Fail(_, faults)) = result else { panic!("{result:?}") };
    println!("{} faults became {} in {} runs: {faults:?}", first.get(), faults.len(), tried.get());
    assert!(first.get() > 1, "the first failure was minimal already");
    assert_eq!(faults.len(), 1);
    assert!(broken(&faults) && tried.get() < 200);
}

#[test]
fn the_same_run_shrinks_to_the_same_file() {
    let scenario = swarm_for("kept-log-unsent");
    let (case, seed, _) = first_broken(&scenario);
    let once = || shrunk(&scenario, case, seed, 30).expect("the run is broken").text;
    assert_eq!(once(), once());
}

#[test]
fn an_interrupted_search_returns_the_smallest_scenario_so_far() {
    let scenario = parse(TRIMS, "scenarios/trims.toml");
    let (case, seed, found) = first_broken(&scenario);
    let small = shrunk(&scenario, case, seed, 10).expect("the run is broken");
    assert!(small.evaluations == 10 && !small.is_smallest, "{small:?}");
    assert!(
        found.is_shown_by(&small.signature)
            && small.text.replace("\n#   ", " ").contains("It may shrink further")
    );
    let stop = AtomicBool::new(false);
    let progress = |runs: u32| stop.store(runs >= 10, Ordering::Relaxed);
    let path = root().join("scenarios/shrunk.toml");
    let limits = Limits { budget: BUDGET, path: &path, stop: &stop, progress: &progress };
    let stopped = shrink(&scenario, case, id(seed), &limits).expect("the run is broken");
    assert_eq!(stopped.text, small.text);
}

#[test]
fn a_run_that_is_not_broken_has_nothing_to_shrink() {
    let honest = TRIMS.replace("plant = \"trim-on-receipt\"\n", "");
    let scenario = parse(&honest, "scenarios/honest.toml");
    match shrunk(&scenario, &scenario.cases[0], 0, BUDGET) {
        Err(ShrinkError::NotBroken(record)) => assert_ne!(record.status, Status::Broken),
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_program_reports_the_result_and_refuses_a_run_that_holds() {
    let scratch = Scratch::new("shrink-program");
    let path = scratch.write("trims.toml", TRIMS);
    let scenario = parse(TRIMS, "trims.toml");
    let seed = first_broken(&scenario).1.to_string();
    let out = scratch.at("new/small.toml");
    let ran = aftermath(&["shrink", &path, "--seed", &seed, "--out", &out]).exits(0);
    for told in ["before", "faults", "tuples", "keys", "operators", "machines", "length", "runs; "]
    {
        assert!(ran.stdout.contains(told), "`{told}` is missing in\n{}", ran.stdout);
    }
    assert!(ran.stdout.starts_with("The shrunk run still fails with "), "{}", ran.stdout);
    assert!(ran.stdout.contains(&format!("written: {out}")), "{}", ran.stdout);
    let replay = ran.stdout.lines().find(|line| line.starts_with("aftermath replay "));
    let words: Vec<&str> = replay.expect("a line").split(' ').skip(1).collect();
    aftermath(&words).exits(1);

    let honest = TRIMS.replace("plant = \"trim-on-receipt\"\n", "");
    let path = scratch.write("honest.toml", honest);
    let out = scratch.at("never.toml");
    aftermath(&["shrink", &path, "--out", &out]).exits(3).complains("nothing to shrink");
    assert!(!Path::new(&out).exists());
    aftermath(&["shrink", &path, "--case", "other"]).exits(2).complains("there is no case `other`");
    aftermath(&["shrink", &path, "--stratum", "0"]).exits(2).complains("not stratified");
    aftermath(&["shrink", &path, "--budget", "0"]).exits(2);
    aftermath(&["shrink", "nowhere.toml"]).exits(2).complains("cannot read the scenario");
}

#[test]
fn the_expectations_of_a_case_stay_in_its_regression() {
    let text = SMALL.replace("service = { count = \"500us\" }", "parallelism = { count = 2 }");
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"100ms\"\n";
    let head = "strategies = [\"amnesia\"]\nexpect = { lost = 0 }\n";
    let scenario = parse(&format!("{head}{text}{fault}"), "scenarios/loses.toml");
    let small = shrunk(&scenario, &scenario.cases[0], 0, BUDGET).expect("the run is broken");
    // One instance is the default, so it is not written.
    assert!(!small.text.contains("parallelism"), "{}", small.text);
    // The suggested expectation can replace the existing one.
    let said = "\nexpect = { lost = 0 }\n";
    let mended = "\n# expect = { status = \"held\", ";
    assert!(small.text.contains(said) && small.text.contains(mended), "{}", small.text);
    let regression = small.text.replace(said, "\n").replace("\n# expect", "\nexpect");
    let scenario = parse(&regression, "scenarios/regression.toml");
    let expect = &scenario.cases[0].expect;
    assert_eq!((expect.status, expect.run.len()), (Some(Status::Held), 1), "{regression}");
}

#[test]
fn a_fault_with_numbered_draws_does_not_depend_on_other_faults() {
    // This fault ends before any message meets it.
    let idle = "[[fault]]\nheartbeat-loss = { between = [\"count\", \"count\"] }\n\
                at = \"1ms\"\nfor = \"1ns\"\n";
    for (strategy, fault) in [
        ("amnesia", "message-loss = { between = [\"source\", \"count\"], probability = \"30%\" }"),
        ("amnesia", "slow-link = { between = [\"source\", \"count\"], jitter = \"9ms\" }"),
        ("checkpoint-rollback", "storage-refuse = { node = \"count\", probability = \"50%\" }"),
    ] {
        let chance = format!("[[fault]]\n{fault}\nat = \"50ms\"\nfor = \"200ms\"\n");
        let hash = |faults: &str, seed| {
            let text = format!("strategies = [\"{strategy}\"]\n{SMALL}{faults}");
            run_one(&parse(&text, "scenarios/draws.toml").cases[0].config, seed, false).hash
        };
        let differs = |seed| {
            let both = hash(&format!("{idle}{chance}"), seed);
            assert_eq!(hash(&format!("{chance}draws = 1\n"), seed), both, "{fault}");
            assert_eq!(hash(&format!("{idle}{chance}draws = 1\n"), seed), both, "{fault}");
            hash(&chance, seed) != both
        };
        assert!(
            (0..8).filter(|seed| differs(*seed)).count() > 4,
            "{fault}: the draws do not depend on the number"
        );
    }
    // The same for a random time of a fault.
    let at = |draws: &str| {
        let crash = "[[fault]]\nprocess-crash = { node = \"count\" }\n\
                     at = { between = [\"10ms\", \"90ms\"] }\n";
        let text = format!("strategies = [\"amnesia\"]\n{SMALL}{idle}{crash}{draws}");
        plan(&parse(&text, "scenarios/draws.toml").cases[0].config, 5, 0).faults[1].at
    };
    assert_eq!(at(""), at("draws = 1\n"));
    assert_ne!(at(""), at("draws = 0\n"));
}

#[test]
fn the_remaining_tuples_keep_their_times_keys_and_values() {
    for path in [
        "scenarios/swarm.toml",
        "scenarios/planted/no-alignment.toml",
        "scenarios/flights.toml",
        "scenarios/nexmark.toml",
    ] {
        let scenario = load(path);
        let config = &scenario.cases[0].config;
        let whole = plan(config, 4, 0);
        let mut some = config.clone();
        some.kept = Kept::numbers(&[0, 3, 4, 17, 99]);
        let some = plan(&some, 4, 0);
        let all = &whole.systems.workload;
        let kept = &some.systems.workload;
        let expected: Vec<_> = [0, 3, 4, 17, 99].map(|number| all.inputs[number].clone()).into();
        assert_eq!(kept.inputs, expected, "{path}");
        assert_eq!(kept.end_at, all.end_at, "{path}");
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn planted_bugs_that_swarms_find_shrink_to_two_faults_at_most() {
        for bug in [
            "dedup-not-in-checkpoint",
            "incomplete-checkpoint",
            "kept-log-unsent",
            "needs-newest-only",
            "rewind-unmarked",
            "static-role",
        ] {
            let mut scenario = swarm_for(bug);
            scenario.seeds = 0..20;
            let (case, seed, found) = first_broken(&scenario);
            let shrunk = shrunk(&scenario, case, seed, BUDGET).expect("the run is broken");
            let Shrunk { after, evaluations, .. } = &shrunk;
            println!("{bug}: seed {seed}, {:?} -> {after:?}, {evaluations}", shrunk.before);
            assert!(shrunk.is_smallest, "{bug}: {evaluations} runs are not enough");
            assert!(after.faults <= 2 && after.tuples <= 20, "{bug}: {after:?}\n{}", shrunk.text);
            assert!(found.is_shown_by(&shrunk.signature), "{bug}: {found} became something else");
            assert_eq!(shrunk.record.status, Status::Broken);
            assert_eq!(shrunk.record.run.planted.as_deref(), Some(bug));
        }
    }

    #[test]
    #[ignore = "wide"]
    fn every_case_is_written_as_it_was_read() {
        let mut cases = 0;
        for path in scenarios() {
            let scenario = load(&path);
            for case in &scenario.cases {
                let seed = scenario.seeds.start;
                let drawn = plan(&case.config, seed, 0);
                let faults =
                    drawn.drawn.as_ref().map_or(&case.config.faults, |drawn| &drawn.faults);
                let mut config = case.config.clone();
                config.faults = settled(faults, &case.config, Seed(seed), 0);
                config.swarm = None;
                let run = case.expect.clone();
                let folder = root().join("scenarios/planted");
                let expect = Expect { run: run.run, observed: run.observed, ..Expect::default() };
                let heading = Heading {
                    about: "a text with \"quotes\"\n",
                    seeds: scenario.seeds.clone(),
                    expect: &expect,
                    directory: &folder,
                };
                let text = write(&heading, &config);
                let again = parse(&text, "scenarios/planted/again.toml");
                assert_eq!(again.about, heading.about);
                assert_eq!(again.seeds, scenario.seeds);
                let [read] = &again.cases[..] else {
                    panic!("{path}: one case was written:\n{text}")
                };
                assert_eq!(read.expect.run, expect.run, "{path}:\n{text}");
                let said = |config: &aftermath_scenario::config::RunConfig| {
                    let mut config = config.clone();
                    let file = match &mut config.input {
                        InputConfig::Recorded(rows) => &mut Arc::make_mut(rows).file,
                        InputConfig::Events(events) => &mut Arc::make_mut(events).file,
                        _ => return format!("{config:?}"),
                    };
                    *file = std::fs::canonicalize(&*file).expect("the file exists");
                    format!("{config:?}")
                };
                assert_eq!(said(&read.config), said(&config), "{path}:\n{text}");
                cases += 1;
            }
        }
        assert!(cases > 200, "{cases} cases");
    }
}
