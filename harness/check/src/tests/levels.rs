//! The names of isolation levels, and what a stronger level proves about a weaker one.

use super::summary;
use super::system::run;
use crate::Isolation::{self, *};
use crate::hash::mix;
use crate::{Budget, Call, CheckOptions, Model, Operation, Outcome, Value, check_with};
use std::collections::BTreeMap;

#[test]
fn elles_names_are_aliases_and_no_tip_names_another_level() {
    for (name, level) in [
        ("strong-serializable", StrictSerializable),
        ("conflict-serializable", Serializable),
        ("PL-2", ReadCommitted),
        ("strong-session-PL-1", StrongSessionReadUncommitted),
    ] {
        assert_eq!(Isolation::named(name), Ok(level));
    }
    for (name, level) in Isolation::names() {
        let shouted = name.to_uppercase().replace('-', " ");
        assert_eq!(Isolation::named(&shouted), Err(format!("did you mean `{}`?", level.name())));
    }
    for (typed, meant) in
        [(":strong-serialisable", "strict-serializable"), ("read_commited", "read-committed")]
    {
        assert_eq!(Isolation::named(typed), Err(format!("did you mean `{meant}`?")));
    }
    for other in ["strong-read-uncommitted", "session-serializable", "PL-2+", "PL-3U", ""] {
        let help = Isolation::named(other).expect_err(other);
        assert!(help.starts_with("the levels are read-uncommitted, "), "{other}: {help}");
    }
}

/// Transactions that run one after another on ten registers, and write without reading first. About
/// fifty are in flight at a time.
fn blind_writes(count: u64) -> Vec<Operation> {
    let mut registers = BTreeMap::new();
    let mut history = Vec::new();
    for client in 0..count {
        let draw = |purpose: u64, bound: u64| mix(100 * client + purpose) % bound;
        let mut accesses: Vec<Vec<Value>> = Vec::new();
        for step in 0..=draw(0, 4) {
            let key = draw(10 + step, 10).into();
            accesses.push(match draw(20 + step, 2) {
                0 => vec!["r".into(), key, Value::Null],
                _ => vec!["w".into(), key, (10 * client + step).into()],
            });
        }
        let request = Value::from(accesses);
        history.push(Operation {
            client,
            outcome: Outcome::Ok(run(&mut registers, &request)),
            call: Call::new("txn", request),
            invoked_ns: 50 + client - draw(1, 50),
            completed_ns: 51 + client + draw(2, 50),
        });
    }
    history.sort_by_key(|operation| operation.invoked_ns);
    history
}

#[test]
fn a_stronger_level_decides_what_the_search_at_a_weaker_one_cannot() {
    let history = blind_writes(100);
    let options = CheckOptions { isolation: SnapshotIsolation, ..CheckOptions::default() };
    let budget = Budget { steps: 200_000, ..Budget::default() };
    assert_eq!(summary(check_with(Model::RwRegister, &options, budget, &history).report), "valid");
}
