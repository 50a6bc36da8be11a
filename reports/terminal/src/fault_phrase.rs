//! The words for the faults of a scenario in headings and headlines.

use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;

/// "with a crashed process", or "with 3 faults (crashed process)" if a run has several. `noun` is
/// that of all faults of these rows.
pub(crate) fn of_one_kind(noun: &str, rows: &[Row]) -> String {
    let counts = || rows.iter().map(|row| &row[Quantity::FaultsStruck]);
    let most = counts().map(|count| count.max).max().unwrap_or(0);
    // A noun such as "lost messages" says nothing about the number of faults.
    let singular = noun.strip_prefix("a ").or_else(|| noun.strip_prefix("an "));
    match singular {
        Some(kind) if most > 1 => {
            let up_to = if counts().all(|count| count.min == most) { "" } else { "up to " };
            format!("with {up_to}{most} faults ({kind})")
        }
        _ => format!("with {noun}"),
    }
}
