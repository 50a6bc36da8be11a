//! Helpers of the tests: scenarios, single runs, campaigns, and the program itself.

pub mod bless;
pub mod effort;
pub mod pictures;
pub mod reader;
#[cfg(unix)]
pub mod signals;

use aftermath_core::Registry;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::strata;
use aftermath_judge::record::RunId;
use aftermath_record::record::{CaseResult, Record, Status};
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use aftermath_scenario as scenario;
use aftermath_scenario::config::{Case, RunConfig, Scenario};
use aftermath_streams::aim;
use aftermath_streams::judge::record::{Context, record};
use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::run::{RunLog, run};
use serde::de::DeserializeOwned;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// The top of the repository, where cargo runs tests and users run the program.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub fn text_of(path: &str) -> String {
    let read = std::fs::read_to_string(root().join(path));
    read.unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Paths of all scenarios of the repository about strategies, sorted.
pub fn scenarios() -> Vec<String> {
    let mut files = Vec::new();
    let mut open = vec![PathBuf::from("scenarios")];
    while let Some(path) = open.pop() {
        let whole = root().join(&path);
        // Baselines are no scenarios, and the others are about engines, clusters,
        // applications and models.
        let others = [
            "baselines",
            "real",
            "queues.toml",
            "clusters",
            "ha",
            "templates/cluster",
            "templates/app",
            "applications",
        ];
        if others.iter().any(|other| path.ends_with(other)) {
            continue;
        }
        if whole.is_dir() {
            let entries = std::fs::read_dir(whole).expect("the folder can be read");
            open.extend(entries.map(|entry| path.join(entry.expect("an entry").file_name())));
        } else if path.extension().is_some_and(|ending| ending == "toml") {
            files.push(path.to_str().expect("the name is UTF-8").to_string());
        }
    }
    files.sort();
    files
}

pub fn load(path: &str) -> Scenario {
    parse(&text_of(path), path)
}

/// The line that makes a scenario run every strategy, not only those that run by default.
pub fn every_strategy() -> String {
    let names = Vec::from_iter(Registry::built_in().iter().map(|entry| entry.name));
    format!("strategies = {names:?}\n")
}

/// Reads a scenario from a text. It is named after `path`, and paths in it are relative to that
/// file.
pub fn parse(text: &str, path: &str) -> Scenario {
    let base = root().join(path);
    let base = base.parent().expect("a file lies somewhere");
    scenario::parse(text, path, base, &Registry::built_in())
        .unwrap_or_else(|problems| panic!("{problems}\n{text}"))
}

/// 300 tuples through `keyed-count`, with time-outs of some tens of milliseconds, so that a run
/// with failures takes little time. It has no faults; sections and faults can be appended.
pub const SMALL: &str = r#"
[pipeline]
name = "keyed-count"
protect = ["count"]
service = { count = "500us" }

[input]
generated = { tuples = 300, keys = 20 }
rate_per_s = 1000

[timing]
heartbeat = "10ms"
misses = 3
redirect = "5ms"
interval = "50ms"

[storage]
latency = "5ms"
"#;

/// The case of that name under that strategy, or mixture of strategies.
pub fn case<'a>(scenario: &'a Scenario, name: &str, strategy: &str) -> &'a Case {
    let mut cases = scenario.cases.iter();
    let found = cases.find(|case| case.name == name && case.config.label() == strategy);
    found.unwrap_or_else(|| panic!("{} has no case {name} under {strategy}", scenario.name))
}

/// Faults of single machines: name, options.
pub const NODE_FAULTS: [(&str, &str); 10] = [
    ("process-crash", ""),
    ("machine-loss", ""),
    ("machine-loss", ", wire = \"die\""),
    ("power-loss", ""),
    ("pause", ""),
    ("slow-node", ", times = 7"),
    ("storage-slow", ", by = \"17ms\""),
    ("storage-refuse", ", probability = \"60%\""),
    ("storage-lose", ", probability = \"60%\""),
    ("storage-tear", ""),
];

