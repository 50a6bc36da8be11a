//! A partitioned log: every acknowledged record is there at the end, once, at its offset, and in the
//! order of the sends. All partitions are one part, because a read returns records of all of them.
//!
//! `skips` finds the records that polls went past.

mod skips;

use super::declaration::{
    Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings, WholeRead,
};
use crate::checkers::findings::{DUPLICATED, Findings, LOST, UNEXPECTED, VANISHED, Violation};
use crate::checkers::part::{Part, Writes};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::CheckOptions;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "log",
    summary: "send, poll, final; a record is [partition, offset, value]",
    functions: Functions::new(&[
        Function {
            name: "send",
            role: Role::Write,
            argument: Argument::Custom(needed_to_send),
            shape: Shape::AsWritten,
        },
        Function { name: "poll", role: Role::Poll, argument: Argument::Any, shape: Shape::Query },
        Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Partitions,
    settings: Settings {
        reads: true,
        claims: true,
        ordered: true,
        consumers: true,
        ..Settings::NONE
    },
    initial: None,
    final_read: FinalRead::Whole(WholeRead {
        consumes: false,
        finds_a_write,
        written_value: Some(value_of_record),
    }),
    checker: Checker::Own(check),
    workload: || Box::new(Calls),
    jepsen: Jepsen { aliases: &[], repeats_updates: false, ends_with_reads: false },
    anomalies: &[
        AnomalyKind::Lost,
        AnomalyKind::Stale,
        AnomalyKind::Skipped,
        AnomalyKind::Duplicated,
        AnomalyKind::Reordered,
        AnomalyKind::OffsetConflict,
        AnomalyKind::Unexpected,
    ],
    lost_writes: Some(lost_writes),
    replicas: Replicas::Converge,
    shows_total_loss: true,
};

/// Sends fresh values to random partitions. With `reads`, 30 % of the calls poll.
#[derive(Clone, Debug)]
struct Calls;

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        if turn.reads && turn.percent < 30 {
            Call::new("poll", ())
        } else {
            self.write(draws, turn.client)
        }
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        Call::keyed("send", draws.any_key(client), draws.fresh())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }
}

fn needed_to_send(call: &Call) -> Option<&'static str> {
    if call.value.is_null() {
        Some("a value")
    } else if call.key.is_null() {
        Some("a partition as its key, and a value")
    } else {
        None
    }
}

fn finds_a_write(_: &str, result: &Value) -> bool {
    result.as_list().is_some_and(|records| !records.is_empty())
}

fn value_of_record(record: &Value) -> Option<&Value> {
    record.as_list()?.get(2)
}

/// The sends whose values the last final read lacks, or one that overlaps it.
fn lost_writes<'a>(history: &[Operation], mut writes: Vec<&'a Operation>) -> Vec<&'a Operation> {
    let finals = history.iter().filter(|read| read.call.f == "final" && read.is_ok());
    let Some(last) = finals.clone().next_back() else { return writes };
    let reads: Vec<BTreeSet<&Value>> = finals
        .filter(|read| read.completed_ns > last.invoked_ns || *read == last)
        .map(|read| read.result().and_then(Value::as_list).unwrap_or_default())
        .map(|records| records.iter().filter_map(value_of_record).collect())
        .collect();
    writes.retain(|send| reads.iter().any(|read| !read.contains(&send.call.value)));
    writes
}

const ABORTED: Violation = Violation {
    kind: AnomalyKind::Unexpected,
    one: "record was read although its send failed or was aborted",
    many: "records were read although their sends failed or were aborted",
};

const OVERTAKEN: Violation = Violation {
    kind: AnomalyKind::Reordered,
    one: "record has a higher offset than one that was sent later",
    many: "records have higher offsets than ones that were sent later",
};

const DESCENDING: Violation = Violation {
    kind: AnomalyKind::Reordered,
    one: "record was returned after one with a higher offset",
    many: "records were returned after ones with higher offsets",
};

