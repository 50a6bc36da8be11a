//! The CPU time of `run`, `campaign` and `sweep` with one job, as users run them: `cargo bench --bench
//! campaign`. Times include the reports.
//!
//! With `BEFORE` set to the program of an earlier commit, both programs run in turn, and their
//! fastest turns are compared. The benchmark then prints this program's share of the time beside
//! its aim, and fails if the results differ. `SAME_AS` gives another program for the results, if
//! some were corrected since, and `SCENARIOS` another checkout for the scenarios.

mod figure;

use figure::print_figure;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

const TURNS: usize = 3;

/// A command, and where its results are.
struct Job {
    arguments: &'static [&'static str],
    /// A file with one JSON object per line.
    file: &'static str,
    /// The parts of each line that both programs must agree on, as JSON pointers: what happened in
    /// the runs. Verdicts may have been corrected.
    compared: &'static [&'static str],
    /// The number of runs that a line stands for.
    runs: fn(&Value) -> u64,
    /// The aim for the CPU time, as a share of that of f5b96282.
    share_max: f64,
}

const OF_RECORDS: &[&str] =
    &["/case", "/strategy", "/seed", "/counts", "/length_ns", "/trace_hash", "/twin_hash"];

/// The first line of a campaign is its plan.
fn is_record(line: &Value) -> u64 {
    u64::from(line.get("trace_hash").is_some())
}

const JOBS: [Job; 3] = [
    Job {
        arguments: &["run", "scenarios/flights.toml"],
        file: "records.jsonl",
        compared: OF_RECORDS,
        runs: is_record,
        share_max: 0.75,
    },
    Job {
        arguments: &["campaign", "scenarios/campaign.toml", "--seeds", "0..1000"],
        file: "records.jsonl",
        compared: OF_RECORDS,
        runs: is_record,
        share_max: 1.05,
    },
    Job {
        arguments: &["sweep", "scenarios/sweep.toml", "--case", "window"],
        file: "sweep.jsonl",
        compared: &[
            "/case",
            "/strategy",
            "/fault",
            "/operator",
            "/tally/nothing",
            "/tally/duplicated",
            "/tally/lost",
            "/tally/wrong",
            "/tally/stuck",
            "/tally/broken",
        ],
        runs: |line| {
            let outcomes = ["nothing", "duplicated", "lost", "wrong", "stuck"];
            outcomes.iter().filter_map(|outcome| line["tally"][outcome].as_u64()).sum()
        },
        share_max: 1.1,
    },
];

/// The fastest turn of a program, and what it found.
struct Measured {
    seconds: f64,
    runs: u64,
    results: Vec<String>,
}

fn main() -> ExitCode {
    let own = PathBuf::from(env!("CARGO_BIN_EXE_aftermath"));
    let before = std::env::var_os("BEFORE").map(PathBuf::from);
    let programs: Vec<PathBuf> = [Some(own), before].into_iter().flatten().collect();
    let same_as = std::env::var_os("SAME_AS").map(PathBuf::from);
    let mut are_all_equal = true;
    for job in &JOBS {
        let mut all: Vec<Measured> = programs.iter().map(|program| job.measure(program)).collect();
        for _ in 1..TURNS {
            for (program, fastest) in programs.iter().zip(&mut all) {
                fastest.seconds = fastest.seconds.min(job.measure(program).seconds);
            }
        }
        println!("{}", job.arguments.join(" "));
        for (name, Measured { seconds, runs, .. }) in ["now", "before"].iter().zip(&all) {
            let rate = *runs as f64 / seconds;
            println!("  {name:<6} {runs} runs in {seconds:.1} CPU s, {rate:.0} per second");
        }
        if let [now, before] = &all[..] {
            let other = same_as.as_ref().map(|program| job.measure(program));
            let is_equal = now.results == other.as_ref().unwrap_or(before).results;
            let share = now.seconds / before.seconds;
            println!("  equal results: {is_equal}");
            print_figure(&format!("{}, time / before", job.arguments[0]), share, job.share_max, 25);
            are_all_equal &= is_equal;
        }
    }
    if are_all_equal { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The CPU time of all child processes that have ended, s.
fn children_cpu() -> f64 {
    /// Linux counts it in hundredths of a second.
    const TICKS_PER_S: f64 = 100.0;
    let stat = std::fs::read_to_string("/proc/self/stat").expect("the benchmark needs Linux");
    let (_, fields) = stat.rsplit_once(") ").expect("the fields follow the name");
    // `cutime` and `cstime`.
    let ticks = fields.split(' ').skip(13).take(2);
    ticks.map(|field| field.parse::<f64>().expect("a number")).sum::<f64>() / TICKS_PER_S
}

impl Job {
    fn measure(&self, program: &Path) -> Measured {
        let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("bench-campaign");
        // A campaign would resume.
        let _ = std::fs::remove_dir_all(&out);
        let mut command = Command::new(program);
        let checkout = std::env::var_os("SCENARIOS").unwrap_or(env!("CARGO_MANIFEST_DIR").into());
        command.current_dir(checkout).stdout(Stdio::null()).stderr(Stdio::null());
        command.args(self.arguments).args(["--jobs", "1", "--out"]).arg(&out);
        let start = children_cpu();
        let status = command.status().expect("the program can be started");
        let seconds = children_cpu() - start;
        assert!(status.success(), "{command:?}: {status}");
        let text = std::fs::read_to_string(out.join(self.file)).expect("the command writes it");
        let lines = text.lines().map(|line| serde_json::from_str(line).expect("a line is JSON"));
        let mut lines: Vec<Value> = lines.filter(|line| (self.runs)(line) > 0).collect();
        // Programs before 0.1.6 count only outputs.
        for counts in lines.iter_mut().filter_map(|line| line.get_mut("counts")?.as_object_mut()) {
            counts.remove("inputs");
        }
        let result = |line: &Value| {
            let part = |path: &&str| line.pointer(path).expect("the format has it").to_string();
            let parts: Vec<String> = self.compared.iter().map(part).collect();
            parts.join(" ")
        };
        let mut results: Vec<String> = lines.iter().map(result).collect();
        // The order of a sweep's lines depends on their wording.
        results.sort_unstable();
        Measured { seconds, runs: lines.iter().map(self.runs).sum(), results }
    }
}
