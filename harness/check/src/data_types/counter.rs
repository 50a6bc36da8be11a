//! A counter: a read includes every add that was acknowledged before it began, and none that
//! failed or that was invoked after it ended.
//!
//! A sum does not say which adds it has. So the witness of a wrong sum is the read alone, or with an
//! earlier read that saw more. It has an add only if no other adds explain the difference.

use super::declaration::{
    Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings, WholeRead,
};
use crate::checkers::findings::{Findings, STALE, Violation};
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::{CheckOptions, Rules, StaleReads};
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
}

impl Sums {
    fn new(adds: impl Iterator<Item = (Moment, i64)>) -> Sums {
        let mut adds: Vec<_> = adds.collect();
        adds.sort_unstable();
        let mut sum = Sum::default();
        let sums = adds.into_iter().map(|(moment, amount)| {
            sum.positive += i128::from(amount.max(0));
            sum.negative += i128::from(amount.min(0));
            (moment, sum)
        });
        Sums(sums.collect())
    }

    fn before(&self, moment: Moment) -> Sum {
        let count = self.0.partition_point(|(at, _)| *at < moment);
        self.0[..count].last().map(|(_, sum)| *sum).unwrap_or_default()
    }
}

/// A successful read, with the bounds of its result.
#[derive(Clone, Copy)]
struct Read {
    index: usize,
    sum: i128,
    least: i128,
    most: i128,
    /// The earlier read that has raised `least` above what the acknowledged adds prove.
    raised_by: Option<usize>,
}

impl Read {
    fn shortfall(&self) -> i128 {
        self.least - self.sum
    }

    /// "110 instead of at least 111".
    fn deviation(&self) -> String {
        if self.shortfall() > 0 {
            format!("{} instead of at least {}", self.sum, self.least)
        } else {
            format!("{} instead of at most {}", self.sum, self.most)
        }
    }

    /// The add whose absence or repetition is the only explanation of a wrong sum. For example,
    /// among adds of 1, 10 and 100, only the first can be missing from 110.
    fn suspect(&self, part: &Part) -> Option<usize> {
        // An add of unknown outcome, or one that overlaps the read, could be part of the difference.
        if self.least != self.most || self.raised_by.is_some() {
            return None;
        }
        let is_low = self.shortfall() > 0;
        let difference = self.shortfall().abs();
        let mut equal = Vec::new();
        let mut smaller = Vec::new();
        for (index, operation) in part.operations() {
            // A failed add may be in a sum that is too high.
            let is_candidate = operation.call.f == "add"
                && !part.order.precedes(self.index, index)
                && !(is_low && operation.is_fail());
            if !is_candidate {
                continue;
            }
            let Some(amount) = operation.call.value.as_int() else {
                continue;
            };
            match i128::from(amount) {
                ..0 => return None,
                amount if amount == difference => equal.push(index),
                amount if amount < difference => smaller.push(amount),
                _ => {}
            }
        }
        // An add can be missing only once, but it can be counted again any number of times.
        let are_enough = !is_low || smaller.iter().sum::<i128>() >= difference;
        let divisor = smaller.into_iter().fold(0, greatest_common_divisor);
        let may_add_up = are_enough && divisor > 0 && difference % divisor == 0;
        (equal.len() == 1 && !may_add_up).then(|| equal[0])
    }

    fn witness(&self, suspect: Option<usize>) -> Vec<usize> {
        let earlier_read = if self.shortfall() > 0 { self.raised_by } else { None };
        earlier_read.or(suspect).into_iter().chain([self.index]).collect()
    }

