//! A passive standby with a transactional sink, as in Kafka Streams.

use super::{SECOND, held};
use crate::support::reader::{read, wrong};

fn job(sink: &str, fault: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 600, keys = 20 }}, rate_per_s = 100 }}
        timing = {{ interval = '200ms', phases.checkpoint = '0ms' }}
        pipeline.name = 'keyed-count'
        sink = {{ {sink} }}
        fault = [{fault}]\n"
    )
}

const COMMITTED: &str = "kind = 'transactional', reads = 'every-write'";

#[test]
fn readers_of_committed_outputs_see_each_once_whenever_a_primary_is_lost() {
    // Before the sink has prepared, between the commit and the standby's save, and after it.
    for at in ["2050ms", "2150ms", "2250ms"] {
        for node in ["count", "format"] {
            let loss = format!("{{ machine-loss.node = '{node}', at = '{at}' }}");
            let record = held("passive-standby", &job(COMMITTED, &loss));
            let counts = record.counts;
            assert_eq!((counts.unique, counts.duplicates), (600, 0), "{node} at {at}");
            assert!(record.stopped_ns().is_some_and(|ns| ns < SECOND), "{:?}", record.faults);
        }
    }
}

#[test]
fn other_readers_see_duplicates() {
    let loss = "{ machine-loss.node = 'format', at = '2150ms' }";
    for sink in ["reads = 'every-write'", "kind = 'transactional', reads = 'uncommitted'"] {
        assert!(held("passive-standby", &job(sink, loss)).counts.duplicates > 0, "{sink}");
    }
}

#[test]
fn the_loss_of_a_standby_delays_no_commit() {
    let loss = "{ machine-loss.node = 'format/0/1', at = '2s' }";
    let record = super::run("passive-standby", &job(COMMITTED, loss));
    assert_eq!((record.counts.unique, record.stopped_ns()), (600, None));
}

#[test]
fn such_a_sink_has_no_timeout_and_no_disk() {
    let rejected = |sink: &str, fault, texts: &[&str]| {
        wrong(read(&format!("strategies = ['passive-standby']\n{}", job(sink, fault))), texts);
    };
    let timeout = format!("{COMMITTED}, transaction_timeout = '10s'");
    rejected(&timeout, "", &["have no timeout", "would lose nothing"]);
    rejected(COMMITTED, "{ storage-refuse.node = 'sink', at = '2s' }", &["no simulated disk"]);
}

#[test]
fn its_outage_delays_outputs_and_loses_none() {
    let outage = "{ machine-loss.node = 'sink', at = '2s', for = '1s' }";
    let record = held("passive-standby", &job(COMMITTED, outage));
    assert_eq!((record.counts.unique, record.counts.duplicates), (600, 0));
    assert!(record.stopped_ns().is_some_and(|ns| ns > SECOND / 2), "{:?}", record.faults);
}

#[test]
fn a_redelivered_output_is_committed_once() {
    let job = "input = { generated = { tuples = 400, keys = 12 }, rate_per_s = 1000 }
        timing = { heartbeat = '5ms', interval = '20ms' }
        sink = { kind = 'transactional', reads = 'every-write' }
        [pipeline.operators]
        events = { kind = 'source' }
        count = { kind = 'count', from = 'events' }
        out = { kind = 'sink', from = 'count' }
        [[fault]]
        redelivery = { from = 'count', to = 'out', probability = '30%', within = '10ms' }
        at = '100ms'
        for = '100ms'";
    let counts = held("passive-standby", job).counts;
    assert_eq!((counts.unique, counts.duplicates), (400, 0));
}

#[test]
fn a_sink_that_is_further_away_than_the_interval_lets_the_stream_drain() {
    let job = "input = { generated = { tuples = 400, keys = 12 }, rate_per_s = 1000 }
        timing = { heartbeat = '5ms', interval = '20ms' }
        sink = { kind = 'transactional', reads = 'every-write' }
        network.edges = { 'format -> sink' = '70ms' }
        pipeline.name = 'keyed-count'
        fault = [{ machine-loss.node = 'format', at = '200ms' }]";
    let counts = held("passive-standby", job).counts;
    assert_eq!((counts.unique, counts.duplicates), (400, 0));
}
