//! Honest strategies keep their claims when any of their machines is killed at any of their
//! protocol points.

use crate::support::effort;
use crate::support::{SMALL, judge_logs, parse, reference_of, run_one, text_of};
use aftermath_core::Registry;
use aftermath_record::record::Status;
use aftermath_record::words;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::points::By;
use std::collections::BTreeMap;

/// Faults that kill a process.
const KILLS: [&str; 2] = ["process-crash", "machine-loss"];

/// Earlier faults that make a strategy reach its points.
const BEFORE: [(&str, &str); 5] = [
    ("nothing before", ""),
    (
        "after a crash",
        "[[fault]]\nprocess-crash = { node = \"count\" }\nat = \"90ms\"\nfor = \"25ms\"\n",
    ),
    ("after a pause", "[[fault]]\npause = { node = \"count\" }\nat = \"90ms\"\nfor = \"60ms\"\n"),
    (
        "after crashes of each leader in turn",
        "[[fault]]\nprocess-crash = { node = \"count\" }\nat = \"20ms\"\nfor = \"15ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\nat = \"70ms\"\nfor = \"15ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\nat = \"120ms\"\nfor = \"15ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\nat = \"170ms\"\nfor = \"15ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\nat = \"220ms\"\nfor = \"15ms\"\n",
    ),
    (
        "after a crash of the coordinator",
        "[[fault]]\nprocess-crash = { node = \"coordinator\" }\nat = \"90ms\"\nfor = \"25ms\"\n",
    ),
];

/// Machines that are killed, and machines that reach a point.
const REPLICAS: [&str; 2] = ["count/0/0", "count/0/1"];

/// Kills each machine at each point of a strategy.
fn sweep(strategy: &str, kill: &str) {
    let seeds = effort::seeds(1);
    let registry = Registry::built_in();
    let entry = registry.find(strategy).expect("the strategy is registered");
    let coordinated = entry.points().any(|point| point.by == By::Coordinator);
    let places = entry.points().flat_map(|point| match point.by {
        By::Replicas => REPLICAS.map(|node| (point.name, node)).to_vec(),
        By::Coordinator => vec![(point.name, "coordinator")],
    });
    let possible = |faults: &str| coordinated || !faults.contains("coordinator");
    let befalls = REPLICAS.into_iter().chain(coordinated.then_some("coordinator"));
    let befalls: Vec<&str> = befalls.collect();
    let mut sweep = Sweep::default();
    for (name, by) in places {
        for (target, (before, faults)) in befalls.iter().flat_map(|w| BEFORE.map(|b| (*w, b))) {
            for nth in (1..=3).filter(|_| possible(faults)) {
                let text = format!(
                    "strategies = [\"{strategy}\"]\n{SMALL}\n{faults}[[fault]]\n\
                     {kill} = {{ node = \"{target}\" }}\n\
                     at = {{ point = \"{name}\", node = \"{by}\", nth = {nth} }}\n\
                     for = \"40ms\"\n"
                );
                let label =
                    format!("{strategy}: {kill} of {target} at {nth}. {name} of {by}, {before}");
                sweep.check(&label, &text, seeds);
            }
        }
    }
    let Sweep { runs, struck, statuses, broken, .. } = sweep;
    println!("{strategy}, {kill}: {struck} of {runs} runs struck: {statuses:?}");
    assert!(struck > 17 * seeds && statuses.contains_key("held"), "{struck} struck: {statuses:?}");
    assert!(broken.is_empty(), "{} broken:\n{}", broken.len(), broken.join("\n"));
}

/// Results of all runs.
#[derive(Default)]
struct Sweep {
    runs: u64,
    struck: u64,
    /// Runs in which the fault struck, by status.
    statuses: BTreeMap<&'static str, u64>,
    broken: Vec<String>,
    /// Runs without faults, by seed.
    references: BTreeMap<u64, RunLog>,
}

impl Sweep {
    /// Runs all seeds of one scenario.
    fn check(&mut self, label: &str, text: &str, seeds: u64) {
        let scenario = parse(text, "scenarios/points.toml");
        let case = &scenario.cases[0];
        for seed in 0..seeds {
            self.runs += 1;
            let run = run_one(&case.config, seed, false);
            if !run.unreached().is_empty() {
                continue;
            }
            self.struck += 1;
            let reference = self.references.entry(seed);
            let reference = reference.or_insert_with(|| reference_of(&case.config, seed, false));
            let record = judge_logs(&scenario, case, seed, &run, reference);
            *self.statuses.entry(words::status(record.status)).or_default() += 1;
            if record.status == Status::Broken {
                self.broken.push(format!("{label}, seed {seed}: {}", record.reasons.join("; ")));
            }
        }
    }
}

#[test]
#[ignore = "gate"]
fn amnesia() {
    KILLS.iter().for_each(|kill| sweep("amnesia", kill));
}

#[test]
#[ignore = "gate"]
fn active_standby() {
    KILLS.iter().for_each(|kill| sweep("active-standby", kill));
}

#[test]
#[ignore = "gate"]
fn passive_standby() {
    KILLS.iter().for_each(|kill| sweep("passive-standby", kill));
}

#[test]
#[ignore = "gate"]
fn upstream_backup() {
    KILLS.iter().for_each(|kill| sweep("upstream-backup", kill));
}

#[test]
#[ignore = "gate"]
fn checkpoint_rollback() {
    KILLS.iter().for_each(|kill| sweep("checkpoint-rollback", kill));
}

#[test]
#[ignore = "gate"]
fn uncoordinated() {
    KILLS.iter().for_each(|kill| sweep("uncoordinated", kill));
}

#[test]
#[ignore = "gate"]
fn communication_induced() {
    KILLS.iter().for_each(|kill| sweep("communication-induced", kill));
}

#[test]
fn every_strategy_of_the_list_is_swept() {
    let names: Vec<&str> = Registry::built_in().iter().map(|entry| entry.name).collect();
    let swept = text_of("tests/strategies/points_sweep.rs");
    assert!(names.iter().all(|name| swept.contains(&format!("sweep(\"{name}\", kill)"))));
}
