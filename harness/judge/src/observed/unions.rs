//! The hint for ids and values that only one of the files wraps in Avro's unions.

use super::columns::{Column, Columns};
use super::differences::Differences;
use super::texts::{id, parts, shortened, value};
use aftermath_record::record::Counts;
use aftermath_tables::notation::LENGTH_MAX;
use aftermath_tables::unions::{CAUSE, has_wrapped_fields, wrapper};

/// The number of wrong values that are looked at.
const LOOKED_AT: usize = 100;

/// `columns` has those of the expected and of the observed file.
pub fn warnings(all: &Differences, counts: &Counts, columns: [&Columns; 2]) -> Vec<String> {
    let mut found = Vec::new();
    if counts.lost > 0
        && counts.unexpected > 0
        && let Some((row, copy)) = all.lost().zip(all.unexpected()).next()
    {
        let ids = [all.pairs.expected.row(row), all.pairs.observed(copy)].map(id);
        found.extend(warning("--id", columns.map(|side| &side.id[..]), ids));
    }
    if counts.wrong > 0 {
        found.extend(all.wrong().take(LOOKED_AT).find_map(|(row, copy)| {
            let values = [all.pairs.expected.row(row), all.pairs.observed(copy)].map(value);
            warning("--value", columns.map(|side| &side.value[..]), values)
        }));
    }
    found
}

/// The warning for the columns that are wrapped in only one of two rows, with the whole new option.
fn warning(option: &str, columns: [&[Column]; 2], rows: [&[u8]; 2]) -> Option<String> {
    let mut names = Vec::new();
    let mut first = None;
    let cells = parts(rows[0]).zip(parts(rows[1]));
    for ((left, right), (expected, observed)) in columns[0].iter().zip(columns[1]).zip(cells) {
        let left = &left.name;
        let right = &right.name;
        let name = if let Some(wrapper) = wrapper(observed, expected) {
            format!("{left}={right}.{wrapper}")
        } else if let Some(wrapper) = wrapper(expected, observed) {
            format!("{left}.{wrapper}={right}")
        } else if differ_in_wrapped_fields(expected, observed) {
            return Some(format!(
                "The values of `{left}` count as different, but {CAUSE}; name each of their fields \
                 in `{option}`, such as `{left}.FIELD={right}.FIELD.long`."
            ));
        } else {
            names.push(if left == right { left.clone() } else { format!("{left}={right}") });
            continue;
        };
        names.push(name);
        first.get_or_insert(if expected.len() > observed.len() { expected } else { observed });
    }
    let cell = shortened(first?.as_bytes());
    let names = names.join(",");
    Some(format!(
        "Only one file has cells like `{cell}`. {CAUSE}; compare what is inside with `{option} {names}`."
    ))
}

fn differ_in_wrapped_fields(expected: &str, observed: &str) -> bool {
    expected.len().max(observed.len()) <= LENGTH_MAX
        && (has_wrapped_fields(observed, expected) || has_wrapped_fields(expected, observed))
}