/// Faults of links: name, options.
pub const LINK_FAULTS: [(&str, &str); 11] = [
    ("partition", ""),
    ("partition", ", in_flight = \"held\""),
    ("slow-link", ", by = \"13ms\""),
    ("message-loss", ", probability = \"30%\""),
    ("heartbeat-loss", ", probability = \"70%\""),
    ("slow-link", ", by = \"2ms\", jitter = \"9ms\""),
    ("connection-reset", ""),
    ("connection-reset", ", told = \"nobody\""),
    ("duplicate", ", probability = \"30%\", after = \"7ms\""),
    ("reorder", ", probability = \"30%\", by = \"6ms\""),
    ("redelivery", ", probability = \"30%\", within = \"60ms\""),
];

pub fn plan(config: &RunConfig, seed: u64, stratum: u32) -> Rc<RunPlan> {
    aim::plan(config, Seed(seed), stratum)
}

pub fn run_one(config: &RunConfig, seed: u64, traced: bool) -> RunLog {
    run(&plan(config, seed, 0), traced)
}

/// The same run without its faults.
pub fn reference_of(config: &RunConfig, seed: u64, traced: bool) -> RunLog {
    run(&Rc::new(RunPlan::reference(config, Seed(seed))), traced)
}

/// Runs one seed with and without faults, and judges the run.
pub fn judge(scenario: &Scenario, case: &Case, seed: u64) -> Record {
    let log = run_one(&case.config, seed, false);
    judge_logs(scenario, case, seed, &log, &reference_of(&case.config, seed, false))
}

/// Judges a run against a run without faults.
pub fn judge_logs(
    scenario: &Scenario,
    case: &Case,
    seed: u64,
    run: &RunLog,
    reference: &RunLog,
) -> Record {
    let id = RunId { seed, stratum: strata(&case.config.faults).map(|_| 0) };
    let worlds = scenario.worlds;
    record(&Context { scenario, case, worlds }, id, run, reference)
}

/// Runs a whole scenario. If it runs in two worlds, they must agree.
pub fn campaign(scenario: &Scenario) -> Outcome {
    let campaign = Campaign {
        scenarios: std::slice::from_ref(scenario),
        seeds: None,
        strategies: Vec::new(),
        jobs: 2,
        worlds: None,
    };
    let outcome = campaign.run(&|_| ());
    assert_eq!(outcome.disagreements, [], "{}", scenario.name);
    outcome
}

/// Asserts that the command would end with exit code 0 for these cases.
#[track_caller]
pub fn assert_passed(cases: &[CaseResult]) {
    for case in cases {
        let missed = Vec::from_iter(case.checks.iter().filter(|check| !check.held));
        let passed = !matches!(case.status, Status::Broken | Status::Inconclusive);
        assert!(passed, "{}, {}: {:?} {missed:?}", case.case, case.strategy, case.runs);
    }
}

/// The values of a text in JSON Lines, such as the records in `records.jsonl`.
pub fn json_lines<T: DeserializeOwned>(text: &str) -> Vec<T> {
    let value = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
    text.lines().map(value).collect()
}

/// The records in the folder of a run.
pub fn records_in(folder: &str) -> Vec<Record> {
    json_lines(&text_of(&format!("{folder}/records.jsonl")))
}

