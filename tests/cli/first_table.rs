//! The table that `run` prints for a stream job, and the same numbers in the other formats.

use crate::support::{Scratch, aftermath, aftermath_at, assert_fits, records_in, text_of};
use aftermath_record::words::time;

/// The job restarts in about 6.5 s. It misses a commit, and so 60 s of outputs, only if the fault
/// comes in the seconds before one.
const COMMITS: &str = r#"
seeds = "0..1"
strategies = ["checkpoint-rollback"]
pipeline = { name = "keyed-count", capacity_per_s = { count = 20 } }
input = { generated = { tuples = 360, keys = 10 }, rate_per_s = 1 }
timing = { heartbeat = "1s", misses = 5, redirect = "2s", interval = "60s" }
sink = { kind = "transactional", reads = "every-write" }
"#;

const STEPPED: &str =
    "[[fault]]\nmachine-loss = { node = 'count' }\nat = { stepped_from = '2m', steps = 12 }\n";

/// The output at 80 columns, with single spaces.
fn run(scratch: &Scratch, text: &str) -> String {
    let path = scratch.write("job.toml", text);
    let ran = aftermath_at(80, &["run", &path, "--out", &scratch.at("out")]).exits(0);
    assert_fits(&ran, 80);
    ran.unwrapped()
}

#[test]
fn a_stepped_fault_has_its_best_mean_and_worst_and_the_worst_can_be_replayed() {
    let scratch = Scratch::new("first-table-stepped");
    let printed = run(&scratch, &format!("{COMMITS}{STEPPED}"));
    for part in ["downtime runs", "mean / worst again", " s / 60 s ", "worst downtime, 60 s:"] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(!printed.contains("worst found") && !printed.contains("stepped_from"), "{printed}");
    for file in ["summary.md", "report.html"] {
        let text = text_of(&scratch.at(&format!("out/{file}")));
        assert!(text.contains("0 ms to 60 s") && text.contains("Replay the worst downtime"));
    }

    let csv = text_of(&scratch.at("out/summary.csv"));
    let (_, replay) = csv.trim_end().rsplit_once(",worst,").expect("the last two columns");
    assert!(printed.contains(replay), "{replay}: {printed}");
    let arguments: Vec<&str> = replay.split(' ').skip(1).collect();
    let replayed = aftermath(&arguments).exits(0).stdout;
    assert!(replayed.contains("downtime 60 s"), "{replayed}");
}

#[test]
fn a_wide_result_is_one_table_whose_long_names_keep_out_of_the_margin() {
    let job = COMMITS.replace("{ count = 20 }", "{ count = 20 }, state_bytes = { count = '6MB' }");
    let cases = "[[case]]\nname = 'exactly once, JobManager, if HA'\n\
                 [[case]]\nname = 'at least once, JobManager, if HA'\nset = { 'sink.kind' = 'append' }\n";
    let scratch = Scratch::new("first-table-wide");
    let path = scratch.write("job.toml", format!("{job}{STEPPED}{cases}"));
    let ran = aftermath_at(80, &["run", &path, "--out", &scratch.at("out")]).exits(0);
    assert_fits(&ran, 80);
    let table = ran.stdout.split("\n\n").find(|part| part.contains("duplicates")).expect("a table");
    let titles: Vec<&str> = table.lines().next().expect("titles").split_whitespace().collect();
    assert_eq!(
        titles,
        ["duplicates", "downtime", "runs", "recovery", "overhead", "mean"],
        "{table}"
    );
    assert_eq!(table.matches("\n    JobManager, if HA\n").count(), 2, "{table}");
    assert!(table.ends_with("(in the report: machines and peak source lag)"), "{table}");
    let summary = text_of(&scratch.at("out/summary.md"));
    for title in ["machines", "peak source lag", "runs again", "checkpoint duration"] {
        assert!(summary.contains(&format!("| {title} |")), "{title}: {summary}");
    }
}

#[test]
fn the_worst_of_several_faults_is_only_the_worst_found() {
    let second =
        "for = '10s'\n[[fault]]\nprocess-crash = { node = 'count' }\nat = '250s'\nfor = '1s'\n";
    let printed = run(&Scratch::new("first-table-two"), &format!("{COMMITS}{STEPPED}{second}"));
    assert!(printed.contains("mean / worst found"), "{printed}");
}

