//! Finds the records that polls went past: within one poll, and between two polls of a consumer that
//! does not seek.
//!
//! A gap in the offsets proves nothing, because the markers of transactions and aborted or compacted
//! records leave gaps too. So a record counts as skipped only if the final read has it.

use super::{Log, Name, Place, Record, named};
use crate::checkers::findings::{Findings, Violation};
use crate::options::Consumers;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::Excluded;

const WITHIN_A_POLL: Violation = Violation {
    kind: AnomalyKind::Stale,
    one: "poll skipped a record",
    many: "polls skipped records",
};

const BETWEEN_POLLS: Violation = Violation {
    kind: AnomalyKind::Skipped,
    one: "record was skipped between two polls",
    many: "records were skipped between two polls",
};

/// Checks the polls against the final read `last`.
pub(super) fn check<'a>(
    log: &Log<'a, '_>,
    last: usize,
    lost: &BTreeSet<Name<'a>>,
    consumers: Consumers,
    findings: &mut Findings,
) {
    let kept = Kept::new(log, last, lost);
    check_within_polls(log, &kept, last, findings);
    if consumers == Consumers::MaySeek {
        return;
    }
    let mut polls_of_consumers: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
    for (index, poll) in log.part.operations().filter(|(_, poll)| poll.call.f == "poll") {
        let consumer = if consumers == Consumers::NoSeekGroup { 0 } else { poll.client };
        polls_of_consumers.entry(consumer).or_default().push(index);
    }
    let mut has_advanced = false;
    let mut reported = BTreeSet::new();
    for polls in polls_of_consumers.values() {
        let advances = advances(log, polls);
        has_advanced |= advances.iter().any(|advance| kept.has(advance.to.record));
        check_between_polls(log, &kept, polls, &advances, &mut reported, findings);
    }
    if !has_advanced {
        let reason = "no consumer got new records of a partition in two polls that the final read \
                      has too, so a skipped record could not be detected";
        findings.doubt(reason.to_owned());
    }
}

/// The records of the final read.
struct Kept<'a, 'l> {
    records: BTreeMap<Place<'a>, Record<'a>>,
    /// The records that another replica lacks. A poll of that replica cannot return them.
    lost: &'l BTreeSet<Name<'a>>,
}

impl<'a, 'l> Kept<'a, 'l> {
    fn new(log: &Log<'a, '_>, last: usize, lost: &'l BTreeSet<Name<'a>>) -> Kept<'a, 'l> {
        let records = log.reads[&last].iter().map(|record| (record.place(), *record)).collect();
        Kept { records, lost }
    }

    fn has(&self, record: Record<'a>) -> bool {
        self.records.get(&record.place()).is_some_and(|kept| kept.value == record.value)
    }

    /// The records that lay between two others when a poll returned the second. If the second is gone,
    /// the log was truncated, and the records that have these offsets now may have come later.
    fn between(&self, first: Record<'a>, second: Record<'a>) -> Vec<Record<'a>> {
        if !self.has(second) || first.partition != second.partition || first.offset >= second.offset
        {
            return Vec::new();
        }
        let range = self.records.range((Excluded(first.place()), Excluded(second.place())));
        let records = range.map(|(_, record)| *record);
        records.filter(|record| !self.lost.contains(&record.name())).collect()
    }
}

fn sorted<'a>(records: &[Record<'a>]) -> Vec<Record<'a>> {
    let mut records = records.to_vec();
    records.sort_by_key(|record| record.place());
    records
}

fn check_within_polls<'a>(
    log: &Log<'a, '_>,
    kept: &Kept<'a, '_>,
    last: usize,
    findings: &mut Findings,
) {
    let polls = log.reads.iter().filter(|(read, _)| log.part.history[**read].call.f == "poll");
    for (poll, records) in polls {
        let records = sorted(records);
        let mut skipped = records.windows(2).flat_map(|pair| kept.between(pair[0], pair[1]));
        if let Some(record) = skipped.next() {
            findings.add(WITHIN_A_POLL, 1, named(record.name()), &[last, *poll]);
        }
    }
}

/// A record, and the poll that returned it.
#[derive(Clone, Copy)]
struct Polled<'a> {
    record: Record<'a>,
    poll: usize,
}

/// A consumer has moved on in a partition: from the furthest record that it had returned, to the first
/// one of a later poll.
struct Advance<'a> {
    from: Polled<'a>,
    to: Polled<'a>,
}

