//! The terminal's table and notes for rows whose runs are judged by their histories.

use super::failure::path;
use super::text::{RED, lines, write};
use crate::fields::{self, Field, Role, Table};
use crate::grid::{Cell, DIM, wrap};
use crate::history_summary as summary;
use crate::record::Status;
use crate::row::Row;
use std::path::Path;

/// The widths to try for the names of rows, the preferred one first.
const NAME_WIDTHS: [usize; 5] = [usize::MAX, 30, 22, 17, 13];

/// The table and the notes of one scenario. Each case is a row.
pub(super) fn results(rows: &[Row], folder: &Path, colour: bool) -> String {
    // A name that the layout wraps would tear the lines of its outcome apart.
    let tables = NAME_WIDTHS.iter().map(|width| write(&table(rows, *width), colour));
    let mut text = tables.min_by_key(|table| table.lines().count()).unwrap_or_default();
    for row in rows {
        for note in summary::notes_on_results(row) {
            text += &lines(&format!("* {}: {note}", summary::name(row, rows)), 2, DIM, colour);
        }
        let inconclusive = row.history.as_ref().and_then(|runs| runs.inconclusive());
        let logs = inconclusive.and_then(|record| record.history.as_ref()?.folder.as_ref());
        text.extend(logs.map(|logs| format!("    history and logs: {}\n", path(folder, logs))));
    }
    text.extend(summary::busy_note(rows).map(|note| lines(&format!("* {note}"), 2, DIM, colour)));
    text
}

fn table(rows: &[Row], name_width: usize) -> Table {
    let columns = summary::columns(rows);
    let fields = |row| {
        let name = wrap(&summary::name(row, rows), name_width).into_iter().map(Cell::from);
        let name = Field::new("case", Role::Name, name.collect());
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
