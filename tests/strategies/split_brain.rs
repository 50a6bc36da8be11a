//! The scenario `split-brain.toml`: what fencing changes when two machines lead one operator.

use crate::support::{campaign, load};
use aftermath_record::record::{Record, Status};

/// The duplicates of all runs of a case under one strategy.
fn duplicates(records: &[Record], case: &str, strategy: &str) -> u64 {
    let of_case = |record: &&Record| record.run.case == case && record.run.strategy == strategy;
    let runs: Vec<&Record> = records.iter().filter(of_case).collect();
    assert_eq!(runs.len(), 2, "{case}, {strategy}");
    runs.iter().map(|record| record.counts.duplicates).sum()
}

#[test]
fn without_fencing_a_replaced_active_primary_repeats_many_more_outputs() {
    let mut scenario = load("scenarios/split-brain.toml");
    scenario.seeds = 0..2;
    let records = campaign(&scenario).records;
    for record in &records {
        let name = format!("{}, {}", record.run.case, record.run.strategy);
        assert_eq!(record.status, Status::Held, "{name}: {:?}", record.reasons);
        assert_eq!((record.counts.lost, record.counts.wrong), (0, 0), "{name}");
    }
    let fenced = duplicates(&records, "fenced", "active-standby");
    let not_fenced = duplicates(&records, "not fenced", "active-standby");
    assert!(not_fenced > 5 * fenced.max(1), "{fenced} with fencing, {not_fenced} without");
}
