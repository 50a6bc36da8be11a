//! A transactional sink: every output arrives exactly once, whatever fails, and late by as much as
//! formulas say.

use crate::support::{campaign, load};
use aftermath_record::record::{Check, Status};
use aftermath_streams::sweep::{Lengths, Sweep, SweptRun};
use std::sync::atomic::AtomicBool;

#[test]
#[ignore = "gate"]
fn every_output_arrives_once_whatever_fails_and_latency_is_as_predicted() {
    let scenario = load("scenarios/exactly-once.toml");
    let outcome = campaign(&scenario);
    for record in &outcome.records {
        assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
    }
    let checks: Vec<&Check> = outcome.cases.iter().flat_map(|case| &case.checks).collect();
    let missed: Vec<&&Check> = checks.iter().filter(|check| !check.held).collect();
    assert!(missed.is_empty(), "{missed:?}");
    assert_eq!(checks.len(), 4, "numbers that formulas predict");
}

#[test]
fn two_failures_at_any_protocol_points_lose_and_repeat_nothing() {
    let scenario = load("scenarios/sweep.toml");
    let case = scenario.cases.iter().find(|case| case.name == "sink commits");
    let length = 40_000_000;
    let sweep = Sweep {
        case: case.expect("the scenario has a sink that commits"),
        seed: 0,
        lengths: Lengths { first_ns: length, last_ns: length },
        audit_millionths: 20_000,
        limit: None,
        pairs: Some(400),
        jobs: 2,
        has_demand: true,
    };
    let found = sweep.run(&AtomicBool::new(false), &|| ()).found;
    let harms = |found: &&SweptRun| {
        let verdict = found.verdict.as_ref();
        verdict.is_some_and(|v| v.status == Status::Broken || v.lost + v.duplicates > 0)
    };
    let harmful = found.iter().filter(harms).map(|found| &found.failures);
    assert_eq!(harmful.collect::<Vec<_>>(), Vec::<&Vec<_>>::new());
    assert!(found.len() > 300, "{} pairs", found.len());
    assert!(found.iter().all(|found| !matches!(found.audit, Some(Some(_)))));
}
