//! Applications without inputs, whose outputs are the ticks of periodic jobs.

use super::project::Project;
use std::collections::BTreeSet;

fn scheduler(design: &str, keys: &str) -> Project {
    let scenario = format!(
        r#"
vars.DESIGN = "{design}"
servers.monitor = "http"
nodes = [{{ role = "clock", start = 'exec /usr/bin/python3 -S "$HERE/clock.py"' }}]
outputs.ticks = {{ calls = "POST /ticks", {keys} }}"#
    );
    Project::of_program("clock.py", &scenario)
}

/// Sweeps the call, and returns what was printed as one line.
fn sweep(project: &Project, faults: &str, exit_code: i32) -> String {
    let options = ["sweep", "app.toml", "--faults", faults, "--step", "POST /ticks"];
    let ran = project.aftermath(&options).exits(exit_code);
    Vec::from_iter(ran.stdout.split_whitespace()).join(" ")
}

/// The kinds of anomaly in all runs, with their counts.
fn anomalies(project: &Project) -> BTreeSet<(String, u64)> {
    let all = project.records().into_iter().flat_map(|record| record.history.unwrap().anomalies);
    all.map(|anomaly| (anomaly.kind, anomaly.count)).collect()
}

#[test]
#[ignore = "gate"]
fn no_guarantee_allows_a_schedule_that_stops_or_doubles() {
    let stopped = scheduler("schedules-last", "guarantee = 'at-most-once'");
    let printed = sweep(&stopped, "process-crash", 1);
    assert!(printed.contains("the schedule has stopped: ticks had 0 rows"), "{printed}");
    sweep(&scheduler("bursts", "guarantee = 'at-least-once'"), "process-crash", 1);
    let doubled = scheduler("adds-at-start", "guarantee = 'at-least-once'");
    let printed = sweep(&doubled, "process-crash", 1);
    assert!(printed.contains("the schedule has doubled: ticks had 12 rows"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_repeated_tick_is_judged_by_the_guarantee() {
    let repeated = BTreeSet::from([("duplicated".to_string(), 1)]);
    for (keys, exit_code) in
        [("guarantee = 'at-least-once'", 0), ("ignore = ['slot']", 1), ("key = ['slot']", 1)]
    {
        let project = scheduler("saves-last", keys);
        sweep(&project, "process-crash", exit_code);
        assert_eq!(anomalies(&project), repeated, "{keys}");
    }
}

#[test]
#[ignore = "gate"]
fn a_random_key_hides_no_repeated_tick() {
    let printed = sweep(&scheduler("new-ids", "key = ['id']"), "process-crash", 3);
    assert!(printed.contains("more ticks than were due"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_file_of_a_tick_must_not_stay_torn() {
    let project = scheduler("packs", "guarantee = 'at-least-once'");
    project.edit("app.toml", "calls = \"POST /ticks\"", "files = '*.gz'");
    project
        .aftermath(&["sweep", "app.toml", "--faults", "process-crash", "--step", ".gz"])
        .exits(1);
    assert!(anomalies(&project).contains(&("unexpected".to_string(), 1)));
}

#[test]
#[ignore = "gate"]
fn a_tick_that_may_be_repeated_after_an_outage_needs_a_key() {
    let printed = sweep(&scheduler("saves-last", "ignore = []"), "long-crash", 3);
    assert!(printed.contains("if `slot` names a tick, list it in `key`"), "{printed}");
    sweep(&scheduler("saves-last", "key = ['slot']"), "long-crash", 1);
}

#[test]
#[ignore = "gate"]
fn the_ticks_that_fall_into_an_outage_are_reported() {
    let project = scheduler("saves-first", "key = ['slot']");
    sweep(&project, "process-crash,long-crash", 0);
    // Of the three ticks that were due in 180 s, the first is made up for at the restart.
    assert_eq!(anomalies(&project), BTreeSet::from([("missed".to_string(), 2)]));
}

#[test]
#[ignore = "gate"]
fn an_application_that_only_lacks_its_inputs_is_told_so() {
    let project = scheduler("saves-first", "key = ['slot']");
    project.edit("app.toml", "POST /ticks", "POST /orders");
    let ran = project.aftermath(&["sweep", "app.toml"]).exits(3);
    let printed = Vec::from_iter(ran.stdout.split_whitespace()).join(" ");
    assert!(printed.contains("add [inputs] if the application needs any"), "{printed}");
}
