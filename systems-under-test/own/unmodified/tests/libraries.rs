//! Unmodified libraries under a crash and a partition. They need simulated system calls.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod system;

use aftermath::Guarantee::{self, AtLeastOnce, AtMostOnce, ExactlyOnce};
use aftermath::{Scenario, ServiceEntry, ServiceScenario, Status};
use std::time::Duration;

const SEEDS: u64 = 2;

fn scenario(service: &ServiceEntry) -> ServiceScenario {
    Scenario::of(service.clone())
        .inputs(50, 25)
        .drain_within(Duration::from_secs(2))
        .seeds(0..SEEDS)
}

fn crash(scenario: ServiceScenario) -> ServiceScenario {
    scenario.fault("process-crash", "gateway", "1s..1500ms", "300ms")
}

fn partition(scenario: ServiceScenario) -> ServiceScenario {
    scenario.fault("partition", "gateway <-> backend", "1s..1500ms", "800ms")
}

/// Every run keeps this guarantee, and no stronger one.
#[track_caller]
fn assert_delivers(scenario: ServiceScenario, guarantee: Guarantee) {
    scenario.clone().claims(guarantee).run().assert_held();
    if guarantee != ExactlyOnce {
        let results = scenario.claims(ExactlyOnce).run();
        let statuses: Vec<_> = results.records().iter().map(|record| record.status).collect();
        assert_eq!(statuses, [Status::Broken; SEEDS as usize]);
    }
}

/// A retry repeats the orders that the backend has recorded and not answered.
#[track_caller]
fn assert_retries_duplicate(service: ServiceEntry) {
    assert_delivers(scenario(&service), ExactlyOnce);
    assert_delivers(crash(scenario(&service)), AtLeastOnce);
    assert_delivers(partition(scenario(&service)), AtLeastOnce);
}

#[test]
fn axum_with_reqwest_delivers_at_least_once() {
    assert_retries_duplicate(system::axum_and_reqwest());
}

#[test]
fn tonic_delivers_at_least_once() {
    assert_retries_duplicate(system::tonic());
}

#[test]
fn tokio_postgres_delivers_at_least_once() {
    assert_retries_duplicate(system::tokio_postgres());
}

#[test]
fn mini_redis_loses_messages_in_a_crash_and_none_in_a_partition() {
    let service = system::mini_redis();
    assert_delivers(crash(scenario(&service)), AtMostOnce);
    assert_delivers(partition(scenario(&service)), ExactlyOnce);
}

#[test]
fn same_seed_gives_the_same_run_in_another_process() {
    let given = std::env::var("AFTERMATH_SEEDS");
    let seeds = given.map_or(SEEDS, |text| text.parse().expect("AFTERMATH_SEEDS is a number"));
    for service in [
        system::axum_and_reqwest(),
        system::tonic(),
        system::tokio_postgres(),
        system::mini_redis(),
    ] {
        let scenario = partition(crash(scenario(&service)))
            .fault("message-loss", "client <-> gateway", "600ms", "500ms")
            .seeds(0..seeds);
        let first = scenario.run();
        let second = scenario.run();
        assert_eq!(first.records().len() as u64, seeds);
        for (first, second) in first.records().iter().zip(second.records()) {
            let hashes = [first, second].map(|record| (&record.trace_hash, &record.twin_hash));
            assert_eq!(hashes[0], hashes[1], "{}, seed {}", service.name, first.run.seed);
        }
    }
}
