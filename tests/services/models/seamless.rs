//! Exploration finds each unsafe setting of the model of PRP, HSR and FRER, and its known bug.
//!
//! The fault models are those of `scenarios/ha/explore/seamless.toml`. With two paths, every frame
//! reaches the receiver under each of them, so a lost frame is one that it has discarded.

use aftermath::{Exploration, Guarantee, Scenario, ServiceScenario, Status};
use aftermath_models::seamless::service;
use std::time::Duration;

const RUNS_TO_HOLD: usize = 24;
const RUNS_TO_FIND: usize = 400;

fn model(discard: &str) -> ServiceScenario {
    let scenario = Scenario::of(service()).inputs(50, 50).patience(Duration::from_millis(100));
    scenario.option("discard", discard).option("skew", "50ms")
}

fn long_vector() -> ServiceScenario {
    model("vector").option("history_length", "32")
}

fn silent_watermark() -> ServiceScenario {
    model("watermark").option("node_reboot_interval", "500ms").warm_up(Duration::from_millis(600))
}

fn one_lan(runs: usize) -> Exploration {
    Exploration::runs(runs).targets(&["lan-a", "lan-a <-> *"])
}

fn delays(runs: usize) -> Exploration {
    let links = Exploration::runs(runs).targets(&["lan-a <-> *", "lan-b <-> *"]);
    links.only(&["slow-link", "reorder", "duplicate"])
}

fn reboots(runs: usize) -> Exploration {
    let sender = Exploration::runs(runs).targets(&["sender"]);
    sender.only(&["process-crash", "power-loss", "process-stop"])
}

/// The lost and the duplicated frames of the first run that a fault breaks.
#[track_caller]
fn found(scenario: ServiceScenario, faults: fn(usize) -> Exploration) -> (u64, u64) {
    let explored = scenario.explore(faults(RUNS_TO_FIND).shrink_runs(0));
    let case = &explored.cases()[0];
    let run = case.example();
    assert!(case.status() == Status::Broken && !run.faults.is_empty(), "{explored}");
    println!("found in run {}", case.runs());
    (run.counts.lost, run.counts.duplicates)
}

#[test]
fn the_bitmap_loses_nothing_when_one_lan_fails() {
    model("bitmap").claims(Guarantee::AtLeastOnce).explore(one_lan(RUNS_TO_HOLD)).assert_held();
}

#[test]
#[ignore = "gate"]
fn a_long_vector_delivers_exactly_once() {
    let vector = long_vector();
    vector.explore(delays(RUNS_TO_HOLD)).assert_held();
    vector.option("reset_timeout", "5s").explore(one_lan(RUNS_TO_HOLD)).assert_held();
}

#[test]
fn silence_makes_a_reboot_safe() {
    silent_watermark().explore(reboots(RUNS_TO_HOLD)).assert_held();
}

#[test]
fn a_single_path_loses_frames() {
    assert!(matches!(found(model("bitmap").option("paths", "1"), one_lan), (1.., 0)));
}

#[test]
fn the_watermark_discards_frames_of_the_slower_path() {
    assert!(matches!(found(model("watermark"), one_lan), (1.., 0)));
}

#[test]
fn the_bitmap_passes_a_late_copy() {
    assert!(matches!(found(model("bitmap").option("skew", "0ms"), one_lan), (0, 1..)));
}

#[test]
#[ignore = "gate"]
fn a_history_of_two_loses_frames_that_arrive_on_both_paths() {
    assert!(matches!(found(model("vector"), delays), (1.., 0)));
}

#[test]
fn every_algorithm_discards_new_frames_after_a_reboot_without_silence() {
    for scenario in ["watermark", "bitmap", "vector"].map(model) {
        assert!(matches!(found(scenario.claims(Guarantee::AtLeastOnce), reboots), (1.., _)));
    }
}

#[test]
fn a_watermark_that_never_forgets_discards_new_frames_despite_the_silence() {
    assert!(matches!(found(silent_watermark().option("bug", "never-forgets"), reboots), (1.., 0)));
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_vector_passes_a_copy_that_arrives_after_its_reset() {
        assert!(matches!(found(long_vector(), one_lan), (0, 1..)));
    }
}
