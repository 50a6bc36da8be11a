//! The words for the faults of a scenario in headings and headlines.

use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::summary::design;
use aftermath_record::words::list;

/// The most kinds of fault, and the most places, that a phrase names.
const NAMED_MAX: usize = 3;

/// "with a lost machine at count", or "with a partition or a slow link". The
/// rows have some fault.
pub(crate) fn of(rows: &[Row]) -> String {
    let tried = design::tried(rows);
    let are_named = rows.iter().all(|row| !row.has_drawn_faults && !row.is_of_service());
    let one_of = |names: &[String]| match names.split_last() {
        Some((last, others)) if tried.most_at_once == 1 && !others.is_empty() => {
            format!("{} or {last}", others.join(", "))
        }
        _ => list(names.to_vec()),
    };
    let mut text = match &tried.failures[..] {
        nouns if nouns.iter().any(String::is_empty) => return "with faults".to_owned(),
        [noun] if tried.nuisances.is_empty() => of_one_kind(noun, rows),
        [_, ..] if are_named && tried.failures.len() <= NAMED_MAX => {
            format!("with {}", one_of(&tried.failures))
        }
        _ => return "with faults".to_owned(),
    };
    if tried.is_at_any_machine && tried.is_at_named_place {
        text += " (some at any machine)";
    } else if tried.is_at_any_machine {
        text += " anywhere";
    } else if tried.places.len() > NAMED_MAX {
        text += &format!(" at {} places", tried.places.len());
    } else if !tried.places.is_empty() {
        text += &format!(" at {}", one_of(&tried.places));
    }
    if !tried.nuisances.is_empty() {
        text += &format!(" amid {}", list(tried.nuisances));
    }
    text
}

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
