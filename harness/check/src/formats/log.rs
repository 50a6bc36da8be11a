//! Reads the lines of a Jepsen log that end in `PROCESS :TYPE :F VALUE [ERROR]`, and skips the rest.

use super::edn::Parser;
use super::event::{Event, ReadError, Type};
use super::pairing::Pairing;
use crate::value::Value;

const HELP: &str = "end the line with the operation's value in EDN, and check that it is complete";

pub(super) fn read(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    for (line, text) in (1..).zip(text.lines()) {
        let Some((process, r#type, f, rest)) = split(text) else { continue };
        let mut parser = Parser::new(rest, line, pairing.allowance(), HELP);
        let value = parser.value(0)?;
        pairing.push(Event {
            line,
            process: Value::Int(process),
            r#type,
            f: parser.copy(f)?,
            key: Value::Null,
            value: Some(value),
            error: parser.copy(parser.rest().trim())?,
            time: None,
        })?;
    }
    Ok(())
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
