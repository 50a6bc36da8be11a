//! The one rule for success: no command passes a result that is broken, cut, empty or stale, or that has
//! a loss which the user has not accepted.

use super::LOSS;
use crate::support::{PROGRAM, Ran, SMALL, Scratch, command, finish};
use std::fs;
use std::process::Command;

/// The second replica is lost before the first has been replaced, so nothing is claimed.
const SECOND_LOSS: &str = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"160ms\"\n";

/// The coordinator dies between a checkpoint and its commit, which then comes too late.
const EXPIRING: &str = r#"
seeds = "0..1"
strategies = ["checkpoint-rollback"]
input = { every = "2ms", generated = { tuples = 300, keys = 20 } }
timing = { heartbeat = "5ms", misses = 3, redirect = "3ms", interval = "20ms" }
storage.latency = "2ms"
pipeline.name = "keyed-count"
sink = { kind = "transactional", transaction_timeout = "60ms" }

[[fault]]
machine-loss.node = "coordinator"
at = { point = "checkpoint-complete", nth = 4 }
for = "200ms"
"#;

/// A folder in which commands run.
struct Project(Scratch);

impl Project {
    /// `job.toml` has one strategy, and these lines before and after the small job.
    fn new(strategy: &str, before: &str, after: &str) -> Project {
        let project = Project(Scratch::new("success"));
        let head = format!("seeds = '0..1'\nstrategies = ['{strategy}']\n{before}");
        project.0.write("job.toml", format!("{head}\n{SMALL}{after}"));
        project
    }

    fn with_two_losses(before: &str) -> Project {
        Project::new("active-standby", before, &format!("{LOSS}{SECOND_LOSS}"))
    }

    fn command(&self, line: &str) -> Command {
        let mut program = command(PROGRAM);
        program.current_dir(self.0.path()).args(line.split_whitespace());
        program
    }

    fn run(&self, line: &str) -> Ran {
        finish(self.command(line))
    }

    /// Whether the folder has a JUnit file that a viewer would show as a success.
    fn junit_passes(&self, folder: &str) -> bool {
        let xml = fs::read_to_string(self.0.at(&format!("{folder}/junit.xml")));
        xml.is_ok_and(|xml| !xml.contains("<failure") && !xml.contains("<error"))
    }

    /// Asserts the exit code of a command that writes into a new folder, and that JUnit agrees.
    #[track_caller]
    fn assert_exits(&self, line: &str, code: i32) -> Ran {
        let _ = fs::remove_dir_all(self.0.at("out"));
        let has_folder = !line.starts_with("history");
        let ran = self.run(&format!("{line}{}", if has_folder { " --out out" } else { "" }));
        assert_eq!(ran.code, Some(code), "{line}\n{}{}", ran.stdout, ran.stderr);
        if self.0.path().join("out/junit.xml").exists() {
            assert_eq!(self.junit_passes("out"), code == 0, "{line}");
        }
        ran
    }

    #[track_caller]
    fn assert_fails_a_test(&self, message: &str) {
        let results = aftermath::Scenario::load(self.0.at("job.toml")).run();
        let test = std::panic::AssertUnwindSafe(|| results.assert_held());
        let panic = std::panic::catch_unwind(test).expect_err("`assert_held` has passed");
        let text = panic.downcast_ref::<String>().expect("the message is formatted");
        assert!(text.contains(message), "{text}");
    }
}

/// A history of a set to which 1 was added, and whose final read is `read`.
fn set_history(read: Option<&str>) -> String {
    let line = |kind: &str, f: &str, value: &str| {
        format!("{{\"process\":0,\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}}}\n")
    };
    let reading = read.map(|read| line("invoke", "read", "null") + &line("ok", "read", read));
    line("invoke", "add", "1") + &line("ok", "add", "1") + &reading.unwrap_or_default()
}

#[test]
#[ignore = "gate"]
fn no_command_passes_a_broken_a_cut_an_empty_or_a_stale_result() {
    assert_broken_results_fail();
    assert_empty_results_fail();
    assert_cut_files_fail();
    #[cfg(unix)]
    assert_cut_and_stale_results_fail();
}

fn assert_broken_results_fail() {
    let project = Project::new("amnesia", "expect.lost = 0", LOSS);
    project.0.write("expected.csv", "id\n1\n2\n");
    project.0.write("observed.csv", "id\n1\n");
    project.0.write("set.jsonl", set_history(Some("[]")));
    project.run("run job.toml --out stored").exits(1);
    for line in [
        "run job.toml",
        "campaign job.toml --shrink 0",
        "campaign job.toml --seeds 0..2 --shard 1/2 --shrink 0",
        "check job.toml --baseline baseline.toml --bless",
        "pick job.toml",
        "replay job.toml",
        "sweep job.toml --limit 2 --guarantee exactly-once",
        "report stored --strict",
        "compare expected.csv observed.csv --guarantee exactly-once",
        "compare expected.csv observed.csv",
        "history set.jsonl --model set",
    ] {
        project.assert_exits(line, 1);
    }
    project.assert_fails_a_test("is broken");

    // These judge nothing.
    project.run("report stored --out again").exits(0);
    project.run("shrink job.toml --budget 2").exits(0);
    let range = "--parameter timing.misses --from 2 --to 3 --until broken";
    project.run(&format!("search job.toml {range}")).exits(0);
}

