//! Wrong values that may be right ones in another notation. They stay wrong, since a changed format
//! can be the bug, and the report names the likely cause.

use super::file::{BETWEEN, shortened};
use crate::scenario::events::clock::{Clock, Stamp};
use crate::scenario::table::meaning;

/// So many wrong values are looked at.
pub const LOOKED_AT: usize = 100;

/// A warning if a column of these two values seems to differ only in notation.
pub fn warning(expected: &str, observed: &str) -> Option<String> {
    let mut parts = expected.split(BETWEEN).zip(observed.split(BETWEEN)).filter(|(a, b)| a != b);
    parts.find_map(|(a, b)| {
        let cause = cause(a, b).or_else(|| cause(b, a))?;
        let [a, b] = [a, b].map(shortened);
        Some(format!("`{a}` and `{b}` count as different, but {cause}; export both files alike."))
    })
}

fn cause(a: &str, b: &str) -> Option<&'static str> {
    let is_digit = |c: char| c.is_ascii_digit();
    let shape = |text: &str| text.replace(is_digit, "");
    let is_date = matches!(Clock::default().read(a), Ok(Stamp::Date(_)));
    if is_date && b.contains(is_digit) && shape(a) != shape(b) {
        Some("the times have different formats")
    } else if meaning::number(a).is_some() && ungrouped(b).is_some_and(|b| a == b) {
        Some("one seems to have thousands separators or a decimal comma")
    } else {
        a.split_whitespace().eq(b.split_whitespace()).then_some("only their spaces differ")
    }
}

/// A number without the spaces or apostrophes between its groups of digits.
fn ungrouped(text: &str) -> Option<String> {
    let plain = text.replace(|c: char| c.is_whitespace() || "'’".contains(c), "").replace(',', ".");
    meaning::number(&plain).map(|number| number.into_owned())
}
