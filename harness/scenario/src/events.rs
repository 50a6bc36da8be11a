//! The keys of `[input]` that name a file of recorded events and its columns.

use crate::config::{Columns, InputConfig};
use crate::sections::Input;
use crate::settings::Settings;
use aftermath_input::event_files::{COLUMNS, EventFiles, Failure};
use aftermath_record::words::plural;
use aftermath_tables::diagnostic::Problem;
use std::path::Path;

/// Reads the events that `[input]` names.
pub fn read(
    settings: &Settings,
    said: &Input,
    files: &EventFiles,
    folder: &Path,
) -> Option<InputConfig> {
    let file = said.recorded.as_ref()?;
    let columns = Columns {
        key: said.key.clone().unwrap_or_default(),
        value: said.value.clone(),
        time: said.time.clone(),
        malformed: said.malformed,
        all: said.columns.clone().unwrap_or_default(),
    };
    let elsewhere = &|list| settings.errors.elsewhere(list);
    let (at, wrong) = match files.get((folder.join(file), said.take, columns), elsewhere) {
        Ok(events) => {
            let rows = events.list.len() as u64;
            if said.take.is_some_and(|take| take > rows) {
                let wrong =
                    Problem::new(format!("the recorded stream has only {}", plural(rows, "row")));
                settings.error("input.take", wrong);
            }
            return Some(InputConfig::Events(events));
        }
        Err(Failure::Column(key, wrong)) if settings.get(&format!("input.{key}")).is_some() => {
            (key, wrong)
        }
        Err(Failure::Column(_, wrong)) => ("recorded", wrong),
        Err(Failure::File(why)) => {
            let wrong = Problem::new(format!("cannot read `{file}`: {why}"));
            ("recorded", wrong.help("a path is relative to the scenario's directory"))
        }
        Err(Failure::Rows { number, can_skip }) => {
            let problems = if number == 1 { "an error" } else { "errors" };
            let wrong = Problem::new(format!("the recorded stream `{file}` has {problems}"));
            let help = "correct them, or skip malformed rows: malformed = \"skip\"";
            ("recorded", if can_skip { wrong.help(help) } else { wrong })
        }
    };
    settings.error(&format!("input.{at}"), wrong);
    None
}

/// Refuses keys that are about events where the input has none: `kind` is its key, `reads` what
/// the pipeline reads. A case that sets another input need not unset them.
pub fn refuse_keys(settings: &Settings, kind: &str, reads: &str) {
    for key in COLUMNS.into_iter().chain(["columns", "malformed"]) {
        let path = format!("input.{key}");
        let is_meant = settings.is_set(&path) || !settings.is_set(&format!("input.{kind}"));
        if settings.get(&path).is_some() && is_meant {
            let wrong =
                Problem::new(format!("`{key}` applies to your recorded events, not to {reads}"));
            settings.key_error(&path, wrong.help("remove the key"));
        }
    }
}
