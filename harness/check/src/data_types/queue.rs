//! A FIFO queue: every acknowledged value is delivered once, in the order of the enqueues.
//!
//! A dequeue with an unknown outcome may have consumed one value, and such a final read any number.
//! Missing values that they could account for are not called lost, but they leave the history
//! undecided, because a queue that lost them would look the same.

use super::declaration::{
    Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings, WholeRead,
};
use crate::checkers::findings::{DUPLICATED, Findings, LOST, UNEXPECTED, Violation};
use crate::checkers::part::{Part, Unwritten, Writes};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::{CheckOptions, Rules};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "queue",
    summary: "enqueue, dequeue, final",
    functions: Functions::new(&[
        Function {
            name: "enqueue",
            role: Role::Write,
            argument: Argument::NotNull,
            shape: Shape::Update,
        },
        Function {
            name: "dequeue",
            role: Role::Take,
            argument: Argument::Any,
            shape: Shape::Query,
        },
        Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Unused,
    settings: Settings { claims: true, ordered: true, ..Settings::NONE },
    initial: None,
    final_read: FinalRead::Whole(WholeRead {
        consumes: true,
        finds_a_write,
        written_value: Some(|item| Some(item)),
    }),
    checker: Checker::Own(check),
    workload: || Box::new(Calls),
    jepsen: Jepsen {
        aliases: &[Alias { name: "drain", f: "final", shape: Shape::Query }],
        repeats_updates: true,
        ends_with_reads: false,
    },
    anomalies: &[
        AnomalyKind::Lost,
        AnomalyKind::Duplicated,
        AnomalyKind::Reordered,
        AnomalyKind::Unexpected,
    ],
    lost_writes: Some(lost_writes),
    replicas: Replicas::ReadOnce,
    shows_total_loss: true,
};

/// Makes fewer dequeues than enqueues, so that a fault finds a backlog.
#[derive(Clone, Debug)]
struct Calls;

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        if turn.percent < 40 { Call::new("dequeue", ()) } else { self.write(draws, turn.client) }
    }

    fn write(&mut self, draws: &mut Draws, _: u64) -> Call {
        Call::new("enqueue", draws.fresh())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }
}

fn finds_a_write(f: &str, result: &Value) -> bool {
    match f {
        "dequeue" => !result.is_null(),
        _ => result.as_list().is_some_and(|values| !values.is_empty()),
    }
}

/// The enqueues whose values never came out.
fn lost_writes<'a>(history: &[Operation], mut writes: Vec<&'a Operation>) -> Vec<&'a Operation> {
    let delivered: BTreeSet<&Value> = history
        .iter()
        .filter(|operation| operation.call.f != "enqueue")
        .filter_map(Operation::result)
        .flat_map(|result| result.as_list().unwrap_or(std::slice::from_ref(result)))
        .collect();
    writes.retain(|enqueue| !delivered.contains(&enqueue.call.value));
    writes
}

const LOST_AMONG: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "more acknowledged write is missing than dequeues with an unknown outcome can explain",
    many: "more acknowledged writes are missing than dequeues with an unknown outcome can explain",
};

const REORDERED: Violation = Violation {
    kind: AnomalyKind::Reordered,
    one: "value was delivered after a value that was enqueued later",
    many: "values were delivered after a value that was enqueued later",
};

/// What is known about one value.
#[derive(Default)]
struct Message {
    writes: Writes,
    /// The acknowledged enqueues that precede the last final read.
    due: u64,
    deliveries: u64,
    /// The delivery that was invoked first: its operation, and its position in the result.
    first: Option<(usize, usize)>,
    /// The delivery that completed first.
    earliest: Option<usize>,
    /// The delivery that was invoked last.
    latest: usize,
}

/// The first delivery of a value that was enqueued once.
#[derive(Clone, Copy)]
struct Delivery {
    enqueue: usize,
    dequeue: usize,
    position: usize,
}

/// The reads that may have consumed values without reporting them, in the order of invocation.
struct Blind(Vec<usize>);

impl Blind {
    /// How many values they may have consumed by the end of the operation `by`.
    fn capacity(&self, part: &Part, by: usize) -> u64 {
        let in_time = self.0.iter().take_while(|read| !part.order.precedes(by, **read));
        let sizes =
            in_time.map(|at| if part.history[*at].call.f == "final" { u64::MAX } else { 1 });
        sizes.fold(0, u64::saturating_add)
    }
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    let rules = options.rules;
    let finals = part.operations().filter(|(_, it)| it.call.f == "final" && it.is_ok());
    let last = finals.last().map(|(index, _)| index);
    let mut messages: BTreeMap<&Value, Message> = BTreeMap::new();
    // A final read must find the values of later operations too.
    for operation in part.since_first_final() {
        let dequeued = if operation.call.f == "dequeue" { operation.result() } else { None };
        messages.entry(dequeued.unwrap_or(&operation.call.value)).or_default();
    }
    let mut unwritten = Unwritten::default();
    let mut blind = Blind(Vec::new());
    for (index, operation) in part.operations() {
        let values = match (operation.call.f.as_str(), operation.result()) {
            ("enqueue", result) => {
                let message = messages.entry(&operation.call.value).or_default();
                message.writes.push(part, index);
                let is_due = last.is_some_and(|last| part.order.precedes(index, last));
                message.due += u64::from(result.is_some() && is_due);
                continue;
            }
            _ if operation.is_fail() => continue,
            (_, None) => None,
            ("final", _) => part.final_values(index, findings),
            (_, Some(Value::Null)) => continue,
            (_, Some(value)) if part.has_written_type(value) => Some(std::slice::from_ref(value)),
            _ => {
                part.wrong_type(index, "null or a value of the type that was written", findings);
                None
            }
        };
        blind.0.extend(values.is_none().then_some(index));
        for (position, value) in values.unwrap_or_default().iter().enumerate() {
            let message = match messages.entry(value) {
                Entry::Vacant(_) if operation.call.f == "final" => {
                    unwritten.push(part, value, index);
                    continue;
                }
                entry => entry.or_default(),
            };
            message.deliveries += 1;
            message.first.get_or_insert((index, position));
            part.keep_earliest(&mut message.earliest, index);
            message.latest = index;
        }
    }
    part.require_final(last, findings);
    let deliveries = check_deliveries(part, &messages, findings);
    unwritten.report(findings);
    if let Some(last) = last {
        check_losses(part, rules, &messages, &blind, last, findings);
    }
    check_order(part, rules, deliveries, &blind, findings);
}

