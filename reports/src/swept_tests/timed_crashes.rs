//! The note that crashes at planned times missed the steps of a program.

use super::records::{history, ordinary, violate};
use super::{assert_says, report, terminal, verdict};
use crate::{html, markdown};
use aftermath_record::history::kind;
use aftermath_record::program_steps::{StepFault, TimedCrash};
use aftermath_record::record::{Record, Status};
use aftermath_record::words::step_run;

const POINTER: &str = "`aftermath sweep orders.toml --case c --role worker --deterministic` \
    crashes it after each step";

/// One run for each letter, with a crash of a worker that has four steps. The letter names the step
/// before the crash, and is a capital if the worker was idle.
fn runs(case: &str, crashes: &str) -> Vec<Record> {
    let mut records = Vec::new();
    for (seed, letter) in (0..).zip(crashes.chars()) {
        let mut record = ordinary(case, seed);
        record.replay =
            format!("aftermath replay orders.toml --case {case} --seed {seed} --deterministic");
        history(&mut record).steps.timed_crashes.push(TimedCrash {
            role: "worker".into(),
            after: Some(letter.to_lowercase().to_string()),
            was_idle: letter.is_uppercase(),
            steps: 4,
        });
        records.push(record);
    }
    records
}

#[test]
fn crashes_that_all_met_an_idle_node_get_a_note_and_keep_their_verdict() {
    let records = runs("c", "AAAAAAAAAAAA");
    let page = html::render(&report(&records)).unwrap();
    for text in [terminal(&records), markdown::render(&report(&records)).replace('\\', ""), page] {
        assert_says(&text, "write lost, but every crash hit worker while it was idle.");
        assert_says(
            &text,
            "all 12 crashes hit worker while it was idle, so they tested none of the gaps between \
             its 4 steps",
        );
        assert_says(&text, POINTER);
    }
    assert_says(&markdown::render(&report(&records)), "1 held, but crashes tested few");
    assert_eq!(verdict(&records), Status::Held);
}

#[test]
fn crashes_after_few_steps_or_mostly_of_an_idle_node_get_their_numbers() {
    let few = terminal(&runs("c", "Abb"));
    assert_says(&few, "but crashes came after only 2 of the 4 steps of worker.");
    assert_says(&few, "the 3 crashes of worker came after 2 of its 4 steps, and 1 of them hit it");
    assert_says(&few, POINTER);
    let mostly_idle = terminal(&runs("c", "AAAAbcd"));
    assert_says(&mostly_idle, "but most crashes hit worker while it was idle.");
    assert_says(&mostly_idle, "4 of 7 crashes hit worker while it was idle;");
}

#[test]
fn crashes_after_every_step_or_with_a_broken_run_get_no_note() {
    assert!(!terminal(&runs("c", "Abcd")).contains("sweep"));
    let mut records = runs("c", "AAA");
    violate(&mut records[1], kind::LOST, 1, &["7"]);
    assert!(!terminal(&records).contains("idle"));
}

#[test]
fn the_headline_of_several_cases_counts_those_with_a_note() {
    let text = terminal(&[runs("a", "AA"), runs("b", "abcd")].concat());
    assert_says(&text, "2 of 2 cases held, but in 1 case the crashes tested few");
    assert_says(&text, "a: both crashes hit worker while it was idle");
}

#[test]
fn a_case_whose_other_runs_aim_at_steps_gets_no_numbers_from_its_timed_crashes() {
    let mut records = runs("c", "AAA");
    let aimed = &mut history(&mut records[2]).steps;
    aimed.timed_crashes.clear();
    aimed.faults.push(step_fault());
    assert!(!terminal(&records).contains("idle"));
}

#[test]
fn a_finding_with_many_faults_at_steps_names_only_the_last() {
    let mut record = ordinary("c", 0);
    violate(&mut record, kind::LOST, 1, &["7"]);
    history(&mut record).steps.faults = vec![step_fault(); 9];
    let finding = step_run::finding(&record).unwrap();
    assert!(
        finding.starts_with("after 8 other faults at steps, worker crashed after"),
        "{finding}"
    );
}

fn step_fault() -> StepFault {
    StepFault {
        fault: "process-crash".into(),
        at_ns: 0,
        node: "worker".into(),
        target: None,
        step: "sync log".into(),
        nth: 1,
        after: "syncing log".into(),
        before: None,
        manner: None,
    }
}
