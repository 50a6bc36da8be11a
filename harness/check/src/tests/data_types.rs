//! What the declaration of every data type must satisfy, and the compiler cannot check.

use super::examples::history;
use super::report;
use super::system::{self, Store};
use crate::function::Role;
use crate::{AnomalyKind, DataType, Initial, Model, Replicas, Value, Verdict};

#[test]
fn every_model_is_listed_in_order_and_under_its_name() {
    // The error of serde is the one list that has every variant of the enum.
    let error = serde_json::from_value::<Model>("?".into()).unwrap_err().to_string();
    let variants: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    assert_eq!(variants, Model::ALL.map(Model::name));
}

#[test]
fn the_final_read_is_a_function_that_does_not_write() {
    for model in Model::ALL {
        let data_type = DataType::of(model);
        let reads = model.functions().iter().copied().filter(|f| !model.is_write(f));
        match data_type.final_function() {
            Some(last) => assert!(reads.clone().any(|f| f == last), "{model:?}"),
            None => assert_eq!(reads.count(), 0, "{model:?} can be read, and so must be"),
        }
        let has_final = data_type.final_function() == Some("final");
        let declared = data_type.functions.with_role(Role::Final);
        assert_eq!(declared, has_final.then_some("final"), "{model:?}");
    }
}

#[test]
fn the_lost_writes_are_those_that_the_last_reads_lack() {
    let cases = [
        (Model::Set, "add 1; add 2; add 3 = ?; final = []; final = [1]", vec![1]),
        (Model::Set, "add 1; add 2; final = [1] & final = [2]", vec![0, 1]),
        (Model::Queue, "enqueue 1; enqueue 2; enqueue 3; dequeue = 1; final = [3]", vec![1]),
        (Model::Log, "send 1; send 2; poll = [[0,0,1]]; final = [[0,1,2]]", vec![0]),
        (
            Model::ListAppend,
            r#"txn = [["append",0,1]]; txn = [["append",0,2]]; final = [["r",0,[2]]]"#,
            vec![0],
        ),
        (Model::Counter, "add 1; final = 0", vec![]),
    ];
    for (model, text, lost) in cases {
        let history = history(text);
        let lost: Vec<_> = lost.into_iter().map(|index: usize| &history[index]).collect();
        assert_eq!(DataType::of(model).lost_writes(&history), lost, "{text}");
    }
}

#[test]
fn a_data_type_that_counts_stale_reads_has_a_read() {
    for model in Model::ALL {
        let data_type = DataType::of(model);
        let needs_read =
            data_type.settings.reads || data_type.anomalies.contains(&AnomalyKind::Stale);
        assert!(!needs_read || data_type.read_function().is_some(), "{model:?}");
    }
}

#[test]
fn replicas_are_compared_in_a_way_that_fits_the_final_read() {
    for model in Model::ALL {
        let data_type = DataType::of(model);
        // A `final` may be repeated, so only the last one counts, unless their results add up.
        let last_read_counts = data_type.awaits_late_writes() && !data_type.final_read_consumes();
        assert_eq!(data_type.replicas != Replicas::ReadOnce, last_read_counts, "{model:?}");
        assert!(data_type.replicas != Replicas::Converge || model.has_final(), "{model:?}");
    }
}

#[test]
fn a_wiped_store_is_invalid_if_the_data_type_says_so() {
    const LOAD: usize = 300;
    for model in Model::ALL {
        let mut history = system::history(model, 1, LOAD, 1_000);
        for final_read in &mut history[LOAD..] {
            final_read.outcome = Store::default().apply(model, &final_read.call);
        }
        let is_invalid = matches!(report(model, &history).verdict, Verdict::Invalid(_));
        assert_eq!(is_invalid, DataType::of(model).shows_total_loss, "{model:?}");
    }
}

#[test]
fn an_initial_value_is_read_as_its_data_type_needs_it() {
    let cases = [
        (Initial::Integer, "-7", Ok(Value::Int(-7))),
        (Initial::Integer, "seven", Err("an integer, such as 100")),
        (Initial::Text, "7", Ok("7".into())),
        (Initial::Text, "\"a\"", Ok("a".into())),
        (Initial::Text, "nil", Ok("nil".into())),
        (Initial::Any, "7", Ok(Value::Int(7))),
        (Initial::Any, "nil", Ok(Value::Null)),
        (Initial::Any, ":init", Ok("init".into())),
    ];
    for (initial, text, expected) in cases {
        assert_eq!(initial.parse(text), expected, "{initial:?} {text}");
    }
}

#[test]
fn writes_alone_are_never_valid_if_they_could_be_read() {
    for model in Model::ALL {
        let mut history = system::history(model, 1, 300, 1_000);
        history.retain(|operation| model.is_write(&operation.call.f));
        // A transaction is a write and a read at once.
        let needs_reads =
            DataType::of(model).final_function().is_some() && !model.has_transactions();
        let is_undecided = matches!(report(model, &history).verdict, Verdict::Undecided(_));
        assert_eq!(is_undecided, needs_reads, "{model:?}");
    }
}
