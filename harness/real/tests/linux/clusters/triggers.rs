//! Faults at steps and log lines, and the observation of points. `relay.toml` has the cases.

use super::deterministic::Project;
use aftermath_core::Registry;
use aftermath_core::points::Point;
use aftermath_judge::record::RunId;
use aftermath_runner::subject::recorded::RecordedSubject;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;

const SCENARIO: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/linux/clusters/cases/deterministic/relay.toml");

const MS: u64 = 1_000_000;

fn project(case: &str) -> Project {
    let project = Project::new(&format!("relay-{case}"), "relay.toml");
    project.copy("relay.py");
    project
}

/// The record of a case, whose replay must exit with `code`.
#[track_caller]
fn replay(case: &str, code: i32) -> Value {
    project(case).record(&format!("replay relay.toml --case {case}"), code)
}

fn ns(value: &Value) -> u64 {
    value.as_u64().expect("a time")
}

/// One field of each object in a list.
fn each(list: &Value, field: &str) -> Value {
    list.as_array().expect("a list").iter().map(|item| item[field].clone()).collect()
}

pub fn a_crash_of_one_millisecond_at_a_log_line_hits_a_compaction() {
    let broken = replay("in-place", 1);
    assert!(broken["counts"]["lost"].as_u64() > Some(0), "{broken}");

    // This case quotes a line with its timestamp and with other values.
    let held = replay("renamed", 0);
    assert_eq!(held["history"]["steps"]["faults"][0]["step"], "log: INFO compacting N values in N");
    let crash = &held["faults"][0];
    assert!((MS..2 * MS).contains(&(ns(&crash["healed_ns"]) - ns(&crash["at_ns"]))), "{crash}");
}

pub fn a_reply_that_a_client_has_lost_excuses_no_exit_of_the_server() {
    let record = replay("exit-after-lost-reply", 1);
    assert_eq!(each(&record["faults"], "kind"), json!(["lost-reply"]));
    let reason = record["reasons"][0].as_str().expect("a reason");
    assert!(
        reason.starts_with("node relay1") && reason.ends_with("exited with status 1"),
        "{reason}"
    );
}

pub fn a_window_counts_the_steps_of_each_node_and_prolongs_the_load() {
    let record = replay("window", 0);
    // The clients take turns every 25 ms, so relay2 sends at 825 and 875 ms, and relay1 in between.
    assert_eq!(each(&record["faults"], "node"), json!(["relay2 <-> db1", "db1"]));
    assert_eq!(ns(&record["faults"][0]["at_ns"]) / (5 * MS), 875 / 5, "{record}");
    assert_eq!(ns(&record["history"]["load_end_ns"]) / MS, 2_000);
}

pub fn a_drawn_fault_that_finds_no_leader_is_left_out_unless_none_starts() {
    let project = Project::new("leaderless", "leaderless.toml");
    let with_others = project.record("replay leaderless.toml --seed 1", 0);
    assert_eq!(with_others["history"]["left_out"][0]["node"], "leader");
    let alone = project.record("replay leaderless.toml --seed 3", 3);
    assert!(alone["reasons"].to_string().contains("never injected"), "{alone}");
}

pub fn optional_faults_are_left_out_unless_none_starts() {
    let record = replay("optional", 0);
    assert_eq!(each(&record["faults"], "kind"), json!(["process-crash", "pause"]));
    let left_out = &record["history"]["left_out"];
    assert_eq!(each(left_out, "why"), json!(["target-down", "no-step", "no-step", "no-target"]));
    assert_eq!(each(&record["history"]["steps"]["faults"], "step"), json!(["log: ."]));
    let notes = record["history"]["notes"].to_string();
    assert_eq!(notes.matches("left out optional faults").count(), 3, "{notes}");

    let record = replay("none-starts", 3);
    let notes = record["history"]["notes"].to_string();
    assert!(notes.contains(r#"did you mean \"log: INFO compacting N values in N\"?"#), "{notes}");
    assert!(notes.contains("only 4 times in the window"), "{notes}");
}

/// The tests that make many starts of Python, which the gate skips.
pub mod wide {
    use super::*;

    pub fn twenty_overlapping_faults_hold_and_repeat() {
        let project = project("many");
        let first = project.record("replay relay.toml --case many", 0);
        assert!(first["faults"].as_array().is_some_and(|faults| faults.len() >= 20), "{first}");
        let second = project.record("replay relay.toml --case many", 0);
        assert_eq!(first["trace_hash"], second["trace_hash"]);
        assert_eq!(first["faults"], second["faults"]);
    }

    pub fn observing_the_points_changes_nothing_in_a_run() {
        let registry = aftermath_real::with_engines(Registry::built_in());
        let scenario = aftermath_scenario::load_file(Path::new(SCENARIO), &registry);
        let scenario = scenario.unwrap_or_else(|errors| panic!("{errors}"));
        let id = RunId { seed: 0, stratum: None };
        for name in ["plain", "timed", "window"] {
            let case = scenario.services.iter().find(|case| case.name == name).expect(name);
            let subject = RecordedSubject::of(&scenario, case).expect("it has a workload");
            let plain = subject.run_with_history(id, None).record;
            let observed = subject.observing_points().run_with_history(id, None);
            assert_eq!(observed.record.trace_hash, plain.trace_hash, "{name}");
            let steps =
                [plain, observed.record].map(|record| record.history.expect("a history").steps);
            assert_eq!(steps[0], steps[1], "{name}");

            let recorded = observed.result.expect("a result");
            let points = &recorded.points;
            let all: Vec<&Point> = points.list.iter().chain(&points.log_lines).collect();
            assert!(all.iter().all(|point| point.at_ns <= recorded.load_end_ns), "{name}");
            assert!(all.iter().any(|point| point.name() == "8 bytes to db1"), "{name}");
            if name == "plain" {
                // What the database writes to `wal.log` is no log line.
                let lines: BTreeSet<String> = points.log_lines.iter().map(Point::name).collect();
                assert_eq!(
                    lines,
                    BTreeSet::from(["log: INFO compacting N values in N".to_string()])
                );
            }
        }
    }
}
