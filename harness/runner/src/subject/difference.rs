//! Quotes the first operation in which two runs of one workload differ.

use aftermath_core::check::Operation;

/// The words that follow "two runs of one seed differ". The two quotations are never equal.
pub(super) fn first_in_histories(first: &[Operation], second: &[Operation]) -> String {
    let same = first.iter().zip(second).take_while(|(one, other)| one == other).count();
    match (first.get(same), second.get(same)) {
        (None, None) => ", although their histories are equal".to_string(),
        (Some(extra), None) | (None, Some(extra)) => {
            format!(", first in {}, which only one of them has", quote(extra))
        }
        // The usual text of an operation leaves out some results.
        (Some(one), Some(other)) if quote(one) == quote(other) => {
            format!(", first in `{one:?}` and `{other:?}`")
        }
        (Some(one), Some(other)) => format!(", first in {} and {}", quote(one), quote(other)),
    }
}

fn quote(operation: &Operation) -> String {
    let Operation { client, invoked_ns, completed_ns, .. } = operation;
    format!("`{operation}` of client {client} from {invoked_ns} to {completed_ns} ns")
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::check::{Call, Outcome, Value};

    fn add(completed_ns: u64, result: Value) -> Vec<Operation> {
        let call = Call::new("add", 7);
        vec![Operation {
            client: 0,
            call,
            invoked_ns: 1,
            completed_ns,
            outcome: Outcome::Ok(result),
        }]
    }

    #[test]
    fn the_text_shows_what_differs() {
        let plain = add(2, Value::Null);
        let later = first_in_histories(&plain, &add(3, Value::Null));
        assert!(
            later.contains("from 1 to 2 ns and") && later.ends_with("from 1 to 3 ns"),
            "{later}"
        );
        let echoed = first_in_histories(&plain, &add(2, 7.into()));
        let (one, other) = echoed.split_once(" and ").unwrap();
        assert!(!one.ends_with(other), "{echoed}");
        assert!(first_in_histories(&plain, &[]).ends_with("which only one of them has"));
        assert!(first_in_histories(&plain, &plain).ends_with("histories are equal"));
    }
}
