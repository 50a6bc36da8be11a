//! The line that names the excuses that applied.

use crate::grid::clean;
use aftermath_record::summary::Row;
use aftermath_record::words::plural;
use std::collections::BTreeMap;

/// The most columns of a line.
const COLUMNS: usize = 80;

/// What stands before the names of the excuses.
const OPENING: &str = "the claim allows less than exactly once because of:";

/// A line that ends in "because of: failover, redelivery", or nothing.
pub(crate) fn of_run(names: &[String]) -> String {
    lines(names.iter().cloned())
}

/// A line that ends in "because of: failover (12 of 20 runs)", or nothing.
pub(crate) fn of_runs(rows: &[Row]) -> String {
    lines(with_runs(rows).into_iter())
}

/// The same as one sentence, for the formats that wrap their lines themselves.
pub(crate) fn sentence(rows: &[Row]) -> Option<String> {
    let entries = with_runs(rows);
    (!entries.is_empty()).then(|| format!("{OPENING} {}", entries.join(", ")))
}

/// Each excuse with the number of runs in which it applied.
fn with_runs(rows: &[Row]) -> Vec<String> {
    let mut totals: BTreeMap<&str, u64> = BTreeMap::new();
    for (name, runs) in rows.iter().flat_map(|row| &row.excuses) {
        *totals.entry(name.as_str()).or_default() += runs;
    }
    let all = plural(rows.iter().map(|row| row.runs).sum(), "run");
    totals.into_iter().map(|(name, runs)| format!("{name} ({runs} of {all})")).collect()
}

/// Lines break only between entries, so that a name can be searched for.
fn lines(entries: impl Iterator<Item = String>) -> String {
    let mut text = String::new();
    let mut line = format!("  {OPENING}");
    for (nth, entry) in entries.map(|entry| clean(&entry)).enumerate() {
        if nth > 0 {
            line.push(',');
        }
        if line.chars().count() + " ,".len() + entry.chars().count() > COLUMNS {
            text += &format!("{line}\n");
            line = "   ".to_owned();
        }
        line += &format!(" {entry}");
    }
    if line.ends_with(OPENING) { String::new() } else { format!("{text}{line}\n") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_excuses_fit_and_no_name_is_split() {
        let names: Vec<String> = (0..20).map(|nth| format!("transaction-timeout-{nth}")).collect();
        let text = of_run(&names);
        assert!(text.lines().all(|line| line.chars().count() <= COLUMNS), "{text}");
        assert!(names.iter().all(|name| text.contains(name.as_str())), "{text}");
        assert_eq!(of_run(&[]), "");
    }
}
