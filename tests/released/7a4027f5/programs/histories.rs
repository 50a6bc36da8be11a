// The new models and options of the checkers, without a run.

use aftermath::history::{AnomalyKind, Budget, Call, CheckOptions, Dependency, DependencyKind, Explained};
use aftermath::history::{Isolation, Model, Operation, Outcome, Rules, StaleReads, Value, Verdict, check_with};

fn value(json: &str) -> Value {
    Value::from_json(&json.parse().unwrap())
}

/// Each line is a client, a function, its argument and its result. No two operations overlap.
/// A `send` goes to partition 0.
fn history(lines: &str) -> Vec<Operation> {
    let mut operations = Vec::new();
    for (line, at) in lines.lines().zip(1..) {
        let [client, f, argument, result] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            panic!("a line has four words: {line}");
        };
        operations.push(Operation {
            client: client.parse().unwrap(),
            call: if f == "send" { Call::keyed(f, 0, value(argument)) } else { Call::new(f, value(argument)) },
            invoked_ns: 10 * at,
            completed_ns: 10 * at + 5,
            outcome: Outcome::Ok(value(result)),
        });
    }
    operations
}

fn explain(model: Model, options: &CheckOptions, lines: &str) -> Explained {
    check_with(model, options, Budget::default(), &history(lines))
}

