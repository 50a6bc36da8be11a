//! Clusters in virtual time, through the command.

use crate::linux::Place;
use aftermath_core::cluster::MERGED_LOG;
use serde_json::Value;
use std::path::Path;
use std::process::Command;

const CASES: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/linux/clusters/cases/deterministic");

/// System calls take virtual time too, but those of a short script take less than this, s.
const SCRIPT_WITHIN: f64 = 0.002;

/// A folder with a copy of one scenario and of the client.
pub(super) struct Project(Place);

/// A line of the merged log.
#[derive(Debug)]
struct Line {
    seconds: f64,
    host: String,
    text: String,
}

impl Project {
    pub(super) fn new(test: &str, scenario: &str) -> Project {
        let place = Place::new(&format!("deterministic-{test}"));
        for name in [scenario, "client.sh"] {
            let text = std::fs::read_to_string(Path::new(CASES).join(name)).expect("a case");
            place.write(name, &text);
        }
        Project(place)
    }

    /// Adds a copy of a file, whose path starts at the folder of the scenarios.
    pub(super) fn copy(&self, path: &str) {
        let Project(place) = self;
        let text = std::fs::read_to_string(Path::new(CASES).join(path)).expect(path);
        place.write(path.rsplit('/').next().unwrap_or(path), &text);
    }

