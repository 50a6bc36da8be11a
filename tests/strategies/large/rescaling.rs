//! Rescaling keeps the size of the state.

use super::{SECOND, assert_within, held, value};
use aftermath_record::quantity::Quantity;

const GB: u64 = 1_000_000_000;

/// Four instances with 5 GB each, which write 200 MB/s and read 100 MB/s.
fn job(rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 18_000_000, keys = 2_000_000 }}, rate_per_s = 20_000, scale = 5_000 }}
        timing = {{ heartbeat = '10s', misses = 5, interval = '60s', phases = {{ checkpoint = '0ms', heartbeat = '0ms' }} }}
        storage = {{ bandwidth_bytes_per_s = '200MB', restore_bytes_per_s = '100MB' }}
        {rest}
        pipeline.parallelism = {{ in = 4, count = 4 }}
        pipeline.capacity_per_s.count = 20_000
        pipeline.state_bytes.count = '5GB'
        pipeline.operators.in = {{ kind = 'source' }}
        pipeline.operators.count = {{ kind = 'count', from = 'in' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'count' }}"
    )
}

fn rescale(to: u16) -> String {
    format!("pipeline.rescale = {{ operator = 'count', to = {to}, at = '290s' }}")
}

#[test]
fn the_state_has_the_same_size_before_and_after() {
    let unchanged = held("checkpoint-rollback", &job(""));
    // The savepoint takes 25 s. Then each instance reads 2.5 GB in 25 s, or 6.7 GB in 67 s.
    for (to, stop_s) in [(8, 50), (3, 92)] {
        let record = held("checkpoint-rollback", &job(&rescale(to)));
        assert_within(2, value(&record, Quantity::RescaleMoved), 20 * GB, "moved");
        let stopped = record.rescaling.and_then(|rescaling| rescaling.stopped.ns());
        assert_within(5, stopped.expect("the job continues"), stop_s * SECOND, "stop");
        // One of 15 checkpoints may fall into the stop.
        let saved = value(&record, Quantity::SavedBytes);
        assert_within(8, saved, value(&unchanged, Quantity::SavedBytes), "saved");
    }
}

#[test]
fn a_failure_after_the_rescaling_restores_the_new_share() {
    // The loss is detected at 700 s. Each instance reads 2.5 GB in 25 s, and replays the 50 s since
    // the checkpoint of 600 s at eight times their rate.
    let fault = "fault = [{ machine-loss.node = 'count/7', at = '655s' }]";
    let record = held("checkpoint-rollback", &job(&format!("{}\n{fault}", rescale(8))));
    let disruption = record.faults[0].recovery.and_then(|recovery| recovery.disruption);
    let downtime = disruption.and_then(|disruption| disruption.downtime.ns());
    assert_within(5, downtime.expect("the job recovers"), (45 + 25 + 7) * SECOND, "downtime");
}
