//! What must hold for any text that is read as a history. `tests/fuzz` and a seeded test check it.

use crate::{Budget, HistoryFile, JsonError, Model, Operation, Rules, Value, Verdict};
use crate::{CheckOptions, Explained, Isolation, StaleReads};
use crate::{check_with, json_fields, read_history, read_history_within, write_json_lines};
use std::collections::BTreeMap;

/// Reads `data` and checks it against every model. Returns whether it is a history.
///
/// # Panics
/// If a property does not hold.
pub fn histories(data: &[u8]) -> bool {
    let text = &*String::from_utf8_lossy(data);
    let lines = 1..=text.split('\n').count();
    text.lines().take(3).for_each(agrees_with_serde_json);
    let file = match read_history(text, Model::Ping) {
        Ok(file) => file,
        Err(error) => {
            assert!(lines.contains(&error.line), "{error}");
            is_printable(&error.message);
            return false;
        }
    };
    assert_eq!(file.operations.len(), file.lines.len());
    assert!(file.operations.is_sorted_by_key(|operation| operation.invoked_ns));
    for (operation, (invoked, completed)) in file.operations.iter().zip(&file.lines) {
        assert!(operation.invoked_ns <= operation.completed_ns, "{operation:?}");
        assert!(lines.contains(invoked));
        assert!(completed.is_none_or(|line| line >= *invoked && lines.contains(&line)));
        is_printable(&operation.to_string());
    }
    // A limit never leaves a part of the history.
    match read_history_within(text, Model::Ping, 16 * text.len() as u64) {
        Ok(limited) => assert_eq!(limited, file),
        Err(error) => assert!(error.message.contains("MiB of memory"), "{error}"),
    }
    survives_writing(&file);
    let bit = |nth: u8| data.len() >> nth & 1 == 1;
    let rules = Rules { may_lose: bit(0), may_duplicate: bit(1), may_reorder: bit(2) };
    let options = CheckOptions {
        isolation: Isolation::ALL[data.len() % Isolation::ALL.len()],
        stale: [StaleReads::Usual, StaleReads::Allowed, StaleReads::Denied][data.len() / 8 % 3],
        initial: bit(3).then_some(0).into(),
        ..rules.into()
    };
    for model in Model::ALL {
        match read_history(text, model) {
            Ok(file) => has_a_verdict(model, &options, &file.operations),
            Err(error) => assert!(lines.contains(&error.line), "{error}"),
        }
    }
    true
}

fn is_printable(text: &str) {
    let is_clean = !text.contains(|c: char| c.is_control() || c == '\u{ffff}');
    assert!(is_clean && !text.is_empty(), "{text:?}");
}

fn agrees_with_serde_json(line: &str) {
    let Ok(json) = serde_json::from_str::<serde_json::Value>(line) else { return };
    match json_fields(line.as_bytes(), ["value"], usize::MAX, u64::MAX) {
        // Keys with this prefix are private to serde_json.
        _ if line.contains("$serde_json") => {}
        Ok([value]) => assert_eq!(value, json.get("value").map(Value::from_json)),
        Err(error) => assert!(error == JsonError::NoObject && !json.is_object(), "{error:?}"),
    }
}

/// The operations come back from JSON lines, if a run could have recorded them.
fn survives_writing(HistoryFile { operations, .. }: &HistoryFile) {
    let mut idle_since = BTreeMap::new();
    let is_recordable = operations.iter().all(|operation| {
        let Operation { client, call, invoked_ns, completed_ns, .. } = operation;
        let values = [&call.key, &call.value].into_iter().chain(operation.result());
        idle_since.insert(client, completed_ns).is_none_or(|idle| idle < invoked_ns)
            && i64::try_from(*client.max(completed_ns)).is_ok()
            && values.map(depth).all(|depth| depth <= 100)
    });
    // These would be split as Jepsen's tuples.
    let are_pairs = operations.iter().any(|Operation { call, .. }| {
        call.key.is_null() && matches!(call.value.as_list(), Some([_, _]))
    });
    if is_recordable && !are_pairs {
        let read = read_history(&write_json_lines(operations), Model::Ping);
        assert_eq!(read.map(|file| file.operations).as_ref(), Ok(operations));
    }
}

fn depth(value: &Value) -> usize {
    value.as_list().map_or(0, |items| 1 + items.iter().map(depth).max().unwrap_or(0))
}

fn has_a_verdict(model: Model, options: &CheckOptions, history: &[Operation]) {
    let budget = Budget { steps: 20_000, memory_bytes: 1 << 16 };
    let Explained { report, cycles, values } = check_with(model, options, budget, history);
    for value in values.values().flatten() {
        is_printable(value);
    }
    cycles.values().flatten().for_each(|dependency| is_printable(&dependency.text));
    let mut anomalies = report.allowed;
    match report.verdict {
        Verdict::Valid => assert!(report.acknowledged_writes > 0, "valid without evidence"),
        Verdict::Undecided(reason) => is_printable(&reason),
        Verdict::Invalid(found) => {
            assert!(!found.is_empty());
            anomalies.extend(found);
        }
    }
    for anomaly in anomalies {
        is_printable(&anomaly.text);
        assert!(anomaly.count > 0 && !anomaly.witness.is_empty(), "{anomaly:?}");
        assert!(anomaly.witness.iter().all(|index| *index < history.len()), "{anomaly:?}");
    }
}
