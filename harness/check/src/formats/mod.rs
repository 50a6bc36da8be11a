//! History files: our JSON lines, Jepsen's EDN and Jepsen's log lines.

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

use crate::model::Model;

#[derive(PartialEq)]
enum Format {
    Json,
    Edn,
    Log,
}

/// Reads a history of `model`. The format is recognised by the start of the text.
pub fn read_history(text: &str, model: Model) -> Result<HistoryFile, ReadError> {
    let text = text.trim_start_matches('\u{feff}');
    if text.trim().contains('\r') && !text.trim().contains('\n') {
        let help = "save the file with LF or CRLF line endings";
        return Err(ReadError::new(1, "the lines end with CR alone", help));
    }
    let format = format_of(text);
    let mut events = match format {
        Format::Json => json::events(text)?,
        Format::Edn => edn::events(text)?,
        Format::Log => log::events(text)?,
    };
    if format == Format::Log && events.is_empty() && !text.trim().is_empty() {
        let help = "write JSON lines, Jepsen's EDN, or log lines like `0 :invoke :read nil`";
        return Err(ReadError::new(1, "the file has no events in a known format", help));
    }
    if format == Format::Edn {
        // Jepsen defines the order by position, and leaves out values that are nil.
        for event in &mut events {
            event.time = None;
            event.value.get_or_insert_default();
        }
    }
    let mut file = pairing::pair(events)?;
    jepsen::split_tuples(&mut file)?;
    jepsen::rename_finals(model, &mut file.operations);
    if model == Model::Counter && format != Format::Json {
        jepsen::mark_last_reads(&mut file.operations);
    }
    Ok(file)
}

fn format_of(text: &str) -> Format {
    let mut start = text.chars().filter(|c| !c.is_whitespace());
    match [start.next(), start.next(), start.next()].map(Option::unwrap_or_default) {
        ['{', '"', _] | ['[', '{', '"'] => Format::Json,
        ['{' | ';' | '#', ..] | ['[' | '(', '{' | ';' | '#' | '[' | ']' | ')', _] => Format::Edn,
        _ => Format::Log,
    }
}
