//! Random schedules of faults. The same seed draws the same schedule. A printed schedule gives the
//! same run when it is pasted into the scenario. Schedules stay within the claims, and they find
//! planted bugs.

use crate::support::{Scratch, aftermath, campaign, load, parse, plan, run_one};
use aftermath_core::faults::{Place, of};
use aftermath_core::hosts::Capabilities;
use aftermath_core::seed::Seed;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{
    Case, FaultAt, FaultConfig, FaultPlace, LinkEnd, Scenario, Target,
};
use aftermath_scenario::values::Time;
use aftermath_scenario::write_faults;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use std::collections::{BTreeMap, BTreeSet};

const PATH: &str = "scenarios/swarm.toml";

const FLOWS: [&str; 4] = [
    "name = \"keyed-count\"\nprotect = [\"count\"]\nservice = { count = \"500us\" }",
    "name = \"chain\"\nservice = { map = \"300us\", format = \"300us\" }",
    "name = \"diamond\"\noptions = { union = \"sorted\" }\nservice = { union = \"200us\" }",
    "name = \"window\"\noptions = { span = \"40ms\" }\nservice = { window = \"300us\" }",
];

/// One pipeline with these faults, under all strategies.
fn text(flow: usize, faults: &str) -> String {
    format!(
        "[pipeline]\n{}\n[input]\ngenerated = {{ tuples = 400, keys = 20 }}\nrate_per_s = 1000\n\
         [timing]\nheartbeat = \"5ms\"\nmisses = 3\nredirect = \"3ms\"\ninterval = \"20ms\"\n\
         [storage]\nlatency = \"4ms\"\n\n{faults}",
        FLOWS[flow]
    )
}

/// The schedule that a seed draws for a case, as TOML.
fn schedule(case: &Case, seed: u64) -> String {
    let plan = plan(&case.config, seed, 0);
    write_faults(&plan.drawn.as_ref().expect("the case has a swarm").faults)
}

#[test]
fn the_same_seed_draws_the_same_schedule_and_others_draw_others() {
    for flow in 0..FLOWS.len() {
        for case in &parse(&text(flow, "[faults.swarm]"), PATH).cases {
            let all: Vec<_> = (0..50).map(|seed| schedule(case, seed)).collect();
            let again: Vec<_> = (0..50).rev().map(|seed| schedule(case, seed)).collect();
            assert!(all.iter().eq(again.iter().rev()), "{}", case.config.label());
            let different: BTreeSet<_> = all.iter().collect();
            assert!(different.len() >= 45, "{} different of 50", different.len());
        }
    }
}

/// Asserts that a drawn schedule gives the same run when it is pasted into the scenario.
fn pasted_is_the_same(swarm: &str, seeds: std::ops::Range<u64>) {
    let scenarios: Vec<Scenario> =
        (0..FLOWS.len()).map(|flow| parse(&text(flow, swarm), PATH)).collect();
    for seed in seeds {
        let flow = seed as usize % FLOWS.len();
        for case in &scenarios[flow].cases {
            let schedule = schedule(case, seed);
            let strategy = case.config.label();
            let pasted = format!("strategies = [\"{strategy}\"]\n{}", text(flow, &schedule));
            let pasted = parse(&pasted, PATH);
            let drawn = run_one(&case.config, seed, false);
            let again = run_one(&pasted.cases[0].config, seed, false);
            assert_eq!(drawn.hash, again.hash, "{strategy}, seed {seed}:\n{schedule}");
            assert_eq!(drawn.plan.faults, again.plan.faults, "{strategy}, seed {seed}");
            assert!(again.plan.drawn.is_none());
        }
    }
}

#[test]
#[ignore = "gate"]
fn a_schedule_pasted_in_place_of_the_swarm_gives_the_identical_trace() {
    pasted_is_the_same("[faults.swarm]\n", 0..100);
    pasted_is_the_same("[faults.swarm]\nmost = 12\nbeyond_claims = true\n", 100..120);
    pasted_is_the_same("[faults.swarm]\noverlap = true\n", 120..140);
}

#[test]
fn every_kind_is_drawn_by_some_seed_and_most_seeds_lack_some() {
    let mut drawn: BTreeMap<&str, u32> = BTreeMap::new();
    let mut several = 0;
    let mut until_healed = 0;
    let mut schedules = 0;
    for flow in 0..FLOWS.len() {
        for case in &parse(&text(flow, "[faults.swarm]"), PATH).cases {
            for seed in 0..300 {
                let plan = plan(&case.config, seed, 0);
                let faults = &plan.drawn.as_ref().expect("the case has a swarm").faults;
                assert!(faults.len() <= 4);
                let kinds: BTreeSet<_> = faults.iter().map(|fault| of(fault.kind()).name).collect();
                kinds.into_iter().for_each(|name| *drawn.entry(name).or_default() += 1);
                several += faults.iter().filter(|f| f.place.targets().len() > 1).count();
                until_healed += faults.iter().filter(|fault| fault.for_ns.is_none()).count();
                schedules += 1;
            }
        }
    }
    for entry in Capabilities::STRATEGIES.faults() {
        let times = drawn.get(entry.name).copied().unwrap_or(0);
        // Storage can fail only under strategies that save state.
        assert!(times > schedules / 100 && times < schedules / 2, "{}: {times}", entry.name);
    }
    assert!(several > 20 && until_healed > 20, "{several}, {until_healed}");
}

