//! The account of a stream job's inputs, in words.

use super::{amount, list, outputs};
use crate::format::record::Record;

/// "500 inputs missing, 3 counted twice"; `None` if both numbers, which may be means, are zero.
pub fn miscounted(missing: f64, repeated: f64) -> Option<String> {
    match (missing > 0.0, repeated > 0.0) {
        (true, true) => {
            Some(format!("{} missing, {} counted twice", inputs(missing), amount(repeated)))
        }
        (true, false) => Some(format!("{} missing", inputs(missing))),
        (false, true) => Some(format!("{} counted twice", inputs(repeated))),
        (false, false) => None,
    }
}

/// "1 input", "2,000 inputs".
pub fn inputs(number: f64) -> String {
    let number = amount(number);
    format!("{number} input{}", if number == "1" { "" } else { "s" })
}

/// What became of the inputs and outputs of a run; `None` if its outputs alone say it all.
pub(super) fn happened(record: &Record) -> Option<String> {
    let counts = &record.counts;
    let account = counts.inputs?;
    let of_inputs = match miscounted(account.missing as f64, account.repeated as f64) {
        Some(text) if account.is_partial => format!("at least {text}"),
        Some(text) => text,
        None if account.depends_on_time && !account.is_partial => "each input counted once".into(),
        None => return None,
    };
    // A window of processing time that only the reference run has is no loss.
    let has_moved =
        account.depends_on_time && (account.missing > 0 || !record.shown_guarantee().gap);
    let mut parts = Vec::new();
    for (count, fate) in [
        (if has_moved { 0 } else { counts.lost }, "lost"),
        (counts.duplicates, "duplicated"),
        (account.unexplained, "wrong for another reason"),
    ] {
        if count > 0 {
            parts.push(format!("{} {fate}", outputs(count as f64)));
        }
    }
    Some(if parts.is_empty() { of_inputs } else { format!("{of_inputs}; {}", list(parts)) })
}
