//! A strategy of somebody else's crate: written from the documentation alone, registered beside the
//! built-in ones, run by a scenario, judged. So that the README's promise is kept by a test.

use crate::support::{campaign, root};
use aftermath_core::Registry;
use aftermath_record::record::{Record, RunIdentity, Status, Time, ValueClass};
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use aftermath_scenario as scenario;
use aftermath_systems::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The primary saves checkpoints to the shared store. When one is durable, upstream may delete the
/// inputs that it covers. The spare has no state. To take over, it first restarts from the newest
/// checkpoint and then requests the inputs after it.
///
/// Claims: exactly once, where duplicates are dropped. Costs: state on the network every M, and a
/// recovery with two redirects and two time-outs. Cannot survive: the loss of a neighbour at the
/// same time, because no checkpoint contains outputs.
const ENTRY: StrategyEntry = StrategyEntry {
    name: "shared-standby",
    summary: "a primary saves checkpoints to the shared store; its spare restarts from there",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE],
    build: |_| build(Problem::None),
};

const TRIMS_EARLY: StrategyEntry = StrategyEntry {
    name: "shared-standby-trims-early",
    summary: "deliberately wrong: trims when it saves, not when the save is durable",
    build: |_| build(Problem::TrimsEarly),
    ..ENTRY
};

const NEVER_LOADS: StrategyEntry = StrategyEntry {
    name: "shared-standby-never-loads",
    summary: "deliberately wrong: the spare takes over as empty as it is",
    build: |_| build(Problem::NeverLoads),
    ..ENTRY
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Problem {
    None,
    TrimsEarly,
    NeverLoads,
}

#[derive(Clone)]
struct SharedStandby {
    problem: Problem,
    /// The state is that of the newest checkpoint.
    loaded: bool,
    /// Number of the last checkpoint.
    number: u64,
    /// Checkpoints that are not durable yet, each with the inputs that it covers.
    under_way: BTreeMap<u64, Positions>,
}

fn build(problem: Problem) -> Box<dyn Strategy> {
    let under_way = BTreeMap::new();
    Box::new(SharedStandby { problem, loaded: false, number: 0, under_way })
}

impl ReplicaProtocol for SharedStandby {
    type Message = ();
    const TAKES_CHECKPOINTS: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.number += 1;
        let state = replica.snapshot();
        replica.save(Scope::Shared, self.number, &state);
        if self.problem == Problem::TrimsEarly {
            replica.trim_upstream(state.covers());
        }
        self.under_way.insert(self.number, state.covers().clone());
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        let later = self.under_way.split_off(&(number + 1));
        let durable = std::mem::replace(&mut self.under_way, later);
        if let Some(covered) = durable.get(&number) {
            replica.trim_upstream(covered);
            replica.discard_before(number);
        }
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        if self.loaded || self.problem == Problem::NeverLoads {
            replica.resume(Resend::From(replica.received().clone()));
        } else {
            replica.restart_from_shared(None, 0);
        }
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, from: RestartFrom) {
        self.loaded = matches!(from, RestartFrom::Shared { .. });
        if let Some((number, state)) = replica.saved(Scope::Shared, stored) {
            self.number = number;
            replica.restore(state);
        }
    }

    fn on_new_primary(&mut self, _replica: &mut Replica) {
        self.loaded = false;
    }
}

