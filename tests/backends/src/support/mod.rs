//! What the backends and their tests have in common.

pub mod file;
pub mod http;

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Exploration, Explored};
use std::time::Duration;

/// Whether a backend has its bug.
#[derive(Clone, Copy, PartialEq)]
pub enum Version {
    Buggy,
    Correct,
}

/// How long a run waits for late outputs. No backend backs off for longer than a second.
pub const DRAIN: Duration = Duration::from_secs(5);

/// The budget of every test. Failures are not shrunk, which can take longer than the search.
pub fn aimed() -> Exploration {
    let runs = std::env::var("AFTERMATH_EXPLORE_RUNS").map_or(200, |runs| runs.parse().unwrap());
    Exploration::runs(runs).aimed().shrink_runs(0)
}

/// A workload of a few dozen calls, which keeps the runs short.
pub fn short(model: Model) -> Workload {
    Workload::of(model).rate_per_s(10).length(Duration::from_secs(1)).after(Duration::from_secs(1))
}

/// Asserts that a run with faults broke the backend, for the expected reason.
#[track_caller]
pub fn assert_broken(explored: &Explored, evidence: &str) {
    let text = explored.to_string();
    println!("{text}");
    assert!(text.contains(": broken in run ") && text.contains(evidence), "expected {evidence}");
}