/// The exit code and the output of a finished program.
#[derive(Debug)]
pub struct Ran {
    /// Exit code; `None` if a signal ended the program.
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Ran {
    pub fn of(output: std::process::Output) -> Ran {
        Ran {
            code: output.status.code(),
            stdout: String::from_utf8(output.stdout).expect("stdout is text"),
            stderr: String::from_utf8(output.stderr).expect("stderr is text"),
        }
    }

    /// Stdout in one line, for text that is wrapped.
    pub fn unwrapped(&self) -> String {
        self.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Asserts the exit code, and shows the output if it differs.
    #[track_caller]
    pub fn exits(self, code: i32) -> Ran {
        assert_eq!(self.code, Some(code), "\n{}\n{}", self.stdout, self.stderr);
        self
    }

    /// Asserts that stderr contains a text.
    #[track_caller]
    pub fn complains(&self, of: &str) -> &Ran {
        assert!(self.stderr.contains(of), "`{of}` is missing in:\n{}", self.stderr);
        self
    }
}

/// The path of the program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_aftermath");

/// A command that runs from the top of the repository, with captured output and without input.
pub fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir(root()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    // The environment of the tests may ask for colours or backtraces.
    for variable in ["CLICOLOR_FORCE", "CLICOLOR", "NO_COLOR", "RUST_BACKTRACE", "RUST_LOG"] {
        command.env_remove(variable);
    }
    // No cell of a table is wrapped, so a test can search for a phrase.
    command.env("COLUMNS", "10000");
    command
}

pub fn finish(mut command: Command) -> Ran {
    Ran::of(command.output().expect("the program can be started"))
}

pub fn aftermath<S: AsRef<std::ffi::OsStr>>(args: &[S]) -> Ran {
    let mut command = command(PROGRAM);
    command.args(args);
    finish(command)
}

/// Runs the program as in a terminal of so many columns.
pub fn aftermath_at(columns: usize, args: &[&str]) -> Ran {
    let mut command = command(PROGRAM);
    command.args(args).env("COLUMNS", columns.to_string());
    finish(command)
}

/// Asserts that only commands to copy, and paths, are wider than `width`.
#[track_caller]
pub fn assert_fits(ran: &Ran, width: usize) {
    let is_copied = |line: &str| {
        let line = line.trim_start().trim_start_matches("replay: ").trim_start_matches("# ");
        let starts = ["aftermath ", "mine ", "RUST_LOG=", "expect = ", "report: ", "--> "];
        starts.iter().any(|start| line.starts_with(start))
            || line.contains(env!("CARGO_TARGET_TMPDIR"))
    };
    for text in [&ran.stdout, &ran.stderr] {
        let mut wide = text.lines().filter(|line| line.chars().count() > width);
        let wide = wide.find(|line| !is_copied(line));
        assert_eq!(wide, None, "wider than {width} columns in\n{text}");
    }
}

/// A directory for one test, deleted when it is dropped.
pub struct Scratch(PathBuf);

impl Scratch {
    pub fn new(name: &str) -> Scratch {
        static MADE: AtomicU32 = AtomicU32::new(0);
        let name = format!("{name}-{}-{}", std::process::id(), MADE.fetch_add(1, Relaxed));
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir_all(&path).expect("a scratch directory can be made");
        Scratch(path)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// The path of a file in it, as an argument.
    pub fn at(&self, name: &str) -> String {
        self.0.join(name).to_str().expect("the target directory has a plain name").to_string()
    }

    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        std::fs::write(self.0.join(name), content).expect("a file can be written");
        self.at(name)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Names and contents of all files of a directory, sorted by name.
pub fn files_of(directory: &str) -> Vec<(String, Vec<u8>)> {
    let entries = std::fs::read_dir(directory).unwrap_or_else(|e| panic!("{directory}: {e}"));
    let mut files: Vec<_> = entries
        .map(|entry| {
            let entry = entry.expect("a directory can be read to its end");
            let name = entry.file_name().into_string().expect("the name is UTF-8");
            (name, std::fs::read(entry.path()).expect("the file can be read"))
        })
        .collect();
    files.sort();
    files
}

/// The distance of `found / of` from a probability, in standard errors.
pub fn standard_errors(found: u64, of: u64, probability: f64) -> f64 {
    let found = found as f64;
    let of = of as f64;
    (found / of - probability).abs() / (probability * (1.0 - probability) / of).sqrt()
}