impl Strategy for SharedStandby {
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
        if situation.class == OperatorClass::Arbitrary {
            return Answer::NotCovered("what is computed again may differ from what was sent");
        }
        if situation.fault.loses_saves() {
            return Answer::NotCovered("the store does not hold what it said it did");
        }
        if situation.under_repair.upstream {
            return Answer::NotCovered("what is to be sent again went down with the sender");
        }
        if situation.under_repair.downstream {
            return Answer::NotCovered("the log of what was sent is in no checkpoint");
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

/// A running count whose machine is lost, once or twice, at instants drawn from the seed.
const SCENARIO: &str = r#"
seeds = "0..10"
strategies = ["shared-standby"]

[pipeline]
name = "keyed-count"
protect = ["count"]
service = { count = "500us" }

[input]
generated = { tuples = 2500, keys = 100 }
rate_per_s = 1000

[timing]
heartbeat = "10ms"
redirect = "5ms"
interval = "100ms"

[storage]
latency = "10ms"

[[fault]]
machine-loss = { node = "count" }
at = { between = ["300ms", "700ms"] }
for = "200ms"

[[case]]
name = "loss"

[[case]]
name = "two losses, duplicates never sent"
set = { "protection.dedup" = "handshake" }
[[case.fault]]
machine-loss = { node = "count" }
at = { between = ["300ms", "700ms"] }
for = "200ms"
[[case.fault]]
machine-loss = { node = "count" }
at = { between = ["1400ms", "1800ms"] }
for = "200ms"

[[case]]
name = "restart in place"
[[case.fault]]
process-crash = { node = "count" }
at = { between = ["300ms", "700ms"] }
for = "10ms"

[[case]]
name = "no spare"
set = { "protection.spares" = 0 }

[[case]]
name = "duplicates let through"
set = { "protection.dedup" = "off", "sink.reads" = "every-write" }
"#;

/// Runs the scenario with `entry` in the place of `shared-standby`.
fn run(entry: StrategyEntry) -> Outcome {
    let registry = Registry::built_in().with(entry).called("my-engine");
    let text = SCENARIO.replace(ENTRY.name, entry.name);
    let scenario = scenario::parse(&text, "foreign.toml", root(), &registry)
        .unwrap_or_else(|problems| panic!("{problems}"));
    let campaign =
        Campaign { scenarios: &[scenario], seeds: None, strategies: vec![], jobs: 2, worlds: None };
    let outcome = campaign.run(&|_| {});
    let replayed = |record: &Record| record.replay.starts_with("my-engine replay foreign.toml ");
    assert!(outcome.records.iter().all(replayed), "by the program that has the strategy");
    outcome
}

#[test]
fn a_stepped_fault_tries_the_stages_that_the_strategy_does_not_mark() {
    let text = "seeds = '0..1'
        strategies = ['shared-standby']
        pipeline = { name = 'keyed-count', protect = ['count'] }
        input = { generated = { tuples = 60, keys = 5 }, rate_per_s = 10 }
        timing = { heartbeat = '200ms', interval = '1s', phases.checkpoint = '500ms' }
        storage.latency = '30ms'
        fault = [{ machine-loss.node = 'count', at.stepped_from = '2s' }]";
    let scenario = scenario::parse(text, "foreign.toml", root(), &Registry::built_in().with(ENTRY))
        .unwrap_or_else(|problems| panic!("{problems}"));
    let records = campaign(&scenario).records;
    let instants = BTreeSet::from_iter(records.iter().map(|record| record.faults[0].at_ns));
    // The state is cut at 2,500 ms, and durable at 2,530 ms.
    for ms in [2_499, 2_500, 2_529, 2_530] {
        assert!(instants.contains(&(ms * 1_000_000)), "{ms} ms: {instants:?}");
    }
}

/// Who spoke in the broken runs.
fn checkers(outcome: &Outcome) -> BTreeSet<&str> {
    let broken = |record: &&Record| record.status == Status::Broken;
    let broken = outcome.records.iter().filter(broken);
    broken.flat_map(|record| &record.witnesses).map(|witness| witness.checker.name()).collect()
}

#[test]
fn a_strategy_of_another_crate_keeps_its_claims() {
    let outcome = run(ENTRY);
    assert_eq!(outcome.records.len(), 50);
    for record in &outcome.records {
        let Record { run: RunIdentity { case, seed, .. }, observed, counts, .. } = record;
        assert_eq!(record.status, Status::Held, "{case}, seed {seed}: {:?}", record.reasons);
        for fault in &record.faults {
            let recovery = fault.recovery.expect("every fault hits who leads");
            assert!(matches!(recovery.r2, Time::Ns(_)), "{case}, seed {seed}: {recovery:?}");
        }
        assert!(record.overhead.traffic["state"].bytes > 0, "checkpoints cross the network");
        let copies = (counts.lost, counts.duplicates, counts.wrong, counts.unexpected);
        if case == "duplicates let through" {
            assert!(counts.duplicates > 0 && counts.lost == 0, "{case}, seed {seed}: {counts:?}");
            continue;
        }
        assert_eq!(copies, (0, 0, 0, 0), "{case}, seed {seed}");
        let once = !observed.gap && !observed.duplicates && observed.value == ValueClass::Same;
        assert!(once && observed.state_same && observed.settles, "{case}, {seed}: {observed:?}");
    }
}

#[test]
#[ignore = "gate"]
fn its_problems_are_found() {
    let early = run(TRIMS_EARLY);
    assert!(early.cases.iter().all(|case| case.status == Status::Broken), "{:?}", early.cases);
    assert!(checkers(&early).contains("confirmed-before-durable"), "{:?}", checkers(&early));

    let empty = run(NEVER_LOADS);
    assert!(empty.cases.iter().all(|case| case.status == Status::Broken), "{:?}", empty.cases);
    assert!(checkers(&empty).contains("state"), "{:?}", checkers(&empty));
}
