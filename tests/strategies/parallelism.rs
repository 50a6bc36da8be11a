//! One of two instances of an operator is lost. The other is not affected: its outputs, their
//! times, its events and its state are the same as without the fault.

use crate::support::{SMALL, case, judge_logs, parse, reference_of, run_one};
use aftermath_judge::outputs::Delivery;
use aftermath_scenario::config::Scenario;
use aftermath_streams::world::machine::TraceEvent;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::{Payload, SemanticId};
use aftermath_systems::rescale::partition;
use std::collections::{BTreeMap, BTreeSet};

const HIT: usize = 1;

/// Strategies that protect each instance by itself. Checkpoint-rollback rolls back the whole region
/// instead.
const PROTECTED: [&str; 3] = ["active-standby", "passive-standby", "upstream-backup"];

/// The scenario: 300 tuples, two instances, no deduplication, and the machine of one instance is
/// lost.
fn scenario() -> Scenario {
    let phases = "phases = { ack = \"0ms\", checkpoint = \"0ms\" }";
    let text = SMALL
        .replace("[input]", "parallelism = { count = 2 }\n\n[input]")
        .replace("[storage]", &format!("{phases}\n\n[storage]"));
    // 40 ms after the last acknowledgement or checkpoint, so that some outputs are repeated.
    let fault = "[[fault]]\nmachine-loss = { node = \"count/1\" }\nat = \"140ms\"\n";
    let dedup = "[protection]\ndedup = \"off\"\n[sink]\nreads = \"every-write\"\n";
    parse(&format!("{text}{dedup}{fault}for = \"50ms\"\n"), "scenarios/two-instances.toml")
}

/// The instance that put out a delivery.
fn instance_of(delivery: &Delivery) -> usize {
    match delivery.payload {
        Payload::Pair { key, .. } => partition(key, 2),
        ref other => panic!("keyed-count answers with pairs, not {other:?}"),
    }
}

/// The number of deliveries of each output.
fn copies(log: &RunLog) -> BTreeMap<SemanticId, u64> {
    let mut copies = BTreeMap::new();
    for delivery in &log.deliveries {
        *copies.entry(delivery.semantic).or_default() += 1;
    }
    copies
}

/// Instances with lost outputs, and instances with repeated outputs.
fn hurt(run: &RunLog, reference: &RunLog) -> (BTreeSet<usize>, BTreeSet<usize>) {
    let copies = copies(run);
    let count = |delivery: &&Delivery| copies.get(&delivery.semantic).copied().unwrap_or(0);
    let with = |wanted: &dyn Fn(u64) -> bool| {
        reference.deliveries.iter().filter(|d| wanted(count(d))).map(instance_of).collect()
    };
    (with(&|copies| copies == 0), with(&|copies| copies > 1))
}

/// A traced run, and the same without faults.
fn pair(scenario: &Scenario, strategy: &str, seed: u64) -> (RunLog, RunLog) {
    let config = &case(scenario, "base", strategy).config;
    (run_one(config, seed, true), reference_of(config, seed, true))
}

#[test]
fn both_instances_have_keys() {
    let (_, reference) = pair(&scenario(), "amnesia", 0);
    let of =
        |instance| reference.deliveries.iter().filter(move |d| instance_of(d) == instance).count();
    assert!(of(0) > 50 && of(1) > 50);
}

#[test]
fn amnesia_loses_outputs_of_the_lost_instance_only() {
    let scenario = scenario();
    for seed in 0..4 {
        let (run, reference) = pair(&scenario, "amnesia", seed);
        let (lost, repeated) = hurt(&run, &reference);
        assert_eq!(lost, BTreeSet::from([HIT]), "seed {seed}");
        assert_eq!(repeated, BTreeSet::new(), "seed {seed}");
    }
}

#[test]
fn protected_instances_repeat_outputs_of_the_lost_one_only() {
    let scenario = scenario();
    for strategy in PROTECTED {
        for seed in 0..4 {
            let (run, reference) = pair(&scenario, strategy, seed);
            let (lost, repeated) = hurt(&run, &reference);
            assert_eq!(lost, BTreeSet::new(), "{strategy}, seed {seed}");
            assert_eq!(repeated, BTreeSet::from([HIT]), "{strategy}, seed {seed}");
        }
    }
}

