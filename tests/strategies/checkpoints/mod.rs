//! What delays a checkpoint, and what a checkpoint delays.

mod barriers;
mod changelog;
mod cost;
mod engines;
mod output_log;
mod slow_writes;

use crate::support::{judge, parse};
use aftermath_record::record::{Record, Status};

const SECOND: u64 = 1_000_000_000;

/// Seed 0 of a scenario under one strategy. The run must hold.
#[track_caller]
fn held(strategy: &str, text: &str) -> Record {
    let text = format!("strategies = [\"{strategy}\"]\n{text}");
    let scenario = parse(&text, "scenarios/checkpoints.toml");
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert_eq!(record.status, Status::Held, "{strategy}: {:?}", record.reasons);
    record
}
