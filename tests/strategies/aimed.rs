//! Aimed swarms: their schedules follow from scenario and seed, can be pasted and shrunk, and reach
//! the points of a recovery. Their coverage says what the runs did.

use crate::support::{SMALL, Scratch, aftermath, campaign, parse};
use aftermath_core::Registry;
use aftermath_core::seed::Seed;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;
use aftermath_scenario as scenario;
use aftermath_streams::plan::swarm::points::Pairs;
use aftermath_terminal::headline::drawn_verdicts;
use std::collections::BTreeSet;
use std::fs::read_to_string;
use std::path::Path;

const PATH: &str = "scenarios/aimed.toml";
const AIMED: &str = "[faults.swarm]\naimed = true\n";

fn text(strategy: &str, seeds: &str, faults: &str) -> String {
    format!("strategies = [\"{strategy}\"]\nseeds = \"{seeds}\"\n{SMALL}\n{faults}")
}

fn records(text: &str) -> Vec<Record> {
    campaign(&parse(text, PATH)).records
}

#[test]
fn a_schedule_pasted_in_place_of_the_swarm_gives_the_identical_run() {
    for strategy in Registry::built_in().iter().map(|entry| entry.name) {
        for drawn in records(&text(strategy, "0..6", AIMED)) {
            let seed = drawn.run.seed;
            let schedule = drawn.schedule.expect("it is drawn");
            let seeds = format!("{seed}..{}", seed + 1);
            let pasted = records(&text(strategy, &seeds, &schedule)).remove(0);
            assert_eq!(pasted.trace_hash, drawn.trace_hash, "{strategy}, seed {seed}:\n{schedule}");
            assert_eq!((pasted.status, pasted.coverage), (drawn.status, None));
            assert_eq!(drawn.unreached, [], "{strategy}, seed {seed}");
        }
    }
}

#[test]
fn a_round_of_seeds_aims_at_every_pair_once() {
    let scenario = parse(&text("passive-standby", "0..1", AIMED), PATH);
    let config = &scenario.cases[0].config;
    let pairs = Pairs::of(config, config.aimed_swarm().expect("it is aimed"));
    let count = (pairs.points.len() * pairs.kinds.len()) as u64;
    let round = |nth: u64| {
        let aimed = (nth * count..(nth + 1) * count).filter_map(|seed| pairs.of_seed(Seed(seed)));
        Vec::from_iter(aimed.map(|pair| (pair.point, pair.kind.name)))
    };
    assert!(count > 100, "{count}");
    assert_eq!(BTreeSet::from_iter(round(0)).len() as u64, count);
    assert_eq!(BTreeSet::from_iter(round(7)), BTreeSet::from_iter(round(0)));
    assert_ne!(round(7), round(0));
}

#[test]
fn a_pair_counts_if_its_fault_began_at_the_point_and_had_an_effect() {
    let records = records(&text("checkpoint-rollback", "0..40", AIMED));
    for record in &records {
        let run = record.coverage.as_ref().expect("it is aimed");
        let felt = record.faults.iter().filter(|fault| !fault.met.is_empty());
        // "2nd took-over of count/0/1"
        let pairs = felt.filter_map(|fault| {
            let trigger = fault.point.as_ref().filter(|text| !text.contains(" of source"))?;
            Some((trigger.split(' ').nth(1)?, fault.kind.as_str()))
        });
        let covered = run.pairs.iter().map(|pair| (pair.point.as_str(), pair.kind.as_str()));
        assert_eq!(BTreeSet::from_iter(covered), pairs.collect(), "{}", record.replay);
        assert!(run.pairs.iter().all(|pair| run.reached.contains(&pair.point)));
    }
    let [coverage] = &Report::of(&records, &[]).coverage[..] else { panic!("one strategy") };
    for point in ["suspected", "restart", "restored", "took-over", "checkpoint-complete"] {
        assert!(coverage.unseen(point).len() < coverage.kinds.len(), "no fault at {point}");
    }
    // The scenario does not rescale.
    assert_eq!((coverage.reaching("savepoint"), coverage.runs), (0, 40));
    let last = coverage.gaps().pop().expect("some pairs are missing");
    assert!(last.starts_with("never reached: ") && last.contains("savepoint"), "{last}");
}

#[test]
fn the_other_keys_limit_an_aimed_swarm_and_sources_fail() {
    let keys = "kinds = ['process-crash', 'pause']\nmost = 2\nfrom = '100ms'\nuntil = '200ms'\n";
    let records = records(&text("passive-standby", "0..20", &format!("{AIMED}{keys}")));
    for record in &records {
        let schedule = record.schedule.as_deref().expect("it is drawn");
        assert!((1..=2).contains(&schedule.matches("[[fault]]").count()), "{schedule}");
        assert_ne!(record.status, Status::Broken, "{schedule}");
    }
    let faults = || records.iter().flat_map(|record| &record.faults);
    let kinds: BTreeSet<&str> = faults().map(|fault| fault.kind.as_str()).collect();
    assert_eq!(kinds, ["pause", "process-crash"].into());
    // A fault of another machine begins a tick after the point.
    assert!(faults().all(|fault| (100_000_000..=201_000_000).contains(&fault.at_ns)));
    assert!(faults().any(|fault| fault.node.starts_with("source")));
}

