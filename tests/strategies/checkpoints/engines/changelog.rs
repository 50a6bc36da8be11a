//! `changelog = "transactional"`: Kafka Streams with `exactly_once_v2`.

use super::{LOSS, MS, PIPELINES, assert_near, disruption, held, run};
use aftermath_record::record::{Disruption, Record, Status};

const EXACTLY_ONCE: &str = "strategy.changelog = 'transactional'\nsink.kind = 'transactional'";

#[track_caller]
fn streams(lines: &[&str]) -> Record {
    let record = held("uncoordinated", &[&[EXACTLY_ONCE], lines].concat());
    let counts = record.counts;
    assert_eq!((counts.unique, counts.duplicates, counts.wrong), (1600, 0, 0));
    record
}

#[test]
fn only_the_lost_instance_stops() {
    let two = PIPELINES.replace("in = 4, count = 4", "in = 2, count = 2");
    let record = streams(&[&two.replace("misses = 3", "misses = 60"), LOSS]);
    let Disruption { affected, due, .. } = disruption(&record);
    assert_near(100 * affected / due, 50, 15);
}

#[test]
fn a_commit_writes_the_changes_and_a_restore_reads_the_whole_state() {
    let job = format!("{PIPELINES}storage.restore_bytes_per_s = '25GB'");
    let small = streams(&[&job, LOSS]);
    let large = streams(&[&job, LOSS, "pipeline.state_bytes.count = '5GB'"]);
    assert_eq!(large.overhead.bytes_ppm, small.overhead.bytes_ppm);
    // The 200 inputs of an interval have 181 of the 1,000 keys, and an entry has 64 bytes.
    assert_near(large.overhead.saved_bytes.expect("it is measured"), 8 * 181 * 64, 5);
    let restore = large.last_recovery().and_then(|recovery| recovery.restore.ns());
    assert_near(restore.expect("it restores"), 200 * MS, 3);
}

#[test]
fn each_output_is_committed_once_at_whichever_step_of_a_commit_the_instance_fails() {
    // The cut is at 600 ms, the vote arrives at 603 ms, and the save is durable at 604 ms.
    for at in ["600500us", "602500us", "603500us", "604500us"] {
        for kind in ["machine-loss", "pause"] {
            let fault =
                format!("fault = [{{ {kind}.node = 'count/0/0', at = '{at}', for = '1s' }}]");
            streams(&[PIPELINES, &fault]);
        }
    }
}

/// The paused primary wakes up, and saves a checkpoint whose outputs its successor has had aborted.
/// That is the newest one until the successor's first, at 800 ms.
#[test]
fn a_pair_is_not_complete_while_a_replaced_primary_may_have_the_newest_save() {
    let faults = |at: &str| {
        format!(
            "fault = [{{ pause.node = 'count/0/0', at = '602500us', for = '80ms' }}, \
             {{ machine-loss.node = 'count/0/1', at = '{at}' }}]"
        )
    };
    let early = run("uncoordinated", &[EXACTLY_ONCE, PIPELINES, &faults("780ms")]);
    assert_eq!(early.status, Status::NotCovered, "{:?}", early.reasons);
    streams(&[PIPELINES, &faults("830ms")]);
}

/// When the partition ends, the outputs of the lost instance reach the sink in the same instant as
/// its successor's word that it continues from before them.
#[test]
fn outputs_that_arrive_together_with_the_successor_are_aborted() {
    let faults = "fault = [
        { partition = { from = 'count/0', to = 'out', in_flight = 'held' }, at = '500ms', for = '250ms' },
        { machine-loss.node = 'count/0/0', at = '555ms' },
    ]";
    for strategy in ["uncoordinated", "passive-standby", "checkpoint-rollback"] {
        let counts = held(strategy, &[EXACTLY_ONCE, PIPELINES, faults]).counts;
        assert_eq!((counts.unique, counts.duplicates), (1600, 0), "{strategy}");
    }
}
