//! Explores published crates with no written fault. The test program `buggy` has versions with a
//! known bug, which must be found. The program `fixed` has later versions, which must hold.
//! `crates/surrealkv.rs` explains the one exception.

mod crates;
mod gateway;

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Exploration, Explored, ServiceScenario, Status};
use set_server::Store;
use std::time::Duration;

/// The runs with faults that the benchmark allows for each version.
const BUDGET: usize = 500;

fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

fn runs(runs: usize) -> Exploration {
    Exploration::runs(runs).aimed().shrink_runs(0)
}

/// About 25 adds to a store, then a final read.
fn store<S: Store>() -> ServiceScenario {
    let workload = Workload::of(Model::Set).rate_per_s(25).length(ms(500)).after(ms(50));
    set_server::scenario::<S>().variants(&["durable"]).workload(workload).drain_within(ms(2000))
}

/// The fixed version must hold. The buggy one must break with every symptom of its known bug.
#[track_caller]
fn assert_found(scenario: ServiceScenario, exploration: Exploration, symptoms: &[&str]) {
    let explored = scenario.explore(exploration);
    if cfg!(feature = "fixed") {
        return explored.assert_held();
    }
    assert_broken(&explored, symptoms);
}

#[track_caller]
fn assert_broken(explored: &Explored, symptoms: &[&str]) {
    let text = explored.to_string();
    println!("{text}");
    assert_eq!(explored.cases()[0].status(), Status::Broken);
    for symptom in symptoms {
        assert!(text.contains(symptom), "this may be another bug: expected `{symptom}`");
    }
}
