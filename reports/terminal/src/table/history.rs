//! The terminal's table and notes for rows whose runs are judged by their histories.

use super::failure::path;
use super::outputs;
use super::text::{RED, lines, write};
use crate::columns;
use crate::fields::{self, Field, Role, Table};
use crate::grid::{Cell, DIM};
use crate::history_summary as summary;
use crate::screen::Screen;
use aftermath_record::format::record::Status;
use aftermath_record::summary::row::Row;
use std::path::Path;

/// The table and the notes of one scenario. Each case is a row.
pub(super) fn results(rows: &[Row], folder: &Path, screen: Screen) -> String {
    let mut text = write(&table(rows), screen);
    let colour = screen.colour;
    for row in rows {
        for note in summary::notes_on_results(row) {
            text += &lines(&format!("* {}: {note}", summary::name(row, rows)), 2, DIM, colour);
        }
        let inconclusive = row.history.as_ref().and_then(|runs| runs.inconclusive());
        let logs = inconclusive.and_then(|record| record.history.as_ref()?.folder.as_ref());
        let title = summary::folder_title(row.application().is_some());
        text.extend(logs.map(|logs| format!("    {title}: {}\n", path(folder, logs))));
    }
    text.extend(summary::busy_note(rows).map(|note| lines(&format!("* {note}"), 2, DIM, colour)));
    text + &outputs::of_runs(rows, screen)
}

fn table(rows: &[Row]) -> Table {
    let columns = columns::of_histories(rows);
    let fields = |row| {
        let name = Field::new("case", Role::Name, vec![summary::name(row, rows).into()]);
        [vec![name, outcome(row)], fields::means_and_ranges(row, &columns)].concat()
    };
    rows.iter().map(fields).collect()
}

/// The findings, and below them the verdict.
fn outcome(row: &Row) -> Field {
    let findings = summary::findings(row).into_iter();
    let findings = findings.map(|found| Cell::of_class(found.to_string(), found.class));
    let fails = row.history.as_ref().is_some_and(|runs| runs.verdict == Some(Status::Broken));
    let text = format!("\u{a0}\u{a0}{}", summary::verdict(row));
    let verdict = Cell { text, style: if fails { RED } else { "" } };
    Field::new("outcome", Role::Text, findings.chain([verdict]).collect())
}

#[cfg(test)]
mod tests;
