//! Compares an output that aftermath has discovered, because the scenario has none.
//!
//! Its guarantee is not known, so only what breaks every guarantee but "at most once" counts:
//!
//! | a discovered output has | the run is |
//! |---|---|
//! | a lost row, a missing generated value or a broken link | broken |
//! | a duplicated row, or one with other values | inconclusive, until the scenario has that output |

use super::comparison::OutputDiff;
use crate::rows::differences::WrongRow;
use crate::rows::wording;
use aftermath_core::application::{Output, Source};
use aftermath_record::words::plural;

/// Takes back the differences of a discovered output that the user may not mind.
pub fn excuse(output: &Output, compared: &mut OutputDiff) {
    let found = &mut compared.differences;
    let changed = std::mem::take(&mut found.unexpected);
    found.lost.truncate(found.lost.len().saturating_sub(changed.len()));
    let is_unset = |wrong: &WrongRow| wrong.unset_column(&compared.view).is_some();
    let (unset, other): (Vec<_>, Vec<_>) = found.wrong.drain(..).partition(is_unset);
    found.wrong = unset;
    let name = &output.name;
    if let Some(row) = changed.first().or(other.first().map(|wrong| &wrong.observed)) {
        compared.doubt = Some(format!(
            "has a row that no run without faults has ({}); add [outputs.{name}] to the scenario, \
             and `ignore` the columns that a fault may change",
            wording::row(row)
        ));
    } else if let Some(row) = found.duplicates.first() {
        // SMTP has no key by which a server could drop a repeated mail.
        let stricter =
            if matches!(output.source, Source::Mails(_)) { "" } else { "\"exactly-once\" or " };
        compared.doubt = Some(format!(
            "has {} ({}), and no guarantee says whether it may; add [outputs.{name}] to the \
             scenario, with guarantee = {stricter}\"at-least-once\"",
            plural(found.duplicates.len() as u64, "duplicated row"),
            wording::row(row)
        ));
    }
}
