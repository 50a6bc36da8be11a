//! Reads JSON lines.

use super::event::{Event, ReadError};
use crate::value::Value;
use serde_json::Value as Json;

const HELP: &str = "write one JSON object on each line; `jq -c .` joins lines, `jq -c '.[]'` \
                    splits an array";

pub(super) fn events(text: &str) -> Result<Vec<Event>, ReadError> {
    let mut events = Vec::new();
    for (line, text) in (1..).zip(text.lines()) {
        // Files that were concatenated may each start with a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        if text.trim().is_empty() {
            continue;
        }
        let json: Json = serde_json::from_str(text).map_err(|error| {
            let cause = error.to_string().replace(" at line 1 column ", " at column ");
            ReadError::new(line, format!("invalid JSON: {cause}"), HELP)
        })?;
        if !json.is_object() {
            return Err(ReadError::new(line, "the line is not a JSON object", HELP));
        }
        events.extend(Event::new(line, |name| json.get(name).map(Value::from_json))?);
    }
    Ok(events)
}