#[test]
fn the_record_counts_what_the_keys_show() {
    let scenario = scenario();
    for strategy in ["amnesia"].into_iter().chain(PROTECTED) {
        let (run, reference) = pair(&scenario, strategy, 2);
        let record = judge_logs(&scenario, case(&scenario, "base", strategy), 2, &run, &reference);
        let copies = copies(&run);
        let lost =
            reference.deliveries.iter().filter(|d| !copies.contains_key(&d.semantic)).count();
        assert_eq!(record.counts.lost, lost as u64, "{strategy}");
        let extra: u64 = copies.values().map(|copies| copies - 1).sum();
        assert_eq!(record.counts.duplicates, extra, "{strategy}");
    }
}

#[test]
fn outputs_of_the_other_instance_arrive_as_in_the_reference() {
    let scenario = scenario();
    for strategy in ["amnesia"].into_iter().chain(PROTECTED) {
        for seed in 0..4 {
            let (run, reference) = pair(&scenario, strategy, seed);
            // Only times and values in the order of arrival; the messages that led to them may
            // differ.
            let others = |log: &RunLog| -> Vec<_> {
                let spared = log.deliveries.iter().filter(|d| instance_of(d) != HIT);
                spared.map(|d| (d.at, d.semantic, d.scheduled, d.payload.clone())).collect()
            };
            assert_eq!(others(&run), others(&reference), "{strategy}, seed {seed}");
        }
    }
}

/// All events and effects of one instance of `count` until `until`, one line for each event, with
/// the running hash; and the final state of each replica.
fn seen(log: &RunLog, instance: usize, until: u64) -> Vec<String> {
    let prefix = format!("count/{instance}/");
    let nodes = log.plan.systems.nodes.iter().zip(&log.nodes);
    let mut lines = Vec::new();
    for (plan, node) in nodes.filter(|(plan, _)| plan.name.starts_with(&prefix)) {
        let trace = node.log.trace.as_ref().expect("the run was traced");
        for event in trace.iter().filter(|event| event.at <= until) {
            let TraceEvent { at, event, effects, hash, .. } = event;
            lines.push(format!("{} {at} {event} {effects:?} {hash:016x}", plan.name));
        }
        lines.push(format!("{} ends with {:?}", plan.name, node.digest));
    }
    lines
}

#[test]
fn the_other_instance_sees_and_does_exactly_what_its_reference_does() {
    let scenario = scenario();
    for strategy in ["amnesia"].into_iter().chain(PROTECTED) {
        for seed in 0..4 {
            let (run, reference) = pair(&scenario, strategy, seed);
            // A run with a fault may last longer. Until the shorter one ends, all events, effects
            // and hashes must be equal.
            let until = run.length_ns.min(reference.length_ns);
            assert!(until >= run.plan.systems.workload.end_at);
            let here = seen(&run, 1 - HIT, until);
            let there = seen(&reference, 1 - HIT, until);
            assert!(here.len() > 150, "{} events", here.len());
            for (here, there) in here.iter().zip(&there) {
                assert_eq!(here, there, "{strategy}, seed {seed}");
            }
            assert_eq!(here.len(), there.len(), "{strategy}, seed {seed}");
        }
    }
}

#[test]
fn the_lost_instance_sees_something_else() {
    let scenario = scenario();
    for strategy in ["amnesia"].into_iter().chain(PROTECTED) {
        let (run, reference) = pair(&scenario, strategy, 0);
        let until = run.length_ns.min(reference.length_ns);
        assert_ne!(seen(&run, HIT, until), seen(&reference, HIT, until), "{strategy}");
    }
}

#[test]
fn the_lost_instance_ends_with_another_state_under_amnesia_and_with_the_same_otherwise() {
    let scenario = scenario();
    let leading = |log: &RunLog| {
        let nodes = log.plan.systems.nodes.iter().zip(&log.nodes);
        let mut mine =
            nodes.filter(|(plan, node)| plan.name.starts_with("count/1/") && node.is_primary);
        let (_, node) = mine.next().expect("the instance has a leader");
        node.digest.as_ref().map(|digest| digest.state)
    };
    for strategy in ["amnesia"].into_iter().chain(PROTECTED) {
        let (run, reference) = pair(&scenario, strategy, 1);
        let protected = strategy != "amnesia";
        assert_eq!(leading(&run) == leading(&reference), protected, "{strategy}");
    }
}

#[test]
fn checkpoint_rollback_sets_back_both_instances_and_loses_nothing() {
    let scenario = scenario();
    for seed in 0..4 {
        let (run, reference) = pair(&scenario, "checkpoint-rollback", seed);
        let (lost, repeated) = hurt(&run, &reference);
        assert_eq!(lost, BTreeSet::new(), "seed {seed}");
        assert_eq!(repeated, BTreeSet::from([0, 1]), "seed {seed}");
    }
}
