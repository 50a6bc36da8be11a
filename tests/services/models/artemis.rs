//! Exploration finds the unsafe settings and the known bug of the model of ActiveMQ Artemis.

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Exploration, Scenario, ServiceScenario, Status};
use aftermath_record::quantity::{Number, Quantity};
use std::time::Duration;

/// A fiftieth of the defaults, so that drawn faults outlast them.
const TIMEOUTS: [(&str, &str); 11] = [
    ("connection_ttl", "1200ms"),
    ("retry_replication_wait", "40ms"),
    ("quorum_vote_wait", "600ms"),
    ("vote_retry_wait", "100ms"),
    ("stay_active_wait", "100ms"),
    ("session", "360ms"),
    ("file_lock_lease", "1800ms"),
    ("journal_load", "100ms"),
    ("initial_sync", "100ms"),
    ("call_timeout", "600ms"),
    ("retry_interval", "40ms"),
];

fn pair() -> ServiceScenario {
    let workload = Workload::of(Model::Queue).rate_per_s(10).single_leader();
    let scenario = Scenario::of(aftermath_models::artemis::service())
        .workload(workload.length(Duration::from_secs(2)).after(Duration::from_millis(500)))
        .patience(Duration::from_secs(60))
        .drain_within(Duration::from_secs(4))
        .option("check_for_active_server", "true");
    TIMEOUTS.iter().fold(scenario, |scenario, (name, value)| scenario.option(name, value))
}

#[track_caller]
fn assert_finds(scenario: ServiceScenario, exploration: Exploration, kind: &str) {
    let explored = scenario.explore(exploration.shrink_runs(0));
    let case = &explored.cases()[0];
    assert_eq!(case.status(), Status::Broken, "{explored}");
    let anomalies = &case.example().history.as_ref().expect("the run has a history").anomalies;
    assert!(anomalies.iter().any(|anomaly| anomaly.kind == kind), "{explored}");
}

#[test]
#[ignore = "gate"]
fn a_lock_manager_and_a_shared_store_hold() {
    let pair = pair();
    for policy in ["lock-manager", "shared-store"] {
        pair.clone().option("ha_policy", policy).explore(Exploration::runs(24)).assert_held();
    }
}

#[test]
fn a_single_pair_has_a_split_brain() {
    assert_finds(pair(), Exploration::runs(200), "split-brain");
}

#[test]
#[ignore = "gate"]
fn quorum_voting_does_not_rule_out_a_split_brain() {
    let three_pairs = pair().option("pairs", "3").option("vote_on_replication_failure", "true");
    assert_finds(three_pairs, Exploration::runs(200), "split-brain");
}

#[test]
fn one_crash_brings_back_an_old_journal_unless_the_primary_checks() {
    let one_crash = || Exploration::runs(20).only(&["process-crash"]).at_most_faults(1);
    let checks = pair();
    let does_not_check = checks.clone().option("check_for_active_server", "false");
    assert_finds(does_not_check, one_crash(), "split-brain");
    checks.explore(one_crash()).assert_held();
}

#[test]
fn a_replica_that_stores_its_sequence_too_early_loses_messages() {
    let pair = pair().option("ha_policy", "lock-manager").option("initial_sync", "1s");
    assert_finds(pair.option("bug", "sequence-before-sync"), Exploration::runs(200), "lost");
}

mod wide {
    use super::*;

    /// The backup needs one to two TTLs, so the mean of 100 runs is 1.5 of them, give or take 0.09.
    #[test]
    #[ignore = "wide"]
    fn a_silent_primary_is_noticed_after_one_and_a_half_ttls() {
        let scenario = pair().option("connection_ttl", "1s").option("call_timeout", "100ms");
        let results = scenario.fault("power-loss", "primary", "1s", "2500ms").seeds(0..100).run();
        let downtime =
            |run| Quantity::Stopped.read(run).and_then(Number::exact).unwrap() as f64 / 1e9;
        let downtimes = Vec::from_iter(results.records().iter().map(downtime));
        assert!(downtimes.iter().all(|seconds| (0.8..2.5).contains(seconds)), "{downtimes:?}");
        // The clients need up to 0.2 s more to come back.
        assert!((1.41..1.79).contains(&(downtimes.iter().sum::<f64>() / 100.0)), "{downtimes:?}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_small_id_cache_lets_a_resend_through() {
        let pair = pair().option("ha_policy", "lock-manager").option("id_cache_size", "1");
        assert_finds(pair, Exploration::runs(400), "duplicated");
    }
}