const TWO_VALUES: Violation = Violation {
    kind: AnomalyKind::OffsetConflict,
    one: "offset had two values",
    many: "offsets had two values",
};

/// What a loss entails: no reader saw the first value.
const REUSED: Violation = Violation {
    kind: AnomalyKind::OffsetConflict,
    one: "offset of a lost record was given to another",
    many: "offsets of lost records were given to others",
};

const MOVED: Violation = Violation {
    kind: AnomalyKind::OffsetConflict,
    one: "record did not stay at its offset",
    many: "records did not stay at their offsets",
};

/// A partition and an offset in it.
type Place<'a> = (&'a Value, i64);

/// A partition and a value in it.
type Name<'a> = (&'a Value, &'a Value);

/// `[partition, offset, value]`.
#[derive(Clone, Copy)]
struct Record<'a> {
    partition: &'a Value,
    offset: i64,
    value: &'a Value,
}

impl<'a> Record<'a> {
    fn of(record: &'a Value) -> Option<Record<'a>> {
        let [partition, Value::Int(offset @ 0..), value] = record.as_list()? else { return None };
        Some(Record { partition, offset: *offset, value })
    }

    fn place(self) -> Place<'a> {
        (self.partition, self.offset)
    }

    fn name(self) -> Name<'a> {
        (self.partition, self.value)
    }
}

/// What is known about one value in one partition.
#[derive(Default)]
struct Entry {
    writes: Writes,
    /// Each of these sends must have left a record.
    acknowledged: Vec<usize>,
    /// The offsets at which it was read, each with the first such read.
    offsets: BTreeMap<i64, usize>,
    /// The first read to complete that saw it.
    first_seen: Option<usize>,
    /// The most copies that one read returned, and that read.
    most_copies: (u64, usize),
}

/// The first operation that showed a value at a place, and whether any read did.
struct Claim {
    by: usize,
    is_read: bool,
}

struct Log<'a, 'p> {
    part: &'p Part<'a>,
    entries: BTreeMap<Name<'a>, Entry>,
    places: BTreeMap<Place<'a>, BTreeMap<&'a Value, Claim>>,
    /// The records of each usable read.
    reads: BTreeMap<usize, Vec<Record<'a>>>,
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    let (entries, places, reads) = Default::default();
    let mut log = Log { part, entries, places, reads };
    log.take_sends(findings);
    log.take_reads(findings);
    let finals = part.operations().filter(|(_, it)| it.call.f == "final" && it.is_ok());
    let mut finals = part.last_of(finals.map(|(index, _)| index).collect());
    finals.retain(|read| log.reads.contains_key(read));
    part.require_final(finals.last().copied(), findings);
    log.check_copies(findings);
    let lost = log.check_losses(&finals, findings);
    if options.rules.may_lose {
        findings.tolerate(REUSED);
    }
    log.check_offsets(&lost, !finals.is_empty(), findings);
    log.check_order(&finals, findings);
    let mut moved = BTreeSet::new();
    for last in &finals {
        log.check_moves(*last, &lost, &mut moved, findings);
    }
    if let Some(last) = finals.last() {
        skips::check(&log, *last, &lost, options.consumers, findings);
    }
}

fn named((partition, value): Name) -> String {
    format!("{value} in partition {partition}")
}

