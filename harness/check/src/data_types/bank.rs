//! Transfers between accounts: every read has the same total, and no balance is negative.

use super::declaration::{Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings};
use crate::checkers::findings::{Findings, Violation};
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::CheckOptions;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use aftermath_units::sorting::sort_by_key;
use std::collections::BTreeMap;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "bank",
    summary: "transfer, read; the total stays, and no balance is negative",
    functions: Functions::new(&[
        Function {
            name: "transfer",
            role: Role::ConditionalWrite,
            argument: Argument::Any,
            shape: Shape::AsWritten,
        },
        Function { name: "read", role: Role::Read, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Pairs { too_few: "a bank needs two accounts" },
    settings: Settings { negative: true, ..Settings::NONE },
    initial: Some(Initial::Integer),
    final_read: FinalRead::Calls { f: "read", calls: |_, f| vec![Call::new(f, ())] },
    checker: Checker::Own(check),
    workload: || Box::new(Calls::default()),
    jepsen: Jepsen { aliases: &[], repeats_updates: false, ends_with_reads: false },
    anomalies: &[AnomalyKind::WrongTotal, AnomalyKind::NegativeValue],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    // New accounts have the right total again.
    shows_total_loss: false,
};

/// The largest amount of a transfer.
const AMOUNT_MAX: usize = 5;

/// Half of the calls read all balances, and half transfer between random accounts.
#[derive(Clone, Debug, Default)]
struct Calls {
    /// The account with the highest balance in the last read. A transfer from it should succeed.
    richest: usize,
}

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        if turn.percent < 50 {
            return Call::new("read", ());
        }
        let from = draws.below(turn.client, draws.key_count());
        let amount = 1 + draws.below(turn.client, AMOUNT_MAX);
        transfer(draws, turn.client, from, amount)
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        transfer(draws, client, self.richest, 1)
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }

    fn observe(&mut self, draws: &Draws, operation: &Operation) {
        if let Some(balances) = operation.result().and_then(balances) {
            let accounts = 0..balances.len().min(draws.key_count());
            self.richest = accounts.max_by_key(|account| balances[*account]).unwrap_or(0);
        }
    }
}

/// A transfer to a random other account.
fn transfer(draws: &mut Draws, client: u64, from: usize, amount: usize) -> Call {
    let accounts = draws.key_count();
    let to = (from + 1 + draws.below(client, accounts - 1)) % accounts;
    Call::new("transfer", [from, to, amount].map(|number| number as u64).to_vec())
}

const WRONG_TOTAL: Violation = Violation {
    kind: AnomalyKind::WrongTotal,
    one: "read has a wrong total",
    many: "reads have a wrong total",
};

const NO_BALANCE: Violation = Violation {
    kind: AnomalyKind::WrongTotal,
    one: "read has an account without a balance",
    many: "reads have an account without a balance",
};

const NEGATIVE: Violation = Violation {
    kind: AnomalyKind::NegativeValue,
    one: "read has a negative balance",
    many: "reads have a negative balance",
};

/// The balances in a list, or in a map from accounts. One that is null is `None`.
fn balances(result: &Value) -> Option<Vec<Option<i64>>> {
    let balance = |item: &Value| {
        let balance = if let Some([_, balance]) = item.as_list() { balance } else { item };
        balance.as_int().map(Some).or(balance.is_null().then_some(None))
    };
    result.as_collection()?.iter().map(balance).collect()
}

fn check(part: &Part, options: &CheckOptions, findings: &mut Findings) {
    // The reads of each total.
    let mut totals: BTreeMap<i128, Vec<usize>> = BTreeMap::new();
    let mut transfer = None;
    let mut is_tested = false;
    for (index, operation) in part.operations() {
        if part.functions.is_acknowledged_write(operation) {
            part.keep_earliest(&mut transfer, index);
        }
        if operation.call.f != "read" {
            continue;
        }
        let Some(result) = operation.result() else {
            continue;
        };
        let Some(balances) = balances(result) else {
            part.wrong_type(index, "a list of integers, or a map from accounts to them", findings);
            continue;
        };
        if balances.contains(&None) {
            findings.add(NO_BALANCE, 1, result, &[index]);
            continue;
        }
        if let Some(lowest) = balances.iter().flatten().min().filter(|lowest| **lowest < 0) {
            findings.add(NEGATIVE, 1, lowest, &[index]);
        }
        is_tested |=
            balances.len() > 1 && transfer.is_some_and(|it| !part.order.precedes(index, it));
        totals.entry(balances.into_iter().flatten().map(i128::from).sum()).or_default().push(index);
    }
    if !is_tested {
        findings.doubt("no read of two or more accounts succeeded after a transfer".to_owned());
    }
    // The first read has the right total, unless it may have seen half of a transfer.
    let is_alone = |read: usize| {
        let mut transfers = part.operations().filter(|(_, it)| it.call.f == "transfer");
        transfers.all(|(at, _)| part.order.precedes(at, read) || part.order.precedes(read, at))
    };
    let first = totals.iter().min_by_key(|(_, reads)| reads[0]).filter(|(_, it)| is_alone(it[0]));
    let first = first.or(totals.iter().max_by_key(|(_, reads)| reads.len()));
    let Some(right) = options.initial.as_int().map(i128::from).or(first.map(|it| *it.0)) else {
        return;
    };
    let proof = totals.remove(&right).map(|reads| reads[0]);
    let mut wrong = Vec::from_iter(totals);
    sort_by_key(&mut wrong, |(_, reads)| reads[0]);
    for (total, reads) in wrong {
        let witness = Vec::from_iter(proof.into_iter().chain([reads[0]]));
        let example = format!("{total} instead of {right}");
        findings.add(WRONG_TOTAL, reads.len() as u64, example, &witness);
    }
}
