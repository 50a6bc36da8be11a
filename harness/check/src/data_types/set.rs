//! A set that only grows: every acknowledged value is there at the end, and no other.

use super::declaration::{
    Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings, WholeRead,
};
use crate::checkers::findings::{
    DUPLICATED, Findings, LOST, STALE, UNEXPECTED, VANISHED, Violation,
};
use crate::checkers::part::{Part, Unwritten, Writes, is_whole_read};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::{CheckOptions, StaleReads};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::{BTreeMap, BTreeSet};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "set",
    summary: "add, has, read, final",
    functions: Functions::new(&[
        Function {
            name: "add",
            role: Role::Write,
            argument: Argument::NotNull,
            shape: Shape::Update,
        },
        Function {
            name: "has",
            role: Role::Read,
            argument: Argument::NotNull,
            shape: Shape::Lookup,
        },
        Function { name: "read", role: Role::Read, argument: Argument::Any, shape: Shape::Query },
        Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Unused,
    settings: Settings {
        reads: true,
        claims: true,
        idempotent: true,
        stale: true,
        ..Settings::NONE
    },
    initial: None,
    final_read: FinalRead::Whole(WholeRead {
        consumes: false,
        finds_a_write,
        written_value: Some(|item| Some(item)),
    }),
    checker: Checker::Own(check),
    workload: || Box::new(Calls::default()),
    jepsen: Jepsen {
        aliases: &[Alias { name: "broadcast", f: "add", shape: Shape::Update }],
        repeats_updates: true,
        ends_with_reads: false,
    },
    anomalies: &[
        AnomalyKind::Lost,
        AnomalyKind::Stale,
        AnomalyKind::Duplicated,
        AnomalyKind::Unexpected,
    ],
    lost_writes: Some(lost_writes),
    replicas: Replicas::Converge,
    shows_total_loss: true,
};

/// Adds fresh values. With `reads`, half of the calls ask for an acknowledged value.
#[derive(Clone, Debug, Default)]
struct Calls {
    /// The acknowledged values, oldest first.
    acknowledged: Vec<Value>,
}

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        let count = self.acknowledged.len();
        if !turn.reads || turn.percent >= 50 || count == 0 {
            return self.write(draws, turn.client);
        }
        // A replica that lags misses the newest value first.
        let position = if turn.percent < 40 { count - 1 } else { draws.below(turn.client, count) };
        Call::new("has", self.acknowledged[position].clone())
    }

    fn write(&mut self, draws: &mut Draws, _: u64) -> Call {
        Call::new("add", draws.fresh())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }

    fn observe(&mut self, _: &Draws, operation: &Operation) {
        if operation.call.f == "add" && operation.is_ok() {
            self.acknowledged.push(operation.call.value.clone());
        }
    }
}

fn finds_a_write(f: &str, result: &Value) -> bool {
    match f {
        "has" => result.as_bool() == Some(true),
        _ => result.as_list().is_some_and(|values| !values.is_empty()),
    }
}

/// The adds that the last final read lacks, or one that overlaps it.
fn lost_writes<'a>(history: &[Operation], mut writes: Vec<&'a Operation>) -> Vec<&'a Operation> {
    let finals = history.iter().filter(|read| read.call.f == "final" && read.is_ok());
    let Some(last) = finals.clone().next_back() else { return Vec::new() };
    let reads: Vec<BTreeSet<&Value>> = finals
        .filter(|read| read.completed_ns > last.invoked_ns || *read == last)
        .filter_map(|read| Some(read.result()?.as_collection()?.iter().collect()))
        .collect();
    writes.retain(|add| reads.iter().any(|read| !read.contains(&add.call.value)));
    writes
}

const LATE: Violation = Violation {
    kind: AnomalyKind::Stale,
    one: "read of the whole set lacked a value that came later",
    many: "reads of the whole set lacked values that came later",
};