/// The kinds of anomaly that make a history invalid.
fn found(model: Model, options: &CheckOptions, lines: &str) -> Vec<AnomalyKind> {
    match explain(model, options, lines).report.verdict {
        Verdict::Valid => Vec::new(),
        Verdict::Invalid(anomalies) => anomalies.iter().map(|anomaly| anomaly.kind).collect(),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}

fn at(isolation: Isolation) -> CheckOptions {
    let mut options = CheckOptions::default();
    options.isolation = isolation;
    options
}

#[test]
fn write_skew_is_a_cycle_that_only_some_levels_forbid() {
    let skew = r#"0 txn [["r",1,null],["append",2,7]] [["r",1,[]],["append",2,7]]
                  1 txn [["r",2,null],["append",1,8]] [["r",2,[]],["append",1,8]]
                  0 txn [["r",1,null],["r",2,null]] [["r",1,[8]],["r",2,[7]]]"#;
    assert_eq!(found(Model::ListAppend, &at(Isolation::SnapshotIsolation), skew), []);
    assert_eq!(found(Model::ListAppend, &at(Isolation::Serializable), skew), [AnomalyKind::G2Item]);

    let Explained { report, cycles, .. } = explain(Model::ListAppend, &at(Isolation::Serializable), skew);
    assert_eq!((report.acknowledged_writes, cycles[&AnomalyKind::G2Item].len()), (2, 2));
    for Dependency { kind, text, .. } in &cycles[&AnomalyKind::G2Item] {
        assert!(*kind == DependencyKind::ReadWrite && !text.is_empty());
    }
    assert!(Explained::from(report).cycles.is_empty());
}

#[test]
fn each_level_keeps_its_order_of_transactions() {
    use Isolation::*;
    // The second transaction misses the first. Only a level that forbids read skew can object.
    let missed_by = |client: u32| {
        format!(
            r#"0 txn [["append",1,1]] [["append",1,1]]
               {client} txn [["r",1,null]] [["r",1,[]]]
               2 txn [["r",1,null]] [["r",1,[1]]]"#
        )
    };
    for (level, name, own_write_counts, any_write_counts) in [
        (ReadUncommitted, "read-uncommitted", false, false),
        (ReadCommitted, "read-committed", false, false),
        (RepeatableRead, "repeatable-read", false, false),
        (SnapshotIsolation, "snapshot-isolation", false, false),
        (Serializable, "serializable", false, false),
        (StrongSessionReadUncommitted, "strong-session-read-uncommitted", false, false),
        (StrongSessionReadCommitted, "strong-session-read-committed", false, false),
        (StrongSessionSnapshotIsolation, "strong-session-snapshot-isolation", true, false),
        (StrongSessionSerializable, "strong-session-serializable", true, false),
        (StrongReadCommitted, "strong-read-committed", false, false),
        (StrongSnapshotIsolation, "strong-snapshot-isolation", true, true),
        (StrictSerializable, "strict-serializable", true, true),
    ] {
        assert!(Isolation::ALL.contains(&level) && level.name() == name);
        let is_invalid = [0, 1].map(|client| !found(Model::ListAppend, &at(level), &missed_by(client)).is_empty());
        assert_eq!(is_invalid, [own_write_counts, any_write_counts], "{name}");
    }
    assert_eq!(CheckOptions::default().isolation, StrictSerializable);
}

#[test]
fn registers_show_a_lost_update() {
    let lines = r#"0 txn [["w","x",1]] [["w","x",1]]
                   0 txn [["r","x",null],["w","x",2]] [["r","x",1],["w","x",2]]
                   1 txn [["r","x",null],["w","x",3]] [["r","x",1],["w","x",3]]
                   2 txn [["r","x",null]] [["r","x",3]]"#;
    assert_eq!(found(Model::RwRegister, &at(Isolation::ReadCommitted), lines), []);
    assert!(found(Model::RwRegister, &at(Isolation::SnapshotIsolation), lines).contains(&AnomalyKind::LostUpdate));
}

#[test]
fn a_bank_keeps_its_total_and_may_be_allowed_to_overdraw() {
    let lines = "0 read null [5,5]\n0 transfer [0,1,7] true\n1 read null [-2,12]";
    let mut options = CheckOptions::default();
    assert_eq!(found(Model::Bank, &options, lines), [AnomalyKind::NegativeValue]);
    options.may_overdraw = true;
    assert_eq!(found(Model::Bank, &options, lines), []);
    options.initial = Value::Int(11);
    assert_eq!(found(Model::Bank, &options, lines), [AnomalyKind::WrongTotal]);
}

#[test]
fn a_mutex_has_one_holder() {
    let options = CheckOptions::default();
    let first = "0 acquire null true\n0 release null true\n1 acquire null true";
    assert_eq!(found(Model::Mutex, &options, &format!("{first}\n0 acquire null false")), []);
    let two_holders = format!("{first}\n0 acquire null true");
    assert_eq!(found(Model::Mutex, &options, &two_holders), [AnomalyKind::NotLinearizable]);
}

#[test]
fn a_log_keeps_each_record_once_and_at_its_offset() {
    let sends = "0 send 1 [0,0,1]\n0 send 2 [0,1,2]";
    let strict = CheckOptions::default();
    let repeated = format!("{sends}\n1 final null [[0,0,1],[0,1,2],[0,2,2]]");
    assert_eq!(found(Model::Log, &strict, &repeated), [AnomalyKind::Duplicated]);
    let at_least_once = CheckOptions::from(Rules { may_duplicate: true, ..Rules::default() });
    assert!(at_least_once.rules.may_duplicate);
    assert_eq!(found(Model::Log, &at_least_once, &repeated), []);
    let swapped = format!("{sends}\n1 final null [[0,0,2],[0,1,1]]");
    assert!(found(Model::Log, &strict, &swapped).contains(&AnomalyKind::OffsetConflict));
}

#[test]
fn stale_reads_can_be_allowed_or_denied() {
    let set = "0 add 1 null\n1 read null []\n1 read null [1]";
    let counter = "0 add 1 null\n1 read null 0\n1 final null 1";
    for (stale, set_is_valid, counter_is_valid) in
        [(StaleReads::Usual, true, false), (StaleReads::Allowed, true, true), (StaleReads::Denied, false, false)]
    {
        let mut options = CheckOptions::default();
        options.stale = stale;
        assert_eq!(found(Model::Set, &options, set).is_empty(), set_is_valid, "{stale:?}");
        assert_eq!(found(Model::Counter, &options, counter).is_empty(), counter_is_valid, "{stale:?}");
    }
}

#[test]
fn models_describe_their_calls() {
    for (model, name, has_transactions, stores_values) in [
        (Model::Mutex, "mutex", false, false),
        (Model::ListAppend, "list-append", true, false),
        (Model::RwRegister, "rw-register", true, false),
        (Model::Bank, "bank", false, false),
        (Model::Log, "log", false, true),
    ] {
        assert!(Model::ALL.contains(&model) && Model::named(name) == Some(model));
        assert_eq!((model.has_transactions(), model.stores_values()), (has_transactions, stores_values));
    }
    assert!(Model::ListAppend.writes(&Call::new("txn", value(r#"[["append",1,1]]"#))));
    assert!(!Model::ListAppend.writes(&Call::new("txn", value(r#"[["r",1,null]]"#))));
    let records = value("[[0,0,7],[0,1,8]]");
    assert_eq!(Model::Log.values(&records).collect::<Vec<_>>(), [&Value::Int(7), &Value::Int(8)]);
    assert_eq!(Model::Bank.values(&value("[5,5]")).count(), 0);
}

#[test]
fn anomalies_and_dependencies_have_their_names() {
    use AnomalyKind::*;
    use DependencyKind::*;
    let cycles = [G0, G1a, G1b, G1c, GSingle, GNonadjacent, G2Item].map(AnomalyKind::name);
    assert_eq!(cycles, ["G0", "G1a", "G1b", "G1c", "G-single", "G-nonadjacent", "G2-item"]);
    let reads = [LostUpdate, NonRepeatableRead, Internal, IncompatibleOrder].map(AnomalyKind::name);
    assert_eq!(reads, ["lost-update", "non-repeatable-read", "internal", "incompatible-order"]);
    let others = [WrongTotal, NegativeValue, OffsetConflict].map(AnomalyKind::name);
    assert_eq!(others, ["wrong-total", "negative-value", "offset-conflict"]);
    let dependencies = [WriteWrite, WriteRead, ReadWrite, Session, RealTime].map(DependencyKind::name);
    assert_eq!(dependencies, ["ww", "wr", "rw", "session", "real time"]);
}
