//! Go writes an empty slice or map as null, so null must get the verdict of an empty collection.

use super::{examples, report, summary};
use crate::{DataType, Model};

#[test]
fn null_is_an_empty_collection() {
    for (model, text, expected) in [
        (Model::Set, "read = EMPTY; add 1; read = [1]", "valid"),
        (Model::Set, "add 1; final = EMPTY", "lost 1 [0, 1]"),
        (Model::Queue, "enqueue 1; dequeue = 1; final = EMPTY", "valid"),
        (Model::Queue, "enqueue 1; final = EMPTY", "lost 1 [0, 1]"),
        (Model::Bank, "read = [5,5]; transfer [0,1,2]; read = EMPTY", "wrong-total 1 [0, 2]"),
    ] {
        for empty in ["[]", "null"] {
            let history = examples::history(&text.replace("EMPTY", empty));
            assert_eq!(summary(report(model, &history)), expected, "{text} with {empty}");
        }
    }
}

#[test]
fn a_final_read_of_null_lacks_every_write() {
    let history = examples::history("add 1; final = null");
    let lost_writes = DataType::of(Model::Set).lost_writes.expect("a set has lost writes");
    assert_eq!(lost_writes(&history, vec![&history[0]]), [&history[0]]);
}
