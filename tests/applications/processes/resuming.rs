//! Sweeps that a limit or a signal cuts short, and that go on unless the program has changed.

use super::project::Project;
use crate::support::{PROGRAM, Ran, text_of};
use std::io::{BufRead, BufReader};
use std::process::Child;

const SWEEP: [&str; 10] = [
    "sweep",
    "shop.toml",
    "--case",
    "buggy",
    "--faults",
    "process-crash",
    "--step",
    "POST",
    "--jobs",
    "1",
];

fn sweep(project: &Project, options: &[&str]) -> Ran {
    project.aftermath(&[&SWEEP, options].concat())
}

/// Starts the sweep, and returns when it has printed a line with this text.
fn sweep_until(project: &Project, text: &str) -> Child {
    let mut child = project.command(PROGRAM).args(SWEEP).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.as_mut().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().contains(text)), "it never printed {text}");
    child
}

/// The shop, which runs these lines only when it restarts.
fn shop_with_recovery(lines: &str) -> Project {
    let project = Project::impatient_shop();
    let start = format!("if os.path.exists('shop.db'):\n    {lines}\nIS_BUGGY =");
    project.edit("shop.py", "IS_BUGGY =", &start);
    project.folder.write("recovery.py", "STEPS = 1\n");
    project
}

#[test]
#[ignore = "gate"]
fn a_killed_sweep_resumes_with_the_records_of_a_whole_one() {
    let project = Project::impatient_shop();
    let mut child = sweep_until(&project, "broken: crashed after POST /charges");
    child.kill().unwrap();
    child.wait().unwrap();
    sweep(&project, &[]).exits(1).complains("resuming after");
    let verdicts = || {
        Vec::from_iter(
            project.records().into_iter().map(|it| (it.trace_hash, it.status, it.replay)),
        )
    };
    let resumed = verdicts();
    assert!(!sweep(&project, &[]).exits(1).stderr.contains("resuming"));
    assert_eq!(verdicts(), resumed);
}

#[test]
#[ignore = "gate"]
fn an_edit_of_a_module_that_only_a_recovery_imports_discards_the_verdicts() {
    let project = shop_with_recovery("import recovery");
    sweep(&project, &["--fail-fast"]).exits(1).complains("in the first pass, after 1 of its");
    project.edit("recovery.py", "1", "2");
    let ran = sweep(&project, &["--cpu-limit", "1ms"]).exits(3);
    ran.complains("recovery.py has changed").complains("no pass");
    assert!(ran.stdout.contains("Incomplete") && !ran.stdout.contains("held"), "{}", ran.stdout);
}

#[test]
#[ignore = "gate"]
fn an_edit_during_a_sweep_leaves_it_without_a_verdict() {
    let project = Project::impatient_shop();
    let child = sweep_until(&project, "with a fault");
    project.edit("shop.py", "IS_BUGGY =", "IS_BUGGY = False and");
    assert_eq!(child.wait_with_output().unwrap().status.code(), Some(3));
    let junit = text_of(&project.folder.at("aftermath-out/junit.xml"));
    assert!(junit.contains("shop.py was edited during the sweep"), "{junit}");
}

#[test]
#[ignore = "gate"]
fn a_sweep_that_a_clock_has_cut_fails_and_one_with_a_limit_passes() {
    let project = Project::impatient_shop();
    let correct = ["sweep", "shop.toml", "--case", "correct", "--faults", "process-crash"];
    let junit_fails =
        || text_of(&project.folder.at("aftermath-out/junit.xml")).contains("<failure");
    project.aftermath(&[&correct[..], &["--limit", "1"]].concat()).exits(0);
    assert!(!junit_fails());
    let strict = |parts: &[&str]| {
        project.aftermath(&[&["report", "--strict", "--out", "merged"], parts].concat())
    };
    strict(&["aftermath-out"]).exits(0);
    for (shard, out) in [("1/2", "one"), ("2/2", "two")] {
        let options = ["--limit", "2", "--step", "POST", "--shard", shard, "--out", out];
        project.aftermath(&[&correct[..], &options].concat()).exits(0);
    }
    strict(&["one"]).exits(3);
    strict(&["one", "two"]).exits(0);
    project.aftermath(&[&correct[..], &["--time-limit", "1ms"]].concat()).exits(3);
    assert!(junit_fails());
}

#[test]
#[ignore = "gate"]
fn a_killed_sweep_leaves_no_result_of_the_one_before_it() {
    let project = Project::impatient_shop();
    let strict = || project.aftermath(&["report", "aftermath-out", "--strict", "--out", "merged"]);
    project.edit("shop.py", "IS_BUGGY =", "IS_BUGGY = False and");
    sweep(&project, &[]).exits(0);
    strict().exits(0);
    project.edit("shop.py", "IS_BUGGY = False and", "IS_BUGGY =");
    let mut child = sweep_until(&project, "with a fault");
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(!project.folder.path().join("aftermath-out/junit.xml").exists());
    // The kill may come after the first finding.
    let ran = strict();
    assert!(matches!(ran.code, Some(1 | 3)), "{ran:?}");
    assert!(text_of(&project.folder.at("merged/junit.xml")).contains("<failure"));
}

#[test]
#[ignore = "gate"]
fn a_step_that_selects_nothing_beside_another_is_an_error() {
    let ran = sweep(&Project::impatient_shop(), &["--step", "snyc"]).exits(2);
    ran.complains("--step snyc selects no run");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_file_that_the_program_itself_rewrites_is_no_edit() {
        let rewrite = "open(os.environ['HERE'] + '/recovery.py', 'r+').write('#')";
        sweep(&shop_with_recovery(rewrite), &[]).exits(1);
    }

    #[test]
    #[ignore = "wide"]
    fn a_new_mode_and_a_file_that_is_moved_into_the_folder_are_no_edit_and_hide_none() {
        let project = Project::impatient_shop();
        let start = "chmod +x $HERE/shop.py; touch log; mv log $HERE; exec python3";
        project.edit("shop.toml", "exec python3", start);
        sweep(&project, &[]).exits(1);
        let child = sweep_until(&project, "with a fault");
        project.edit("shop.py", "IS_BUGGY =", "IS_BUGGY = False and");
        assert_eq!(child.wait_with_output().unwrap().status.code(), Some(3));
    }

    #[test]
    #[ignore = "wide"]
    fn a_temporary_file_in_a_folder_of_the_machine_does_not_prevent_resuming() {
        let temporary = "import tempfile; tempfile.NamedTemporaryFile(dir='/var/tmp').close()";
        let project = shop_with_recovery(temporary);
        sweep(&project, &["--fail-fast"]).exits(1);
        sweep(&project, &[]).exits(1).complains("resuming after");
    }

    #[test]
    #[ignore = "wide"]
    fn files_behind_a_link_to_a_folder_are_unknown_so_no_verdict_is_reused() {
        let project = shop_with_recovery("os.symlink(os.environ['HERE'], 'app')");
        sweep(&project, &["--fail-fast"]).exits(1);
        assert!(!text_of(&project.folder.at("aftermath-out/sweep.journal")).contains("\"Run\""));
    }

    #[test]
    #[ignore = "wide"]
    fn sigterm_ends_a_run_that_only_computes_and_leaves_no_verdict_on_it() {
        let project = shop_with_recovery("sum(range(10**12))");
        let mut child = sweep_until(&project, "first pass: 0/");
        let signal = format!("kill -TERM {}", child.id());
        assert!(project.command("sh").args(["-c", &signal]).status().unwrap().success());
        assert_eq!(child.wait().unwrap().code(), Some(130));
        assert_eq!(project.records().len(), 1);
    }
}
