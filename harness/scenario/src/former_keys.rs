//! The former names of the key `guarantee`, which stored scenarios and records have.

use crate::document::{Document, join};
use crate::settings::Override;

/// Each present path, with its former one.
const FORMER: [(&str, &str); 3] = [
    ("service.guarantee", "service.claims"),
    ("workload.guarantee", "workload.claims"),
    ("engine.guarantee", "engine.promises"),
];

/// The present name of a key in the table at this path of a file.
pub fn present(table: &str, key: &str) -> String {
    let whole = join(table, key);
    // The values of a matrix or a draw are in a list, and can be tables.
    let names = Vec::from_iter(whole.split('.').filter(|name| name.parse::<usize>().is_err()));
    let (["case", "set" | "matrix" | "draw", setting @ ..] | ["draw", setting @ ..] | setting) =
        &names[..];
    let is_former = FORMER.iter().any(|(_, former)| former.split('.').eq(setting.iter().copied()));
    match (is_former, key.rsplit_once('.')) {
        (true, Some((table, _))) => format!("{table}.guarantee"),
        (true, None) => "guarantee".to_string(),
        (false, _) => key.to_string(),
    }
}

/// The path of one value of a matrix or a draw, with the key that the file has. The names of cases
/// and the draws of seeds follow from it, and baselines depend on both.
pub fn as_written<'o>(document: &Document, value: &'o Override) -> &'o str {
    let Some((_, former)) = FORMER.iter().find(|(present, _)| *present == value.path) else {
        return &value.path;
    };
    let list = value.source.rsplit_once('.').map_or("", |(list, _)| list);
    let key = &document.source.text[document.place(list).key];
    if key.contains("guarantee") { &value.path } else { former }
}