#[test]
#[ignore = "gate"]
fn shards_add_up_to_the_coverage_of_the_whole_and_other_swarms_have_none() {
    let scratch = Scratch::new("aimed-shards");
    let path = scratch.write("aimed.toml", text("active-standby", "0..8", AIMED));
    let whole = aftermath(&["run", &path, "--out", &scratch.at("whole")]).exits(0).stdout;
    let parts = ["1/2", "2/2"].map(|shard| {
        let out = scratch.at(&shard[..1]);
        aftermath(&["campaign", &path, "--shard", shard, "--out", &out]).exits(0);
        format!("{out}/records.jsonl")
    });
    let joined = aftermath(&["report", &parts[0], &parts[1], "--out", &scratch.at("joined")]);
    let line = |text: &str| text.lines().find(|line| line.contains(" pairs (")).map(str::to_owned);
    assert!(whole.contains("(4 points × 13 fault kinds) in 8 runs"), "{whole}");
    let read = |name: &str| read_to_string(scratch.path().join("whole").join(name)).unwrap();
    let page = read("report.html");
    for text in [&whole, &read("summary.md"), &page] {
        for part in ["in 8 runs", "coverage.csv", "8 runs with drawn faults: ", "none broke a"] {
            assert!(text.contains(part), "`{part}` is missing in:\n{text}");
        }
    }
    let cells = |class: &str| page.matches(&format!("<td class=\"{class}\">")).count();
    assert_eq!(cells("same") + cells("none"), 4 * 13);
    assert!(whole.contains(&format!(": {} of 52 pairs", cells("same"))), "{whole}");
    assert!(whole.contains("    took-over: ") && !whole.contains("never at"), "{whole}");
    // The scenario has no `about`.
    assert_eq!(whole.lines().next(), Some("aimed"));
    assert_eq!(line(&joined.exits(0).stdout), line(&whole));
    let table = |folder: &str| read_to_string(scratch.path().join(folder).join("coverage.csv"));
    assert_eq!(table("whole").unwrap().lines().count(), 1 + 4 * 13);
    assert_eq!(table("joined").unwrap(), table("whole").unwrap());

    let path = scratch.write("aimed.toml", text("active-standby", "0..2", "[faults.swarm]"));
    let uniform = aftermath(&["run", &path, "--out", &scratch.at("whole")]).exits(0).stdout;
    assert!(!uniform.contains("coverage") && table("whole").is_err(), "{uniform}");
    assert!(!read_to_string(scratch.at("whole/records.jsonl")).unwrap().contains("coverage"));
}

#[test]
fn a_broken_run_is_replayed_and_shrunk() {
    let planted =
        format!("plant = 'resend-one-too-late'\n{}", text("passive-standby", "0..8", AIMED));
    let records = records(&planted);
    let broken = records.iter().find(|record| record.status == Status::Broken).expect("a find");
    let said = drawn_verdicts(&Report::of(&records, &[]).rows).expect("the faults are drawn");
    assert!(said.contains(" broken") && !said.contains("none broke"), "{said}");
    let scratch = Scratch::new("aimed-shrink");
    let path = scratch.write("planted.toml", planted);
    let seed = broken.run.seed.to_string();
    let replayed = aftermath(&["replay", &path, "--seed", &seed, "--world", "both"]).exits(1);
    let first = broken.schedule.as_deref().and_then(|text| text.lines().nth(1)).expect("a fault");
    assert!(replayed.stdout.contains(first), "{}", replayed.stdout);
    let small = scratch.at("small.toml");
    aftermath(&["shrink", &path, "--seed", &seed, "--budget", "20", "--out", &small]).exits(0);
    assert!(!read_to_string(&small).unwrap().contains("[faults.swarm]"));
    aftermath(&["run", &small, "--out", &scratch.at("out")]).exits(1);
}

#[test]
fn what_an_aimed_swarm_includes_cannot_be_turned_off() {
    for key in ["overlap", "sources"] {
        let text = text("amnesia", "0..1", &format!("{AIMED}{key} = false\n"));
        let read = scenario::parse(&text, PATH, Path::new("."), &Registry::built_in());
        let error = read.map(drop).expect_err(key).to_string();
        assert!(error.contains(&format!("`{key}` cannot be off in an aimed swarm")), "{error}");
    }
}

#[test]
fn a_misspelt_all_and_a_sweep_of_a_swarm_get_advice() {
    let scratch = Scratch::new("aimed-advice");
    let out = scratch.at("out");
    let path = scratch.write("typo.toml", text("amnesia", "0..1", "[draw]\nal = true\n"));
    aftermath(&["run", &path, "--out", &out]).exits(2).complains("did you mean `all`?");
    let path = scratch.write("swarm.toml", text("amnesia", "0..1", AIMED));
    aftermath(&["sweep", &path, "--out", &out]).exits(2).complains("remove [faults.swarm]");
}
