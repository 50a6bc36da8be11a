//! A difference in words: as a line of `compare.csv`, and as evidence in the record.

use super::differences::{Differences, Found};
use super::texts::{id, shortened, show, value};
use aftermath_record::difference::Difference;
use aftermath_record::record::{Checker, Witness};

/// So many lines of one output are named in the evidence, and in `compare.csv`.
const SHOWN_MAX: usize = 3;
const LISTED_MAX: usize = 1_000;

/// Overwrites `out`, whose buffers are used again.
pub fn describe(all: &Differences, found: Found, out: &mut Difference) {
    let Difference { what, id: name, expected, observed, file, line } = out;
    for text in [&mut *name, &mut *expected, &mut *observed, &mut *file, &mut *line] {
        text.clear();
    }
    let due = |row| all.pairs.expected.row(row);
    let came = |copy| all.pairs.observed(copy);
    let (text, listing, rows) = match &found {
        Found::Lost(row) => {
            *what = Checker::Lost.name();
            show(value(due(*row)), expected);
            (due(*row), &all.expected, std::slice::from_ref(row))
        }
        Found::Duplicate(row, copies) => {
            *what = Checker::Duplicate.name();
            *expected += "once";
            *observed += &times(copies);
            (due(*row), &all.observed, *copies)
        }
        Found::Wrong { row, wrong, .. } => {
            *what = Checker::WrongValue.name();
            show(value(due(*row)), expected);
            show(value(came(*wrong)), observed);
            (due(*row), &all.observed, std::slice::from_ref(wrong))
        }
        Found::Unexpected(copy) => {
            *what = Checker::Unexpected.name();
            show(value(came(*copy)), observed);
            (came(*copy), &all.observed, std::slice::from_ref(copy))
        }
        Found::Reordered { copy, after } => {
            *what = "reordered";
            *expected += "before ";
            show(id(due(*after)), expected);
            observed.extend(["after ", &expected["before ".len()..]]);
            (came(*copy), &all.observed, std::slice::from_ref(copy))
        }
    };
    show(id(text), name);
    *file += listing.file(rows[0]);
    listing.lines(rows, LISTED_MAX, " ", line);
}

fn times(copies: &[u32]) -> String {
    format!("{} times", copies.len())
}

/// A reordered output is no evidence.
pub fn witness(all: &Differences, found: Found) -> Option<Witness> {
    let due = |row| all.pairs.expected.row(row);
    let came = |copy| all.pairs.observed(copy);
    // An empty value is worth a mention only beside another value.
    let shown = |text: &[u8], if_empty: &str| match value(text) {
        [] => if_empty.to_string(),
        value => shortened(value),
    };
    let (checker, subject, expected, observed) = match found {
        Found::Lost(row) => {
            let expected = shown(due(row), "an output");
            (Checker::Lost, subject(all, Some(row), &[]), expected, "never arrived".into())
        }
        Found::Duplicate(row, copies) => {
            (Checker::Duplicate, subject(all, Some(row), copies), "once".into(), times(copies))
        }
        Found::Wrong { row, copies, wrong } => {
            let [due, came] = [due(row), came(wrong)].map(|text| shown(text, "an empty value"));
            (Checker::WrongValue, subject(all, Some(row), copies), due, came)
        }
        Found::Unexpected(copy) => {
            let observed = shown(came(copy), "an output");
            (Checker::Unexpected, subject(all, None, &[copy]), "nothing".into(), observed)
        }
        Found::Reordered { .. } => return None,
    };
    Some(Witness { checker, subject, expected, observed, at_ns: None })
}

/// The id of an output, with its lines in both files.
fn subject(all: &Differences, row: Option<u32>, copies: &[u32]) -> String {
    let place = |row| format!("{}:{}", all.expected.file(row), all.expected.line(row));
    let mut places = Vec::from_iter(row.map(place));
    if let Some(first) = copies.first() {
        let mut place = format!("{}:", all.observed.file(*first));
        all.observed.lines(copies, SHOWN_MAX, ", ", &mut place);
        places.push(place);
    }
    let text = row.map_or_else(|| all.pairs.observed(copies[0]), |row| all.pairs.expected.row(row));
    format!("{} ({})", shortened(id(text)), places.join("; "))
}
