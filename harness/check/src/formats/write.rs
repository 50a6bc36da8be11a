//! Writes a history as JSON lines.

use crate::history::{Operation, Outcome};
use crate::order::Order;
use crate::value::Value;
use serde::{Serialize, Serializer};

/// A value in the form of [`Value::to_json`], without a copy.
struct Json<'a>(&'a Value);

impl Json<'_> {
    fn is_null(&self) -> bool {
        self.0.is_null()
    }
}

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Null => out.serialize_unit(),
            Value::Bool(truth) => out.serialize_bool(*truth),
            Value::Int(integer) => out.serialize_i64(*integer),
            Value::Text(text) => out.serialize_str(text),
            Value::List(items) => out.collect_seq(items.iter().map(Json)),
        }
    }
}

#[derive(Serialize)]
struct Line<'a> {
    process: u64,
    r#type: &'a str,
    f: &'a str,
    #[serde(skip_serializing_if = "Json::is_null")]
    key: Json<'a>,
    value: Json<'a>,
    #[serde(skip_serializing_if = "str::is_empty")]
    error: &'a str,
    time: u64,
}

/// The history as a file: one JSON object for each invocation and each completion, by time.
pub fn write_json_lines(history: &[Operation]) -> String {
    let order = Order::new(history);
    let mut events: Vec<_> = (0..history.len())
        .flat_map(|at| [(order.invoked(at), at, true), (order.completed(at), at, false)])
        .collect();
    events.sort_unstable();
    let mut text = String::new();
    for (_, index, is_invocation) in events {
        let Operation { client, call, invoked_ns, completed_ns, outcome } = &history[index];
        let (r#type, value, error) = match outcome {
            _ if is_invocation => ("invoke", &call.value, ""),
            Outcome::Ok(result) => ("ok", result, ""),
            Outcome::Fail(error) => ("fail", &call.value, error.as_str()),
            Outcome::Unknown(error) => ("unknown", &call.value, error.as_str()),
        };
        let time = if is_invocation { *invoked_ns } else { *completed_ns.max(invoked_ns) };
        let key = Json(&call.key);
        let value = Json(value);
        let line = Line { process: *client, r#type, f: &call.f, key, value, error, time };
        text += &serde_json::to_string(&line).expect("all keys are strings");
        text.push('\n');
    }
    text
}
