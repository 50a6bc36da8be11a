//! The tests, and the command under test.

mod clusters;
mod consumers;
mod isolation;
mod suite;
mod verdicts;

use aftermath_core::Registry;
use aftermath_harness::cli;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Output, Stdio};
use std::thread::sleep;
use std::time::Duration;
use suite::{quick, slow};

const QUEUE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/real/queue.toml");

const POWER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/real/power.toml");

/// A busy computer needs some time until a killed process is gone.
const GONE_WITHIN_MS: u64 = 20_000;

pub fn main() -> ExitCode {
    let registry = aftermath_real::with_engines(Registry::built_in());
    // Without a scenario, `check` or `replay` is a filter of test names.
    let has_scenario = std::env::args().nth(2).is_some_and(|argument| argument.ends_with(".toml"));
    if has_scenario || std::env::args().nth(1).is_some_and(|argument| argument == "run") {
        return cli::main(&registry);
    }
    if std::env::args().nth(1).is_some_and(|argument| argument == consumers::COMMAND) {
        consumers::main();
    }
    if std::env::args().nth(1).is_some_and(|argument| argument == isolation::CONNECT) {
        return isolation::connect();
    }
    clusters::run_part();
    let mut tests = vec![
        slow(each_promise_is_kept_when_processes_die),
        quick(impossible_faults_are_refused_before_the_first_run),
        quick(an_engine_that_is_not_installed_is_told_with_its_package),
        slow(a_killed_command_leaves_nothing),
        slow(a_queue_that_syncs_loses_nothing_with_its_power),
        quick(a_consumer_that_ends_by_itself_is_named).needs(isolation::has_namespaces),
        slow(a_command_that_is_interrupted_twice_leaves_nothing),
        slow(a_consumer_that_acknowledges_first_breaks_its_promise).alone(),
        slow(an_interrupted_command_finishes_its_runs_and_leaves_nothing).alone(),
        slow(verdicts::no_buggy_consumer_holds_and_every_corrected_one_does).alone(),
        slow(verdicts::one_changed_output_breaks_exactly_once).alone(),
    ];
    tests.extend(isolation::tests());
    tests.extend(clusters::tests());
    suite::run(tests)
}

/// A folder of a test. All processes of its commands have it as their folder for temporary files.
struct Place(PathBuf);

impl Place {
    fn new(name: &str) -> Place {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("real-{name}"));
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir_all(path.join("temporary")).expect("the folder can be made");
        Place(path)
    }

    fn temporary(&self) -> PathBuf {
        self.0.join("temporary")
    }

    fn write(&self, name: &str, text: &str) -> String {
        std::fs::write(self.0.join(name), text).expect("the file can be written");
        self.0.join(name).display().to_string()
    }

    /// `aftermath run` with its output captured, in a group of processes of its own.
    fn command(&self, scenario: &str, more: &[&str]) -> Command {
        let mut command = Command::new(std::env::current_exe().expect("it runs"));
        command.args(["run", scenario, "--out"]).arg(self.0.join("out")).args(more);
        command.env("TMPDIR", self.temporary()).stdin(Stdio::null()).process_group(0);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// The records of a run of the command, and its output.
    fn records(&self, scenario: &str, more: &[&str]) -> (Vec<Value>, Output) {
        let more = [more, &["--format", "json"]].concat();
        let output = self.command(scenario, &more).output().expect("the command can be started");
        let text = String::from_utf8(output.stdout.clone()).expect("records are text");
        let record = |line| {
            let mut record: Value = serde_json::from_str(line).expect("a record");
            // It has the scenario as the command named it.
            record["replay"].take();
            let text = record.to_string();
            assert!(!text.contains(env!("CARGO_TARGET_TMPDIR")), "it names a path: {text}");
            record
        };
        (text.lines().map(record).collect(), output)
    }

    /// The processes that were started from here and have not ended.
    fn processes(&self) -> Vec<String> {
        let variable = format!("TMPDIR={}", self.temporary().display());
        let entries = std::fs::read_dir("/proc").expect("Linux has it").flatten();
        let is_ours = |entry: &std::fs::DirEntry| {
            let variables = std::fs::read(entry.path().join("environ")).unwrap_or_default();
            variables.split(|byte| *byte == 0).any(|entry| entry == variable.as_bytes())
        };
        let ours = entries.filter(is_ours);
        ours.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
    }

    /// Asserts that neither a process is left nor a file. A port belongs to a process.
    #[track_caller]
    fn is_empty(&self) {
        let left = || {
            let files = std::fs::read_dir(self.temporary()).expect("it is there").flatten();
            let files = files.map(|file| file.path().display().to_string());
            files.chain(self.processes()).collect::<Vec<_>>()
        };
        for _ in 0..GONE_WITHIN_MS / 10 {
            if left().is_empty() {
                return;
            }
            sleep(Duration::from_millis(10));
        }
        panic!("left behind: {:?}", left());
    }
}

