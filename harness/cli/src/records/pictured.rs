//! Chooses the runs of a campaign that figures show.
//!
//! The choice depends on the means of all runs, which no shard knows, and `aftermath report` cannot
//! repeat a run. So a campaign chooses from a small set of candidates, and each shard stores the
//! timelines of its candidates.

use aftermath_record::record::{CaseName, Record, RunIdentity, Status};
use aftermath_record::summary::{Report, TOLD_MAX};
use std::collections::{BTreeMap, BTreeSet};

/// The typical run of a case is chosen from this many first runs.
const TYPICAL_AMONG: usize = 20;

/// The runs that the figures of a campaign's report show.
pub fn pictured_runs(report: &Report) -> BTreeSet<RunIdentity> {
    report.wanted_by(|row| row.typical_among(TYPICAL_AMONG)).into_iter().collect()
}

/// The runs of a shard that the report of the whole campaign may show.
#[derive(Default)]
pub(super) struct Candidates {
    pub runs: Vec<RunIdentity>,
    broken: BTreeMap<CaseName, usize>,
}

impl Candidates {
    /// Adds records in the campaign's order. `nth` numbers the runs of a case over all shards.
    pub fn add(&mut self, record: &Record, nth: u64) {
        let mut is_candidate = nth < TYPICAL_AMONG as u64;
        if record.status == Status::Broken {
            let broken = self.broken.entry(record.run.case_name()).or_default();
            *broken += 1;
            is_candidate |= *broken <= TOLD_MAX;
        }
        if is_candidate {
            self.runs.push(record.run.clone());
        }
    }
}