/// Measured over 200 seeds: 0.1 % of the runs are inconclusive, and 2.3 % are not covered, most of
/// them where failures overlap.
#[test]
#[ignore = "gate"]
fn a_small_swarm_breaks_nothing_and_is_covered() {
    let outcome = campaign(&load(PATH));
    let runs = outcome.records.len();
    assert!(runs >= 400, "{runs} runs");
    for record in &outcome.records {
        let schedule = record.schedule.as_deref().unwrap_or_default();
        let Status::Broken = record.status else { continue };
        panic!("{}: {:?}\n{schedule}", record.replay, record.reasons);
    }
    // If failures overlap, fewer runs are covered by a claim.
    for (overlap, uncovered_percent, held_percent) in [(false, 2, 95), (true, 10, 85)] {
        let of_kind = |record: &&Record| {
            let drawn = record.schedule.as_ref();
            drawn.is_some_and(|text| text.contains("overlap = true") == overlap)
        };
        let records: Vec<&Record> = outcome.records.iter().filter(of_kind).collect();
        let runs = records.len();
        let count = |status| records.iter().filter(|record| record.status == status).count();
        let held = count(Status::Held);
        let uncovered = count(Status::NotCovered);
        println!("of {runs} runs {held} held and {uncovered} not covered");
        assert!(100 * uncovered <= uncovered_percent * runs, "{uncovered} of {runs} uncovered");
        assert!(100 * held >= held_percent * runs, "only {held} of {runs} held");
    }
}

/// Counts schedules in which a machine is killed less than 20 ms after another, which is too early
/// for a recovery.
fn hurried(swarm: &str) -> usize {
    let scenario = parse(&text(1, swarm), PATH);
    let hurried = |case: &Case, seed: u64| {
        let plan = plan(&case.config, seed, 0);
        let mut kills: Vec<u64> =
            plan.faults.iter().filter(|fault| fault.kind.kills()).map(|fault| fault.at).collect();
        kills.sort_unstable();
        kills.dedup();
        kills.windows(2).any(|two| two[1] - two[0] < 20_000_000)
    };
    let seeds = |case| (0..100).filter(|seed| hurried(case, *seed)).count();
    scenario.cases.iter().map(seeds).sum()
}

#[test]
fn failures_overlap_only_where_they_may() {
    let deaths = "[faults.swarm]\nkinds = [\"process-crash\", \"machine-loss\"]\n";
    assert_eq!(hurried(deaths), 0);
    let overlapping = hurried(&format!("{deaths}overlap = true\n"));
    assert!(overlapping > 10, "{overlapping}");
}

/// Upstream backup with a planted bug: a restarted window cannot be rebuilt.
fn planted(swarm: &str) -> String {
    format!(
        "strategies = [\"upstream-backup\"]\nplant = \"trim-on-receipt\"\nseeds = \"0..30\"\n{}",
        text(3, swarm)
    )
}

#[test]
#[ignore = "gate"]
fn a_planted_bug_is_found_within_thirty_seeds_and_its_schedule_is_printed() {
    let outcome = campaign(&parse(&planted("[faults.swarm]\n"), PATH));
    let broken = outcome.records.iter().find(|record| record.status == Status::Broken);
    let broken = broken.expect("the swarm finds it");
    println!("found by seed {}", broken.run.seed);

    let scratch = Scratch::new("swarm");
    let path = scratch.write("swarm.toml", planted("[faults.swarm]\n"));
    let seeds = format!("{}", broken.run.seed);
    let ran = aftermath(&["run", &path, "--seeds", &seeds, "--out", &scratch.at("out")]).exits(1);
    let first = broken.schedule.as_deref().and_then(|text| text.lines().nth(1)).expect("a fault");
    let told = ran.stdout.split("aftermath replay").nth(1).expect("a replay line");
    assert!(told.contains("paste in place of the swarm") && told.contains(first), "{told}");
    let page = std::fs::read_to_string(scratch.path().join("out/report.html")).expect("a page");
    assert!(page.contains("[[fault]]"));
    let ran = aftermath(&["replay", &path, "--seed", &seeds]).exits(1);
    assert!(ran.stdout.contains(first), "{}", ran.stdout);
    // Without the bug no run is broken, and schedules are printed only with `--schedules`.
    let honest = planted("[faults.swarm]\n").replace("plant = \"trim-on-receipt\"\n", "");
    let path = scratch.write("honest.toml", honest);
    let args = ["run", &path, "--seeds", &seeds, "--out", &scratch.at("out")];
    assert!(!aftermath(&args).exits(0).stdout.contains("[[fault]]"));
    let ran = aftermath(&[&args[..], &["--schedules"]].concat()).exits(0);
    assert!(ran.stdout.contains(first), "{}", ran.stdout);
}

