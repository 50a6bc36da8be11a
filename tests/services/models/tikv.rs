//! Exploration finds the stale reads of the model of TiKV, with no fault written.

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Exploration, Scenario, ServiceScenario, Status};
use std::time::Duration;

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// One region, with a twentieth of TiKV's timers.
fn tikv(length: Duration) -> ServiceScenario {
    let load = Workload::of(Model::Set).reads().rate_per_s(50).length(length).after(ms(50));
    Scenario::of(aftermath_models::tikv::service())
        .option("regions", "1")
        .option("base_tick_interval", "50ms")
        .option("max_leader_lease", "450ms")
        .workload(load)
        .warm_up(ms(20))
        .patience(ms(100))
        .drain_within(ms(2000))
}

#[track_caller]
fn assert_finds_only_stale_reads(scenario: &ServiceScenario, exploration: Exploration) {
    let explored = scenario.explore(exploration.shrink_runs(0));
    let case = &explored.cases()[0];
    assert_eq!(case.status(), Status::Broken, "{explored}");
    let history = case.example().history.as_ref().expect("a workload has a history");
    let violations = history.anomalies.iter().filter(|anomaly| !anomaly.allowed);
    let kinds: Vec<&str> = violations.map(|anomaly| &*anomaly.kind).collect();
    assert_eq!(kinds, ["stale"], "{explored}");
    println!("found in run {}", case.runs());
}

#[test]
#[ignore = "gate"]
fn lease_reads_hold_while_leaders_hand_over() {
    // The load outlasts an election, or an early crash would leave no read to check.
    tikv(ms(1500)).option("shuffle_leader", "50ms").explore(Exploration::runs(24)).assert_held();
}

#[test]
#[ignore = "gate"]
fn a_lease_as_long_as_the_election_timeout_gives_stale_reads() {
    let scenario = tikv(ms(600))
        .option("base_tick_interval", "200ms")
        .option("heartbeat_ticks", "1")
        .option("election_timeout_ticks", "2")
        .option("max_leader_lease", "400ms")
        .option("routing", "fixed-peer")
        .patience(ms(20));
    let partitions = Exploration::runs(200).only(&["partition"]);
    assert_finds_only_stale_reads(&scenario, partitions.at_most_faults(8));
}

#[test]
fn a_lease_that_tikv_5_refuses_loads_with_a_warning() {
    for (file, warns) in
        [("scenarios/ha/explore/tikv.toml", true), ("scenarios/ha/tikv.toml", false)]
    {
        let ran = crate::support::aftermath(&["run", file, "--seeds", "0..0"]).exits(4);
        assert_eq!(ran.stderr.contains("TiKV 5 and later refuse"), warns, "{}", ran.stderr);
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_lease_that_is_kept_in_a_transfer_gives_stale_reads() {
        let scenario =
            tikv(ms(600)).option("shuffle_leader", "50ms").option("bug", "lease-kept-in-transfer");
        let links = Exploration::runs(200).only(&["partition", "slow-link", "message-loss"]);
        assert_finds_only_stale_reads(&scenario, links.at_most_faults(8));
    }

    #[test]
    #[ignore = "wide"]
    fn clock_drift_gives_stale_lease_reads() {
        // With these timers, more of the drawn partitions outlast an election.
        let scenario = tikv(ms(300))
            .option("base_tick_interval", "10ms")
            .option("max_leader_lease", "90ms")
            .option("routing", "fixed-peer")
            .patience(ms(20))
            .drain_within(ms(400));
        let faults = Exploration::runs(200).only(&["clock-drift", "partition"]);
        assert_finds_only_stale_reads(&scenario, faults.at_most_faults(20));
    }
}