fn assert_empty_results_fail() {
    let project = Project::new("passive-standby", "", &LOSS.replace("120ms", "60s"));
    project.0.write("expected.csv", "id\n1\n");
    project.0.write("empty.csv", "id\n");
    project.0.write("empty.jsonl", "");
    project.run("run job.toml --out stored").exits(3);
    for (line, code) in [
        ("run job.toml", 3),
        ("run job.toml --seeds 0..0", 4),
        ("campaign job.toml", 3),
        ("campaign job.toml --seeds 0..2 --shard 1/2", 3),
        ("check job.toml --baseline baseline.toml --bless", 3),
        ("check job.toml --baseline baseline.toml", 3),
        ("pick job.toml", 3),
        ("replay job.toml", 3),
        ("sweep job.toml --strategy amnesia", 4),
        ("report stored --strict", 3),
        ("report empty.jsonl --strict", 2),
        ("compare expected.csv empty.csv --guarantee at-most-once", 3),
        ("compare empty.csv empty.csv --guarantee exactly-once", 2),
        ("history empty.jsonl --model set", 3),
    ] {
        project.assert_exits(line, code);
    }
    project.assert_fails_a_test("nothing was tested");
}

fn assert_cut_files_fail() {
    let project = Project::new("passive-standby", "", LOSS);
    project.0.write("set.jsonl", set_history(None));
    project.assert_exits("history set.jsonl --model set", 3);
    project.assert_exits("campaign job.toml --time-limit 0s", 4);
    project.run("campaign job.toml --seeds 0..2 --shard 1/2 --out part").exits(0);
    project.assert_exits("report part --strict", 3);
}

/// Each command passes once. It is then started with more work, and ended by a signal.
#[cfg(unix)]
#[allow(clippy::disallowed_methods, reason = "it waits for a real process")]
fn assert_cut_and_stale_results_fail() {
    let project = Project::new("passive-standby", "", LOSS);
    // After the written fault, a sweep's own would not be covered.
    project.0.write("calm.toml", format!("strategies = ['passive-standby']\n{SMALL}"));
    let campaign = "campaign job.toml --seeds 0..100000 --jobs 1";
    let many = "--seeds 0..900 --jobs 1";
    let check = "check job.toml --baseline baseline.toml --bless";
    for (short, long, result) in [
        ("run job.toml".into(), format!("run job.toml {many}"), "junit.xml"),
        (format!("{campaign} --time-limit 100ms"), campaign.into(), "junit.xml"),
        (check.into(), format!("{check} {many}"), "junit.xml"),
        ("pick job.toml".into(), format!("pick job.toml {many}"), "junit.xml"),
        ("sweep calm.toml --limit 2".into(), "sweep calm.toml --jobs 1".into(), "sweep.jsonl"),
        ("run job.toml".into(), "sweep calm.toml --jobs 1".into(), "junit.xml"),
    ] {
        for (signal, code) in [("TERM", Some(130)), ("KILL", None)] {
            project.assert_exits(&short, 0);
            let mut child = project.command(&format!("{long} --out out")).spawn().unwrap();
            while project.0.path().join("out").join(result).exists() {
                assert_eq!(child.try_wait().unwrap(), None, "`{long}` has kept {result}");
                std::thread::sleep(std::time::Duration::from_millis(1));
            }
            let kill = format!("kill -{signal} {}", child.id());
            assert!(command("sh").args(["-c", &kill]).status().unwrap().success());
            assert_eq!(child.wait_with_output().unwrap().status.code(), code, "{long}");
            assert!(!project.junit_passes("out"), "{long}, {signal}");
            let strict = project.run("report out --strict --out merged");
            assert!(matches!(strict.code, Some(2 | 3)), "{long}, {signal}: {strict:?}");
        }
    }
}

#[test]
#[ignore = "gate"]
fn a_loss_without_a_claim_fails_every_command_until_it_is_accepted() {
    let project = Project::with_two_losses("");
    project.assert_exits("run job.toml", 1).complains("expect.lost");
    project.run("report out --strict --out merged").exits(1).complains("not accepted");
    project.assert_exits("campaign job.toml --seeds 0..2 --shard 1/2", 1);
    project.assert_exits("replay job.toml", 1);
    project.assert_fails_a_test("data loss");

    for accepting in [
        "expect.lost = { max = 300 }",
        "expect.max.lost = { max = 300 }",
        "expect.delivery = 'gap'",
        "expect.status = 'not-covered'",
    ] {
        let project = Project::with_two_losses(accepting);
        project.assert_exits("replay job.toml", 0);
        project.assert_exits("campaign job.toml --seeds 0..2 --shard 1/2", 0);
        project.assert_exits("run job.toml", 0);
        project.run("report out --strict --out merged").exits(0);
        aftermath::Scenario::load(project.0.at("job.toml")).run().assert_held();
    }
    Project::with_two_losses("expect.duplicates = 0").assert_exits("run job.toml", 1);
}

