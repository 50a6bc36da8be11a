//! The options with which the simulator behaves as Flink and Kafka Streams do. The expected values
//! are worked out by hand. Turmoil is slow, so only the random faults run in both worlds.

mod cancelling;
mod changelog;
mod overdue;
mod regions;
mod replacement;

use crate::support::effort::seeds;
use crate::support::{campaign, load, parse};
use aftermath_record::record::{Disruption, Record, Status};

const MS: u64 = 1_000_000;

/// Four pipelines without a shuffle, each with 250 inputs a second. A machine that is lost at
/// 555 ms has sent its last heartbeat at 550 ms, and is suspected at 581 ms. The last checkpoint
/// was cut at 401 ms.
const PIPELINES: &str = "
    input = { generated = { tuples = 1600, keys = 1000 }, rate_per_s = 1000 }
    timing = { heartbeat = '10ms', misses = 3, redirect = '5ms', interval = '200ms', \
               phases = { checkpoint = '0ms', heartbeat = '0ms' } }
    storage.latency = '1ms'
    protection.dedup = 'off'
    sink.reads = 'every-write'
    pipeline.parallelism = { in = 4, count = 4 }
    pipeline.operators.in = { kind = 'source' }
    pipeline.operators.count = { kind = 'count', from = 'in', partition = 'forward' }
    pipeline.operators.out = { kind = 'sink', from = 'count' }
";

const LOSS: &str = "fault = [{ machine-loss.node = 'count/0/0', at = '555ms' }]";

/// Seed 0 of the scenario with these lines, under one strategy.
fn run(strategy: &str, lines: &[&str]) -> Record {
    let text = format!("strategies = ['{strategy}']\n{}", lines.join("\n"));
    campaign(&parse(&text, "engines.toml")).records.remove(0)
}

#[track_caller]
fn held(strategy: &str, lines: &[&str]) -> Record {
    let record = run(strategy, lines);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    record
}

/// The same under `checkpoint-rollback`.
#[track_caller]
fn flink(lines: &[&str]) -> Record {
    held("checkpoint-rollback", lines)
}

fn disruption(record: &Record) -> Disruption {
    record.last_recovery().and_then(|recovery| recovery.disruption).expect("the fault is measured")
}

/// Asserts that `found` is within `percent` of `expected`.
#[track_caller]
fn assert_near(found: u64, expected: u64, percent: u64) {
    assert!(100 * found.abs_diff(expected) <= percent * expected, "{found}, not {expected}");
}

/// `AFTERMATH_SEEDS` is the number of seeds of each case.
#[test]
#[ignore = "gate"]
fn random_faults_break_no_claim() {
    let mut scenario = load("tests/strategies/checkpoints/engines/swarm.toml");
    scenario.seeds = 0..seeds(8);
    let outcome = campaign(&scenario);
    for record in &outcome.records {
        assert_ne!(record.status, Status::Broken, "{}: {:?}", record.replay, record.reasons);
    }
    for case in &outcome.cases {
        let mut runs = outcome.records.iter().filter(|run| run.run.case_name() == case.name());
        assert!(runs.any(|run| run.status == Status::Held), "{}", case.name());
    }
}
