//! Invariants of a reference run beyond its direct answer, which has no keys and does not exist
//! if outputs depend on arrival times.

use super::numbers;
use crate::world::run::RunLog;
use aftermath_judge::outputs::Names;
use aftermath_record::record::{Checker, Witness};

pub fn check(reference: &RunLog) -> Option<Witness> {
    let inputs = reference.plan.systems.workload.inputs.len() as i64;
    match reference.plan.systems.pipeline {
        "chain" | "filter" | "keyed-count" | "split-count" | "window" => wrong_key(reference),
        "diamond" => wrong_key(reference).or_else(|| {
            wrong_total("outputs of both branches", 2 * inputs, reference.deliveries.len() as i64)
        }),
        "time-out" => {
            let counts = reference.deliveries.iter().filter_map(|it| numbers(&it.payload).next());
            wrong_total("inputs in all windows", inputs, counts.sum())
        }
        _ => None,
    }
}

/// The first output that lacks the key of its input.
fn wrong_key(reference: &RunLog) -> Option<Witness> {
    reference.deliveries.iter().find_map(|output| {
        let input = reference.plan.systems.workload.inputs.get(output.semantic.index as usize);
        let key = input.and_then(|input| input.payload.key(0));
        (key != output.payload.key(0)).then(|| {
            let expected = key.map_or("nothing".to_string(), |key| format!("key {key}"));
            witness(
                &reference.output(&output.semantic),
                expected,
                &reference.value(&output.payload),
            )
        })
    })
}

fn wrong_total(subject: &str, expected: i64, found: i64) -> Option<Witness> {
    (expected != found).then(|| witness(subject, expected.to_string(), &found.to_string()))
}

fn witness(subject: &str, expected: String, found: &str) -> Witness {
    let subject = subject.to_string();
    let observed = format!("{found} in the reference run");
    Witness { checker: Checker::Reference, subject, expected, observed, at_ns: None }
}
