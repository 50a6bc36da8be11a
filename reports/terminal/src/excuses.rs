//! The line that names the excuses that applied.

use crate::grid::clean;
use aftermath_record::summary::Row;
use aftermath_record::words::plural;
use std::collections::BTreeMap;

/// The most columns of a line.
const COLUMNS: usize = 80;

/// "  allowed by: failover, redelivery", or nothing.
pub(crate) fn of_run(names: &[String]) -> String {
    lines(names.iter().cloned())
}

/// "  allowed by: failover (12 runs), redelivery (1 run)", or nothing.
pub(crate) fn of_runs(rows: &[Row]) -> String {
    lines(with_runs(rows).into_iter())
}

/// The same as one sentence, for the formats that wrap their lines themselves.
pub(crate) fn sentence(rows: &[Row]) -> Option<String> {
    let entries = with_runs(rows);
    (!entries.is_empty()).then(|| format!("allowed by: {}", entries.join(", ")))
}

/// Each excuse with the number of runs in which it applied.
fn with_runs(rows: &[Row]) -> Vec<String> {
    let mut totals: BTreeMap<&str, u64> = BTreeMap::new();
    for (name, runs) in rows.iter().flat_map(|row| &row.excuses) {
        *totals.entry(name.as_str()).or_default() += runs;
    }
    totals.into_iter().map(|(name, runs)| format!("{name} ({})", plural(runs, "run"))).collect()
}

/// Lines break only between entries, so that a name can be searched for.
fn lines(entries: impl Iterator<Item = String>) -> String {
    let mut lines: Vec<String> = Vec::new();
    for entry in entries.map(|entry| clean(&entry)) {
        let needed = ", ".len() + entry.chars().count() + ",".len();
        match lines.last_mut() {
            None => lines.push(format!("  allowed by: {entry}")),
            Some(line) if line.chars().count() + needed <= COLUMNS => {
                *line += &format!(", {entry}")
            }
            Some(_) => lines.push(format!("    {entry}")),
        }
    }
    if lines.is_empty() { String::new() } else { lines.join(",\n") + "\n" }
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
