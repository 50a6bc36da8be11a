//! A counter: a read includes every add that was acknowledged before it began, and none that
//! failed or that was invoked after it ended.

use super::declaration::{
    Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings, WholeRead,
};
use crate::checkers::findings::{Findings, STALE, Violation};
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::Call;
use crate::options::{CheckOptions, StaleReads};
use crate::order::Moment;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::BTreeSet;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "counter",
    summary: "add, read, final",
    functions: Functions::new(&[
        Function {
            name: "add",
            role: Role::Write,
            argument: Argument::Integer,
            shape: Shape::Update,
        },
        Function { name: "read", role: Role::Read, argument: Argument::Any, shape: Shape::Query },
        Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Unused,
    settings: Settings { reads: true, claims: true, stale: true, ..Settings::NONE },
    initial: Some(Initial::Integer),
    final_read: FinalRead::Whole(WholeRead { consumes: false, finds_a_write, written_value: None }),
    checker: Checker::Own(check),
    workload: || Box::new(Calls),
    jepsen: Jepsen { aliases: &[], repeats_updates: false, ends_with_reads: true },
    anomalies: &[AnomalyKind::Lost, AnomalyKind::Stale, AnomalyKind::Duplicated],
    lost_writes: None,
    replicas: Replicas::Converge,
    shows_total_loss: true,
};

/// Adds 1. With `reads`, half of the calls read the sum.
#[derive(Clone, Debug)]
struct Calls;

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        if turn.reads && turn.percent < 50 {
            Call::new("read", ())
        } else {
            self.write(draws, turn.client)
        }
    }

    fn write(&mut self, _: &mut Draws, _: u64) -> Call {
        Call::new("add", 1)
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }
}

fn finds_a_write(_: &str, result: &Value) -> bool {
    result.as_int().is_some_and(|sum| sum != 0)
}

const TOO_LOW: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "is missing from the final sum",
    many: "are missing from the final sum",
};

const TOO_HIGH: Violation = Violation {
    kind: AnomalyKind::Duplicated,
    one: "too many was counted",
    many: "too many were counted",
};

const IMPOSSIBLE: Violation = Violation {
    kind: AnomalyKind::Unexpected,
    one: "read is lower than any of the adds can make it",
    many: "reads are lower than any of the adds can make them",
};

/// Running sums of adds over time.
struct Sums(Vec<(Moment, Sum)>);

#[derive(Clone, Copy, Default)]
struct Sum {
    positive: i128,
    negative: i128,
    /// The last add in the sum.
    last: Option<usize>,
}

impl Sums {
    fn new(adds: impl Iterator<Item = (Moment, usize, i64)>) -> Sums {
        let mut adds: Vec<_> = adds.collect();
        adds.sort_unstable();
        let mut sum = Sum::default();
        let sums = adds.into_iter().map(|(moment, index, amount)| {
            sum.positive += i128::from(amount.max(0));
            sum.negative += i128::from(amount.min(0));
            sum.last = Some(index);
            (moment, sum)
        });
        Sums(sums.collect())
    }

    fn before(&self, moment: Moment) -> Sum {
        let count = self.0.partition_point(|(at, _)| *at < moment);
        self.0[..count].last().map(|(_, sum)| *sum).unwrap_or_default()
    }
}

/// A successful read, with the bounds of its result and the operations that set them.
#[derive(Clone, Copy)]
struct Read {
    index: usize,
    sum: i128,
    least: (i128, Option<usize>),
    most: (i128, Option<usize>),
}

impl Read {
    fn shortfall(&self) -> i128 {
        self.least.0 - self.sum
    }

    fn report(&self, violation: Violation, count: i128, findings: &mut Findings) {
        let is_low = self.shortfall() > 0;
        let (word, (bound, cause)) =
            if is_low { ("least", self.least) } else { ("most", self.most) };
        let example = format!("{} instead of at {word} {bound}", self.sum);
        let witness: Vec<usize> = cause.into_iter().chain([self.index]).collect();
        let count = count.try_into().unwrap_or(u64::MAX);
        findings.add_without_value(violation, count, example, &witness);
    }
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    let order = part.order;
    let initial = options.initial.as_int().map_or(0, i128::from);
    let adds = part.operations().filter(|(_, it)| it.call.f == "add" && !it.is_fail());
    let adds: Vec<_> = adds.filter_map(|(at, it)| Some((at, it.call.value.as_int()?))).collect();
    let acknowledged = adds.iter().copied().filter(|(index, _)| part.history[*index].is_ok());
    let certain = Sums::new(acknowledged.clone().map(|(at, add)| (order.completed(at), at, add)));
    let possible = Sums::new(adds.iter().map(|(at, add)| (order.invoked(*at), *at, *add)));

