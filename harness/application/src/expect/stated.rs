//! Checks an output against the rows that the scenario states.
//!
//! | `rows` | a run without faults | a run with faults |
//! |---|---|---|
//! | some rows | must have them | is compared with that run, and under `ordered` must have them in any order of the inputs |
//! | `[]` | must have none | must have none, whatever became of its inputs |

use super::columns::columns_of;
use crate::rows::differences::{RowDifferences, keyed};
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Compare, Output, Row, View};

/// How some rows differ from those that an output states; `None` if it states none.
pub fn differences(output: &Output, rows: &[Row]) -> Option<RowDifferences> {
    let stated = output.rows.as_ref()?;
    let named = columns_of(stated.iter());
    let comparable = |mut row: Row| {
        row.retain(|column, _| named.is_empty() || named.contains(column));
        row.values_mut().for_each(|text| *text = canonical(text));
        row
    };
    let written = View::of(output);
    let has_key = !output.key.is_empty() && output.key.iter().all(|column| named.contains(column));
    let view =
        View { compare: if has_key { Compare::Key } else { Compare::Multiset }, ..written.clone() };
    let mut observed = written.reduce(rows);
    observed.retain(|row| !is_beside(row) || row.keys().any(|column| named.contains(column)));
    let observed: Vec<Row> = observed.into_iter().map(comparable).collect();
    let stated: Vec<Row> = stated.iter().map(|row| comparable(written.project(row))).collect();
    Some(RowDifferences::of(&view, &keyed(&view, &observed), &[&keyed(&view, &stated)]))
}

/// The differences of a run without faults, if they are not allowed. Only a fault may lose a row.
pub fn without_faults(output: &Output, rows: &[Row]) -> Option<RowDifferences> {
    differences(output, rows).filter(|found| !found.lost.is_empty() || found.violations(output) > 0)
}

/// One spelling for what servers print in several ways: `12.50` and `12.5`, or `t`, `1` and `true`.
fn canonical(text: &str) -> String {
    let is_decimal =
        text.contains('.') && text.parse::<f64>().is_ok() && !text.contains(char::is_alphabetic);
    match text {
        "t" | "true" => "1",
        "f" | "false" => "0",
        _ if is_decimal => text.trim_end_matches('0').trim_end_matches('.'),
        _ => text,
    }
    .to_string()
}
