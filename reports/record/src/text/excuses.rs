//! The line of the terminal that names the excuses that applied.

use crate::text::grid::clean;
use crate::words::plural;
use std::collections::BTreeMap;

/// The most columns of a line.
const COLUMNS: usize = 80;

/// "  excuses: failover, redelivery", or nothing.
pub(crate) fn of_run(names: &[String]) -> String {
    lines(names.iter().cloned())
}

/// "  excuses: failover (12 runs), redelivery (1 run)", or nothing. `rows`: the number of runs for
/// each excuse.
pub(crate) fn of_runs<'a>(rows: impl Iterator<Item = &'a BTreeMap<String, u64>>) -> String {
    let mut totals: BTreeMap<&str, u64> = BTreeMap::new();
    for (name, runs) in rows.flatten() {
        *totals.entry(name.as_str()).or_default() += runs;
    }
    lines(totals.into_iter().map(|(name, runs)| format!("{name} ({})", plural(runs, "run"))))
}

/// Lines break only between entries, so that a name can be searched for.
fn lines(entries: impl Iterator<Item = String>) -> String {
    let mut lines: Vec<String> = Vec::new();
    for entry in entries.map(|entry| clean(&entry)) {
        let needed = ", ".len() + entry.chars().count() + ",".len();
        match lines.last_mut() {
            None => lines.push(format!("  excuses: {entry}")),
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