#[test]
fn one_instant_between_commits_has_no_downtime_but_a_restart_and_a_warning() {
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '140s'\n";
    let text =
        format!("{COMMITS}{fault}").replace("misses = 5", "misses = 5, phases.checkpoint = '0s'");
    let printed = run(&Scratch::new("first-table-fixed"), &text);
    assert!(printed.contains("checkpoint-rollback none 6.25 s none"), "{printed}");
    assert!(printed.contains("whether the fault delays a commit"), "{printed}");
}

#[test]
fn a_fault_that_tested_nothing_gets_no_advice_to_step_it() {
    let scratch = Scratch::new("first-table-late");
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '500s'\n";
    let path = scratch.write("job.toml", format!("{COMMITS}{fault}"));
    let printed = aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(3).unwrapped();
    assert!(!printed.contains("stepped_from"), "{printed}");
}

/// The two counting instances are equally fast, so both modes deliver exactly once in this job.
#[test]
fn a_demand_that_is_met_without_being_claimed_gets_a_warning() {
    let scratch = Scratch::new("first-table-unclaimed");
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '140s'\n";
    let job = COMMITS.replace("{ count = 20 }", "{ count = 20 }, parallelism = { count = 2 }")
        + "protection.dedup = 'off'\n";
    for (barriers, warns) in [("aligned", false), ("at-least-once", true)] {
        let mode = format!("strategy.checkpoint-rollback.barriers = '{barriers}'\n");
        let path = scratch.write("job.toml", format!("{job}{mode}{fault}"));
        let arguments = ["run", &path, "--guarantee", "exactly-once", "--out", &scratch.at("out")];
        let printed = aftermath(&arguments).exits(0).unwrapped();
        assert_eq!(printed.contains("the strategy does not claim it"), warns, "{printed}");
    }
}

#[test]
fn a_job_with_sizes_has_bytes_per_second_machines_and_the_lag_of_its_source() {
    // A checkpoint of 600 MB a minute is 10 MB/s.
    let sizes = "capacity_per_s = { count = 20 }, state_bytes = { count = '600MB' }";
    let job = COMMITS.replace("capacity_per_s = { count = 20 }", sizes);
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '140s'\n";
    let scratch = Scratch::new("first-table-sizes");
    let path = scratch.write("job.toml", format!("{job}{fault}"));
    let printed =
        aftermath_at(100, &["run", &path, "--out", &scratch.at("out")]).exits(0).unwrapped();
    assert!(!printed.contains("in the report"), "{printed}");
    for part in ["source lag", "machines", " 10 MB/s "] {
        assert!(printed.contains(part), "{part}: {printed}");
        let page = text_of(&scratch.at("out/report.html")).replace("&#x2f;", "/");
        assert!(page.contains(part.trim()), "{part}");
    }
    assert!(!printed.contains(" %"), "{printed}");
}

/// Each restart takes 6 s. At 85 % load, the job makes up for only 4 s of that before the next one.
#[test]
fn repeated_restarts_are_counted_and_their_lag_adds_up() {
    const JOB: &str = r#"
        seeds = "0..1"
        strategies = ["checkpoint-rollback"]
        pipeline = { name = "keyed-count", capacity_per_s = { count = 20 } }
        input = { generated = { tuples = 3400, keys = 20 }, rate_per_s = 17 }
        timing = { interval = "6s", heartbeat = "1s", misses = 2, phases.checkpoint = "0ms" }
        protection.spares = 0
        network.credits = 20
    "#;
    let crash = |at| format!("[[fault]]\nprocess-crash.node = 'count'\nat = '{at}s'\nfor = '6s'\n");
    let scratch = Scratch::new("first-table-restarts");
    let printed = run(&scratch, &format!("{JOB}\n{}", crash(9)));
    assert!(printed.contains("with a crashed process") && !printed.contains("source lag"));

    let printed = run(&scratch, &format!("{JOB}\n{}", [9, 39, 69].map(crash).concat()));
    assert!(printed.contains("1 run with 3 faults (crashed process)"), "{printed}");
    let peak = records_in(&scratch.at("out"))[0].source_lag.and_then(|lag| lag.peak.ns());
    let peak = peak.expect("the job catches up");
    assert!(peak > 15_000_000_000, "{peak}");
    let reports =
        ["summary.md", "report.html"].map(|file| text_of(&scratch.at(&format!("out/{file}"))));
    for text in reports.iter().chain([&printed]) {
        assert!(text.contains("source lag") && text.contains(&time(peak as f64)), "{text}");
    }
}
