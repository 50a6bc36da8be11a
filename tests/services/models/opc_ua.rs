//! Exploration finds each unsafe setting of the OPC UA model and its known bug, with no fault
//! written.

use aftermath::{Exploration, Explored, Guarantee, Scenario, Status};
use aftermath_models::opc_ua::service;
use std::time::Duration;

const LONG_QUEUE: (&str, &str) = ("queue_size", "50");
const SHORT_QUEUE: (&str, &str) = ("queue_size", "10");
const DEDUPLICATE: (&str, &str) = ("deduplicate", "yes");

/// Lets anything happen to the first server and to its link to the client.
fn explore(mode: &str, options: &[(&str, &str)], runs: usize) -> Explored {
    let scenario = Scenario::of(service()).option("mode", mode);
    let scenario = options.iter().fold(scenario, |all, (name, value)| all.option(name, value));
    scenario
        .claims(Guarantee::ExactlyOnce)
        .latency(Duration::from_millis(25))
        .warm_up(Duration::from_secs(2))
        .drain_within(Duration::from_secs(2))
        .inputs(24, 20)
        .explore(Exploration::runs(runs).targets(&["a", "a <-> client"]).shrink_runs(0))
}

/// The values that the first broken run lost and duplicated.
#[track_caller]
fn damage(mode: &str, options: &[(&str, &str)]) -> (u64, u64) {
    let explored = explore(mode, options, 200);
    let case = &explored.cases()[0];
    assert!(case.status() == Status::Broken && case.runs() > 0, "{explored}");
    (case.example().counts.lost, case.example().counts.duplicates)
}

#[test]
fn a_cold_backup_loses_values() {
    assert!(matches!(damage("cold", &[LONG_QUEUE, DEDUPLICATE]), (1.., 0)));
}

#[test]
#[ignore = "gate"]
fn a_warm_backup_loses_values() {
    assert!(matches!(damage("warm", &[LONG_QUEUE, DEDUPLICATE]), (1.., 0)));
}

#[test]
fn a_hot_backup_with_a_short_queue_loses_values() {
    assert!(matches!(damage("hot-a", &[SHORT_QUEUE, DEDUPLICATE]), (1.., 0)));
}

#[test]
fn a_hot_backup_repeats_values() {
    assert!(matches!(damage("hot-a", &[LONG_QUEUE]), (0, 1..)));
}

#[test]
fn a_sampling_backup_with_deduplication_holds() {
    explore("hot-a", &[LONG_QUEUE, DEDUPLICATE], 12).assert_held();
}

#[test]
fn two_merged_streams_hold() {
    explore("hot-b", &[LONG_QUEUE, DEDUPLICATE], 12).assert_held();
}

#[test]
fn a_mirror_holds_without_deduplication() {
    explore("hot-and-mirrored", &[LONG_QUEUE], 24).assert_held();
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_mirror_with_a_short_queue_loses_values() {
        assert!(matches!(damage("hot-and-mirrored", &[SHORT_QUEUE]), (1.., 0)));
    }

    #[test]
    #[ignore = "wide"]
    fn an_initial_keep_alive_hides_the_loss_of_the_first_message() {
        let bug = ("bug", "initial-keep-alive");
        assert!(matches!(damage("hot-and-mirrored", &[LONG_QUEUE, bug]), (1..=3, 0)));
    }
}
