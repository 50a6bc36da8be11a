//! An active standby closes windows of processing time beside its primary.

use super::{assert_ms, run};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Time};

fn with_faults(window: &str, redirect: &str, faults: &str) -> Record {
    let job = format!(
        "input = {{ generated = {{ tuples = 1500, keys = 4 }}, rate_per_s = 100 }}
        fault = [{faults}]
        network.jitter = '2ms'
        timing.redirect = '{redirect}'
        timing.interval = '3s'
        timing.heartbeat = '500ms'
        timing.phases = {{ checkpoint = '0ms', heartbeat = '0ms', ack = '0ms', tuple = '0ms' }}
        [pipeline.operators]
        clicks = {{ kind = 'source' }}
        count = {{ kind = 'timeout-window', from = 'clicks', window = '{window}' }}
        out = {{ kind = 'sink', from = 'count' }}"
    );
    run("active-standby", &job, 0)
}

#[test]
fn an_earlier_fault_that_delays_nothing_is_not_blamed_for_its_old_windows() {
    let loss = "{ machine-loss.node = 'count', at = '5650ms' }";
    let copies = "{ duplicate = { from = 'clicks', to = 'count', probability = '3%' }, \
                  at = '1s', for = '12s' }";
    for faults in [loss.to_string(), format!("{copies}, {loss}")] {
        // The third heartbeat is missed at 7 s, and the redirection takes 50 ms.
        assert_ms(&with_faults("300ms", "50ms", &faults), Quantity::NormalAgain, 1_400..=1_420);
    }
}

#[test]
fn a_failover_between_two_windows_has_a_recovery_time_only_if_inputs_wait() {
    let loss = "{ machine-loss.node = 'count', at = '300ms' }";
    assert_eq!(with_faults("5s", "0ms", loss).recovery_time(), Time::None);
    // The standby processes nothing during its redirection, which begins at 1.5 s.
    assert_ms(&with_faults("5s", "50ms", loss), Quantity::NormalAgain, 1_250..=1_260);
}

#[test]
fn a_window_that_a_rollback_repeats_ends_no_outage() {
    for reads in ["", "sink.reads = 'every-write'"] {
        let job = format!(
            "input = {{ generated = {{ tuples = 2000, keys = 5 }}, rate_per_s = 200 }}
            fault = [{{ machine-loss.node = 'count', at = '2500ms' }}]
            {reads}
            [pipeline]
            capacity_per_s = {{ count = 400 }}
            [pipeline.operators]
            clicks = {{ kind = 'source' }}
            count = {{ kind = 'timeout-window', from = 'clicks', window = '1s' }}
            out = {{ kind = 'sink', from = 'count' }}"
        );
        assert_ms(&run("checkpoint-rollback", &job, 0), Quantity::Stopped, 800..=810);
    }
}
