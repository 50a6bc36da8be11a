//! Each anomaly of transactions is found at its level and not below it.

use super::examples;
use super::summary;
use crate::Isolation::{self, *};
use crate::{Budget, CheckOptions, Explained, Model, Operation, Value, Verdict};
use crate::{check_with, is_complete};

/// Transactions as in [`examples::history`], with accesses such as `rx=[1] ax2 wy3`. `final` makes
/// one a final read.
fn history(text: &str) -> (Model, Vec<Operation>) {
    let access = |word: &str| {
        let action = &word[..1];
        let key = &word[1..2];
        let value = word[2..].trim_start_matches('=');
        let action = if action == "a" { "append" } else { action };
        format!(r#"["{action}","{key}",{}]"#, if value.is_empty() { "null" } else { value })
    };
    let transaction = |text: &str| {
        let (f, text) = text.strip_prefix("final ").map_or(("txn", text), |rest| ("final", rest));
        let (text, outcome) = text.split_once(" = ").map_or((text, None), |it| (it.0, Some(it.1)));
        let body = format!("[{}]", Vec::from_iter(text.split(' ').map(access)).join(","));
        format!("{f} {body} = {}", outcome.unwrap_or(&body))
    };
    let turn = |text: &str| Vec::from_iter(text.split(" & ").map(transaction)).join(" & ");
    let model = if text.contains('w') { Model::RwRegister } else { Model::ListAppend };
    (model, examples::history(&Vec::from_iter(text.split("; ").map(turn)).join("; ")))
}

fn check_at(isolation: Isolation, text: &str) -> Explained {
    let (model, history) = history(text);
    let options = CheckOptions { isolation, ..CheckOptions::default() };
    check_with(model, &options, Budget::default(), &history)
}

const LADDER: [Isolation; 5] =
    [ReadUncommitted, ReadCommitted, SnapshotIsolation, Serializable, StrictSerializable];

#[test]
fn each_anomaly_has_its_level() {
    for (kind, least, text) in [
        ("G0", ReadUncommitted, "ax1 ay1 & ax2 ay2; rx=[1,2] ry=[2,1]"),
        ("internal", ReadUncommitted, "ax1 & ax2 rx=[1]"),
        ("internal", ReadUncommitted, "rx=1 wx1"),
        ("duplicated", ReadUncommitted, "ax1; rx=[1,1]"),
        ("unexpected", ReadUncommitted, "ax1; rx=[1,7]"),
        ("incompatible-order", ReadUncommitted, "ax1; rx=[1]; ax2; rx=[2]"),
        ("incompatible-order", ReadUncommitted, "ax1 ax2; rx=[2,1]"),
        ("lost", ReadUncommitted, "ax1; ax2; final rx=[2]"),
        ("lost", ReadUncommitted, "wx1; final rx"),
        ("G1a", ReadCommitted, "ax1; ax2 = ! & rx=[1,2]"),
        ("G1a", ReadCommitted, "wx1; rx=1; wx2 = ! & rx=2"),
        ("G1b", ReadCommitted, "ax1 ax2 & rx=[1]"),
        ("G1b", ReadCommitted, "wx1 wx2 & rx=1"),
        ("G1c", ReadCommitted, "ax1 ry=[2] & ay2 rx=[1]"),
        ("G1c", ReadCommitted, "wx1 ry=2 & wy2 rx=1"),
        ("lost", ReadUncommitted, "wx1; rx=1 wx2; final rx=1"),
        ("G-single", SnapshotIsolation, "ax1 ay2 & rx ry=[2]"),
        ("G-single", SnapshotIsolation, "wx1 wy1 & wx2 wy2; rx=1 ry=2"),
        ("G-single", SnapshotIsolation, "ax1 ay2 = ? & az3 & rx ry=[2] rz=[3]"),
        ("lost-update", SnapshotIsolation, "wx1; rx=1 wx2 & rx=1 wx3"),
        ("non-repeatable-read", SnapshotIsolation, "ax1 & rx rx=[1]"),
        ("G-nonadjacent", SnapshotIsolation, "ax1 & ay2 & rx=[1] ry & rx ry=[2]"),
        ("G2-item", Serializable, "rx ay1 & ry ax2"),
        ("G2-item", Serializable, "wx1 wy2; rx=1 ry=2 wy3 & rx=1 ry=2 wx4"),
        ("G-single", StrictSerializable, "ax1; ax2; rx=[1]; rx=[1,2]"),
        ("G-single", StrictSerializable, "wx1; wx2; rx=1"),
        ("G0", StrictSerializable, "ax1; ax2; rx=[2,1]"),
    ] {
        for level in LADDER {
            let found = summary(check_at(level, text).report);
            if LADDER.iter().take_while(|lower| **lower != least).any(|lower| *lower == level) {
                assert_eq!(found, "valid", "{text} at {level:?}");
            } else {
                let mut kinds = found.split(' ');
                assert!(kinds.any(|word| word == kind), "{text} at {level:?}: {found}");
            }
        }
    }
}

#[test]
fn a_dirty_read_of_a_transaction_that_is_rolled_back_and_repeated_is_read_uncommitted() {
    for (text, at_read_committed) in [
        ("ax1 = ! & rx=[1]; ax2; ax1; rx=[2,1]", "G1a"),
        ("ax1 = ! & rx=[1]; ax1; rx=[1]", "G1a"),
        ("wx1 = ! & rx=1; wx1; rx=1", "G1a"),
        // The reader is the one that repeats the write.
        ("ax1 = ! & rx=[1] ax1; rx=[1]", "G1a"),
        ("wx1 = ! & rx=1 wx1; rx=1", "G1a"),
        // The read overlaps both attempts.
        ("ax1 = ! & rx=[1] & ax2 & ax1; rx=[2,1]", "incompatible-order"),
        ("wx1 = ! & rx=1 wx2 & wx1; final rx=1", "lost"),
    ] {
        assert_eq!(summary(check_at(ReadUncommitted, text).report), "valid", "{text}");
        let found = summary(check_at(ReadCommitted, text).report);
        assert!(found.starts_with(at_read_committed), "{text}: {found}");
    }
}

#[test]
fn a_repeated_transaction_neither_hides_nor_causes_other_anomalies() {
    for (text, expected) in [
        ("ax1 = !; ax1; rx=[1]", "valid"),
        ("ax1 = !; ax1 ay1; ax2 ay2; rx=[1,2] ry=[1,2]", "valid"),
        ("ax1 = !; ax2; ax1 rx=[2,1]; ax3; rx=[2,1,3]", "valid"),
        ("ax1 = !; ax1; ax2; ax3; rx=[1,2,3]; rx=[1,3,2]", "incompatible-order"),
        ("ax1 = !; ax1; ax2; final rx=[1]", "lost"),
        ("ax1 = !; ax1; ax2; final rx=[2]", "lost"),
        ("ax1 = !; ax1; rx=[1,1]", "duplicated"),
    ] {
        for level in [ReadUncommitted, ReadCommitted] {
            let found = summary(check_at(level, text).report);
            assert!(found.starts_with(expected), "{text} at {level:?}: {found}");
        }
    }
}

#[test]
fn a_session_is_the_order_of_one_client() {
    let own = "ax1; ax2; rx=[1]; rx=[1,2]";
    let other = "ax1; ay1 & ax2; rx=[1]; rx=[1,2]";
    for level in [StrongSessionSnapshotIsolation, StrongSessionSerializable] {
        assert_eq!(summary(check_at(level, own).report), "G-single 1 [1, 2]");
        assert_eq!(summary(check_at(level, other).report), "valid");
    }
    assert_eq!(summary(check_at(StrongSessionReadCommitted, own).report), "valid");
    assert_eq!(summary(check_at(StrongSnapshotIsolation, other).report), "G-single 1 [2, 3]");
    let late = "ax1; ax2 = ?; rx=[1]; rx=[1,2]";
    assert_eq!(summary(check_at(StrictSerializable, late).report), "valid");
}

#[test]
fn a_cycle_is_explained_and_listed_where_it_is_allowed() {
    let text = "ax1; rx=[1] ay2 & ry ax3; ry=[2]";
    let Explained { report, cycles, .. } = check_at(SnapshotIsolation, text);
    assert_eq!(report.verdict, Verdict::Valid);
    let [skew] = &report.allowed[..] else { panic!("{report:?}") };
    assert_eq!(
        skew.text,
        "1 cycle with anti-dependencies in a row (write skew): T1 –rw→ T2 –rw→ T1"
    );
    assert_eq!(skew.witness, [1, 2]);
    let sentences = Vec::from_iter(cycles[&skew.kind].iter().map(|it| &*it.text));
    let expected = [
        "T1 read key \"x\" up to 1, and T2 appended 3 after it (no read has that append, so it cannot have come earlier)",
        "T2 read key \"y\" as empty, and T1 appended 2 after it",
    ];
    assert_eq!(sentences, expected);
    let shown = history(text).1[1].to_string();
    assert_eq!(shown, "read(key \"x\") → [1]; append(key \"y\", 2)");
}

#[test]
fn what_proves_nothing_is_undecided() {
    for (text, reason) in [
        ("ax1", "no transaction read a key"),
        ("ax1; rx; ax2; rx", "no transaction ever read a write"),
        ("ax1 = ?; rx=[1]", "no write was acknowledged"),
        ("ax1; ax1; rx=[1,1]", "key \"x\" gets the value 1 twice"),
        ("ax1; rx=[\"1\"]", "read(key \"x\") returned [\"1\"]"),
        ("ax1; rx=1", "read(key \"x\") returned 1, but must return a list"),
        ("ax1; rx = null", "txn([[\"r\", \"x\", null]]) returned null"),
        ("ax1; rx = [[\"r\",\"y\",[1]]]", "txn([[\"r\", \"x\", null]]) returned [[\"r\", \"y\""),
        ("wx1; ax2", "append(key \"x\", 2) is no transaction of the model rw-register"),
    ] {
        let found = summary(check_at(Serializable, text).report);
        assert!(found.starts_with(&format!("undecided: {reason}")), "{text}: {found}");
    }
    assert_eq!(summary(check_at(Serializable, "ax1 = !; ax1; rx=[1]").report), "valid");
}

#[test]
fn only_the_last_final_read_of_a_key_must_be_complete() {
    for (text, expected) in [("ax1; final rx", false), ("ax1; final rx; final rx=[1]", true)] {
        assert_eq!(is_complete(Model::ListAppend, &history(text).1), expected);
    }
}

#[test]
fn the_search_for_an_order_of_blind_writes_has_a_budget() {
    let (model, history) = history("wx1 & wx2; rx=1");
    let budget = Budget { steps: 0, ..Budget::default() };
    let found = summary(check_with(model, &CheckOptions::default(), budget, &history).report);
    assert!(found.starts_with("undecided: no anomaly was found, but the search"), "{found}");
}

#[test]
fn an_order_in_real_time_proves_nothing_about_a_session_that_overlaps_itself() {
    let (model, mut history) = history("wx1 wy1 & wx2 wy2; rx=1");
    history[1].client = history[0].client;
    history[2].client = history[0].client;
    let options = CheckOptions { isolation: StrongSessionSerializable, ..CheckOptions::default() };
    for steps in 0..200 {
        let budget = Budget { steps, ..Budget::default() };
        assert_ne!(summary(check_with(model, &options, budget, &history).report), "valid");
    }
}

#[test]
fn long_histories_of_blind_writes_are_decided() {
    let mut history = super::system::history(Model::RwRegister, 1, 5_000, 20);
    for operation in &mut history {
        let result =
            if let crate::Outcome::Ok(it) = &mut operation.outcome { Some(it) } else { None };
        for body in [&mut operation.call.value].into_iter().chain(result) {
            let Value::List(accesses) = body else { continue };
            let is_write = |at: usize| {
                accesses.get(at).is_some_and(|it| it.as_list().unwrap()[0] == "w".into())
            };
            *accesses = (0..accesses.len())
                .filter(|at| !is_write(at + 1))
                .map(|at| accesses[at].clone())
                .collect();
        }
    }
    for &isolation in Isolation::ALL {
        let options = CheckOptions { isolation, ..CheckOptions::default() };
        let report = check_with(Model::RwRegister, &options, Budget::default(), &history).report;
        assert_eq!(summary(report), "valid", "{isolation:?}");
    }
}
