// The check of a log whose consumers do not seek, with the package `aftermath-sim` and without a run.

use aftermath_sim::history::{AnomalyKind, Budget, Call, CheckOptions, Consumers, Explained, Model};
use aftermath_sim::history::{Operation, Outcome, Value, Verdict, check_with};

/// The record at an offset of partition 0.
fn record(offset: i64) -> Value {
    [0, offset, 10 + offset].into_iter().collect()
}

/// Checks three sends, polls of one record each as (client, offset), and a final read.
fn check(consumers: Consumers, polls: &[(u64, i64)], kept: &[i64]) -> Explained {
    let sends = (0..3).map(|offset| (0, Call::keyed("send", 0, 10 + offset), record(offset)));
    let polls = polls.iter().map(|&(client, offset)| (client, Call::new("poll", ()), Value::List(vec![record(offset)])));
    let last = (0, Call::new("final", ()), kept.iter().copied().map(record).collect());
    let mut history = Vec::new();
    for ((client, call, result), at) in sends.chain(polls).chain([last]).zip(1..) {
        history.push(Operation { client, call, invoked_ns: 10 * at, completed_ns: 10 * at + 5, outcome: Outcome::Ok(result) });
    }
    let mut options = CheckOptions::default();
    options.consumers = consumers;
    check_with(Model::Log, &options, Budget::default(), &history)
}

fn skips(consumers: Consumers, polls: &[(u64, i64)]) -> bool {
    match check(consumers, polls, &[0, 1, 2]).report.verdict {
        Verdict::Valid => false,
        Verdict::Invalid(anomalies) => anomalies.iter().all(|anomaly| anomaly.kind == AnomalyKind::Skipped),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}

#[test]
fn a_gap_between_two_polls_counts_only_if_no_consumer_seeks() {
    let kinds = [Consumers::MaySeek, Consumers::NoSeek, Consumers::NoSeekGroup];
    assert_eq!(kinds.map(Consumers::name), ["may-seek", "no-seek", "no-seek-group"]);
    assert_eq!(Consumers::default(), Consumers::MaySeek);
    assert_eq!(kinds.map(|kind| skips(kind, &[(1, 0), (1, 2)])), [false, true, true]);
    // Another member of the group has read the record in between.
    assert_eq!(kinds.map(|kind| skips(kind, &[(1, 0), (2, 1), (1, 2)])), [false, true, false]);
}

#[test]
fn the_lost_values_are_listed() {
    let explained = check(Consumers::MaySeek, &[], &[0, 1]);
    let lost = &explained.values[&AnomalyKind::Lost];
    assert!(lost.len() == 1 && lost[0].contains("12"), "{lost:?}");
}
