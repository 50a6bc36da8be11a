//! The shop of `aftermath init app`: its sweep, also from pytest and from the GitHub Action.

use super::project::{Project, findings};
use crate::support::{finish, records_in, root, text_of};
use aftermath_record::record::Status;

/// The sweep of only the two steps at which a crash shows a bug.
const NARROWED: [&str; 6] =
    ["--step", "answer POST /orders", "--step", "POST /charges", "--faults", "process-crash"];

const FINDINGS: [&str; 3] = [
    "POST /charges to bank1: duplicated charges",
    "answer POST /orders from c1: lost charges",
    "answer POST /orders from c1: lost orders",
];

#[test]
#[ignore = "gate"]
fn the_bugs_of_a_crash_are_found_and_a_finding_repeats() {
    let project = Project::impatient_shop();
    let sweep = [&["sweep", "shop.toml", "--case", "buggy"], &NARROWED[..]].concat();
    project.aftermath(&sweep).exits(1);
    let records = project.records();
    assert_eq!(findings(&records), FINDINGS.map(String::from).into());

    let found = records.iter().find(|record| record.counts.duplicates > 0).unwrap();
    let file = found.replay.strip_prefix("aftermath replay ").unwrap();
    project.aftermath(&["run", file, "--out", "again"]).exits(1);
    let again = records_in(&project.folder.at("again"));
    assert_eq!(again[0].trace_hash, found.trace_hash);
}

#[test]
#[ignore = "gate"]
fn the_correct_shop_holds_at_the_same_steps_in_the_action() {
    let project = Project::impatient_shop();
    let summary = project.folder.write("summary", "");
    let output = project.folder.write("output", "");
    let mut action = project.command("bash");
    action.arg(root().join(".github/actions/check/check.sh")).envs([
        ("GITHUB_STEP_SUMMARY", &*summary),
        ("GITHUB_OUTPUT", &*output),
        ("INPUT_PROGRAM", "aftermath"),
        ("INPUT_SWEEP", "shop.toml"),
        ("INPUT_ARGUMENTS", "--case correct --step answer --step charges --faults process-crash"),
    ]);
    finish(action).exits(0);
    assert_eq!(text_of(&output), "exit-code=0\n");
    let summary = text_of(&summary);
    assert!(
        summary.contains("answer POST /orders") && summary.contains("POST /charges"),
        "{summary}"
    );
    let records = project.records();
    assert!(records.len() > 2 && records.iter().all(|record| record.status == Status::Held));
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_whole_sweep_breaks_only_the_buggy_shop() {
        let project = Project::shop();
        project.aftermath(&["sweep", "shop.toml"]).exits(1);
        let (buggy, correct): (Vec<_>, Vec<_>) =
            project.records().into_iter().partition(|record| record.run.case == "buggy");
        assert!(findings(&buggy).is_superset(&FINDINGS.map(String::from).into()));
        assert!(findings(&buggy).contains("write shop.db-wal: duplicated orders"));
        assert!(buggy.iter().all(|record| record.status != Status::Inconclusive));
        assert!(correct.len() > 10 && correct.iter().all(|record| record.status == Status::Held));
    }

    #[test]
    #[ignore = "wide"]
    fn the_test_for_pytest_passes_until_the_shop_gets_a_bug() {
        let project = Project::shop();
        let mut install = project.command(root().join(".ci/python-tool").to_str().unwrap());
        install.args(["pytest", "9.2.0"]);
        let pytest = finish(install).exits(0).stdout;
        let ran = finish(project.command(pytest.trim())).exits(0);
        assert!(ran.stdout.contains("2 passed"), "{}", ran.stdout);

        project.edit("shop.py", "headers[\"Idempotency-Key\"] = order", "pass");
        let mut first_test = project.command(pytest.trim());
        first_test.args(["-k", "no_fault"]);
        let ran = finish(first_test).exits(1);
        assert!(ran.stdout.contains("crashed after POST /charges"), "{}", ran.stdout);
    }
}