#[test]
fn a_baseline_accepts_a_loss_by_its_numbers_or_by_a_budget_for_it() {
    let project = Project::with_two_losses("");
    project.assert_exits("check job.toml --baseline baseline.toml --bless", 0);
    project.assert_exits("check job.toml --baseline baseline.toml", 0);
    for (budget, code) in [("lost <= 300", 0), ("duplicates = 0", 1)] {
        project.0.write("budgets.toml", format!("[budget]\n'*' = ['{budget}']\n"));
        project.assert_exits("check job.toml --baseline budgets.toml --fail-on budget", code);
    }
}

#[test]
fn a_loss_behind_an_exactly_once_sink_is_no_pass_although_the_transaction_has_expired() {
    let project = Project(Scratch::new("success"));
    project.0.write("job.toml", EXPIRING);
    project.assert_exits("run job.toml", 1).complains("not accepted");
    project.assert_exits("run job.toml --guarantee at-most-once", 0);
    project.assert_exits("sweep job.toml --limit 1", 1).complains("not accepted");
    project.0.write("job.toml", format!("expect.lost = {{ min = 1 }}\n{EXPIRING}"));
    project.assert_exits("run job.toml", 0);
    project.assert_exits("sweep job.toml --limit 1", 0);
}

#[test]
fn a_report_does_not_pass_the_folder_of_a_command_that_has_failed() {
    let project = Project(Scratch::new("success"));
    project.0.write("job.toml", EXPIRING.replace("60ms", "60s"));
    project.run("check job.toml --baseline base.toml --bless").exits(0);
    project.0.write("job.toml", EXPIRING);
    for line in ["check job.toml --baseline base.toml", "pick job.toml --confirm 1"] {
        project.assert_exits(line, 1);
        project.run("report out --out out").exits(0);
        assert!(!project.junit_passes("out"), "{line}");
        project.run("report out --strict --out merged").exits(1);
    }
}

#[test]
fn a_sweep_accepts_a_loss_only_up_to_the_bound_of_its_scenario() {
    let project = Project(Scratch::new("success"));
    for (bound, code) in [("lost = { max = 1 }", 1), ("lost = { max = 300 }", 0)] {
        project.0.write("job.toml", format!("expect.{bound}\n{EXPIRING}"));
        project.assert_exits("sweep job.toml --limit 1", code);
    }
}

#[test]
fn a_diagram_replaces_only_an_earlier_one() {
    let project = Project::new("passive-standby", "", LOSS);
    for name in ["run.svg", "run.png"] {
        let line = format!("replay job.toml --diagram {name}");
        project.run(&line).exits(0);
        project.run(&line).exits(0);
        project.0.write(name, "mine");
        project.run(&line).exits(2).complains("aftermath did not write this file");
        assert_eq!(fs::read_to_string(project.0.at(name)).unwrap(), "mine");
    }
}

#[test]
fn the_verdict_of_an_earlier_release_accepts_no_loss() {
    let project = Project::with_two_losses("expect.delivery = 'gap'");
    project.assert_exits("run job.toml", 0);
    let verdict = fs::read_to_string(project.0.at("out/cases.jsonl")).unwrap();
    project.0.write("out/cases.jsonl", verdict.replace(",\"accepts_loss\":true", ""));
    project.run("report out --strict --out merged").exits(3).complains("run it again");
}

#[test]
fn a_result_in_which_nothing_is_claimed_or_expected_is_no_pass() {
    // The replicas of this window may diverge, and the filter hides which inputs they have counted.
    let project = Project(Scratch::new("success"));
    let job = format!(
        "seeds = '0..1'
        strategies = ['active-standby']
        input = {{ generated = {{ tuples = 300, keys = 20 }}, rate_per_s = 1000 }}
        timing = {{ heartbeat = '10ms', redirect = '5ms' }}
        [pipeline.operators]
        in = {{ kind = 'source' }}
        count = {{ kind = 'timeout-window', from = 'in', window = '2s' }}
        odd = {{ kind = 'filter', from = 'count', keep = 'odd-values' }}
        out = {{ kind = 'sink', from = 'odd' }}
        {LOSS}"
    );
    project.0.write("job.toml", job);
    project.assert_exits("run job.toml", 3).complains("no guarantee and no expectation");
    project.assert_exits("replay job.toml", 3);
    project.assert_fails_a_test("no guarantee and no expectation");
}

#[test]
fn a_strategy_that_selects_nothing_beside_another_is_an_error() {
    let project = Project::new("passive-standby", "", LOSS);
    for name in ["run", "campaign", "pick", "sweep", "check --baseline b.toml --bless"] {
        let line = format!("{name} job.toml --strategy passive-standby --strategy amnesia");
        project.assert_exits(&line, 2).complains("--strategy amnesia selects no run");
    }
}
