//! The elements of terminal text. They replace the control characters in what a user has named.

use crate::fields::{Field, Role};
use crate::grid::{BOLD, Cell, Column, Stack, clean, layout, layout_as_matrix, paint};
use crate::screen::Screen;
use aftermath_record::summary::overview::Overview;
use aftermath_record::words::plural;

pub(super) const RED: &str = "1;31";
pub(super) const YELLOW: &str = "1;33";
/// The lines of one text that are printed. A reason may end with the tail of a log.
const TEXT_LINES_MAX: usize = 25;
/// Lines of a scenario's table.
pub(super) const LINES_MAX: usize = 40;

/// A table. The details of a field stand below its value.
pub fn write(table: &[Vec<Field>], screen: Screen) -> String {
    write_from(2, table, screen)
}

/// A table with another indent than the usual one.
pub(super) fn write_from(indent: usize, table: &[Vec<Field>], screen: Screen) -> String {
    write_by(layout, indent, table, screen)
}

/// A table whose names stay beside their rows, however many cells wrap.
pub(super) fn write_as_matrix(table: &[Vec<Field>], screen: Screen) -> String {
    write_by(layout_as_matrix, 2, table, screen)
}

/// A function that lays out columns and rows at an indent.
type LayOut = fn(&[(&str, Column)], &[Vec<Stack>], usize, Screen) -> String;

fn write_by(layout: LayOut, indent: usize, table: &[Vec<Field>], screen: Screen) -> String {
    let Some(first) = table.first() else { return String::new() };
    let column = |role| if role == Role::Number { Column::Number } else { Column::Text };
    let columns: Vec<_> = first.iter().map(|field| (&*field.title, column(field.role))).collect();
    let stacks = |fields: &Vec<Field>| fields.iter().map(|field| field.lines.clone()).collect();
    let body: Vec<Vec<Stack>> = table.iter().map(stacks).collect();
    layout(&columns, &body, indent, screen)
}

/// The line below a table that does not have all rows; empty if it has.
pub(super) fn left_out(overview: &Overview) -> String {
    match overview.left_out {
        0 => String::new(),
        lines => {
            format!("  and {}, none worse: see the report\n", plural(lines as u64, "more line"))
        }
    }
}

/// A row with the columns of `fields` that has only a title, in the column `at`.
pub(super) fn subtitle(fields: &[Field], at: usize, text: String) -> Vec<Field> {
    let mut row = fields.to_vec();
    for field in &mut row {
        field.lines.clear();
    }
    row[at].lines.push(Cell { text, style: BOLD });
    row
}

/// A text as one indented line, which [`Screen::fit`] wraps.
pub(super) fn paragraph(text: &str, indent: usize, style: &str, colour: bool) -> String {
    format!("{:indent$}{}\n", "", paint(clean(text).trim_end(), style, colour))
}

/// A text that may have several lines; the later ones are indented further.
pub(super) fn lines(text: &str, indent: usize, style: &str, colour: bool) -> String {
    let shown = text.lines().take(TEXT_LINES_MAX).enumerate().map(|(nth, line)| {
        paragraph(line, if nth == 0 { indent } else { indent + 4 }, style, colour)
    });
    shown.collect()
}

/// Cuts each word to `most` characters. The cut is in the middle, because long paths and keys differ
/// most at their ends.
pub(super) fn shortened(text: &str, most: usize) -> String {
    let mut words = Vec::new();
    for word in text.split(' ') {
        let mut characters: Vec<char> = word.chars().collect();
        if characters.len() > most {
            characters.splice(most / 2 - 1..characters.len() - most / 2, ['…']);
        }
        words.push(String::from_iter(characters));
    }
    words.join(" ")
}
