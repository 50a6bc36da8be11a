//! Reads the lines of a Jepsen log that end in `PROCESS :TYPE :F VALUE [ERROR]`, and skips the rest.

use super::edn::Parser;
use super::event::{Event, ReadError, Type};
use crate::value::Value;

pub(super) fn events(text: &str) -> Result<Vec<Event>, ReadError> {
    let mut events = Vec::new();
    for (line, text) in (1..).zip(text.lines()) {
        let Some((process, r#type, f, rest)) = split(text) else { continue };
        let mut parser = Parser::new(rest, line);
        let value = parser.value(0).map_err(|error| ReadError {
            help: "end the line with the operation's value in EDN, and check that it is complete",
            ..error
        })?;
        events.push(Event {
            line,
            process: Value::Int(process),
            r#type,
            f: f.to_owned(),
            key: Value::Null,
            value: Some(value),
            error: parser.rest().trim().to_owned(),
            time: None,
        });
    }
    Ok(events)
}

/// The process, the type, the function and the rest of a line that is an event.
fn split(mut rest: &str) -> Option<(i64, Type, &str, &str)> {
    let (mut process, mut r#type) = ("", "");
    while !rest.is_empty() {
        let (word, after) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        rest = after.trim_start();
        if let Some(r#type) = r#type.strip_prefix(':').and_then(Type::named) {
            // Only the first type counts: the value of a nemesis may quote an operation.
            return Some((process.parse().ok()?, r#type, word.strip_prefix(':')?, rest));
        }
        (process, r#type) = (r#type, word);
    }
    None
}