    /// Reports the amount by which this sum is too low or too high.
    fn report_amount(&self, part: &Part, rules: Rules, findings: &mut Findings) {
        let (violation, amount, fate) = if self.shortfall() > 0 {
            (TOO_LOW, self.shortfall(), "is missing")
        } else {
            (TOO_HIGH, self.sum - self.most, "is one too many")
        };
        // If the opposite error is allowed, any add may be part of the difference.
        let allows_opposite =
            if self.shortfall() > 0 { rules.may_duplicate } else { rules.may_lose };
        let suspect = if allows_opposite { None } else { self.suspect(part) };
        let mut example = format!("{}; a sum cannot tell which add {fate}", self.deviation());
        if let Some(Operation { call, .. }) = suspect.map(|add| &part.history[add]) {
            example += &format!(", but only {call} fits the difference");
        }
        let amount = amount.try_into().unwrap_or(u64::MAX);
        findings.add_without_value(violation, amount, example, &self.witness(suspect));
    }

    fn report_stale(&self, part: &Part, findings: &mut Findings) {
        // Only the first witness is kept, and the search for a suspect goes through all adds.
        let suspect = if findings.has(AnomalyKind::Stale) { None } else { self.suspect(part) };
        findings.add_without_value(STALE, 1, self.deviation(), &self.witness(suspect));
    }
}

fn greatest_common_divisor(first: i128, second: i128) -> i128 {
    if second == 0 { first } else { greatest_common_divisor(second, first % second) }
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    let order = part.order;
    let initial = options.initial.as_int().map_or(0, i128::from);
    let adds = part.operations().filter(|(_, it)| it.call.f == "add" && !it.is_fail());
    let adds: Vec<_> = adds.filter_map(|(at, it)| Some((at, it.call.value.as_int()?))).collect();
    let acknowledged = adds.iter().copied().filter(|(index, _)| part.history[*index].is_ok());
    let certain = Sums::new(acknowledged.clone().map(|(at, add)| (order.completed(at), add)));
    let possible = Sums::new(adds.iter().map(|(at, add)| (order.invoked(*at), *add)));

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
        let least = initial + certain.positive + possible.negative;
        let most = initial + certain.negative + possible.positive;
        let read = Read { index, sum: sum.into(), least, most, raised_by: None };
        // A stale read may miss any add, and one that is negative makes it too high.
        if options.stale == StaleReads::Allowed && !finals.contains(&index) {
            if read.sum < initial + possible.negative {
                let deviation = Read { least: initial + possible.negative, ..read }.deviation();
                findings.add_without_value(IMPOSSIBLE, 1, deviation, &[index]);
                continue;
            } else if (most + 1..=initial + possible.positive).contains(&read.sum) {
                read.report_stale(part, findings);
                continue;
            }
        }
        reads.push(read);
    }
    part.require_final(last, findings);
    if adds.iter().all(|(_, amount)| *amount >= 0) {
        let due =
            acknowledged.filter(|(at, _)| first.is_some_and(|first| order.precedes(*at, first)));
        let due = Sums::new(due.map(|(at, amount)| (order.invoked(at), amount)));
        raise_by_earlier_reads(part, &mut reads, &finals, &due);
    }

    if let Some(worst) = reads.iter().max_by_key(|read| read.sum - read.most)
        && worst.sum > worst.most
    {
        worst.report_amount(part, options.rules, findings);
    }
    let lost = reads.iter().filter(|read| finals.contains(&read.index) && read.shortfall() > 0);
    let lost = lost.max_by_key(|read| read.shortfall());
    if let Some(read) = lost {
        read.report_amount(part, options.rules, findings);
    }
    // A read is not stale for missing what was lost. Earlier final reads may be merely late.
    let explained = match lost {
        Some(read) => read.shortfall(),
        None if options.rules.may_lose && last.is_none() => i128::MAX,
        None => 0,
    };
    for read in reads.iter().filter(|read| part.history[read.index].call.f == "read") {
        if read.shortfall() > explained {
            read.report_stale(part, findings);
        }
    }
}

