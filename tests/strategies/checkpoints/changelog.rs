//! `uncoordinated` with a changelog: the state is ahead of the committed inputs.

use super::held;
use crate::support::{campaign, load};
use aftermath_record::record::Status;

#[test]
fn the_inputs_since_the_last_commit_are_repeated_and_counted_twice() {
    let job = "pipeline = { name = 'keyed-count', protect = ['count'] }
        input = { generated = { tuples = 500, keys = 1 }, rate_per_s = 100 }
        timing = { interval = '1s', phases = { checkpoint = '0s', tuple = '5ms' } }
        storage.latency = '1ms'
        protection.dedup = 'off'
        sink.reads = 'every-write'
        fault = [{ machine-loss = { node = 'count' }, at = '2600ms' }]";
    let counts = held("uncoordinated", &format!("strategy.changelog = 'yes'\n{job}")).counts;
    // 60 inputs came since the commit at 2 s, and all 240 after the fault find a count that is too high.
    assert_eq!((counts.lost, counts.duplicates), (0, 60));
    assert!((240..=300).contains(&counts.wrong), "{counts:?}");
    assert_eq!(held("uncoordinated", job).counts.wrong, 0);
}

/// The instance is down for 2 s, and has 1 GB of state, which takes 10 s to download.
#[test]
fn a_crashed_process_keeps_its_local_store_only_under_at_least_once() {
    let at_least_once = "strategy.changelog = 'yes'\nprotection.dedup = 'off'";
    let exactly_once = "strategy.changelog = 'transactional'\nsink.kind = 'transactional'";
    for (guarantee, fault, spares, seconds) in [
        (at_least_once, "process-crash", 0, 2),
        (exactly_once, "process-crash", 0, 12),
        (at_least_once, "machine-loss", 0, 12),
        // The spare takes over at once, and its disk has no store.
        (at_least_once, "process-crash", 1, 10),
    ] {
        let job = format!(
            "{guarantee}
            pipeline = {{ name = 'keyed-count', state_bytes.count = '1GB' }}
            input = {{ generated = {{ tuples = 400, keys = 5 }}, rate_per_s = 20 }}
            timing.interval = '1s'
            storage = {{ latency = '1ms', restore_bytes_per_s = '100MB' }}
            protection.spares = {spares}
            sink.reads = 'every-write'
            fault = [{{ {fault} = {{ node = 'count' }}, at = '2600ms', for = '2s' }}]"
        );
        let record = held("uncoordinated", &job);
        let running_again = record.faults[0].recovery.unwrap().running_again.unwrap();
        assert_eq!(running_again.ns().map(|ns| ns / 1_000_000_000), Some(seconds), "{job}");
        assert_eq!(record.counts.lost, 0);
    }
}

#[test]
#[ignore = "gate"]
fn no_aimed_fault_breaks_its_claim() {
    let records = campaign(&load("tests/strategies/checkpoints/changelog.toml")).records;
    assert!(records.iter().any(|run| run.status == Status::Held && run.counts.wrong > 0));
    for record in records {
        assert_ne!(record.status, Status::Broken, "{}: {:?}", record.replay, record.reasons);
    }
}
