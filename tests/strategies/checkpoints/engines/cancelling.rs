//! A restart cancels the restore of an older checkpoint.

use super::{MS, PIPELINES, assert_near, flink};

/// The time until the job runs again after a crash at this instant, ms. A part takes 20 ms to write
/// and 400 ms to read. The checkpoint that is cut at 401 ms is recorded from 432 to 442 ms.
fn running_again(at: &str, more: &str) -> u64 {
    let job = PIPELINES.replace("storage.latency = '1ms'", "storage.latency = '10ms'");
    let sizes = "pipeline.state_bytes.count = '4MB'
        storage.bandwidth_bytes_per_s = '200MB'
        storage.restore_bytes_per_s = '10MB'
        strategy.restart = 'fixed-delay'
        strategy.restart_delay = '100ms'";
    let fault =
        format!("fault = [{{ process-crash.node = 'count/0/0', at = '{at}', for = '20ms' }}]");
    let record = flink(&[&job, sizes, &fault, more]);
    let recovery = record.last_recovery().expect("it recovers");
    recovery.running_again.and_then(|time| time.ns()).expect("it runs again") / MS
}

#[test]
fn a_crash_while_a_checkpoint_is_recorded_costs_one_restore_as_any_other() {
    // The delay of 100 ms, the redirect of 5 ms, and one restore.
    for at in ["425ms", "437ms", "450ms"] {
        assert_near(running_again(at, ""), 505, 2);
    }
}

#[test]
#[ignore = "gate"]
fn a_restore_is_cancelled_in_both_worlds_and_with_credits() {
    assert_near(running_again("437ms", "world = 'both'\nnetwork.credits = 20"), 505, 2);
}
