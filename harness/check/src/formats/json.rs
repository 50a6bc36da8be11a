//! Reads JSON lines, or one JSON array of the same objects.

use super::event::{DEEPEST, Event, ReadError};
use super::pairing::Pairing;
use crate::json::{JsonError, json_fields};
use serde::de::IgnoredAny;

/// The longest event. The parser copies a string before its size can be counted.
const LINE_MAX_MIB: usize = 128;

const HELP: &str =
    "write one JSON object on each line, or one array of them; `jq -c .` joins lines";

pub(super) fn read_lines(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    for (line, text) in (1..).zip(text.lines()) {
        // Files that were concatenated may each start with a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        if !text.trim().is_empty() {
            read_event(line, text, pairing)?;
        }
    }
    Ok(())
}

pub(super) fn read_array(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    let lines = |text: &str| text.bytes().filter(|byte| *byte == b'\n').count();
    let mut rest = text;
    let mut line = 1;
    let mut expected = '[';
    loop {
        let next = rest.trim_start();
        line += lines(&rest[..rest.len() - next.len()]);
        let Some(item) = next.strip_prefix(expected) else {
            let message = match next.strip_prefix(']') {
                Some(end) if end.trim().is_empty() => return Ok(()),
                Some(_) => "invalid JSON: text follows the array",
                None if next.is_empty() => "invalid JSON: the array is never closed",
                None => "invalid JSON: expected `,` or `]`",
            };
            return Err(ReadError::new(line, message, HELP));
        };
        let mut values = serde_json::Deserializer::from_str(item).into_iter::<IgnoredAny>();
        if let Some(Err(error)) = values.next() {
            let cause = error.to_string();
            let message =
                format!("invalid JSON: {}", cause.split(" at line ").next().unwrap_or(""));
            return Err(ReadError::new(line + error.line().max(1) - 1, message, HELP));
        }
        let (event, after) = item.split_at(values.byte_offset());
        read_event(line + lines(event) - lines(event.trim_start()), event, pairing)?;
        rest = after;
        line += lines(event);
        expected = ',';
    }
}

fn read_event(line: usize, text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    if text.len() > LINE_MAX_MIB << 20 {
        let message = format!("the line is longer than {LINE_MAX_MIB} MiB");
        return Err(ReadError::new(line, message, HELP));
    }
    let allowance = pairing.allowance();
    let fields = json_fields(text.as_bytes(), Event::FIELDS, DEEPEST, allowance.left());
    let mut fields = fields.map_err(|error| match error {
        JsonError::Syntax(cause) => ReadError::new(line, format!("invalid JSON: {cause}"), HELP),
        JsonError::NoObject => ReadError::new(line, "the event is not a JSON object", HELP),
        JsonError::TooDeep => ReadError::too_deep(line),
        JsonError::TooLarge => ReadError::too_large(line, allowance.exhausted()),
    })?;
    pairing.push(Event::new(line, |name| {
        fields[Event::FIELDS.iter().position(|field| *field == name)?].take()
    })?)
}
