//! Outputs of modelled applications whose right rows the scenario states.

use super::cases::*;
use super::model::{Model, Rows, World, row};
use aftermath_core::application::{Row, counted};
use aftermath_record::record::Status;

fn balance(world: &World) -> Vec<Row> {
    let sum = world.applied.iter().map(|input| input.n).sum();
    let mut row = row([("account", 1), ("balance", sum), ("id", world.first_serial)]);
    row.extend([("fee", "0.50"), ("is_open", "t")].map(|(name, text)| (name.into(), text.into())));
    vec![row]
}

fn stating(row: &str) -> Model {
    Model::new(&format!("key = ['account']\nrows = [{{ account = 1, {row} }}]"), balance)
}

#[test]
fn right_rows_change_no_verdict() {
    let model = stating("balance = 21, fee = 0.5, is_open = true");
    assert_held(&model.judge(&ALL));
    assert_broken(&model.judge(&LOSES_3), [0, 0, 1, 0]);
}

#[test]
fn a_bug_that_needs_no_fault_is_found_and_not_blamed_on_one() {
    let record = stating("balance = 42").judge(&ALL);
    assert_eq!(record.status, Status::Broken);
    let reason = "1 row of rows was wrong: balance is 21 instead of 42 for account = 1; rows differs \
                  from its `rows` even without any fault";
    assert_eq!(record.reasons, [reason]);
}

#[test]
fn a_generated_value_cannot_be_stated() {
    assert_inconclusive(&stating("id = 1").judge(&ALL), "state only columns that follow");
}

#[test]
fn a_query_for_mistakes_must_stay_empty_whatever_was_resent() {
    let repeated: Rows = |world| {
        let counts = counted(inserts(world)).into_iter();
        counts.filter(|(_, count)| *count > 1).map(|(row, _)| row).collect()
    };
    let model = Model::of_outputs("", &[("orders", "", inserts), ("twice", "rows = []", repeated)]);
    assert_held(&model.judge(&ALL));
    assert_broken(&model.judge_changed(&REPEATS_3, unknown_once(2)), [0, 0, 0, 1]);
    assert_eq!(Model::new("rows = []", inserts).judge(&ALL).status, Status::Broken);
}

#[test]
fn only_a_fault_may_lose_a_stated_row() {
    let rows: Vec<String> = (1..=7).map(|n| format!("{{ n = {n} }}")).collect();
    let keys = format!("guarantee = 'at-most-once'\nrows = [{}]", rows.join(", "));
    assert_eq!(Model::new(&keys, inserts).judge(&ALL).status, Status::Broken);
}
