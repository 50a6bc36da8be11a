//! Converts the rows of baselines that earlier releases wrote.
//!
//! Format 1, of ab02119 and 26e94f0, omits a quantity that no run had a value for. The current format
//! writes "nothing", so that an omitted quantity can only be one that was added to aftermath later.

use super::Row;
use super::value::Value;
use super::verdict::{self, Measured, NOT_COVERED};
use aftermath_record::record::ValueClass::{self, Converges, Diverges, Same};

/// Quantities that both releases measured, and that a run may lack.
const OPTIONAL: [&str; 4] =
    ["recovery.r1", "recovery.r2", "recovery.detect", "overhead.messages_per_checkpoint"];

/// The same for quantities that only 26e94f0 measured. `restarts` is not listed, because a row
/// without a recovery does not show which release wrote it.
const OPTIONAL_SINCE_26E94F0: [&str; 6] = [
    "outdated",
    "output.stopped",
    "output.normal_again",
    "rescaling.stopped",
    "rescaling.catch_up",
    "rescaling.moved_bytes",
];

/// The guarantees of ab02119: text, gap, duplicates, values.
const GUARANTEES: [(&str, bool, bool, ValueClass); 11] = [
    ("each once, values converge", false, false, Converges),
    ("each once, values diverge", false, false, Diverges),
    ("duplicates (repeating)", false, true, Same),
    ("duplicates (convergent)", false, true, Converges),
    ("duplicates (divergent)", false, true, Diverges),
    ("gap", true, false, Same),
    ("gap, values converge", true, false, Converges),
    ("gap, values diverge", true, false, Diverges),
    ("gap + duplicates", true, true, Same),
    ("gap + duplicates, converges", true, true, Converges),
    ("gap + duplicates, diverges", true, true, Diverges),
];

/// Formats 1 and 2 measured these over all outputs together, which hides an outage of some keys.
const REDEFINED: [&str; 3] = ["output.stopped", "output.normal_again", "downtime.after_healing"];

/// A row of format 1 or 2 and one of today, reduced to what they have in common. The third value
/// says whether the first had times that cannot be compared.
pub fn comparable(earlier: &Row, today: &Row) -> (Row, Row, bool) {
    let (mut common, mut today) = (earlier.clone(), today.clone());
    common.values.retain(|name, _| !REDEFINED.contains(&name.as_str()));
    // Those formats did not tell an unknown value from a missing one.
    for value in today.values.values_mut().flatten().filter(|value| **value == Value::Unknown) {
        *value = Value::Nothing;
    }
    let has_redefined = common.values.len() < earlier.values.len();
    (common, today, has_redefined)
}

pub fn from_format_1(row: &mut Row) {
    let mut measured = OPTIONAL.to_vec();
    // Only ab02119 stored this quantity.
    if !row.values.contains_key("recovery.silence") {
        measured.extend(OPTIONAL_SINCE_26E94F0);
    }
    let runs = row.len() as usize;
    for name in measured {
        row.values.entry(name.to_string()).or_insert_with(|| vec![Value::Nothing; runs]);
    }
    for name in ["claimed", "observed"] {
        for value in row.values.get_mut(name).into_iter().flatten() {
            if let Value::Text(text) = value {
                *text = guarantee(text);
            }
        }
    }
}

/// Release f5b96282 stored what it found in a history as a delivery guarantee.
pub fn reword_history(row: &mut Row) {
    for value in row.values.get_mut("observed").into_iter().flatten() {
        if let Value::Text(text) = value
            && let Some(observed) = verdict::read_guarantee(text)
        {
            *text = verdict::findings(&observed, Measured::ALL);
        }
    }
}

fn guarantee(text: &str) -> String {
    if text.starts_with(NOT_COVERED) {
        return NOT_COVERED.to_string();
    }
    let (outputs, suffixes) = text.split_at(text.find(';').unwrap_or(text.len()));
    match GUARANTEES.iter().find(|(old, ..)| *old == outputs) {
        Some(&(_, gap, duplicates, value)) => verdict::outputs(gap, duplicates, value) + suffixes,
        None => text.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_wordings_keep_their_meaning() {
        for (old, new) in [
            ("exactly once; stuck", "exactly once; stuck"),
            ("gap", "at most once"),
            ("gap, values diverge; state differs", "at most once, wrong values; state differs"),
            ("each once, values diverge", "wrong values"),
            ("duplicates (convergent)", "at least once, wrong values for a while"),
            ("gap + duplicates", "some lost, some twice"),
            ("not covered: no spare; none left", "not covered"),
        ] {
            assert_eq!(guarantee(old), new);
        }
    }
}