fn each_promise_is_kept_when_processes_die() {
    let place = Place::new("promises");
    let (records, output) = place.records(QUEUE, &["--seeds", "0..2", "--jobs", "4"]);
    assert_eq!(records.len(), 6, "{output:?}");
    for record in &records {
        assert_eq!(record["world"], "real");
        assert_ne!(record["status"], "broken", "{record}");
        let lost = &record["counts"]["lost"];
        let duplicates = &record["counts"]["duplicates"];
        match record["strategy"].as_str() {
            // The consumer has 16 messages at most, and each fault can take them once.
            Some("at-most-once") => {
                assert!(lost.as_u64() <= Some(32) && duplicates == 0, "{record}");
            }
            Some("at-least-once") => assert_eq!(lost, 0, "{record}"),
            _ => assert!(lost == 0 && duplicates == 0, "{record}"),
        }
    }
    place.is_empty();
}

fn a_queue_that_syncs_loses_nothing_with_its_power() {
    let place = Place::new("power");
    let (records, output) = place.records(POWER, &["--seeds", "0..2"]);
    assert_eq!(records.len(), 4, "{output:?}");
    for record in &records {
        assert_eq!(record["counts"]["lost"], 0, "{record}");
        assert_eq!(record["status"], "held", "{record}");
    }
    place.is_empty();
}

/// A consumer that is always at work, and is killed several times.
fn busy(consumer: &str) -> String {
    let killed = |at: u64| {
        format!(
            "[[fault]]\nprocess-crash = {{ node = \"consumer\" }}\nat = \"{at}ms\"\nfor = \"1ms\"\n"
        )
    };
    let faults: String = (1..9).map(|nth| killed(nth * 100)).collect();
    format!(
        "drain_within = \"300ms\"\n\
         engine = {{ name = \"embedded\", guarantee = [\"at-least-once\"], consumer = {consumer} }}\n\
         input = {{ rate_per_s = 2000, generated = {{ tuples = 2000, keys = 1 }} }}\n{faults}"
    )
}

fn a_consumer_that_acknowledges_first_breaks_its_promise() {
    let place = Place::new("own");
    let own = std::env::current_exe().expect("it runs").display().to_string();
    let line = format!("AFTERMATH_GUARANTEE=at-most-once exec {own} real-consumer embedded");
    let consumer = format!("[\"sh\", \"-c\", \"{line}\"]");
    let (records, output) = place.records(&place.write("own.toml", &busy(&consumer)), &[]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_eq!(records[0]["status"], "broken");
    let lost = records[0]["counts"]["lost"].as_u64();
    assert!(lost > Some(0) && lost <= Some(8 * 16), "{lost:?}");
    place.is_empty();
}

fn a_consumer_that_ends_by_itself_is_named() {
    let place = Place::new("ends");
    let consumer = "[\"sh\", \"-c\", \"echo no such queue; exit 3\"]";
    let (records, _) = place.records(&place.write("ends.toml", &busy(consumer)), &[]);
    let reason = records[0]["reasons"][0].as_str().expect("there is one");
    assert_eq!(records[0]["status"], "inconclusive");
    assert!(reason.contains("exit status: 3; last output: no such queue"), "{reason}");
    place.is_empty();
}

fn impossible_faults_are_refused_before_the_first_run() {
    let place = Place::new("refused");
    let text = busy("[\"no-such-program\"]");
    let cases = [
        (text.clone(), "there is no program `no-such-program`"),
        (text.replace("process-crash", "storage-lose"), "can only lose power"),
        (format!("pass_through = ['absent']\n{}", busy("['sh']")), "has absent, which cannot be"),
        (
            format!(
                "pass_through = ['.']\n{}",
                text.replace(", consumer = [\"no-such-program\"]", "")
            ),
            "the built-in consumer uses no path",
        ),
        (text.replace("embedded", "nowhere"), "this program has no engine `nowhere`"),
    ];
    for (text, told) in cases {
        let (records, output) = place.records(&place.write("refused.toml", &text), &[]);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains(told) && records.is_empty(), "{errors}");
        assert_eq!(output.status.code(), Some(2), "{errors}");
    }
    place.is_empty();
}

