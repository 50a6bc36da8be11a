//! An invocation or a completion, as every format has them.

use crate::memory::Exhausted;
use crate::transaction::is_transaction;
use crate::value::Value;
use std::fmt;

/// The deepest nesting of a value. It keeps recursion within the stack.
pub(super) const DEEPEST: usize = 100;

/// Why a history file cannot be read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReadError {
    /// The line, counted from 1.
    pub line: usize,
    /// What is wrong.
    pub message: String,
    /// What to do about it.
    pub help: &'static str,
}

impl ReadError {
    pub(super) fn new(line: usize, message: impl Into<String>, help: &'static str) -> ReadError {
        ReadError { line, message: message.into(), help }
    }

    pub(super) fn too_deep(line: usize) -> ReadError {
        let message = format!("values are nested more than {DEEPEST} deep");
        ReadError::new(line, message, "flatten or remove the value")
    }

    pub(super) fn too_large(line: usize, Exhausted { limit }: Exhausted) -> ReadError {
        let message = format!("the history needs more than {} MiB of memory", limit >> 20);
        ReadError::new(line, message, "check its keys in separate files, or raise `--memory`")
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "line {}: {}; {}", self.line, self.message, self.help)
    }
}

impl std::error::Error for ReadError {}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Type {
    Invoke,
    Ok,
    Fail,
    Unknown,
}

impl Type {
    pub fn named(name: &str) -> Option<Type> {
        match name {
            "invoke" => Some(Type::Invoke),
            "ok" => Some(Type::Ok),
            "fail" => Some(Type::Fail),
            "unknown" | "info" => Some(Type::Unknown),
            _ => None,
        }
    }
}

pub(super) struct Event {
    pub line: usize,
    pub process: Value,
    pub r#type: Type,
    pub f: String,
    pub key: Value,
    /// `None` if the field is missing.
    pub value: Option<Value>,
    pub error: String,
    pub time: Option<u64>,
    /// Whether Jepsen has marked it as one of the last reads.
    pub is_final: bool,
}

impl Event {
    /// The fields that [`Event::new`] looks up.
    pub const FIELDS: [&str; 8] =
        ["process", "type", "f", "key", "value", "error", "time", "final?"];

    /// The event whose fields `field` looks up; `None` if it is one of Jepsen's nemesis.
    pub fn new(
        line: usize,
        mut field: impl FnMut(&str) -> Option<Value>,
    ) -> Result<Option<Event>, ReadError> {
        let value = field("value");
        let mut required = |name: &str| {
            // Elle needs no function.
            let is_implied = name == "f" && value.as_ref().is_some_and(is_transaction);
            let found = field(name).filter(|value| !value.is_null());
            found.or_else(|| is_implied.then(|| "txn".into())).ok_or_else(|| {
                let help = "give every event the fields `process`, `type` and `f`";
                ReadError::new(line, format!("the field `{name}` is missing"), help)
            })
        };
        let invalid = |name: &str, value: &Value, help| {
            ReadError::new(line, format!("the field `{name}` is {value}"), help)
        };
        let process = required("process")?;
        if matches!(process.as_text(), Some("nemesis" | ":nemesis")) {
            return Ok(None);
        }
        let r#type = required("type")?;
        let r#type = r#type
            .as_text()
            .and_then(Type::named)
            .ok_or_else(|| invalid("type", &r#type, "write invoke, ok, fail or unknown"))?;
        let f = match required("f")? {
            Value::Text(f) => f,
            other => return Err(invalid("f", &other, "write the name of a function")),
        };
        let time = match field("time").unwrap_or_default() {
            Value::Null => None,
            // Jepsen writes -1 for no time.
            Value::Int(time) if time >= -1 => u64::try_from(time).ok(),
            other => return Err(invalid("time", &other, "write whole nanoseconds, from 0 on")),
        };
        let error = match field("error").unwrap_or_default() {
            Value::Null => String::new(),
            Value::Text(text) => text,
            other => other.to_string(),
        };
        let key = field("key").unwrap_or_default();
        let is_final = field("final?") == Some(true.into());
        Ok(Some(Event { line, process, r#type, f, key, value, error, time, is_final }))
    }
}