/// Finds unexpected and duplicated values, and returns the deliveries whose order can be judged.
fn check_deliveries(
    part: &Part,
    messages: &BTreeMap<&Value, Message>,
    findings: &mut Findings,
) -> Vec<Delivery> {
    let mut ordered = Vec::new();
    for (value, Message { writes, deliveries, first, earliest, latest, .. }) in messages {
        if let Some(witness) = earliest.and_then(|read| writes.unexpected(part, read)) {
            findings.add(UNEXPECTED, 1, value, &witness);
        } else if let (Some(enqueue), Some((dequeue, position))) = (writes.first, *first) {
            if *deliveries > writes.possible {
                let mut witness = vec![enqueue, dequeue, *latest];
                witness.dedup();
                findings.add(DUPLICATED, deliveries - writes.possible, value, &witness);
            }
            if writes.possible == 1 {
                ordered.push(Delivery { enqueue, dequeue, position });
            }
        }
    }
    ordered
}

fn check_losses(
    part: &Part,
    rules: Rules,
    messages: &BTreeMap<&Value, Message>,
    blind: &Blind,
    last: usize,
    findings: &mut Findings,
) {
    let missing = messages.iter().filter(|(_, message)| message.due > message.deliveries);
    let count: u64 = missing.clone().map(|(_, message)| message.due - message.deliveries).sum();
    let Some((example, _)) = missing.clone().next() else { return };
    let mut capacity = blind.capacity(part, last);
    if count <= capacity {
        if !rules.may_lose {
            findings.incomplete(format!(
                "{count} of the acknowledged values never came out, such as {example}, but a \
                 dequeue or final read with an unknown outcome may have consumed them"
            ));
        }
        return;
    }
    let violation = if capacity == 0 { LOST } else { LOST_AMONG };
    for (value, Message { writes, due, deliveries, .. }) in missing {
        let excused = capacity.min(due - deliveries);
        capacity -= excused;
        let witness: Vec<usize> = writes.acknowledged.into_iter().chain([last]).collect();
        if due - deliveries > excused {
            findings.add(violation, due - deliveries - excused, value, &witness);
        }
    }
}

fn check_order(
    part: &Part,
    rules: Rules,
    mut deliveries: Vec<Delivery>,
    blind: &Blind,
    findings: &mut Findings,
) {
    let order = part.order;
    let newer = |a: Option<Delivery>, b: Option<Delivery>| {
        a.into_iter().chain(b).max_by_key(|delivery| order.invoked(delivery.enqueue))
    };
    deliveries.sort_by_key(|delivery| (order.invoked(delivery.dequeue), delivery.position));
    let mut by_end = deliveries.clone();
    by_end.sort_by_cached_key(|delivery| order.completed(delivery.dequeue));
    let mut by_end = by_end.into_iter().peekable();
    // Each late delivery, with the one that overtook it.
    let mut late = Vec::new();
    let mut newest_done = None;
    for batch in deliveries.chunk_by(|a, b| a.dequeue == b.dequeue) {
        while let Some(done) = by_end.next_if(|it| order.precedes(it.dequeue, batch[0].dequeue)) {
            newest_done = newer(newest_done, Some(done));
        }
        let mut newest = newest_done;
        for delivery in batch {
            let overtaker = newest.filter(|it| order.precedes(delivery.enqueue, it.enqueue));
            if part.history[delivery.enqueue].is_ok() {
                late.extend(overtaker.map(|overtaker| (*delivery, overtaker)));
            }
            newest = newer(newest, Some(*delivery));
        }
    }
    // Where duplicates are allowed, a late value may be the redelivery of one that came out in time.
    let overtakers = late.iter().map(|(_, overtaker)| overtaker.dequeue);
    let Some(by) = overtakers.max_by_key(|dequeue| order.completed(*dequeue)) else { return };
    if rules.may_duplicate && !rules.may_reorder && late.len() as u64 <= blind.capacity(part, by) {
        let example = &part.history[late[0].0.enqueue].call.value;
        return findings.doubt(format!(
            "{example} came out late, but may be a redelivery after a dequeue with an unknown outcome"
        ));
    }
    for (delivery, overtaker) in late {
        let mut witness =
            vec![delivery.enqueue, overtaker.enqueue, overtaker.dequeue, delivery.dequeue];
        witness.dedup();
        findings.add(REORDERED, 1, &part.history[delivery.enqueue].call.value, &witness);
    }
}
