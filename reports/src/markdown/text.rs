//! The elements of Markdown. Whatever a user has named stays text in them.

use aftermath_record::words::clean;
use aftermath_terminal::fields::{Field, Role};
use aftermath_terminal::grid::{BOLD, ITALIC};

/// Rows of a table.
pub(super) const ROWS_MAX: usize = 500;

/// A table. The details of a field follow its value in parentheses.
pub(crate) fn write(table: &[Vec<Field>]) -> String {
    let Some(first) = table.first() else { return String::new() };
    let line = |fields: &[Field], cell: fn(&Field) -> String| {
        format!("| {} |\n", fields.iter().map(cell).collect::<Vec<_>>().join(" | "))
    };
    let rule = |field: &Field| if field.role == Role::Number { "--:|" } else { "---|" };
    let mut text = line(first, |field| escaped(&field.title));
    text += &format!("|{}\n", first.iter().map(rule).collect::<String>());
    text.extend(table.iter().map(|fields| line(fields, cell)));
    text
}

fn cell(field: &Field) -> String {
    let Some((value, details)) = field.lines.split_first() else { return String::new() };
    let emphasis = match value.style {
        BOLD => "**",
        ITALIC => "*",
        _ => "",
    };
    let mut text = format!("{emphasis}{}{emphasis}", escaped(&value.text));
    text.extend(details.iter().map(|detail| format!(" ({})", escaped(&detail.text))));
    text
}

/// The paragraph under a table that cannot show all its rows; empty if it can.
pub(super) fn other_rows(rows: usize) -> String {
    match rows.saturating_sub(ROWS_MAX) {
        0 => String::new(),
        1 => "The other row is in `report.html`.\n\n".to_owned(),
        more => format!("The other {more} rows are in `report.html`.\n\n"),
    }
}

/// An item of a list.
pub(super) fn item(text: &str) -> String {
    format!("- {}\n", escaped(text))
}

/// A code block.
pub(super) fn fenced(language: &str, lines: &[String]) -> String {
    let text: String = lines.iter().map(|line| clean(line) + "\n").collect();
    // A fence must be longer than any fence in its text.
    let mut fence = "```".to_owned();
    while text.contains(&fence) {
        fence.push('`');
    }
    format!("{fence}{language}\n{text}{fence}\n")
}

/// A text in which nothing means anything to Markdown or HTML, in one line.
pub(crate) fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for c in clean(text).replace('\u{a0}', " ").chars() {
        if "\\`*_{}[]<>|#~&$@".contains(c) {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}
