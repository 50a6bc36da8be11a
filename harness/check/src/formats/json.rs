//! Reads JSON lines.

use super::event::{DEEPEST, Event, ReadError};
use super::pairing::Pairing;
use crate::json::{JsonError, json_fields};

/// The longest line. The parser copies a string before its size can be counted.
const LINE_MAX_MIB: usize = 128;

const HELP: &str = "write one JSON object on each line; `jq -c .` joins lines, `jq -c '.[]'` \
                    splits an array";

pub(super) fn read(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    for (line, text) in (1..).zip(text.lines()) {
        // Files that were concatenated may each start with a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        if text.trim().is_empty() {
            continue;
        }
        if text.len() > LINE_MAX_MIB << 20 {
            let message = format!("the line is longer than {LINE_MAX_MIB} MiB");
            return Err(ReadError::new(line, message, HELP));
        }
        let allowance = pairing.allowance();
        let fields = json_fields(text.as_bytes(), Event::FIELDS, DEEPEST, allowance.left());
        let mut fields = fields.map_err(|error| match error {
            JsonError::Syntax(cause) => {
                ReadError::new(line, format!("invalid JSON: {cause}"), HELP)
            }
            JsonError::NoObject => ReadError::new(line, "the line is not a JSON object", HELP),
            JsonError::TooDeep => ReadError::too_deep(line),
            JsonError::TooLarge => ReadError::too_large(line, allowance.exhausted()),
        })?;
        let event = Event::new(line, |name| {
            fields[Event::FIELDS.iter().position(|field| *field == name)?].take()
        })?;
        if let Some(event) = event {
            pairing.push(event)?;
        }
    }
    Ok(())
}
