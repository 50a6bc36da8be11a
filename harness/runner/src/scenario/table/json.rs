//! JSON that keeps its numbers as they are written, since parsing them would lose digits.

use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The keys of an object, with their values as text.
pub type Object<'t> = BTreeMap<String, &'t RawValue>;

/// The value of a key or of a dotted path, as CSV would have it; `None` if there is none.
pub fn cell(object: &Object, path: &str) -> Option<String> {
    if let Some(value) = object.get(path) {
        return Some(text(value));
    }
    splits(path).find_map(|(key, rest)| within(&text(object.get(key)?), rest))
}

/// The value at a path within a text that may be a JSON object.
pub fn within(text: &str, path: &str) -> Option<String> {
    cell(&serde_json::from_str(text).ok()?, path)
}

/// Each way to cut a path at one of its dots, since a key can contain dots too.
pub fn splits(path: &str) -> impl Iterator<Item = (&str, &str)> {
    path.rmatch_indices('.').map(|(at, _)| (&path[..at], &path[at + 1..]))
}

fn text(value: &RawValue) -> String {
    match value.get() {
        "null" => String::new(),
        quoted if quoted.starts_with('"') => match serde_json::from_str::<String>(quoted) {
            Ok(text) => text.trim().to_string(),
            // Half of a surrogate pair.
            Err(_) => quoted.to_string(),
        },
        written => written.to_string(),
    }
}