    let finals = part.operations().filter(|(_, it)| it.call.f == "final" && it.is_ok());
    let mut finals = part.last_of(finals.map(|(index, _)| index).collect());
    let sum = |index: &usize| part.history[*index].result()?.as_int();
    finals.truncate(if finals.last().and_then(sum).is_some() { finals.len() } else { 0 });
    let first = finals.first().copied();
    let last = finals.last().copied();
    let finals = BTreeSet::from_iter(finals);
    let mut reads = Vec::new();
    for (index, operation) in part.operations().filter(|(_, it)| it.call.f != "add" && it.is_ok()) {
        let Some(&Value::Int(sum)) = operation.result() else {
            part.wrong_type(index, "an integer", findings);
            continue;
        };
        let certain = certain.before(order.invoked(index));
        let possible = possible.before(order.completed(index));
        let least = (initial + certain.positive + possible.negative, certain.last);
        let most = (initial + certain.negative + possible.positive, possible.last);
        let read = Read { index, sum: sum.into(), least, most };
        // A stale read may miss any add, and one that is negative makes it too high.
        if options.stale == StaleReads::Allowed && !finals.contains(&index) {
            if read.sum < initial + possible.negative {
                Read { least: (initial + possible.negative, None), ..read }
                    .report(IMPOSSIBLE, 1, findings);
                continue;
            } else if (most.0 + 1..=initial + possible.positive).contains(&read.sum) {
                read.report(STALE, 1, findings);
                continue;
            }
        }
        reads.push(read);
    }
    part.require_final(last, findings);
    if adds.iter().all(|(_, amount)| *amount >= 0) {
        let due =
            acknowledged.filter(|(at, _)| first.is_some_and(|first| order.precedes(*at, first)));
        let due = Sums::new(due.map(|(at, amount)| (order.invoked(at), at, amount)));
        raise_by_earlier_reads(part, &mut reads, &finals, &due);
    }

    if let Some(worst) = reads.iter().max_by_key(|read| read.sum - read.most.0)
        && worst.sum > worst.most.0
    {
        worst.report(TOO_HIGH, worst.sum - worst.most.0, findings);
    }
    let lost = reads.iter().filter(|read| finals.contains(&read.index) && read.shortfall() > 0);
    let lost = lost.max_by_key(|read| read.shortfall());
    if let Some(read) = lost {
        read.report(TOO_LOW, read.shortfall(), findings);
    }
    // A read is not stale for missing what was lost. Earlier final reads may be merely late.
    let explained = match lost {
        Some(read) => read.shortfall(),
        None if options.rules.may_lose && last.is_none() => i128::MAX,
        None => 0,
    };
    for read in reads.iter().filter(|read| part.history[read.index].call.f == "read") {
        if read.shortfall() > explained {
            read.report(STALE, 1, findings);
        }
    }
}

/// A counter that only grows is at least what an earlier read saw, unknown adds included. At the
/// final reads, it also has the adds among `due` that were invoked after that read.
fn raise_by_earlier_reads(part: &Part, reads: &mut [Read], finals: &BTreeSet<usize>, due: &Sums) {
    let order = part.order;
    let mut by_end = reads.to_vec();
    by_end.sort_by_key(|read| order.completed(read.index));
    let mut by_end = by_end.into_iter().peekable();
    let total = due.before(Moment::NEVER).positive;
    let mut floor = (i128::MIN, None);
    let mut final_floor = (i128::MIN, None);
    for read in reads {
        while let Some(done) = by_end.next_if(|done| order.precedes(done.index, read.index)) {
            // A sum that is too high is reported by itself, and proves nothing about later ones.
            if done.sum <= done.most.0 {
                let later = total - due.before(order.completed(done.index)).positive;
                floor = floor.max((done.sum, Some(done.index)));
                final_floor = final_floor.max((done.sum + later, Some(done.index)));
            }
        }
        let floor = if finals.contains(&read.index) { final_floor } else { floor };
        if floor.0 > read.least.0 {
            read.least = floor;
        }
    }
}
