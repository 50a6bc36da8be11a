//! History files: JSON lines or an array, Jepsen's EDN and Jepsen's log lines.

mod edn;
mod event;
mod jepsen;
mod json;
mod log;
mod pairing;
mod write;

pub use event::ReadError;
pub use pairing::HistoryFile;
pub use write::write_json_lines;

use crate::data_types::{DataType, Model};
use pairing::Pairing;

#[derive(PartialEq)]
enum Format {
    Json,
    JsonArray,
    Edn,
    Log,
}

/// Reads a history of `model`. The format is recognised by the start of the text. A transaction
/// that succeeded keeps only its result, which has all its accesses.
pub fn read_history(text: &str, model: Model) -> Result<HistoryFile, ReadError> {
    read_history_within(text, model, u64::MAX)
}

/// Like [`read_history`], but rejects a history that takes more than `memory_bytes`: 512 for each
/// operation, and [`Value::memory_bytes`](crate::Value::memory_bytes) for its values.
pub fn read_history_within(
    text: &str,
    model: Model,
    memory_bytes: u64,
) -> Result<HistoryFile, ReadError> {
    let text = text.trim_start_matches('\u{feff}');
    if text.trim().contains('\r') && !text.trim().contains('\n') {
        let help = "save the file with LF or CRLF line endings";
        return Err(ReadError::new(1, "the lines end with CR alone", help));
    }
    let format = format_of(text);
    // EDN may start with a tag, but no tag has a space after its `#`.
    if text.trim_start().starts_with("# ") {
        refuse_preamble(text)?;
    }
    let mut pairing = Pairing::new(model, memory_bytes);
    match format {
        Format::Json => json::read_lines(text, &mut pairing)?,
        Format::JsonArray => json::read_array(text, &mut pairing)?,
        Format::Edn => edn::read(text, &mut pairing)?,
        Format::Log => log::read(text, &mut pairing)?,
    }
    let mut file = pairing.finish()?;
    if format == Format::Log && file.operations.is_empty() && !text.trim().is_empty() {
        refuse_preamble(text)?;
        let help = "write JSON lines, Jepsen's EDN, or log lines like `0 :invoke :read nil`";
        return Err(ReadError::new(1, "the file has no events in a known format", help));
    }
    jepsen::rename(model, &mut file.operations);
    jepsen::split_tuples(model, &mut file)?;
    let conventions = &DataType::of(model).jepsen;
    if conventions.repeats_updates && matches!(format, Format::Edn | Format::Log) {
        jepsen::compare_values(model, &file)?;
    }
    if conventions.ends_with_reads && format != Format::Json {
        jepsen::mark_last_reads(&mut file.operations);
    }
    Ok(file)
}

/// Refuses a text whose events begin after its first line, as below a comment or a Markdown fence.
fn refuse_preamble(text: &str) -> Result<(), ReadError> {
    let is_event = |line: &str| {
        let line = line.trim_start().trim_start_matches('[');
        line.starts_with("{\"") || line.starts_with("{:")
    };
    let Some(above) = text.lines().position(is_event) else { return Ok(()) };
    let message = format!("this is no event, and the events begin in line {}", above + 1);
    Err(ReadError::new(1, message, "delete the lines around the events, such as comments"))
}

fn format_of(text: &str) -> Format {
    let mut start = text.chars().filter(|c| !c.is_whitespace());
    match [start.next(), start.next(), start.next()].map(Option::unwrap_or_default) {
        ['{', '"', _] => Format::Json,
        ['[', '{', '"'] => Format::JsonArray,
        ['{' | ';' | '#', ..] | ['[' | '(', '{' | ';' | '#' | '[' | ']' | ')', _] => Format::Edn,
        _ => Format::Log,
    }
}
