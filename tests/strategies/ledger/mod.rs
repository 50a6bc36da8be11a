//! Under random plans every output is accounted for, every run ends, honest strategies keep their
//! claims, and no run panics.
//!
//! The plans (`plans`) are random, but the same in every run of the test. `PROPTEST_CASES=5000
//! cargo test ledger::` tries more.

mod plans;

use crate::support::effort::property_rng;
use crate::support::{judge_logs, parse, reference_of, run_one};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Case, Scenario};
use aftermath_streams::world::Ended;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::SemanticId;
use plans::{PATH, Plan, plan};
use proptest::prelude::*;
use proptest::test_runner::{Config, TestCaseError, TestRunner};
use std::collections::BTreeMap;

/// Number of runs for each property; PROPTEST_CASES overrides it.
const CASES: u32 = 192;

struct Judged {
    scenario: Scenario,
    run: RunLog,
    reference: RunLog,
    record: Record,
}

impl Judged {
    fn new(plan: &Plan) -> Judged {
        let scenario = parse(&plan.text(), PATH);
        let case: &Case = &scenario.cases[0];
        let run = run_one(&case.config, plan.seed, false);
        let reference = reference_of(&case.config, plan.seed, false);
        let record = judge_logs(&scenario, case, plan.seed, &run, &reference);
        Judged { scenario, run, reference, record }
    }
}

/// Checks a property on random plans, always the same ones.
fn check(property: impl Fn(&Plan, &Judged) -> Result<(), TestCaseError>) {
    let cases =
        if std::env::var_os("PROPTEST_CASES").is_some() { Config::default().cases } else { CASES };
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, property_rng());
    let result = runner.run(&plan(), |plan| {
        property(&plan, &Judged::new(&plan)).map_err(|error| {
            let text = plan.text();
            TestCaseError::fail(format!("{error}\nseed {} of\n{text}", plan.seed))
        })
    });
    if let Err(error) = result {
        panic!("{error}");
    }
}

/// The number of deliveries of each output.
fn copies(log: &RunLog) -> BTreeMap<SemanticId, u64> {
    let mut copies = BTreeMap::new();
    for delivery in &log.deliveries {
        *copies.entry(delivery.semantic).or_default() += 1;
    }
    copies
}

#[test]
#[ignore = "gate"]
fn every_output_is_accounted_for() {
    check(|_, judged| {
        let counts = judged.record.counts;
        prop_assert_eq!(counts.unique + counts.lost, counts.expected);
        prop_assert_eq!(counts.unique + counts.duplicates + counts.unexpected, counts.delivered);
        // The same numbers, counted independently of the judge.
        let run = copies(&judged.run);
        let reference = copies(&judged.reference);
        prop_assert!(reference.values().all(|copies| *copies == 1), "the twin repeats outputs");
        prop_assert_eq!(counts.expected, reference.len() as u64);
        prop_assert_eq!(counts.delivered, judged.run.deliveries.len() as u64);
        let lost = reference.keys().filter(|id| !run.contains_key(id)).count();
        prop_assert_eq!(counts.lost, lost as u64);
        let known = run.iter().filter(|(id, _)| reference.contains_key(id));
        let extra: u64 = known.map(|(_, copies)| copies - 1).sum();
        prop_assert_eq!(counts.duplicates, extra);
        let unexpected = run.iter().filter(|(id, _)| !reference.contains_key(id));
        prop_assert_eq!(counts.unexpected, unexpected.map(|(_, copies)| copies).sum::<u64>());
        Ok(())
    });
}

#[test]
#[ignore = "gate"]
fn every_run_drains_and_every_reference_agrees_with_the_input() {
    check(|_, judged| {
        prop_assert_eq!(judged.run.ended, Ended::Drained);
        prop_assert_eq!(judged.reference.ended, Ended::Drained);
        let reference = judged.record.witnesses.iter().find(|w| w.checker.name() == "reference");
        prop_assert!(reference.is_none(), "{:?}", reference);
        let outputs = judged.reference.deliveries.len();
        // These two queries rarely have an answer.
        let rare = ["nexmark-q3", "nexmark-q8"].contains(&judged.scenario.cases[0].config.pipeline);
        prop_assert!(outputs > 20 || rare, "{} outputs", outputs);
        Ok(())
    });
}

#[test]
fn a_run_is_its_reference_exactly_if_no_fault_struck() {
    check(|_, judged| {
        let struck = !judged.run.hits().is_empty();
        let planned = !judged.scenario.cases[0].config.faults.is_empty();
        prop_assert!(planned || !struck);
        if !planned {
            prop_assert_eq!(judged.run.hash, judged.reference.hash);
            prop_assert_eq!(judged.run.length_ns, judged.reference.length_ns);
            let is_empty = judged.reference.deliveries.is_empty();
            let status = if is_empty { Status::Inconclusive } else { Status::Held };
            prop_assert_eq!(judged.record.status, status);
        }
        // Only faults that kill always have an effect.
        let kills = |fault: usize| judged.run.kind(fault).kills();
        if judged.run.hits().iter().any(|(_, hit)| kills(hit.fault)) {
            prop_assert_ne!(judged.run.hash, judged.reference.hash);
        }
        Ok(())
    });
}

#[test]
#[ignore = "gate"]
fn honest_strategies_keep_their_claims() {
    check(|_, judged| {
        let Record { status, reasons, replay, .. } = &judged.record;
        prop_assert!(*status != Status::Broken, "{}: {:?}", replay, reasons);
        Ok(())
    });
}
