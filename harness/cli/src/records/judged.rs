//! Whether a folder of no campaign has all the runs that its verdicts count.

use aftermath_record::record::{CaseName, CaseResult};
use std::collections::BTreeMap;

/// For each case of one folder, the runs that its verdict counts, and the numbers of its records.
pub(super) struct JudgedRuns(BTreeMap<CaseName, (Option<u64>, Vec<u64>)>);

impl JudgedRuns {
    pub fn of(verdicts: &[CaseResult]) -> JudgedRuns {
        let mut cases: BTreeMap<_, (Option<u64>, _)> = BTreeMap::new();
        for case in verdicts {
            // The seeds of two verdicts may overlap, so their runs do not add up.
            let count = case.runs.values().fold(0, |sum: u64, runs| sum.saturating_add(*runs));
            let (most, _) = cases.entry(case.name()).or_default();
            *most = Some(count).max(*most);
        }
        JudgedRuns(cases)
    }

    pub fn add(&mut self, case: CaseName, run: u64) {
        self.0.entry(case).or_default().1.push(run);
    }

    /// The cases that have no verdict, as after Ctrl-C, or fewer runs than a verdict counts.
    pub fn incomplete(self) -> impl Iterator<Item = CaseName> {
        self.0.into_iter().filter_map(|(name, (judged, mut runs))| {
            runs.sort_unstable();
            runs.dedup();
            judged.is_none_or(|judged| judged > runs.len() as u64).then_some(name)
        })
    }
}
