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
