//! A strategy that comes back from its own disk, to see what storage faults do to it: a refused
//! save costs it nothing, a lost or torn one everything, and whoever claims otherwise is found.

use crate::support;
use crate::support::root;
use aftermath_core::Registry;
use aftermath_record::record::Status;
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use aftermath_scenario as scenario;
use aftermath_systems::prelude::*;
use std::collections::BTreeMap;

/// Saves its state to its own disk every interval. When a save is durable, upstream may delete the
/// inputs that it covers. Claims: exactly once after a crash, where duplicates are dropped.
const HONEST: StrategyEntry = StrategyEntry {
    name: "own-disk",
    summary: "a process comes back from its own disk",
    options: &[],
    points: &[],
    build: |_| own_disk(false),
};

/// Claims the same if the disk loses saves.
const TRUSTING: StrategyEntry = StrategyEntry {
    name: "own-disk-trusting",
    summary: "deliberately wrong: claims to survive a disk that lies",
    build: |_| own_disk(true),
    ..HONEST
};

#[derive(Clone)]
struct OwnDisk {
    trusts: bool,
    number: u64,
    /// Saves that are not durable yet, each with the inputs that it covers.
    under_way: BTreeMap<u64, Positions>,
}

fn own_disk(trusts: bool) -> Box<dyn Strategy> {
    Box::new(OwnDisk { trusts, number: 0, under_way: BTreeMap::new() })
}

impl ReplicaProtocol for OwnDisk {
    type Message = ();
    const TAKES_CHECKPOINTS: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.number += 1;
        let state = replica.snapshot();
        replica.save(Scope::Local, self.number, &state);
        self.under_way.insert(self.number, state.covers().clone());
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        if let Some(covered) = self.under_way.remove(&number) {
            replica.trim_upstream(&covered);
        }
    }

    fn on_save_refused(&mut self, _replica: &mut Replica, number: u64) {
        self.under_way.remove(&number);
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, _from: RestartFrom) {
        if let Some((number, state)) = replica.saved(Scope::Local, stored) {
            self.number = number;
            replica.restore(state);
        }
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::From(replica.received().clone()));
    }
}

impl Strategy for OwnDisk {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        if situation.fault.loses_saves() && !self.trusts {
            return Answer::NotCovered("the disk does not hold what it said it did");
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

/// Saves of 15 ms, one each 20 ms; the process is killed at 200 ms and comes back.
fn run(entry: StrategyEntry, fault: &str) -> Outcome {
    let registry = Registry::built_in().with(entry);
    let text = format!(
        "seeds = \"0..20\"\nstrategies = [\"{}\"]\n{}\n[protection]\nspares = 0\n{fault}\n\
         [[fault]]\nprocess-crash = {{ node = \"count\" }}\nat = \"200ms\"\nfor = \"10ms\"\n",
        entry.name,
        support::SMALL.replace("\"50ms\"", "\"20ms\"")
    );
    let text = text.replace("latency = \"5ms\"", "latency = \"15ms\"");
    let scenario = scenario::parse(&text, "own-disk.toml", root(), &registry)
        .unwrap_or_else(|problems| panic!("{problems}"));
    let campaign =
        Campaign { scenarios: &[scenario], seeds: None, strategies: vec![], jobs: 2, worlds: None };
    campaign.run(&|_| {})
}

/// A fault of its device from 60 to 190 ms, or longer.
fn device(name: &str, options: &str, length: &str) -> String {
    format!(
        "[[fault]]\n{name} = {{ node = \"count\"{options} }}\nat = \"60ms\"\nfor = \"{length}\"\n"
    )
}

/// How many runs ended so.
fn count(outcome: &Outcome, status: Status) -> usize {
    outcome.records.iter().filter(|record| record.status == status).count()
}

#[test]
fn a_slow_or_refusing_disk_costs_nothing() {
    for fault in [
        String::new(),
        device("storage-slow", ", by = \"60ms\"", "200ms"),
        device("storage-refuse", "", "200ms"),
        device("storage-refuse", ", probability = \"50%\"", "130ms"),
    ] {
        let outcome = run(HONEST, &fault);
        assert_eq!(outcome.records.len(), 20);
        for record in &outcome.records {
            assert_eq!(record.status, Status::Held, "{fault}: {:?}", record.reasons);
            assert_eq!(record.counts.lost + record.counts.wrong, 0, "{fault}");
        }
    }
}

#[test]
fn a_disk_that_lies_is_not_covered_and_who_claims_to_survive_it_is_broken() {
    let lies = device("storage-lose", "", "200ms");
    let honest = run(HONEST, &lies);
    let trusting = run(TRUSTING, &lies);
    assert_eq!(count(&honest, Status::NotCovered), 20, "{:?}", honest.cases);
    assert_eq!(count(&trusting, Status::Broken), 20, "{:?}", trusting.cases);
    assert!(trusting.records.iter().all(|record| record.counts.wrong > 0));
}

/// The crash falls into a save of 15 ms in three of four runs: all the harm is in those.
#[test]
fn a_torn_write_leaves_nothing_to_come_back_from() {
    let tears = device("storage-tear", "", "200ms");
    let honest = run(HONEST, &tears);
    let trusting = run(TRUSTING, &tears);
    let held = count(&honest, Status::Held);
    let not_covered = count(&honest, Status::NotCovered);
    assert_eq!(held + not_covered, 20, "{:?}", honest.cases);
    assert!((10..20).contains(&not_covered), "{not_covered} torn");
    assert_eq!(count(&trusting, Status::Broken), not_covered, "{:?}", trusting.cases);
    for record in &honest.records {
        let torn = !record.faults[0].met.is_empty();
        assert_eq!(torn, record.status == Status::NotCovered, "{:?}", record.faults);
        assert_eq!(torn, record.counts.wrong > 0, "{:?}", record.counts);
    }
}

/// The fault is over when the process dies: its saves are as atomic as ever.
#[test]
fn a_crash_after_the_fault_tears_nothing() {
    let outcome = run(HONEST, &device("storage-tear", "", "130ms"));
    assert_eq!(count(&outcome, Status::Held), 20, "{:?}", outcome.cases);
    assert!(outcome.records.iter().all(|record| record.faults[0].met.is_empty()));
}
