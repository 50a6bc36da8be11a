//! Jobs at their real size: partitions, watermarks, large state, timeouts and samples of the keys.

mod balance;
mod free_operators;
mod rescaling;
mod sample;
mod sources;
mod state;
mod transactions;

use crate::support::effort::{seed_range, seeds};
use crate::support::{assert_passed, campaign, judge, load, parse};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};

const SECOND: u64 = 1_000_000_000;

/// Seed 0 of the first case of a scenario under one strategy.
fn run(strategy: &str, text: &str) -> Record {
    let scenario = parse(&format!("strategies = ['{strategy}']\n{text}"), "large.toml");
    judge(&scenario, &scenario.cases[0], 0)
}

#[track_caller]
fn held(strategy: &str, text: &str) -> Record {
    let record = run(strategy, text);
    assert_eq!(record.status, Status::Held, "{strategy}: {:?}", record.reasons);
    record
}

/// The exact value of a quantity.
#[track_caller]
fn value(record: &Record, quantity: Quantity) -> u64 {
    let exact = quantity.read(record).and_then(|number| number.exact());
    exact.unwrap_or_else(|| panic!("no exact {}: {:?}", quantity.name(), record.faults))
}

#[track_caller]
fn assert_within(percent: u64, measured: u64, expected: u64, what: &str) {
    let is_close = measured.abs_diff(expected) * 100 <= expected * percent;
    assert!(is_close, "{what}: {measured} is not within {percent} % of {expected}");
}

#[test]
fn jobs_from_public_questions_are_down_as_long_as_worked_out_by_hand() {
    let outcome = campaign(&load("tests/strategies/large/questions.toml"));
    assert_eq!(outcome.cases.len(), 10);
    assert_passed(&outcome.cases);
}

#[test]
fn random_faults_break_no_claim() {
    let mut scenario = load("tests/strategies/large/swarm.toml");
    scenario.seeds = seed_range(2);
    let outcome = campaign(&scenario);
    let records = outcome.records;
    let broken = records.iter().filter(|record| record.status == Status::Broken);
    let broken: Vec<_> = broken.map(|record| (&record.replay, &record.reasons)).collect();
    assert_eq!(broken, []);
    assert!(2 * records.iter().filter(|it| it.status == Status::Held).count() > records.len());
    for case in &outcome.cases {
        let mut runs = records.iter().filter(|record| record.run.case_name() == case.name());
        assert!(runs.any(|record| record.status == Status::Held), "{}", case.name());
    }
    let undecided = Vec::from_iter(records.iter().filter(|record| record.casts_doubt()));
    let replays = Vec::from_iter(undecided.iter().map(|record| &record.replay));
    assert!(undecided.len() as u64 <= seeds(2) / 100 + 1, "{replays:#?}");
    undecided.into_iter().for_each(assert_backlog_is_to_blame);
}

/// A short checkpoint timeout can restart a job for ever, because each restart finds the same
/// backlog. Such a run is undecided. With the same settings and faults, and a join that takes no
/// time, it must hold.
fn assert_backlog_is_to_blame(record: &Record) {
    let schedule = record.schedule.as_ref().expect("it is drawn").replace("[case.draw]\n", "");
    let is_short = schedule.contains(r#""strategy.checkpoint_timeout" = ["15ms"]"#);
    let has_timed_out = record.reasons.iter().any(|it| it.starts_with("checkpoints timed out"));
    assert!(is_short && has_timed_out, "{}: {:?}", record.replay, record.reasons);
    let (job, _) = include_str!("swarm.toml").split_once("[draw]").expect("it draws settings");
    let replaced = ["strategies =", "faults.swarm =", "service ="];
    let job = job.lines().filter(|line| !replaced.iter().any(|key| line.starts_with(key)));
    let job = Vec::from_iter(job).join("\n");
    let strategy = &record.run.strategy;
    let mut fast = parse(&format!("strategies = ['{strategy}']\n{job}\n{schedule}"), "fast.toml");
    fast.seeds = record.run.seed..record.run.seed + 1;
    let again = campaign(&fast).records.remove(0);
    assert_eq!(again.status, Status::Held, "{}: {:?}", record.replay, again.reasons);
}
