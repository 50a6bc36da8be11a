//! Rows and columns in sentences.

use super::differences::{WrongRow, differing_columns};
use crate::judge::history::shorten;
use aftermath_core::application::Row;
use aftermath_core::application::cells::is_beside;
use aftermath_record::words::list;

/// The advice for an output that shows only some of its pages.
pub const READ_ALL_PAGES: &str =
    "ask for all rows in its URL, as with `?limit=1000`, or read them with `sql` or a `command`";

/// "n = 7", or "customer = ann, total = 12".
pub fn row(row: &Row) -> String {
    if row.is_empty() {
        return "the last row".to_string();
    }
    if is_beside(row) {
        return "the response as a whole".to_string();
    }
    let cells: Vec<String> =
        row.iter().map(|(column, text)| format!("{column} = {text}")).collect();
    shorten(cells.join(", "))
}

/// "`id` and `created`".
pub fn columns<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    list(names.into_iter().map(|name| format!("`{name}`")).collect())
}

/// "total is 12 instead of 7 for customer = ann".
pub fn wrong_row(wrong: &WrongRow) -> String {
    let WrongRow { key, observed, expected } = wrong;
    let text = |row: &Row, name| row.get(name).map_or("null", String::as_str).to_string();
    let clauses = differing_columns(observed, expected).into_iter().map(|name| {
        format!("{name} is {} instead of {}", text(observed, name), text(expected, name))
    });
    format!("{} for {}", shorten(list(clauses.collect())), row(key))
}

/// A count with a phrase of the servers' holdings, which is written for several items: "1 item in
/// the list `jobs`".
pub fn held(count: u64, what: &str) -> String {
    let mut words: Vec<String> = what.split(' ').map(str::to_string).collect();
    // The noun comes first, or after one adjective.
    let noun = words.iter_mut().take(2).find(|word| word.ends_with('s'));
    if let (Some(noun), 1) = (noun, count) {
        *noun = match noun.strip_suffix("ies") {
            Some(stem) => format!("{stem}y"),
            None => noun[..noun.len() - 1].to_string(),
        };
    }
    format!("{count} {}", words.join(" "))
}
