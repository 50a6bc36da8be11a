//! The outputs of an application as Markdown.

use super::text::{ROWS_MAX, fenced, item, other_rows, write};
use aftermath_record::summary::Row;
use aftermath_record::words::capital;
use aftermath_terminal::outputs::{self, COSTS_TITLE, DISCOVERED_TITLE, SWEPT_TITLE};

/// The table of outputs with its notes; empty if no row has outputs.
pub(super) fn render(rows: &[Row]) -> String {
    let table = outputs::table(rows);
    if table.is_empty() {
        return String::new();
    }
    let shown = &table[..table.len().min(ROWS_MAX)];
    let notes: String = outputs::notes(rows).iter().map(|note| item(note)).collect();
    let text = format!("{}\n{}{notes}", write(shown), other_rows(table.len()));
    let definitions = outputs::definitions(rows);
    if definitions.is_empty() {
        return format!("{}\n\n", text.trim_end());
    }
    let block = fenced("toml", &definitions);
    format!("{}\n\n{DISCOVERED_TITLE}\n\n{}\n\n", text.trim_end(), block.trim_end())
}

/// The same for a sweep, with a title and the cost of each case.
pub(super) fn of_sweep(rows: &[Row]) -> Option<String> {
    let outputs = render(rows);
    let mut costs = write(&outputs::costs(rows));
    if !costs.is_empty() {
        costs = format!("#### {}\n\n{costs}\n", capital(COSTS_TITLE));
    }
    (!outputs.is_empty()).then(|| format!("#### {}\n\n{outputs}{costs}", capital(SWEPT_TITLE)))
}
