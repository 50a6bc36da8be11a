//! Avro's JSON encoding wraps the value of a union, and so of every nullable field, in the name of its
//! type: 10 becomes `{"long": 10}`. Such a cell is read as it is, and messages point to the path that
//! leads into it.

use crate::json::Object;
use crate::meaning;
use serde_json::Value;

/// The cause, as messages give it.
pub const CAUSE: &str = "Avro's JSON wraps a nullable field in the name of its type";

/// The types that a union calls by a fixed name. Records and enums have names of their own.
const TYPES: [&str; 9] =
    ["boolean", "int", "long", "float", "double", "bytes", "string", "array", "map"];

/// The only key of a JSON object, and the spelling of its value.
fn only_entry(cell: &str) -> Option<(String, String)> {
    let mut object = Object::default();
    object.parse(cell).ok()?;
    let key = object.keys().next().filter(|_| object.len() == 1)?;
    let value = object.cell(key).ok()??;
    Some((key.to_string(), meaning::value(&value).ok()?.into_owned()))
}

/// The type in which a cell is wrapped, if that is one of Avro's own.
pub fn builtin_wrapper(cell: &str) -> Option<String> {
    only_entry(cell).map(|(name, _)| name).filter(|name| TYPES.contains(&name.as_str()))
}

/// The type in which `cell` is wrapped, while its counterpart `plain` is not.
pub fn wrapper(cell: &str, plain: &str) -> Option<String> {
    let (name, inner) = only_entry(cell)?;
    let is_builtin = TYPES.contains(&name.as_str()) && !plain.is_empty() && !plain.starts_with('{');
    (is_builtin || inner == plain).then_some(name)
}

/// Whether two JSON values differ only in that `cell` has wrapped fields.
pub fn has_wrapped_fields(cell: &str, plain: &str) -> bool {
    let Ok(cell) = serde_json::from_str::<Value>(cell) else { return false };
    let Ok(plain) = serde_json::from_str::<Value>(plain) else { return false };
    cell != plain && unwrapped(cell) == plain
}

fn unwrapped(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(unwrapped).collect(),
        Value::Object(mut fields) => {
            let is_single = fields.len() == 1;
            match TYPES.iter().filter(|_| is_single).find_map(|name| fields.remove(*name)) {
                Some(inner) => unwrapped(inner),
                None => fields.into_iter().map(|(key, field)| (key, unwrapped(field))).collect(),
            }
        }
        other => other,
    }
}
