//! `overdue_checkpoint` and `min_pause`: checkpoints that take longer than their interval.

use super::{MS, assert_near, flink};
use crate::support::reader::{read, wrong};
use crate::support::{judge, parse};
use aftermath_terminal::caveats;

const START: &str = "strategy.overdue_checkpoint = 'start'";

/// A checkpoint is due every 200 ms, and takes 250 ms and a few messages.
const SLOW: &str = "
    input = { generated = { tuples = 600, keys = 4 }, rate_per_s = 100 }
    timing = { interval = '200ms', phases.checkpoint = '0ms' }
    storage = { latency = '1ms', bandwidth_bytes_per_s = '1MB' }
    sink.kind = 'transactional'
    pipeline.state_bytes.count = 250_000
    pipeline.operators.in = { kind = 'source' }
    pipeline.operators.count = { kind = 'count', from = 'in' }
    pipeline.operators.out = { kind = 'sink', from = 'count' }
    fault = [{ machine-loss.node = 'count', at = '3s' }]
";

/// An output waits for the next cut, on average half a period, and then 255 ms for its commit.
#[test]
fn the_period_of_checkpoints_decides_the_latency() {
    let skipped = flink(&[SLOW]);
    assert_near(skipped.overhead.lag_mean_ns, (400 / 2 + 255) * MS, 3);
    let notes = caveats::of_run(&skipped.conditions).join("\n");
    assert!(notes.contains("skipped") && notes.contains("overdue_checkpoint"), "{notes}");

    let started = flink(&[SLOW, START]);
    assert_near(started.overhead.lag_mean_ns, (255 / 2 + 255) * MS, 3);
    assert!(!started.conditions.skipped_checkpoints);

    let paused = flink(&[SLOW, START, "strategy.min_pause = '80ms'"]);
    assert_near(paused.overhead.lag_mean_ns, ((255 + 80) / 2 + 255) * MS, 3);
}

#[test]
fn checkpoints_within_their_interval_are_not_moved() {
    let fast = SLOW.replace("250_000", "50_000");
    let plain = flink(&[&fast]);
    assert!(!plain.conditions.skipped_checkpoints);
    let paused = flink(&[&fast, START, "strategy.min_pause = '80ms'"]);
    assert_eq!(paused.overhead, plain.overhead);
}

#[test]
fn a_run_drains_although_a_checkpoint_is_always_in_progress() {
    let distant = SLOW.replace("latency = '1ms'", "latency = '0ms'").replace("250_000", "0");
    let record = flink(&[&distant, START, "network.edges.'count -> out' = '150ms'"]);
    assert_eq!(record.counts.unique, 600);
}

#[test]
fn a_pause_needs_queued_checkpoints_and_an_interval_that_is_as_long() {
    let job = format!("strategies = ['checkpoint-rollback']\n{SLOW}");
    wrong(read(&format!("{job}strategy.min_pause = '80ms'")), &["would be skipped", "start"]);
    let long = format!("{job}{START}\nstrategy.checkpoint-rollback.min_pause = '1s'");
    wrong(read(&long), &["longer than `timing.interval` (200ms)", "raise the interval"]);
}

#[test]
#[ignore = "gate"]
fn a_checkpoint_of_25_seconds_gives_a_latency_of_38_seconds_at_any_shorter_interval() {
    for interval in ["'20s'", "'24s'", "'26s'"] {
        let text = include_str!("large.toml").replace("'60s'", interval);
        let scenario =
            parse(&format!("{START}\nsink.kind = 'transactional'\n{text}"), "large.toml");
        let record = judge(&scenario, &scenario.cases[0], 0);
        assert_near(record.overhead.lag_mean_ns, 38_000 * MS, 3);
    }
}