const FLICKERED: Violation = Violation {
    kind: AnomalyKind::Stale,
    one: "read lacked a value that its client had read before, and that came back",
    many: "reads lacked values that their clients had read before, and that came back",
};

/// What is known about one value.
#[derive(Default)]
struct Element {
    writes: Writes,
    /// The first read to complete that saw the value.
    first_seen: Option<usize>,
    /// The last read to be invoked that saw the value, and the copies that it saw.
    last_seen: Option<(usize, u64)>,
    /// The most copies that one read saw, and that read.
    most_copies: (u64, usize),
    /// The last final read that lacks it.
    missed_by: Option<usize>,
    /// The calls of `has` that returned false.
    misses: Vec<usize>,
}

impl Element {
    fn see(&mut self, part: &Part, read: usize) {
        part.keep_earliest(&mut self.first_seen, read);
        let copies = 1 + self.last_seen.filter(|(last, _)| *last == read).map_or(0, |it| it.1);
        self.last_seen = Some((read, copies));
        self.most_copies = self.most_copies.max((copies, read));
    }

    /// The operations that prove that `read` must see the value.
    fn proof(&self, part: &Part, read: usize) -> Option<Vec<usize>> {
        let precedes = |earlier: &usize| part.order.precedes(*earlier, read);
        let acknowledged = self.writes.acknowledged.filter(precedes).map(|add| vec![add, read]);
        acknowledged
            .or_else(|| Some(vec![self.writes.first?, self.first_seen.filter(precedes)?, read]))
    }
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    // A final read must find the values of later operations too.
    let mut elements: BTreeMap<&Value, Element> = BTreeMap::new();
    for operation in part.since_first_final() {
        elements.entry(&operation.call.value).or_default();
    }
    let mut unwritten = Unwritten::default();
    let mut reads = Vec::new();
    let mut is_last_usable = false;
    for (index, operation) in part.operations() {
        let value = &operation.call.value;
        match (operation.call.f.as_str(), operation.result()) {
            ("add", _) => elements.entry(value).or_default().writes.push(part, index),
            ("has", Some(Value::Bool(true))) => elements.entry(value).or_default().see(part, index),
            ("has", Some(Value::Bool(false))) => {
                elements.entry(value).or_default().misses.push(index);
            }
            ("has", Some(_)) => part.wrong_type(index, "true or false", findings),
            (_, Some(_)) if is_whole_read(operation) => {
                let values = part.final_values(index, findings);
                is_last_usable = values.is_some();
                reads.extend(values.map(|_| index));
                for value in values.unwrap_or_default() {
                    match elements.get_mut(value) {
                        Some(element) => element.see(part, index),
                        None => unwritten.push(part, value, index),
                    }
                }
            }
            _ => {}
        }
    }
    let finals = if is_last_usable { final_reads(part, &reads) } else { Vec::new() };
    part.require_final(finals.last().copied(), findings);
    mark_missing(part, &finals, &mut elements);
    elements.retain(|value, element| check_element(part, options, value, element, findings));
    unwritten.report(findings);
    let finals = BTreeSet::from_iter(finals);
    reads.retain(|read| !finals.contains(read));
    check_earlier_reads(part, options, &reads, &elements, findings);
}

fn values<'a>(part: &Part<'a>, read: usize) -> &'a [Value] {
    part.history[read].result().and_then(Value::as_list).unwrap_or_default()
}

/// The reads that no later one follows. A `read` that began during the writes is merely slow.
fn final_reads(part: &Part, reads: &[usize]) -> Vec<usize> {
    let writes = part.operations().filter(|(_, it)| part.functions.is_acknowledged_write(it));
    let written = writes.map(|(index, _)| part.order.completed(index)).max();
    let mut finals = part.last_of(reads.to_vec());
    finals.retain(|read| {
        part.history[*read].call.f == "final"
            || Some(part.order.invoked(*read)) > written
            || Some(read) == reads.last()
    });
    finals
}

