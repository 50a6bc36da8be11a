//! Large state: the share that changes, and checkpoints that time out.

use super::{held, run};
use crate::support::reader::{read, wrong};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Status;
use aftermath_terminal::caveats;

/// Ten intervals, and 1 GB of state.
const JOB: &str = "input = { generated = { tuples = 1000, keys = 10 }, rate_per_s = 10 }
    timing = { heartbeat = '1s', interval = '10s', phases.checkpoint = '9999ms' }
    pipeline.name = 'keyed-count'
    pipeline.state_bytes.count = '1GB'\n";

#[test]
fn incremental_checkpoints_write_the_share_that_changes() {
    let megabytes = |strategy, rest: &str| {
        let record = held(strategy, &format!("{JOB}{rest}"));
        record.overhead.traffic["state"].bytes / 1_000_000
    };
    let changes = "pipeline.state_changes.count = '5%'\n";
    let incremental = format!("{changes}strategy.snapshots = 'incremental'");
    assert_eq!(megabytes("passive-standby", ""), 0);
    for written in
        [megabytes("passive-standby", changes), megabytes("checkpoint-rollback", &incremental)]
    {
        assert!((490..=500).contains(&written), "{written}");
    }
    assert_eq!(megabytes("checkpoint-rollback", changes), 10_000);
    let text = format!("{JOB}pipeline.state_changes.format = '5%'");
    wrong(read(&text), &["`format` has no `state_bytes`", "write state_bytes"]);
}

/// The checkpoints of 30, 40 and 50 s time out.
fn slow_store(tolerated: u64) -> String {
    format!(
        "{JOB}strategy = {{ checkpoint_timeout = '5s', tolerated_failures = {tolerated} }}
        sink.reads = 'every-write'
        fault = [{{ storage-slow = {{ node = 'count', by = '7s' }}, at = '25s', for = '30s' }}]"
    )
}

#[test]
fn one_failed_checkpoint_more_than_tolerated_restarts_the_job() {
    let restarts = [0, 2, 3].map(|it| held("checkpoint-rollback", &slow_store(it)).restarts);
    assert_eq!(restarts, [Some(3), Some(1), Some(0)]);
    // The restart at 55 s goes back to the checkpoint of 20 s.
    let counts = held("checkpoint-rollback", &slow_store(2)).counts;
    assert_eq!((counts.lost, counts.duplicates), (0, 350));
}

#[test]
fn a_state_too_large_for_the_timeout_is_named_and_breaks_no_claim() {
    let job = |rest: &str| {
        let slow = "storage.bandwidth_bytes_per_s = '125MB'\nstrategy.checkpoint_timeout = '5s'";
        run("checkpoint-rollback", &format!("{JOB}{slow}\n{rest}"))
    };
    for (rest, status) in [
        ("", Status::Held),
        ("strategy.tolerated_failures = 1000", Status::Held),
        ("sink.reads = 'every-write'", Status::Inconclusive),
        ("sink.kind = 'transactional'", Status::Inconclusive),
    ] {
        let record = job(rest);
        assert_eq!(record.status, status, "{rest}: {:?}", record.reasons);
        let said = caveats::of_run(&record.conditions).join("\n");
        assert!(said.contains("checkpoints time out without a fault"), "{rest}: {said}");
        assert_eq!(said.contains("the job restarts"), !rest.contains("tolerated"), "{said}");
        let is_explained = record.reasons.iter().any(|it| it.contains("checkpoint_timeout"));
        assert_eq!(is_explained, status == Status::Inconclusive, "{:?}", record.reasons);
    }
}

#[test]
fn a_restart_loop_gives_only_lower_bounds_and_is_no_overload() {
    let looping = "storage.bandwidth_bytes_per_s = '125MB'
        strategy = { checkpoint_timeout = '5s', restart = 'fixed-delay', restart_delay = '20s', \
                     restart_attempts = 1000 }
        fault = [{ process-crash.node = 'count', at = '45s', for = '1s' }]";
    let record = run("checkpoint-rollback", &format!("{JOB}{looping}"));
    assert!(record.conditions.without_fault.is_some() && record.conditions.overload.is_none());
    for quantity in [Quantity::Stopped, Quantity::NormalAgain] {
        assert!(matches!(quantity.read(&record), Some(Number::MoreThan(_))), "{:?}", record.faults);
    }
}

#[test]
fn a_checkpoint_that_takes_all_time_is_an_overload_and_breaks_no_claim() {
    let job = "input = { generated = { tuples = 100, keys = 10 }, rate_per_s = 100 }
        pipeline = { name = 'keyed-count', protect = ['count'], state_bytes.count = '1TB' }
        fault = [{ machine-loss.node = 'count', at = '700ms' }]";
    for strategy in ["passive-standby", "checkpoint-rollback", "uncoordinated"] {
        for storage in [
            "serialize_bytes_per_s = 1",
            "serialize_bytes_per_s = '1MB'",
            "bandwidth_bytes_per_s = 1",
        ] {
            let record = run(strategy, &format!("{job}\nstorage.{storage}"));
            assert_ne!(
                record.status,
                Status::Broken,
                "{strategy}, {storage}: {:?}",
                record.reasons
            );
            if strategy != "passive-standby" && storage.starts_with("serialize") {
                let overload = record.conditions.overload.expect("checkpoints take days");
                assert_eq!(overload.operator.as_deref(), Some("count"));
            }
        }
    }
}

#[test]
fn a_restore_without_a_bandwidth_is_named() {
    let free = |strategy, rest: &str| {
        let loss = "fault = [{ machine-loss.node = 'count', at = '45s' }]";
        Vec::from_iter(held(strategy, &format!("{JOB}{loss}\n{rest}")).conditions.free_restore)
    };
    assert_eq!(free("checkpoint-rollback", ""), ["count"]);
    assert_eq!(free("checkpoint-rollback", "storage.restore_bytes_per_s = '1GB'"), [""; 0]);
    assert_eq!(free("passive-standby", ""), [""; 0]);
}

#[test]
fn checkpoints_without_a_share_that_changes_are_named() {
    let notes = |strategy, rest: &str| {
        caveats::of_run(&held(strategy, &format!("{JOB}{rest}")).conditions).join("\n")
    };
    let note = "nothing of the `state_bytes` of count";
    assert!(notes("passive-standby", "").contains(note));
    assert!(!notes("passive-standby", "pipeline.state_changes.count = '5%'").contains(note));
    assert!(!notes("checkpoint-rollback", "").contains(note));
}
