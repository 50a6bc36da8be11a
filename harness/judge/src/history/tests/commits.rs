//! A stream job with a transactional sink. One client produces input, and two wait for commits.

use super::{Test, failover, operation, run};
use aftermath_core::check::{Call, Operation, Outcome, Value};
use aftermath_core::workload::Recorded;
use aftermath_record::history::Availability;
use aftermath_record::record::{Record, Time};
use aftermath_systems::protocol::MILLISECOND as MS;

/// A load of 60 s in which the job commits at these times. A worker fails at `fault_ms`.
fn job(commits_ms: &[u64], fault_ms: u64, has_producer: bool) -> Recorded {
    let mut history = Vec::new();
    let mut add = |client: u64, from_ms: u64, until_ms: u64| {
        let call = Call::new("add", history.len() as u64);
        let write = operation(client, from_ms, call, Outcome::Ok(Value::Null));
        history.push(Operation { completed_ns: until_ms * MS, ..write });
    };
    if has_producer {
        for at in (0..60_000).step_by(50) {
            add(0, at, at + 2);
        }
    }
    for (from, until) in [0].iter().chain(commits_ms).zip(commits_ms) {
        add(1, *from, *until);
        add(2, *from, *until);
    }
    history.sort_by_key(|operation| operation.invoked_ns);
    let mut recorded = Recorded { history, load_end_ns: 60_000 * MS, ..run(|_, _| true) };
    recorded.length_ns = 70_000 * MS;
    recorded.clients[0].is_affected = false;
    recorded.faults[0].at = Some(fault_ms * MS);
    recorded.faults[0].until = 59_000 * MS;
    recorded
}

fn judged(interval: &str, recorded: Recorded) -> Record {
    Test::new(&format!("kind = 'set', commit_interval = '{interval}'"), "").judge(recorded)
}

fn times(record: &Record) -> Availability {
    record.history.as_ref().expect("a history").times().into_owned()
}

const MISSED: [u64; 4] = [35_600, 45_600, 55_600, 65_600];

#[test]
fn downtime_begins_when_the_commit_is_due_wherever_the_fault_falls() {
    for fault_ms in [1_600, 9_990] {
        let times = times(&judged("10s", job(&MISSED, fault_ms, true)));
        assert_eq!(times.downtime, Time::Ns(25_600 * MS));
        assert_eq!(times.worst_client, Time::Ns((35_600 - fault_ms) * MS));
    }
    assert_eq!(times(&judged("0s", job(&MISSED, 1_600, true))).downtime, Time::Ns(34_000 * MS));
}

#[test]
fn that_also_holds_if_all_clients_wait_for_commits() {
    let commits = [10_000, 20_000, 45_600, 55_600, 65_600];
    for fault_ms in [20_010, 29_990] {
        let downtime = times(&judged("10s", job(&commits, fault_ms, false))).downtime;
        assert_eq!(downtime, Time::Ns(15_600 * MS));
    }
}

#[test]
fn a_restart_between_two_commits_is_no_outage() {
    let commits = [10_000, 20_000, 30_000, 40_000, 50_000, 60_000];
    for has_producer in [true, false] {
        let times = times(&judged("10s", job(&commits, 21_000, has_producer)));
        assert_eq!((times.downtime, times.part), (Time::Ns(0), None));
    }
}

#[test]
fn an_interval_that_the_writes_contradict_gets_a_note() {
    let notes = |interval, recorded| judged(interval, recorded).history.expect("a history").notes;
    assert_eq!(notes("10s", job(&MISSED, 1_600, true)), [""; 0]);
    assert_eq!(notes("0s", failover()), [""; 0]);
    for interval in ["2s", "30s"] {
        let notes = notes(interval, job(&MISSED, 1_600, true));
        assert!(notes[0].starts_with("writes usually waited 10 s, but"), "{notes:?}");
    }
}