fn mark_missing(part: &Part, finals: &[usize], elements: &mut BTreeMap<&Value, Element>) {
    let mut present = Vec::from_iter(elements);
    for read in finals.iter().rev() {
        let mut is_seen = vec![false; present.len()];
        for value in values(part, *read) {
            present
                .binary_search_by_key(&value, |(own, _)| own)
                .into_iter()
                .for_each(|at| is_seen[at] = true);
        }
        let mut is_seen = is_seen.into_iter();
        present.retain_mut(|(_, element)| {
            element.missed_by = is_seen.next().filter(|is_seen| !is_seen).map(|_| *read);
            element.missed_by.is_none()
        });
    }
}

/// Returns whether the value is there at the end.
fn check_element(
    part: &Part,
    options: &CheckOptions,
    value: &Value,
    element: &Element,
    findings: &mut Findings,
) -> bool {
    let Element { writes, first_seen, last_seen, most_copies, missed_by, misses } = element;
    if let Some(witness) = first_seen.and_then(|read| writes.unexpected(part, read)) {
        findings.add(UNEXPECTED, 1, value, &witness);
        return false;
    }
    let Some(write) = writes.first else { return false };
    let (copies, read) = *most_copies;
    if copies > writes.possible {
        findings.add(DUPLICATED, copies - writes.possible, value, &[write, read]);
    }
    let proof = |read: usize| element.proof(part, read);
    let is_seen_after =
        |read: usize| last_seen.is_some_and(|(seen, _)| part.order.precedes(read, seen));
    if let Some(witness) = missed_by.filter(|last| !is_seen_after(*last)).and_then(proof) {
        let violation = if writes.acknowledged.is_some() { LOST } else { VANISHED };
        findings.add(violation, 1, value, &witness);
        return false;
    }
    for read in misses.iter().chain(missed_by).copied() {
        // A value that is never seen again may have been lost, which the rules may allow.
        let is_stale = !options.rules.may_lose || is_seen_after(read);
        if let Some(witness) = proof(read)
            && is_stale
        {
            findings.add(STALE, 1, &part.history[read], &witness);
        }
    }
    last_seen.is_some()
}

/// Finds the values that reads of the whole set lacked, of those that are there at the end. A `final`
/// is repeated while values are late, so only what it takes back counts.
fn check_earlier_reads(
    part: &Part,
    options: &CheckOptions,
    reads: &[usize],
    elements: &BTreeMap<&Value, Element>,
    findings: &mut Findings,
) {
    if reads.is_empty() {
        return;
    }
    if options.stale == StaleReads::Usual {
        findings.tolerate(LATE);
    }
    let known = |it: &Element| {
        let proofs = it.writes.acknowledged.into_iter().chain(it.first_seen);
        proofs.map(|proof| part.order.completed(proof)).min()
    };
    let mut by_age = Vec::from_iter(elements);
    by_age.sort_by_cached_key(|(_, element)| known(element));
    let mut previous = BTreeMap::new();
    for &read in reads {
        let operation = &part.history[read];
        let seen =
            BTreeSet::from_iter(values(part, read).iter().filter(|it| elements.contains_key(it)));
        let earlier =
            previous.insert(operation.client, read).filter(|it| part.order.precedes(*it, read));
        let taken_back = earlier.and_then(|earlier| {
            let mut before = values(part, earlier).iter().filter(|value| !seen.contains(value));
            before.find_map(|it| Some((it, vec![elements.get(it)?.writes.first?, earlier, read])))
        });
        let is_final = operation.call.f == "final";
        if let Some((value, witness)) = taken_back {
            findings.add(if is_final { LATE } else { FLICKERED }, 1, value, &witness);
        } else if !is_final
            && let Some((value, element)) = by_age.iter().find(|(value, _)| !seen.contains(*value))
            && let Some(witness) = element.proof(part, read)
        {
            findings.add(LATE, 1, value, &witness);
        }
    }
}
