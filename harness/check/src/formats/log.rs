//! Reads the lines of a Jepsen log that end in `PROCESS :TYPE :F VALUE [ERROR]`, and counts the rest.

use super::edn::Parser;
use super::event::{Event, ReadError, Type};
use super::pairing::Pairing;
use crate::value::Value;
use std::collections::BTreeSet;

const HELP: &str = "end the line with the operation's value in EDN, and check that it is complete";

pub(super) fn read(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    // Other text may quote an operation. A name is a process if it has the place of one, or if it both
    // invokes and completes.
    let named = text.lines().filter_map(split).filter(|it| it.process.parse::<i64>().is_err());
    let ends = BTreeSet::from_iter(named.map(|it| (it.process, it.r#type == Type::Invoke)));
    for (line, text) in (1..).zip(text.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        let Some(Words { before, process, r#type, f, rest }) = split(text) else {
            pairing.skip(line);
            continue;
        };
        let name = process.trim_start_matches(':').trim_matches('"');
        let number = process.parse().ok();
        let f = f.strip_prefix(':').unwrap_or(f);
        let is_name =
            name != "type" && name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        let is_placed = before.is_empty() || before.ends_with(['-', ':', ']']);
        let is_paired = [true, false].iter().all(|is_invoke| ends.contains(&(process, *is_invoke)));
        let is_event = is_name && !name.is_empty() && (is_placed || is_paired);
        if name == "nemesis" {
            pairing.push(None)?;
        } else if number.is_none() && !is_event {
            pairing.skip(line);
        } else {
            let mut parser = Parser::new(rest, line, pairing.allowance(), HELP);
            let value = parser.value(0)?;
            pairing.push(Some(Event {
                line,
                process: number.map_or_else(|| name.into(), Value::Int),
                r#type,
                f: parser.copy(f)?,
                key: Value::Null,
                value: Some(value),
                error: parser.copy(parser.rest().trim())?,
                time: None,
                is_final: false,
            }))?;
        }
    }
    Ok(())
}

/// The parts of a line that may be an event.
struct Words<'a> {
    /// The word before the process.
    before: &'a str,
    process: &'a str,
    r#type: Type,
    f: &'a str,
    rest: &'a str,
}

fn split(mut rest: &str) -> Option<Words<'_>> {
    let mut before = "";
    let mut process = "";
    let mut r#type = "";
    while !rest.is_empty() {
        let (word, after) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        rest = after.trim_start();
        if let Some(r#type) = r#type.strip_prefix(':').and_then(Type::named) {
            // Only the first type counts: the value of a nemesis may quote an operation.
            return Some(Words { before, process, r#type, f: word, rest });
        }
        before = process;
        process = r#type;
        r#type = word;
    }
    None
}
