//! The table of the sweep of a service, for a terminal.

use aftermath_record::record::Status;
use aftermath_record::words::plural;
use std::collections::BTreeMap;

/// One run of the sweep.
pub struct Crash<'a> {
    /// The kind of point after which the host crashed.
    pub point: &'a str,
    pub fault: &'a str,
    pub status: Status,
}

/// The sweep of one case under one variant.
pub struct CrashTable<'a> {
    pub variant: &'a str,
    pub case: &'a str,
    pub seed: u64,
    pub crashes: Vec<Crash<'a>>,
    /// The number of crashes that a sweep without a limit makes.
    pub possible: usize,
}

impl CrashTable<'_> {
    /// The number of runs with each status for each kind of point: at most so many rows, worst
    /// first, and how many are left out.
    pub fn render(&self, rows_max: usize) -> String {
        let CrashTable { variant, case, seed, crashes, possible } = self;
        let mut rows: BTreeMap<(&str, &str), [usize; 3]> = BTreeMap::new();
        for crash in crashes {
            let column = match crash.status {
                Status::Broken => 0,
                Status::Inconclusive => 1,
                Status::Held | Status::NotCovered => 2,
            };
            rows.entry((crash.point, crash.fault)).or_default()[column] += 1;
        }
        let mut rows = Vec::from_iter(rows);
        rows.sort_by_key(|(_, [broken, inconclusive, _])| (*broken == 0, *inconclusive == 0));
        let mut text = format!(
            "{variant}, case {case}, seed {seed}: {} of {possible} crashes\n  \
             broken  inconclusive    held  fault          after\n",
            crashes.len()
        );
        for ((point, fault), [broken, inconclusive, held]) in rows.iter().take(rows_max) {
            text += &format!("  {broken:6}  {inconclusive:12}  {held:6}  {fault:13}  {point}\n");
        }
        if rows.len() > rows_max {
            let more = plural((rows.len() - rows_max) as u64, "more row");
            text += &format!("  {more}; --all prints them\n");
        }
        text + "\n"
    }
}
