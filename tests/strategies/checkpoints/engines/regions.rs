//! `failover = "region"`: only the pipelined region of the failed task restarts.

use super::{LOSS, MS, PIPELINES, assert_near, disruption, flink, run};
use crate::support::{judge, parse};
use aftermath_record::record::{Disruption, Status};
use aftermath_terminal::caveats;

const REGION: &str = "strategy.failover = 'region'";

#[test]
fn only_the_failed_pipeline_repeats_its_outputs() {
    // One pipeline repeats 154 ms of outputs, and each of the other three 181 ms.
    let full = flink(&[PIPELINES, LOSS]);
    assert_near(full.counts.duplicates, (154 + 3 * 181) / 4, 10);
    assert_eq!(full.conditions.pipelined_regions, Some(4));
    let notes = caveats::of_run(&full.conditions).join("\n");
    assert!(notes.contains("whole job restarts") && notes.contains("strategy.failover"), "{notes}");

    let region = flink(&[PIPELINES, LOSS, REGION]);
    assert_near(region.counts.duplicates, 154 / 4, 25);
    assert_eq!((region.counts.lost, region.counts.wrong), (0, 0));
    assert_eq!(region.conditions.pipelined_regions, None);
}

#[test]
fn a_shuffle_or_a_shared_source_makes_one_pipelined_region() {
    let shuffled = PIPELINES.replace("'forward'", "'key'");
    let shared = shuffled.replace("in = 4", "in = 1");
    for job in [shuffled, shared] {
        let full = flink(&[&job, LOSS]);
        assert_eq!(full.conditions.pipelined_regions, None);
        assert_eq!(flink(&[&job, LOSS, REGION]).counts, full.counts);
    }
}

#[test]
fn the_other_pipelines_cannot_commit_during_the_recovery() {
    // The restart is over at about 990 ms, so no checkpoint is cut between 401 and 1,001 ms. The
    // inputs of these 600 ms wait for that one, and all but the last 200 ms would not have.
    let lines = ["sink.kind = 'transactional'", "strategy.replacement = '400ms'"];
    let record = flink(&[PIPELINES, LOSS, REGION, lines[0], lines[1]]);
    assert_eq!((record.counts.lost, record.counts.duplicates), (0, 0));
    assert_near(disruption(&record).affected, 400, 10);
    assert_near(record.stopped_ns().expect("outputs stop"), 400 * MS, 3);
}

#[test]
fn each_failed_pipeline_uses_an_attempt_unless_the_delay_is_exponential() {
    let two = "fault = [{ machine-loss.node = ['count/0/0', 'count/1/0'], at = '555ms' }]";
    let policy = |name: &str, attempts: u64| {
        format!(
            "strategy.restart = '{name}'\nstrategy.restart_delay = '100ms'\n\
             strategy.restart_attempts = {attempts}"
        )
    };
    let gave_up = run("checkpoint-rollback", &[PIPELINES, two, REGION, &policy("fixed-delay", 1)]);
    assert_eq!((gave_up.status, gave_up.restarts), (Status::NotCovered, Some(0)));
    let fixed = flink(&[PIPELINES, two, REGION, &policy("fixed-delay", 2)]);
    assert_near(fixed.counts.duplicates, 2 * 154 / 4, 20);
    // A second attempt would wait for 150 ms.
    let exponential = flink(&[PIPELINES, two, REGION, &policy("exponential-delay", 1)]);
    assert_eq!(exponential.stopped_ns(), fixed.stopped_ns());
}

#[test]
fn planted_bugs_are_still_found() {
    // The checkpoint of 600 ms is triggered, and never gets the part of the lost machine.
    let late = "fault = [{ machine-loss.node = 'count/0/0', at = '595ms' }]";
    for bug in ["incomplete-checkpoint", "trim-before-complete"] {
        let plant = format!("plant = '{bug}'");
        let record = run("checkpoint-rollback", &[PIPELINES, late, REGION, &plant]);
        assert_eq!(record.status, Status::Broken, "{bug}");
    }
}

#[test]
#[ignore = "gate"]
fn a_large_job_repeats_55_seconds_of_one_pipeline() {
    let text = include_str!("large.toml").replace("'key'", "'forward'");
    let loss = "fault = [{ machine-loss.node = 'count', at = '295s' }]";
    let scenario = parse(&format!("{REGION}\n{loss}\n{text}"), "large.toml");
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    assert_near(record.counts.duplicates, 55 * 5_000, 10);
    let Disruption { affected, due, .. } = disruption(&record);
    assert_near(100 * affected / due, 25, 10);
}