#[test]
fn beyond_claims_a_wrong_output_is_reported_but_does_not_fail() {
    let swarm = "[faults.swarm]\nmost = 6\nbeyond_claims = true\n";
    let outcome = campaign(&parse(&planted(swarm), PATH));
    let told =
        |reasons: &[String]| reasons.iter().any(|why| why.starts_with("outside the fault model: "));
    let found: Vec<_> = outcome.records.iter().filter(|record| told(&record.reasons)).collect();
    assert!(!found.is_empty(), "the bug is found");
    for record in found {
        assert_eq!(record.status, Status::NotCovered, "{}", record.replay);
        assert!(record.reasons[0].contains("; observed: "), "{:?}", record.reasons);
        assert!(!record.witnesses.is_empty());
    }
}

/// Machines of [`FLOWS`]`[1]` that can fail, none of them twice.
fn targets() -> impl Strategy<Value = Vec<Target>> {
    let replica = prop::option::of(0..2u16);
    prop::collection::btree_map(prop::sample::select(vec!["map", "format"]), replica, 1..=2)
        .prop_map(|chosen| {
            let target = |(operator, replica): (&str, Option<u16>)| Target {
                operator: operator.to_string(),
                instance: 0,
                replica,
            };
            chosen.into_iter().map(target).collect()
        })
}

fn link_end(of: &'static str) -> impl Strategy<Value = LinkEnd> {
    let protected = ["map", "format"].contains(&of);
    (0..3u8, 0..2u16).prop_map(move |(detail, replica)| LinkEnd {
        operator: of.to_string(),
        instance: (detail > 0).then_some(0),
        replica: (detail > 1).then_some(if protected { replica } else { 0 }),
    })
}

fn place(links: bool) -> BoxedStrategy<FaultPlace> {
    if links {
        let ends = prop_oneof![Just(("source", "map")), Just(("map", "format"))];
        let ends = ends.prop_flat_map(|(a, b)| (link_end(a), link_end(b), any::<bool>()));
        let place = |(from, to, both)| {
            if both {
                FaultPlace::BothWays { between: [from, to] }
            } else {
                FaultPlace::OneWay { from, to }
            }
        };
        ends.prop_map(place).boxed()
    } else {
        targets().prop_map(FaultPlace::nodes).boxed()
    }
}

fn at() -> impl Strategy<Value = FaultAt> {
    // Odd nanoseconds, and round values.
    let ns = || prop_oneof![1_000_000..400_000_000u64, (1..400u64).prop_map(|ms| ms * 1_000_000)];
    let between = (ns(), 1..1_000_000_000u64);
    let between = between
        .prop_map(|(from, more)| FaultAt::Between { between: [Time(from), Time(from + more)] });
    let strata = (1..50u32, ns(), ns());
    let strata = strata.prop_map(|(strata, start, span)| FaultAt::Strata {
        strata,
        start: Time(start),
        span: Time(span),
    });
    let instant = ns().prop_map(|at| FaultAt::Instant(Time(at)));
    prop_oneof![4 => instant, 1 => between, 1 => strata]
}

fn any_fault() -> impl Strategy<Value = FaultConfig> {
    let lasting = (prop::option::of(1..900_000_000u64), prop::option::of(0..1_000u64));
    (0..Capabilities::STRATEGIES.faults().count(), any::<u64>(), lasting).prop_flat_map(
        |(kind, seed, (for_ns, draws))| {
            let entry = Capabilities::STRATEGIES.faults().nth(kind).expect("it is in the range");
            let settings = (entry.draw)(&mut Seed(seed).stream("options"));
            (place(entry.place == Place::Link), at()).prop_map(move |(place, at)| FaultConfig {
                settings: settings.clone(),
                place,
                at,
                for_ns,
                draws,
                is_optional: false,
                per_month: None,
            })
        },
    )
}

#[test]
#[ignore = "gate"]
fn a_written_schedule_is_read_unchanged() {
    let config = Config { cases: 2_000, failure_persistence: None, ..Config::default() };
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut runner = TestRunner::new_with_rng(config, random);
    // The second fault is given relative to the first, so no two are at the same written time.
    let two = (any_fault(), prop::option::of((any_fault(), 0..1_000_000_007u64)));
    let result = runner.run(&two, |(first, second)| {
        let mut faults = vec![first];
        faults.extend(
            second
                .map(|(fault, ns)| FaultConfig { at: FaultAt::After { after: Time(ns) }, ..fault }),
        );
        let written = write_faults(&faults);
        let strategy = "strategies = [\"active-standby\"]\n";
        let read = parse(&format!("{strategy}{}", text(1, &written)), PATH);
        prop_assert_eq!(&read.cases[0].config.faults, &faults, "{}", written);
        Ok(())
    });
    result.unwrap_or_else(|error| panic!("{error}"));
}
