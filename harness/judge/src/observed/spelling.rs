//! Differences that may be a matter of notation. They stay differences, since a changed format can
//! be the bug, and the report names the likely cause.

use super::differences::Differences;
use super::texts::{id, parts, shortened, value};
use aftermath_record::record::Counts;
use aftermath_tables::clock::{Clock, Stamp};
use aftermath_tables::meaning;
use aftermath_tables::notation::{self, LENGTH_MAX};
use std::collections::BTreeMap;

/// So many wrong values and unexpected ids are looked at.
const LOOKED_AT: usize = 100;

/// Among so many lost ids, the counterpart of an unexpected one is looked for.
const LOST_MAX: usize = 100_000;

pub fn warnings(all: &Differences, counts: &Counts) -> Vec<String> {
    let due = |row| all.pairs.expected.row(row);
    let came = |copy| all.pairs.observed(copy);
    let mut found = Vec::new();
    if counts.wrong > 0 {
        let mut wrong = all.wrong().take(LOOKED_AT);
        found.extend(wrong.find_map(|(row, copy)| warning(value(due(row)), value(came(copy)))));
    }
    if counts.lost > 0 && counts.unexpected > 0 {
        let unexpected = all.unexpected().take(LOOKED_AT).map(|copy| id(came(copy)));
        let unexpected: BTreeMap<_, _> = unexpected.map(|id| (folded(id), id)).collect();
        let mut lost = all.lost().take(LOST_MAX).map(|row| id(due(row)));
        found.extend(lost.find_map(|id| warning(id, unexpected.get(&folded(id))?)));
    }
    // A spreadsheet's total has no counterpart, or differs whenever a row does.
    let last = (all.observed.len() as u32).checked_sub(1);
    let last = last.filter(|copy| all.pairs.stray(*copy).is_some()).map(came);
    let last_lost = (counts.lost > 0).then(|| all.lost().last()).flatten().map(due);
    found.extend(
        last.into_iter().chain(last_lost).map(id).flat_map(parts).find_map(notation::total),
    );
    found
}

fn folded(id: &[u8]) -> String {
    let part =
        |part: &str| date(part).map_or_else(|| notation::folded(part.chars()), |ns| ns.to_string());
    parts(id).map(part).collect()
}

fn date(text: &str) -> Option<i128> {
    // A date starts with a digit, and trying all forms is slow.
    let text = Some(text).filter(|text| text.starts_with(|c: char| c.is_ascii_digit()))?;
    if let Ok(Stamp::Date(ns)) = Clock::default().read(text) { Some(ns) } else { None }
}

/// Whether two numbers differ as little as a double does from its print with 10 decimals or digits.
fn are_near(a: &str, b: &str) -> bool {
    let (Ok(x), Ok(y)) = (a.parse::<f64>(), b.parse::<f64>()) else { return false };
    a.contains('.') && (x - y).abs() <= 1e-10_f64.max(1e-10 * x.abs())
}

/// A warning if a column of these two texts seems to differ only in notation.
fn warning(expected: &[u8], observed: &[u8]) -> Option<String> {
    let is_candidate = |(a, b): &(&str, &str)| a != b && a.len().max(b.len()) <= LENGTH_MAX;
    parts(expected).zip(parts(observed)).filter(is_candidate).find_map(|(a, b)| {
        let cause = notation::cause(a, b).or_else(|| cause(a, b)).or_else(|| cause(b, a))?;
        let [a, b] = [a, b].map(|text| match text {
            "" => "an empty cell".to_string(),
            _ => format!("`{}`", shortened(text.as_bytes())),
        });
        Some(format!("{a} and {b} count as different, but {cause}; export both files alike."))
    })
}

/// Why `b` seems to be the time or number `a`.
fn cause(a: &str, b: &str) -> Option<&'static str> {
    let is_digit = |c: char| c.is_ascii_digit();
    let shape = |text: &str| text.replace(is_digit, "");
    if let Some(instant) = date(a) {
        let may_be_same =
            date(b).map_or(b.contains(is_digit) && shape(a) != shape(b), |b| b == instant);
        may_be_same.then_some("the times have different formats")
    } else if meaning::number(a).is_none() {
        None
    } else if meaning::number(b).is_some() && are_near(a, b) {
        Some("one seems to be a rounded floating-point number")
    } else if b.trim_start_matches(['0', '+', '\'']) == a {
        Some("one has leading zeros or a prefix")
    } else {
        let cause =
            "one seems to have thousands separators, a decimal comma, a unit or another minus";
        readings(b).iter().any(|b| meaning::number(b).is_some_and(|b| a == b)).then_some(cause)
    }
}

/// What a number may mean as a spreadsheet shows it.
fn readings(text: &str) -> Vec<String> {
    let is_noise = |c: &char| c.is_whitespace() || "'$€£¥%".contains(*c);
    let plain: String = notation::typed(text).filter(|c| !is_noise(c)).collect();
    let in_brackets = plain.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    let plain = in_brackets
        .or(plain.strip_suffix('-'))
        .map_or(plain.clone(), |digits| format!("-{digits}"));
    // A single point is a decimal point, so that 1.5 is not taken for 15.
    let has_groups = plain.contains(',') || plain.matches('.').count() > 1;
    let continental = has_groups.then(|| plain.replace('.', "").replace(',', "."));
    continental.into_iter().chain([plain.replace(',', "")]).collect()
}
