//! The arguments and results of operations.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use std::borrow::Cow;
use std::fmt;

/// An argument or a result.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub enum Value {
    /// No value: JSON's `null`, EDN's `nil`.
    #[default]
    Null,
    /// A truth value.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A string.
    Text(String),
    /// A sequence.
    List(Vec<Value>),
}

/// Marks a number that the JSON parser had to round, so that equal ones need not have been equal.
const ROUNDED: char = '≈';
/// The most items of a list that are displayed.
const SHOWN_ITEMS: usize = 6;
/// The most items that are displayed of a value with all its levels.
const SHOWN_IN_ALL: usize = 50;
/// The most characters of a string that are displayed.
const SHOWN_CHARS: usize = 48;

impl Value {
    /// Converts JSON. `17.0` is the integer 17, any other number that is no `i64` becomes its text,
    /// and an object becomes the sorted list of its `[key, value]` pairs.
    pub fn from_json(json: &Json) -> Value {
        match json {
            Json::Null => Value::Null,
            Json::Bool(truth) => Value::Bool(*truth),
            Json::Number(number) => Value::from_number(number),
            Json::String(text) => Value::Text(text.clone()),
            Json::Array(items) => items.iter().map(Value::from_json).collect(),
            Json::Object(fields) => Value::from_pairs(
                fields.iter().map(|(name, value)| (name.as_str().into(), Value::from_json(value))),
            ),
        }
    }

    pub(crate) fn from_number(number: &serde_json::Number) -> Value {
        const EXACT: f64 = (1u64 << f64::MANTISSA_DIGITS) as f64;
        match (number.as_i64(), number.as_f64().filter(|_| number.is_f64())) {
            (Some(integer), _) => Value::Int(integer),
            (_, Some(float)) if float.abs() >= EXACT => Value::Text(format!("{ROUNDED}{number}")),
            (_, Some(float)) if float.fract() == 0.0 => Value::Int(float as i64),
            _ => Value::Text(number.to_string()),
        }
    }

    /// The value of a map: its `[key, value]` pairs, sorted.
    pub(crate) fn from_pairs(pairs: impl Iterator<Item = (Value, Value)>) -> Value {
        let mut pairs: Vec<_> = pairs.map(|(key, value)| Value::List(vec![key, value])).collect();
        pairs.sort_unstable();
        pairs.shrink_to_fit();
        Value::List(pairs)
    }

    /// Whether a number in the value lost digits when it was parsed.
    pub(crate) fn is_rounded(&self) -> bool {
        match self {
            Value::Text(text) => text.starts_with(ROUNDED),
            Value::List(items) => items.iter().any(Value::is_rounded),
            _ => false,
        }
    }

    /// Converts to JSON.
    pub fn to_json(&self) -> Json {
        match self {
            Value::Null => Json::Null,
            Value::Bool(truth) => Json::from(*truth),
            Value::Int(integer) => Json::from(*integer),
            Value::Text(text) => Json::from(text.as_str()),
            Value::List(items) => items.iter().map(Value::to_json).collect(),
        }
    }

    /// Whether this is [`Value::Null`].
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    /// The truth value, if this is one.
    pub fn as_bool(&self) -> Option<bool> {
        if let Value::Bool(truth) = self { Some(*truth) } else { None }
    }

    /// The integer, if this is one.
    pub fn as_int(&self) -> Option<i64> {
        if let Value::Int(integer) = self { Some(*integer) } else { None }
    }

    /// The string, if this is one.
    pub fn as_text(&self) -> Option<&str> {
        if let Value::Text(text) = self { Some(text) } else { None }
    }

    /// The items, if this is a list.
    pub fn as_list(&self) -> Option<&[Value]> {
        if let Value::List(items) = self { Some(items) } else { None }
    }

    /// The items of a result that must be a collection. Null has none, because Go writes an empty
    /// slice or map as null.
    pub(crate) fn as_collection(&self) -> Option<&[Value]> {
        if self.is_null() { Some(&[]) } else { self.as_list() }
    }
}

/// Like JSON, but long lists and strings are shortened, and control characters are escaped.
impl fmt::Display for Value {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        show(self, &mut { SHOWN_IN_ALL }, out)
    }
}

fn show(value: &Value, items_left: &mut usize, out: &mut fmt::Formatter) -> fmt::Result {
    match value {
        Value::Null => out.write_str("null"),
        Value::Bool(truth) => write!(out, "{truth}"),
        Value::Int(integer) => write!(out, "{integer}"),
        Value::Text(text) => write!(out, "{:?}", shortened(text)),
        Value::List(items) => {
            out.write_str("[")?;
            for (position, item) in items.iter().enumerate() {
                out.write_str(if position == 0 { "" } else { ", " })?;
                if position == SHOWN_ITEMS || *items_left == 0 {
                    write!(out, "… {} values", items.len())?;
                    break;
                }
                *items_left -= 1;
                show(item, items_left, out)?;
            }
            out.write_str("]")
        }
    }
}

/// A text without its middle, if it is long.
pub(crate) fn shortened(text: &str) -> Cow<'_, str> {
    let length = text.chars().count();
    if length <= SHOWN_CHARS {
        return text.into();
    }
    let head = text.chars().take(SHOWN_CHARS / 3);
    let tail = text.chars().skip(length - SHOWN_CHARS * 2 / 3);
    head.chain(['…']).chain(tail).collect()
}

impl From<()> for Value {
    fn from((): ()) -> Value {
        Value::Null
    }
}

impl From<bool> for Value {
    fn from(truth: bool) -> Value {
        Value::Bool(truth)
    }
}

impl From<i64> for Value {
    fn from(integer: i64) -> Value {
        Value::Int(integer)
    }
}

impl From<i32> for Value {
    fn from(integer: i32) -> Value {
        Value::Int(integer.into())
    }
}

impl From<u32> for Value {
    fn from(integer: u32) -> Value {
        Value::Int(integer.into())
    }
}

/// A number above `i64::MAX` becomes its text, as in [`Value::from_json`].
impl From<u64> for Value {
    fn from(integer: u64) -> Value {
        Value::from_number(&integer.into())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Text(text.to_owned())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Value {
        Value::Text(text)
    }
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(option: Option<T>) -> Value {
        option.map_or(Value::Null, Into::into)
    }
}

impl<T: Into<Value>> From<Vec<T>> for Value {
    fn from(items: Vec<T>) -> Value {
        items.into_iter().collect()
    }
}

impl<T: Into<Value>> FromIterator<T> for Value {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Value {
        Value::List(items.into_iter().map(Into::into).collect())
    }
}