fn an_engine_that_is_not_installed_is_told_with_its_package() {
    let place = Place::new("absent");
    let mut command = place.command(QUEUE, &["--engine", "embedded,redis"]);
    let output = command.env("PATH", place.temporary()).output().expect("it can be started");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.contains("redis is not installed"), "{errors}");
    assert!(errors.contains("apt-get install redis-server\n"), "{errors}");
    assert_eq!(output.status.code(), Some(4), "{errors}");
    assert!(output.stdout.is_empty(), "nothing ran: {output:?}");
    place.is_empty();
}

/// Starts the command, and waits until it has started processes. It handles signals once its folder exists.
fn started(place: &Place, scenario: &str) -> Child {
    let child = place.command(scenario, &[]).spawn().expect("the command can be started");
    while !place.0.join("out").exists() || place.processes().len() < 3 {
        sleep(Duration::from_millis(1));
    }
    child
}

/// How often a test kills the command: ten times, or as often as `AFTERMATH_SEEDS` says.
fn kills() -> u64 {
    let Ok(text) = std::env::var("AFTERMATH_SEEDS") else { return 10 };
    let kills = text.parse().expect("AFTERMATH_SEEDS is a number");
    assert!(kills > 0, "with AFTERMATH_SEEDS=0, this test would kill nothing");
    kills
}

fn a_killed_command_leaves_nothing() {
    let place = Place::new("killed");
    for nth in 0..kills() {
        // Half of them have a disk of their own.
        let scenario = if nth % 2 == 0 { QUEUE } else { POWER };
        let mut child = started(&place, scenario);
        // Over the start of processes, the first faults and the restarts after them.
        sleep(Duration::from_millis(nth * 149 % 1500));
        child.kill().expect("it runs");
        child.wait().expect("it is a child");
        place.is_empty();
    }
}

/// What Ctrl-C does: the terminal sends a signal to the whole group of the command.
fn interrupt(child: &Child) {
    let group = Pid::from_raw(child.id() as i32).expect("it runs");
    kill_process_group(group, Signal::INT).expect("it runs");
}

fn an_interrupted_command_finishes_its_runs_and_leaves_nothing() {
    let place = Place::new("interrupted");
    let child = started(&place, QUEUE);
    interrupt(&child);
    let output = child.wait_with_output().expect("it is a child");
    assert_eq!(output.status.code(), Some(130), "{output:?}");
    let told = String::from_utf8_lossy(&output.stdout);
    assert!(!told.contains("BROKEN") && !told.contains("FAILED"), "{told}");
    place.is_empty();
}

fn a_command_that_is_interrupted_twice_leaves_nothing() {
    let place = Place::new("twice");
    let mut child = started(&place, QUEUE);
    interrupt(&child);
    let mut errors = BufReader::new(child.stderr.as_mut().expect("it is piped")).lines();
    assert!(errors.any(|line| line.is_ok_and(|line| line.starts_with("interrupted"))));
    // It may have ended already.
    if child.try_wait().expect("it is a child").is_none() {
        interrupt(&child);
    }
    child.wait().expect("it is a child");
    place.is_empty();
}
