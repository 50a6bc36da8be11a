//! What exploration finds, and the same failures without the simulator.

mod aimed;
mod explored;
mod real_disk;

use aftermath::{Exploration, Explored};

fn exploration() -> Exploration {
    let runs = std::env::var("AFTERMATH_EXPLORE_RUNS").map_or(300, |runs| runs.parse().unwrap());
    Exploration::runs(runs).shrink_runs(0)
}

#[track_caller]
fn assert_broken(explored: Explored, evidence: &str) {
    let text = explored.to_string();
    println!("{text}");
    assert!(text.contains(": broken in run ") && text.contains(evidence), "expected {evidence}");
}