/// A counter that only grows is at least what an earlier read saw, unknown adds included. At the
/// final reads, it also has the adds among `due` that were invoked after that read.
fn raise_by_earlier_reads(part: &Part, reads: &mut [Read], finals: &BTreeSet<usize>, due: &Sums) {
    let order = part.order;
    let mut by_end = reads.to_vec();
    by_end.sort_by_cached_key(|read| order.completed(read.index));
    let mut by_end = by_end.into_iter().peekable();
    let total = due.before(Moment::NEVER).positive;
    let mut floor = (i128::MIN, None);
    let mut final_floor = (i128::MIN, None);
    for read in reads {
        while let Some(done) = by_end.next_if(|done| order.precedes(done.index, read.index)) {
            // A sum that is too high is reported by itself, and proves nothing about later ones.
            if done.sum <= done.most {
                let later = total - due.before(order.completed(done.index)).positive;
                floor = floor.max((done.sum, Some(done.index)));
                final_floor = final_floor.max((done.sum + later, Some(done.index)));
            }
        }
        let (least, earlier_read) = if finals.contains(&read.index) { final_floor } else { floor };
        if least > read.least {
            read.least = least;
            read.raised_by = earlier_read;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Anomaly, Budget, Call, Model, Operation, Outcome, Rules, Value, Verdict, check};

    /// The anomaly of a history in which adds with these outcomes are followed by a final sum.
    fn anomaly_after(adds: Vec<(i64, Outcome)>, sum: i64) -> Anomaly {
        let adds = adds.into_iter().map(|(amount, outcome)| (Call::new("add", amount), outcome));
        let calls = adds.chain([(Call::new("final", ()), Outcome::Ok(sum.into()))]);
        let mut history = Vec::new();
        for (invoked_ns, (call, outcome)) in (0..).step_by(2).zip(calls) {
            let completed_ns = invoked_ns + 1;
            history.push(Operation { client: 0, call, invoked_ns, completed_ns, outcome });
        }
        match check(Model::Counter, Rules::default(), Budget::default(), &history).verdict {
            Verdict::Invalid(mut anomalies) => anomalies.remove(0),
            other => panic!("{other:?}"),
        }
    }

    fn acknowledged(amounts: &[i64]) -> Vec<(i64, Outcome)> {
        amounts.iter().map(|amount| (*amount, Outcome::Ok(Value::Null))).collect()
    }

    #[test]
    fn a_witness_has_an_add_only_if_no_others_explain_the_difference() {
        let cases: [(&[i64], i64, &[usize]); 9] = [
            (&[1, 10, 100], 110, &[0, 3]),
            (&[1, 10, 100], 101, &[1, 3]),
            (&[1, 10, 100], 100, &[3]),
            (&[1, 1, 1], 2, &[3]),
            (&[1, 2, 3], 3, &[3]),
            (&[5, -2, 3], 3, &[3]),
            (&[2, 3], 8, &[1, 2]),
            (&[2, 4], 10, &[2]),
            (&[1, 1], 3, &[2]),
        ];
        for (amounts, sum, witness) in cases {
            let anomaly = anomaly_after(acknowledged(amounts), sum);
            assert_eq!(anomaly.witness, witness, "{amounts:?} and {sum}");
        }
    }

    #[test]
    fn an_add_of_unknown_outcome_leaves_no_suspect() {
        // The sum may also have the 9, and lack the 10.
        let mut adds = acknowledged(&[1, 10]);
        adds.push((9, Outcome::Unknown(String::new())));
        assert_eq!(anomaly_after(adds, 10).witness, [3]);
    }

    #[test]
    fn the_text_says_what_a_sum_cannot_tell() {
        assert_eq!(
            anomaly_after(acknowledged(&[1, 1]), 1).text,
            "1 is missing from the final sum: 1 instead of at least 2; a sum cannot tell which add \
             is missing"
        );
        let text = anomaly_after(acknowledged(&[1, 10, 100]), 110).text;
        assert!(text.ends_with("is missing, but only add(1) fits the difference"), "{text}");
    }
}