    /// Runs the command, which must exit with `code` and leave nothing. Returns its stdout.
    #[track_caller]
    pub(super) fn command(&self, arguments: &str, code: i32) -> String {
        let Project(place) = self;
        // A replay inherits a descriptor, which must not change its run.
        let extra = if arguments.starts_with("replay") { "5</dev/null" } else { "" };
        let mut command = Command::new("sh");
        command.args(["-c", &format!("exec \"$@\" {extra}"), "sh"]);
        command.arg(std::env::current_exe().expect("it runs"));
        command.args(arguments.split(' ')).current_dir(&place.0).env("TMPDIR", place.temporary());
        let output = command.output().expect("it can be started");
        assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
        place.is_empty();
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// The record of a command that makes one run.
    #[track_caller]
    pub(super) fn record(&self, arguments: &str, code: i32) -> Value {
        let text = self.command(&format!("{arguments} --out out --format json"), code);
        serde_json::from_str(&text).expect("one record")
    }

    /// A file by its path from the project's folder.
    pub(super) fn read(&self, path: &str) -> String {
        let Project(place) = self;
        std::fs::read_to_string(place.0.join(path)).expect(path)
    }

    /// A file in the folder of a run.
    pub(super) fn file(&self, record: &Value, name: &str) -> String {
        let folder = record["history"]["folder"].as_str().expect("the run has a folder");
        self.read(&format!("out/{folder}/{name}"))
    }

    fn merged_log(&self, record: &Value) -> Vec<Line> {
        let parse = |line: &str| {
            let (head, text) = line.split_once(" | ").expect(line);
            let (seconds, host) = head.trim().split_once(' ').expect(line);
            Line { seconds: seconds.parse().expect(line), host: host.into(), text: text.into() }
        };
        self.file(record, MERGED_LOG).lines().map(parse).collect()
    }
}

/// The numbers that a host printed after `label`, each as (time, number).
fn printed(log: &[Line], host: &str, label: &str) -> Vec<(f64, f64)> {
    let parse = |line: &Line| {
        let number: f64 = line.text.strip_prefix(label)?.trim().parse().expect("a number");
        Some((line.seconds, number))
    };
    log.iter().filter(|line| line.host == host).filter_map(parse).collect()
}

pub(super) fn faults(record: &Value) -> Vec<(&str, &str)> {
    let faults = record["faults"].as_array().expect("a list").iter();
    faults.map(|it| it["kind"].as_str().zip(it["node"].as_str()).expect("a fault")).collect()
}

/// This is the one test in virtual time that plain `cargo test` runs, so it is as small as it can
/// be. It uses `replay`, which draws no figures.
pub fn a_crash_loses_the_same_writes_in_every_replay() {
    let project = Project::new("crash", "crash.toml");
    let record = project.record("replay crash.toml", 1);
    assert_eq!(record["world"], "deterministic");
    assert_eq!(record["status"], "broken");
    assert_eq!(faults(&record), [("process-crash", "n1")]);
    assert_eq!(record["reasons"][0], "5 acknowledged writes were lost: 1, 2, 3, 4, 5");
    let log = project.file(&record, MERGED_LOG);
    assert!(log.contains("n1 | date 2027-01-01 00:00:00."), "{log}");

    let again = project.record("replay crash.toml", 1);
    assert_eq!(again, record);
    assert_eq!(project.file(&again, MERGED_LOG), log);
}

pub fn a_seed_repeats_its_run_and_another_seed_does_not() {
    let project = Project::new("repeats", "noisy.toml");
    let run = |seeds: &str| {
        let record = project.record(&format!("run noisy.toml --seeds {seeds}"), 0);
        let names = ["n1.log", "n2.log", MERGED_LOG, "history.jsonl"];
        let files = names.map(|name| project.file(&record, name));
        (record, files)
    };
    let [first, again, other] = ["0..1", "0..1", "1..2"].map(run);
    assert_eq!(first, again);
    assert_ne!(first.0["trace_hash"], other.0["trace_hash"]);
    let random = |log: &str| log.split_whitespace().nth(1).expect("it printed").to_owned();
    let bytes = random(&first.1[0]);
    assert_eq!(bytes.len(), 16, "{bytes}");
    assert!(!first.1[1].contains(&bytes), "n2 drew the bytes of n1");
    assert!(!other.1[0].contains(&bytes), "another seed drew the same bytes");
}

pub fn the_merged_log_has_the_lines_of_all_hosts_in_order() {
    let project = Project::new("merged", "noisy.toml");
    let record = project.record("run noisy.toml", 0);
    let log = project.merged_log(&record);
    assert!(log.is_sorted_by_key(|line| line.seconds), "{log:?}");
    assert!(log[0].seconds < 0.0 && log[log.len() - 1].seconds > 1.5, "{log:?}");
    for host in ["n1", "n2", "c1", "c2"] {
        let own = project.file(&record, &format!("{host}.log"));
        let merged = log.iter().filter(|line| line.host == host).map(|line| line.text.as_str());
        assert!(!own.is_empty(), "{host} printed nothing");
        assert_eq!(Vec::from_iter(merged), Vec::from_iter(own.lines()), "{host}");
    }
    let replayed = project.command("replay noisy.toml --log", 0);
    assert!(replayed.contains(&project.file(&record, MERGED_LOG)), "{replayed}");
    let printed = project.command("run noisy.toml", 0);
    assert!(printed.contains("\n  times are virtual: computing takes no time\n"), "{printed}");
}

pub fn clocks_jump_and_drift_by_the_given_amounts() {
    let project = Project::new("clocks", "clocks.toml");
    let log = project.merged_log(&project.record("run clocks.toml", 0));
    // Between two readings of a node: the time that passed, and how far its clock advanced.
    let expected: [(&str, usize, usize, f64, f64); 8] = [
        ("n1", 0, 7, 7.0, 7.0),
        ("n2", 1, 2, 1.0, 3601.0),
        ("n2", 2, 4, 2.0, 2.0),
        ("n2", 4, 5, 1.0, -3599.0),
        ("n3", 0, 1, 1.0, 1.0),
        ("n3", 2, 6, 3.2, 4.0),
        // It keeps the quarter of 4 s that it has gained.
        ("n3", 1, 7, 5.0, 6.0),
        ("n3", 7, 8, 1.0, 1.0),
    ];
    for (host, from, to, passed, advanced) in expected {
        let readings = printed(&log, host, "clock");
        let before = readings[from];
        let after = readings[to];
        for error in [after.0 - before.0 - passed, after.1 - before.1 - advanced] {
            assert!(error.abs() < SCRIPT_WITHIN, "{host}, {from} to {to}: {readings:?}");
        }
    }
}

#[track_caller]
fn assert_inconclusive(case: &str, cause: &str) {
    let project = Project::new(case, "stuck.toml");
    let record = project.record(&format!("run stuck.toml --case {case}"), 3);
    assert_eq!(record["status"], "inconclusive");
    let reason = record["reasons"][0].as_str().expect("there is one");
    assert!(reason.contains(cause) && reason.contains("in real time"), "{reason}");
}

pub fn a_call_that_is_not_simulated_is_inconclusive() {
    assert_inconclusive("raw-socket", "`python3` on n2 used a raw socket");
}

pub fn a_thread_that_spins_is_inconclusive() {
    assert_inconclusive("spin", "`awk` on n2 spins");
}

pub fn a_wait_in_the_kernel_is_inconclusive() {
    assert_inconclusive("fifo", "`cat` on n2 waits in the system call `openat`");
}

pub fn leaders_are_probed_only_when_needed_and_faults_still_hit_them() {
    let project = Project::new("leaders", "leaders.toml");
    for (case, is_polled) in [("unobserved", false), ("observed", true), ("single", true)] {
        let record = project.record(&format!("run leaders.toml --case {case}"), 0);
        assert_eq!(faults(&record), [("pause", "n1"), ("pause", "n2")], "{case}");
        assert_eq!(record["history"]["split_brain_ns"].as_u64(), is_polled.then_some(0), "{case}");
        let log = project.merged_log(&record);
        // Ten times a second, or else at the start and for each fault.
        let expected = if is_polled { 50.0..=70.0 } else { 3.0..=8.0 };
        for host in ["n1", "n2"] {
            let (_, probes) = printed(&log, host, "probes").pop().expect("it printed");
            assert!(expected.contains(&probes), "{case}: {host} was probed {probes} times");
        }
    }
}

pub fn a_shrunk_scenario_has_only_the_fault_that_matters_and_replays() {
    let project = Project::new("shrunk", "forgetful.toml");
    let text = project.command("shrink forgetful.toml --out small.toml", 0);
    let record = project.record("replay small.toml", 1);
    assert_eq!(faults(&record), [("process-crash", "n1")]);
    assert!(record["counts"]["lost"].as_u64() > Some(0), "{record}");
    let hash = record["trace_hash"].as_str().expect("it has one");
    assert!(text.contains(&format!("run hash {hash}\n")), "{hash} in: {text}");
}

pub fn a_cluster_passes_its_own_baseline_until_it_gets_slower() {
    let project = Project::new("baseline", "noisy.toml");
    let check = "check noisy.toml --baseline baseline.toml";
    project.command(&format!("{check} --bless"), 0);
    assert_eq!(project.command(check, 0), "");
    let stored = std::fs::read_to_string(project.0.0.join("baseline.toml")).expect("it is written");
    assert!(stored.contains("observed = \"no lost, duplicated or wrong value found\""), "{stored}");
    let client = include_str!("cases/deterministic/client.sh");
    project.0.write("client.sh", &client.replace("case $line", "sleep 0.01; case $line"));
    let text = project.command(&format!("{check} --fail-on regression"), 1);
    assert!(text.contains("p99 latency") && text.contains("worse"), "{text}");
}