impl<'a> Log<'a, '_> {
    fn claim(&mut self, record: Record<'a>, by: usize, is_read: bool) {
        let values = self.places.entry(record.place()).or_default();
        values.entry(record.value).or_insert(Claim { by, is_read }).is_read |= is_read;
    }

    /// A result such as null, true or the value itself says nothing about the offset.
    fn take_sends(&mut self, findings: &mut Findings) {
        let part = self.part;
        for (index, send) in part.operations().filter(|(_, it)| it.call.f == "send") {
            let name = (&send.call.key, &send.call.value);
            let entry = self.entries.entry(name).or_default();
            entry.writes.push(part, index);
            entry.acknowledged.extend(send.is_ok().then_some(index));
            let may_tell =
                |it: &&Value| matches!(it, Value::List(_) | Value::Int(_)) && *it != name.1;
            let result = send.result().filter(may_tell);
            match result.map(|it| Record::of(it).filter(|record| record.name() == name)) {
                None => {}
                Some(None) => part.wrong_type(index, "its [partition, offset, value]", findings),
                Some(Some(record)) => self.claim(record, index, false),
            }
        }
    }

    fn take_reads(&mut self, findings: &mut Findings) {
        let part = self.part;
        let mut types = Vec::from_iter(self.entries.keys().map(|name| discriminant(name.0)));
        types.dedup();
        let fits = |it: &Record| {
            types.is_empty()
                || types.contains(&discriminant(it.partition)) && part.has_written_type(it.value)
        };
        for (index, read) in part.operations().filter(|(_, it)| it.call.f != "send") {
            let Some(result) = read.result() else { continue };
            let all = result.as_list().or(result.is_null().then_some(&[]));
            match all.and_then(|all| all.iter().map(|it| Record::of(it).filter(fits)).collect()) {
                Some(records) => self.take_read(index, records, findings),
                None => {
                    let expected =
                        "a list of [partition, offset, value], of the types that were sent";
                    part.wrong_type(index, expected, findings);
                }
            }
        }
    }

    fn take_read(&mut self, read: usize, records: Vec<Record<'a>>, findings: &mut Findings) {
        let mut copies = BTreeMap::<Name, u64>::new();
        let mut highest = BTreeMap::new();
        for record in &records {
            let copies = copies.entry(record.name()).or_default();
            *copies += 1;
            let entry = self.entries.entry(record.name()).or_default();
            entry.offsets.entry(record.offset).or_insert(read);
            entry.most_copies = entry.most_copies.max((*copies, read));
            self.part.keep_earliest(&mut entry.first_seen, read);
            self.claim(*record, read, true);
            let highest = highest.entry(record.partition).or_insert(record.offset);
            if record.offset < *highest && *copies == 1 {
                findings.add(DESCENDING, 1, named(record.name()), &[read]);
            }
            *highest = record.offset.max(*highest);
        }
        self.reads.insert(read, records);
    }

    fn check_copies(&self, findings: &mut Findings) {
        for (name, Entry { writes, offsets, first_seen, most_copies, .. }) in &self.entries {
            let copies = most_copies.0.max(offsets.len() as u64);
            if let Some(witness) = first_seen.and_then(|read| writes.unexpected(self.part, read)) {
                let is_aborted = writes.first.is_none() && writes.failed.is_some();
                let violation = if is_aborted { ABORTED } else { UNEXPECTED };
                findings.add(violation, 1, named(*name), &witness);
            } else if let Some(send) = writes.first
                && copies > writes.possible
            {
                let mut witness = vec![send];
                witness.extend(offsets.values().take(2).chain([&most_copies.1]));
                witness.dedup();
                findings.add(DUPLICATED, copies - writes.possible, named(*name), &witness);
            }
        }
    }

    /// Returns what a final read lacks.
    fn check_losses(&self, finals: &[usize], findings: &mut Findings) -> BTreeSet<Name<'a>> {
        let mut lost = BTreeSet::new();
        for last in finals {
            let mut present = BTreeMap::<Name, BTreeSet<i64>>::new();
            for record in &self.reads[last] {
                present.entry(record.name()).or_default().insert(record.offset);
            }
            let precedes = |earlier: &usize| self.part.order.precedes(*earlier, *last);
            for (name, Entry { writes, acknowledged, first_seen, .. }) in &self.entries {
                let copies = present.get(name).map_or(0, BTreeSet::len);
                let missing =
                    Vec::from_iter(acknowledged.iter().copied().filter(precedes).skip(copies));
                let seen = first_seen.filter(|read| copies == 0 && precedes(read));
                let (violation, witness) = match (missing.first(), writes.first.zip(seen)) {
                    (Some(send), _) => (LOST, vec![*send, *last]),
                    (None, Some((send, read))) => (VANISHED, vec![send, read, *last]),
                    (None, None) => continue,
                };
                if lost.insert(*name) {
                    findings.add(violation, missing.len().max(1) as u64, named(*name), &witness);
                }
            }
        }
        lost
    }

    /// Without a final read, nobody knows whether a record that no read saw was lost.
    fn check_offsets(&self, lost: &BTreeSet<Name>, has_final: bool, findings: &mut Findings) {
        for ((partition, offset), values) in self.places.iter().filter(|(_, all)| all.len() > 1) {
            let kept = values.iter().filter(|(value, claim)| {
                claim.is_read || has_final && !lost.contains(&(*partition, **value))
            });
            let kept = Vec::from_iter(kept);
            let (violation, mut two) = match kept[..] {
                [first, second, ..] => (TWO_VALUES, vec![first, second]),
                _ => (REUSED, Vec::from_iter(values.iter().take(2))),
            };
            two.sort_by_cached_key(|(_, claim)| self.part.order.completed(claim.by));
            let first = two[0].0;
            let second = two[1].0;
            let example = format!("{first} and {second} at {offset} of partition {partition}");
            findings.add(violation, 1, example, &[two[0].1.by, two[1].1.by]);
        }
    }

    /// A place with two values is reported as that. One beyond the end of the final read may hold a
    /// second copy, which a slow read has not reached. `moved` has the places that were reported.
    fn check_moves(
        &self,
        last: usize,
        lost: &BTreeSet<Name>,
        moved: &mut BTreeSet<Place<'a>>,
        findings: &mut Findings,
    ) {
        let records = &self.reads[&last];
        let names = BTreeSet::from_iter(records.iter().map(|record| record.name()));
        let places = BTreeSet::from_iter(records.iter().map(|record| record.place()));
        let empty =
            self.places.iter().filter(|(place, all)| all.len() == 1 && !places.contains(*place));
        for (place @ (partition, offset), values) in empty {
            let Some((value, claim)) = values.first_key_value() else { continue };
            let name = (*partition, *value);
            let is_due = names.contains(&name) && self.part.order.precedes(claim.by, last);
            if !is_due || lost.contains(&name) || moved.contains(place) {
                continue;
            }
            if places.range(*place..).next().is_some_and(|later| later.0 == *partition) {
                moved.insert(*place);
                findings.add(MOVED, 1, named(name), &[claim.by, last]);
            } else {
                let name = named(name);
                findings
                    .incomplete(format!("the final read ended before offset {offset} of {name}"));
            }
        }
    }

    /// Each read is judged by itself, since offsets may have been reused between two. The first copy
    /// of a record counts, and one whose send has an unknown outcome may come at any time.
    fn check_order(&self, finals: &[usize], findings: &mut Findings) {
        let order = self.part.order;
        let mut reported = BTreeSet::new();
        for (read, records) in &self.reads {
            let mut records = records.clone();
            records.sort_by_key(|record| record.place());
            let mut seen = BTreeSet::new();
            let mut newest = BTreeMap::new();
            let is_whole = finals.contains(read);
            for record in records.into_iter().filter(|record| seen.insert(record.name())) {
                let Entry { writes, offsets, .. } = &self.entries[&record.name()];
                let is_first = is_whole || offsets.keys().next() == Some(&record.offset);
                if writes.possible != 1 {
                    continue;
                }
                let Some(send) = writes.first else { continue };
                let newest = newest.entry(record.partition).or_insert(send);
                let is_late = writes.acknowledged.is_some() && order.precedes(send, *newest);
                // The first copy may lie before the start of a poll, where only a final read shows it.
                if is_late && is_first && reported.insert(record.name()) {
                    findings.add(OVERTAKEN, 1, named(record.name()), &[send, *newest, *read]);
                }
                *newest = std::cmp::max_by_key(*newest, send, |send| order.invoked(*send));
            }
        }
    }
}
