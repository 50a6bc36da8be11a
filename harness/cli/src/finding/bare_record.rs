//! Strips the record of a run that has read what its archive leaves out.
//!
//! Any text or number in such a record may be a customer's, and records keep gaining fields. So no
//! list of fields is removed here. Everything is, unless the violation would be lost with it.

use aftermath_judge::signature::Signature;
use aftermath_record::record::Record;
use serde::Deserialize;
use serde_json::{Map, Value};

/// A record with the same violation, seed and trace hash, and nothing else that it can do without.
pub fn bare_record(record: &Record) -> Record {
    let mut record = record.clone();
    // The signature would keep this line of a program's log.
    if let Some(history) = &mut record.history {
        history.last_error = None;
    }
    let violation = Signature::of(&record);
    let has_violation =
        |json: &Value| Record::deserialize(json).is_ok_and(|it| Signature::of(&it) == violation);
    let mut json = serde_json::to_value(&record).expect("a record is plain data");
    strip(&mut json, "", &has_violation);
    let mut bare = Record::deserialize(&json).expect("each step has left a record");
    bare.format_version = record.format_version;
    bare.run = record.run;
    bare.trace_hash = record.trace_hash;
    bare
}

/// Removes all that it can from the part of `json` at a JSON pointer, while `is_enough` stays true.
fn strip(json: &mut Value, pointer: &str, is_enough: &dyn Fn(&Value) -> bool) {
    let try_out = |json: &mut Value, smaller: Value| {
        let before = std::mem::replace(part(json, pointer), smaller);
        let is_kept = is_enough(json);
        if !is_kept {
            *part(json, pointer) = before;
        }
        is_kept
    };
    match part(json, pointer).clone() {
        Value::Null | Value::Bool(_) => {}
        Value::Number(_) => _ = try_out(json, 0.into()) || try_out(json, 1.into()),
        Value::String(_) => _ = try_out(json, "".into()),
        Value::Array(mut items) => {
            // Whole stretches go first, so that a long list takes few attempts.
            let mut stretch = items.len();
            while stretch > 0 {
                let mut start = 0;
                while start < items.len() {
                    let mut fewer = items.clone();
                    fewer.drain(start..items.len().min(start + stretch));
                    if try_out(json, Value::Array(fewer.clone())) {
                        items = fewer;
                    } else {
                        start += stretch;
                    }
                }
                stretch /= 2;
            }
            for index in 0..items.len() {
                strip(json, &format!("{pointer}/{index}"), is_enough);
            }
        }
        Value::Object(_) if try_out(json, Map::new().into()) => {}
        Value::Object(fields) => {
            for name in fields.keys() {
                let mut fewer = part(json, pointer).clone();
                fewer.as_object_mut().expect("it is still an object").remove(name);
                if !try_out(json, fewer) {
                    let escaped = name.replace('~', "~0").replace('/', "~1");
                    strip(json, &format!("{pointer}/{escaped}"), is_enough);
                }
            }
        }
    }
}

fn part<'a>(json: &'a mut Value, pointer: &str) -> &'a mut Value {
    json.pointer_mut(pointer).expect("the pointer was made from this value")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_what_is_needed_stays() {
        let rows = json!([{ "kind": "late" }, { "kind": "lost", "a/b": "ann", "sum": 57 }, 7]);
        let mut record = json!({ "reason": "ann has lost 57", "rows": rows });
        let is_enough = |json: &Value| {
            let mut rows = json["rows"].as_array().into_iter().flatten();
            rows.any(|it| {
                it["kind"] == "lost" && it["a/b"].is_string() && it["sum"].as_u64() > Some(0)
            })
        };
        strip(&mut record, "", &is_enough);
        assert_eq!(record, json!({ "rows": [{ "kind": "lost", "a/b": "", "sum": 1 }] }));
    }
}
