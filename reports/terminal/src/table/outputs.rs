//! The outputs of an application for the terminal.

use super::text::{lines, paragraph, write};
use crate::grid::{BOLD, DIM};
use crate::outputs::{self, COSTS_TITLE, DISCOVERED_TITLE, SWEPT_TITLE};
use crate::screen::Screen;
use aftermath_record::summary::row::Row;

/// The table that follows the table of cases, with its notes; empty if no row has outputs.
pub(super) fn of_runs(rows: &[Row], screen: Screen) -> String {
    let table = outputs::table(rows);
    if table.is_empty() {
        return String::new();
    }
    format!("\n{}{}", write(&table, screen), notes(rows, screen))
}

/// The tables that end the sweep of a scenario; empty if no row has outputs.
pub(super) fn of_sweep(rows: &[Row], screen: Screen) -> String {
    let table = outputs::table(rows);
    if table.is_empty() {
        return String::new();
    }
    let mut text = paragraph(SWEPT_TITLE, 0, BOLD, screen.colour);
    text += &write(&table, screen);
    text += &notes(rows, screen);
    let costs = outputs::costs(rows);
    if !costs.is_empty() {
        text += &format!("\n{}", paragraph(COSTS_TITLE, 0, BOLD, screen.colour));
        text += &write(&costs, screen);
    }
    text + "\n"
}

fn notes(rows: &[Row], screen: Screen) -> String {
    let notes = outputs::notes(rows);
    let mut text: String =
        notes.iter().map(|note| lines(&format!("* {note}"), 2, DIM, screen.colour)).collect();
    let definitions = outputs::definitions(rows);
    if !definitions.is_empty() {
        let title = paragraph(DISCOVERED_TITLE, 0, BOLD, screen.colour);
        text += &format!("\n{title}\n{}\n", definitions.join("\n"));
    }
    text
}
