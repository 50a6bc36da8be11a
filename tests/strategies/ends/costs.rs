//! What writes, commits and deduplication cost.

use super::held;
use aftermath_record::record::Record;

/// 200 inputs and outputs a second for 10 s.
fn run(keys: &str) -> Record {
    held(&format!(
        "strategies = ['checkpoint-rollback']
        input = {{ generated = {{ tuples = 2000, keys = 20 }}, rate_per_s = 200 }}
        pipeline.operators.payments = {{ kind = 'source' }}
        pipeline.operators.balance = {{ kind = 'sum', from = 'payments' }}
        pipeline.operators.ledger = {{ kind = 'sink', from = 'balance' }}
        fault = [{{ machine-loss = {{ node = 'balance' }}, at = '5s' }}]
        {keys}"
    ))
}

/// The ids of a day at 200 a second and 64 bytes each.
const DAY_BYTES: f64 = 200.0 * 86_400.0 * 64.0;

#[track_caller]
fn assert_near(found: Option<u64>, expected: f64, tolerance: f64) {
    let found = found.expect("it is measured") as f64;
    assert!((found / expected - 1.0).abs() <= tolerance, "{found} for {expected}");
}

#[test]
fn the_ids_of_a_job_are_sized_by_their_retention_and_are_in_its_checkpoints() {
    let keys = "source = { dedup = 'id', dedup_retention = '24h' }\ntiming.interval = '2s'";
    let full = run(keys);
    assert_near(full.dedup_bytes, DAY_BYTES, 0.01);
    assert_near(full.overhead.saved_bytes_per_s, DAY_BYTES / 2.0, 0.01);
    // The new ids, and the 20 totals in every interval.
    let incremental = run(&format!("{keys}\nstrategy.snapshots = 'incremental'"));
    assert_near(incremental.overhead.saved_bytes_per_s, 210.0 * 64.0, 0.1);
}

#[test]
fn only_a_deduplicating_sink_pays_for_lookups_and_ids() {
    let costs =
        "pipeline.service.ledger = '3us'\nsink.lookup_time = '20us'\nsink.retention = '24h'";
    let idempotent = run(costs).overhead;
    assert_eq!(idempotent.sink_cpu_per_output_ns, Some(23_000));
    assert_near(idempotent.sink_ids_bytes, DAY_BYTES, 0.01);
    let plain = run(&format!("{costs}\nsink.reads = 'every-write'")).overhead;
    assert_eq!((plain.sink_cpu_per_output_ns, plain.sink_ids_bytes), (Some(3_000), None));
}

#[test]
fn frequent_commits_cost_more() {
    for (interval, outputs) in [("100ms", 20.0), ("1s", 200.0)] {
        let record = run(&format!(
            "sink = {{ kind = 'transactional', commit_time = '2ms' }}
            storage.latency = '10ms'
            timing.interval = '{interval}'"
        ));
        assert_near(record.overhead.sink_cpu_per_output_ns, 2_000_000.0 / outputs, 0.11);
    }
}
