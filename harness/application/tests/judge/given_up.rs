//! An input that was given up excuses only its own part of the outputs.

use super::cases::*;
use super::model::{Model, Rows, World, row};
use aftermath_core::application::Row;
use aftermath_record::record::{Record, Status};

/// The sums of the even and of the odd inputs.
fn totals(world: &World) -> Vec<Row> {
    let total = |account| {
        let own = world.applied.iter().filter(|input| input.n % 2 == account);
        row([("account", account), ("total", own.map(|input| input.n).sum())])
    };
    vec![total(0), total(1)]
}

/// Judges a run that has given up all inputs but those in `applied`.
fn judge(rows: Rows, applied: &[u64], change: impl FnOnce(&mut Vec<Row>)) -> Record {
    let outputs: [(&str, &str, Rows); 2] =
        [("dead", "given_up = true", |_| Vec::new()), ("rows", "", rows)];
    Model::of_outputs("", &outputs).judge_changed(applied, |run| {
        let given_up = ALL.iter().filter(|n| !applied.contains(n));
        let ids = given_up.map(|n| Row::from([("id".to_string(), format!("orders-{n}"))]));
        run.application.outputs[0].rows = ids.collect();
        change(&mut run.application.outputs[1].rows);
    })
}

#[test]
fn a_total_must_keep_the_other_inputs() {
    let with_orders: Rows = |world| [totals(world), inserts(world)].concat();
    for rows in [totals, with_orders] {
        assert_held(&judge(rows, &LOSES_3, |_| ()));
        let removed = judge(rows, &LOSES_3, |rows| drop(rows.remove(1)));
        let lowered = judge(rows, &LOSES_3, |rows| rows[1] = row([("account", 1), ("total", 1)]));
        assert_eq!([removed.status, lowered.status], [Status::Broken; 2]);
    }
}

#[test]
fn a_deletion_may_be_given_up_unless_it_is_the_last_input() {
    let left: Rows = |world| {
        let is_deleted = |n: &u64| world.applied.iter().any(|input| input.n == *n);
        (0..=6).filter(|n| !is_deleted(n)).map(|n| row([("n", n)])).collect()
    };
    let record = judge(left, &LOSES_3, |_| ());
    assert_held(&record);
    assert_eq!(record.history.unwrap().anomalies[0].kind, "given-up");
    assert_inconclusive(&judge(left, &[1, 2, 3], |_| ()), "lacks rows of the last input");
}

/// The balances of two wallets, without their names. Only the third input pays into the first.
fn balances(world: &World, other: u64) -> Vec<Row> {
    let has_paid = world.applied.iter().any(|input| input.n == 3);
    let balances = [if has_paid { 9 } else { 6 }, other].map(|it| row([("balance", it)]));
    [balances.to_vec(), inserts(world)].concat()
}

#[test]
fn a_row_that_equals_the_one_of_a_given_up_input_is_still_owed() {
    let as_after: Rows = |world| balances(world, 9);
    let as_before: Rows = |world| balances(world, 6);
    for rows in [as_after, as_before] {
        assert_held(&judge(rows, &LOSES_3, |_| ()));
        let removed = judge(rows, &LOSES_3, |rows| drop(rows.remove(1)));
        let repeated = judge(rows, &LOSES_3, |rows| rows.push(rows[0].clone()));
        assert_eq!([removed.status, repeated.status], [Status::Broken; 2]);
    }
    let corrupt = judge(as_before, &LOSES_3, |rows| rows[0] = row([("balance", 1)]));
    assert_eq!(corrupt.status, Status::Broken);
}

#[test]
fn the_later_rows_of_a_table_may_have_other_row_numbers() {
    let numbered: Rows = |world| {
        (1..).zip(world.applied).map(|(id, input)| row([("id", id), ("n", input.n)])).collect()
    };
    assert_held(&judge(numbered, &LOSES_3, |_| ()));
    assert_eq!(judge(numbered, &LOSES_3, |rows| drop(rows.remove(3))).status, Status::Broken);
}