/// The advances of one consumer, in the order in which their polls ended. A consumer that goes back,
/// as after a restart, advances again when it passes its furthest record.
fn advances<'a>(log: &Log<'a, '_>, polls: &[usize]) -> Vec<Advance<'a>> {
    let mut polls = polls.to_vec();
    polls.sort_by_cached_key(|poll| log.part.order.completed(*poll));
    let mut furthest: BTreeMap<&Value, Polled> = BTreeMap::new();
    let mut advances = Vec::new();
    for poll in polls {
        let Some(records) = log.reads.get(&poll) else { continue };
        for record in sorted(records) {
            let to = Polled { record, poll };
            let from = furthest.entry(record.partition).or_insert(to);
            if record.offset > from.record.offset {
                if from.poll != poll {
                    advances.push(Advance { from: *from, to });
                }
                *from = to;
            }
        }
    }
    advances
}

/// Reports the records that the advances of one consumer passed. `polls` are all its polls, in the
/// order of their invocation. A record that several consumers skip counts once, in `reported`.
fn check_between_polls<'a>(
    log: &Log<'a, '_>,
    kept: &Kept<'a, '_>,
    polls: &[usize],
    advances: &[Advance<'a>],
    reported: &mut BTreeSet<Name<'a>>,
    findings: &mut Findings,
) {
    let order = log.part.order;
    let mut first_returned: BTreeMap<Name, usize> = BTreeMap::new();
    for poll in polls {
        for record in log.reads.get(poll).into_iter().flatten() {
            first_returned.entry(record.name()).or_insert(*poll);
        }
    }
    // A poll of unknown outcome may have consumed records, at any time after its invocation. So each
    // such poll explains one later gap in each partition.
    let unknown: Vec<usize> =
        polls.iter().copied().filter(|poll| log.part.history[*poll].is_unknown()).collect();
    let mut explained_gaps: BTreeMap<&Value, usize> = BTreeMap::new();
    for Advance { from, to } in advances {
        // The poll of another member of a group may still be on its way.
        let mut skipped = kept.between(from.record, to.record);
        skipped.retain(|record| {
            first_returned.get(&record.name()).is_none_or(|poll| order.precedes(to.poll, *poll))
        });
        let Some(first) = skipped.first() else { continue };
        let explained = explained_gaps.entry(first.partition).or_default();
        if unknown.get(*explained).is_some_and(|poll| !order.precedes(to.poll, *poll)) {
            *explained += 1;
            findings.doubt(format!(
                "{} was skipped between two polls, unless a poll of unknown outcome consumed it; \
                 answer `fail` if a poll has not moved the consumer",
                named(first.name())
            ));
            continue;
        }
        let send = log.entries[&first.name()].writes.first;
        let witness: Vec<usize> = send.into_iter().chain([from.poll, to.poll]).collect();
        for record in skipped.iter().filter(|record| reported.insert(record.name())) {
            findings.add(BETWEEN_POLLS, 1, named(record.name()), &witness);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        Budget, Call, CheckOptions, Consumers, Model, Operation, Outcome, Rules, Value, Verdict,
        check_with,
    };

    /// The offsets of the records of partition 0. Each value is its offset, and 3 is a marker.
    const OFFSETS: [i64; 6] = [0, 1, 2, 4, 5, 6];

    fn record(offset: i64) -> Value {
        vec![0, offset, offset].into()
    }

    /// The sends of all records, then these polls, and then a final read of `kept`. A poll is a client,
    /// `a` or `b`, with its offsets, or with `?` for an unknown outcome or `!` for a failure.
    fn history(polls: &str, kept: &[i64]) -> Vec<Operation> {
        let mut calls = Vec::new();
        for offset in OFFSETS {
            calls.push((0, Call::keyed("send", 0, offset), Outcome::Ok(record(offset))));
        }
        for poll in polls.split("; ") {
            let (client, result) = poll.split_at(1);
            let offsets = result.split_whitespace().map(|word| word.parse().expect(poll));
            let outcome = match result.trim() {
                "?" => Outcome::Unknown(String::new()),
                "!" => Outcome::Fail(String::new()),
                _ => Outcome::Ok(offsets.map(record).collect()),
            };
            calls.push((if client == "a" { 1 } else { 2 }, Call::new("poll", ()), outcome));
        }
        let all = kept.iter().copied().map(record).collect();
        calls.push((0, Call::new("final", ()), Outcome::Ok(all)));
        let mut history = Vec::new();
        for (invoked_ns, (client, call, outcome)) in (0..).step_by(10).zip(calls) {
            let completed_ns = invoked_ns + 5;
            history.push(Operation { client, call, invoked_ns, completed_ns, outcome });
        }
        history
    }

    /// "valid", "undecided", or the first anomaly as "KIND COUNT [WITNESS]".
    fn summary(consumers: Consumers, rules: Rules, history: &[Operation]) -> String {
        let options = CheckOptions { consumers, ..rules.into() };
        match check_with(Model::Log, &options, Budget::default(), history).report.verdict {
            Verdict::Valid => "valid".to_owned(),
            Verdict::Undecided(_) => "undecided".to_owned(),
            Verdict::Invalid(found) => {
                format!("{} {} {:?}", found[0].kind.name(), found[0].count, found[0].witness)
            }
        }
    }

    #[track_caller]
    fn expect(consumers: Consumers, cases: &[(&str, &str)]) {
        for (polls, expected) in cases {
            let found = summary(consumers, Rules::default(), &history(polls, &OFFSETS));
            assert_eq!(found, *expected, "{polls}");
        }
    }

    #[test]
    fn a_skip_between_polls_counts_only_if_the_consumer_does_not_seek() {
        expect(Consumers::MaySeek, &[("a 0; a 5", "valid"), ("a 0 5", "stale 1 [7, 6]")]);
        let cases = [
            ("a 0; a 5", "skipped 3 [1, 6, 7]"),
            ("a 0; a 5; b 0; b 5", "skipped 3 [1, 6, 7]"),
            ("a 0; a; a !; a 2", "skipped 1 [1, 6, 9]"),
            ("a 0; b 0 1 2; a 2", "skipped 1 [1, 6, 8]"),
            ("a 0; a 2; a 0 1 2", "skipped 1 [1, 6, 7]"),
        ];
        expect(Consumers::NoSeek, &cases);
    }

    #[test]
    fn markers_restarts_and_a_late_start_are_no_skips() {
        let cases = ["a 0 1 2; a 4", "a 0 1 2; a 0; a 4", "a 0 1; a 1 2", "a 4; a 5; b 0; b 1"];
        expect(Consumers::NoSeek, &cases.map(|polls| (polls, "valid")));
    }

    #[test]
    fn a_poll_of_unknown_outcome_explains_one_later_gap_and_proves_nothing() {
        let cases = [
            ("a 0; a ?; a 1", "valid"),
            ("a 0; a ?; a 2", "undecided"),
            ("a 0; a ?; a 1; a 4", "undecided"),
            ("a 0; a ?; a 2; a 5", "skipped 1 [3, 8, 9]"),
            ("a 0; a 2; a ?", "skipped 1 [1, 6, 7]"),
            ("a 0; b ?; a 2", "skipped 1 [1, 6, 8]"),
        ];
        expect(Consumers::NoSeek, &cases);
    }

    #[test]
    fn the_members_of_a_group_take_over_from_each_other() {
        let handed_over = "a 0; b 1 2; a 4";
        expect(Consumers::NoSeek, &[(handed_over, "skipped 2 [1, 6, 8]")]);
        let cases = [(handed_over, "valid"), ("a 0; b 4", "skipped 2 [1, 6, 7]")];
        expect(Consumers::NoSeekGroup, &cases);

        let mut slow = history("a 0; a 1; b 2", &OFFSETS);
        slow[7].completed_ns = slow[8].completed_ns + 1;
        assert_eq!(summary(Consumers::NoSeekGroup, Rules::default(), &slow), "valid");
    }

    #[test]
    fn a_consumer_that_never_advances_shows_nothing() {
        expect(Consumers::NoSeek, &[("a 0 1; a; b 2", "undecided")]);
    }

    #[test]
    fn records_that_the_log_has_lost_are_not_skipped() {
        let may_lose = Rules { may_lose: true, ..Rules::default() };
        let compacted = history("a 0; a 4", &[0, 4, 5, 6]);
        assert_eq!(summary(Consumers::NoSeek, may_lose, &compacted), "valid");
        let truncated = history("a 0; a 4", &[0, 1, 2]);
        assert_eq!(summary(Consumers::NoSeek, may_lose, &truncated), "undecided");
    }
}
