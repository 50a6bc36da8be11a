//! JSON that keeps its numbers as they are written, since parsing them would lose digits.

use super::meaning;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The keys of an object, with their values as text.
pub type Object<'t> = BTreeMap<String, &'t RawValue>;

/// A path leads through a text that is no JSON object.
pub struct NoObject;

/// The value of a key or of a dotted path, as CSV would have it; `None` if there is none.
pub fn cell(object: &Object, path: &str) -> Result<Option<String>, NoObject> {
    if let Some(value) = object.get(path) {
        let is_nested = value.get().starts_with(['{', '[']);
        let spelled = is_nested.then(|| meaning::value(value.get()).ok()).flatten();
        return Ok(Some(spelled.map_or_else(|| text(value), Cow::into_owned)));
    }
    let inner = splits(path).find_map(|(key, rest)| Some((text(object.get(key)?), rest)));
    inner.map_or(Ok(None), |(text, rest)| within(&text, rest))
}

/// The value at a path within the text of a JSON object. An empty text and null have none.
pub fn within(text: &str, path: &str) -> Result<Option<String>, NoObject> {
    match text {
        "" | "null" => Ok(None),
        _ => cell(&serde_json::from_str(text).map_err(|_| NoObject)?, path),
    }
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
