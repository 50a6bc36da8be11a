//! `check --case` checks and blesses a part of a baseline, leaves the rest alone, and says so.

use super::{LOSS, bless, check, read, silent};
use crate::support::{SMALL, Scratch};

const FIRST: &str = "[[case]]\nname = 'first'\n";
const SECOND: &str = "[[case]]\nname = 'second'\n";
const MATRIX: &str = "[[case]]\nname = 'grid'\nmatrix = { 'timing.misses' = [2, 4] }\n";

/// Writes a scenario with these cases, each of which makes one run. Returns its path.
fn scenario(scratch: &Scratch, name: &str, cases: &str) -> String {
    let head = "seeds = '0..1'\nstrategies = ['passive-standby']\n";
    scratch.write(&format!("{name}.toml"), format!("{head}{SMALL}{LOSS}{cases}"))
}

/// The paths of such a scenario and of its baseline.
fn blessed(scratch: &Scratch, cases: &str) -> (String, String) {
    let path = scenario(scratch, "small", cases);
    let baseline = scratch.at("baseline.toml");
    bless(&path, &baseline).exits(0);
    (path, baseline)
}

#[test]
fn only_the_selected_case_is_compared_and_blessed() {
    let scratch = Scratch::new("check-case");
    let (path, baseline) = blessed(&scratch, &format!("{FIRST}{SECOND}"));
    let partial = "partial check (--case): 1 of 2 cases ran\n";
    let out = scratch.at("out");
    let passed = check(&path, &baseline, &["--case", "first", "--out", &out]).exits(0).stdout;
    assert_eq!(passed, partial);
    for file in ["summary.md", "junit.xml", "report.html"] {
        let report = read(&format!("{out}/{file}"));
        assert!(report.contains("1 of 2 cases ran"), "{file}: {report}");
    }

    silent(check(&path, &baseline, &["--case", "first", "--case", "second"]));

    let slower = "set = { 'timing.redirect' = '6ms' }\n";
    scenario(&scratch, "small", &format!("{FIRST}{slower}{SECOND}{slower}"));
    let failed = check(&path, &baseline, &["--case", "first"]).exits(1).stdout;
    assert!(failed.contains("check failed: 1 case changed\n"), "{failed}");
    assert!(failed.ends_with(partial) && !failed.contains("second"), "{failed}");

    let accepted = check(&path, &baseline, &["--case", "first", "--bless"]).exits(0).stdout;
    assert!(accepted.contains(partial), "{accepted}");
    // The baseline now has the new values of the first case, and the old ones of the second.
    scenario(&scratch, "small", &format!("{FIRST}{slower}{SECOND}"));
    silent(check(&path, &baseline, &[]));
}

#[test]
fn a_selection_that_checks_nothing_or_would_remove_the_rest_is_refused() {
    let scratch = Scratch::new("check-no-case");
    let (path, baseline) = blessed(&scratch, &format!("{FIRST}{SECOND}"));
    let before = read(&baseline);
    // The second case is now in the baseline only.
    scenario(&scratch, "small", FIRST);
    for (options, code, message) in [
        ("--case frist", 2, "there is no case `frist`"),
        ("--case first --case frist --bless", 2, "there is no case `frist`"),
        ("--case second", 2, "there is no case `second`"),
        ("--case first --strategy amnesia --bless", 4, "nothing ran"),
        ("--case first --all --bless", 2, "cannot be used with '--all'"),
    ] {
        let options: Vec<&str> = options.split(' ').collect();
        check(&path, &baseline, &options).exits(code).complains(message);
    }
    assert_eq!(read(&baseline), before);
}

#[test]
fn a_case_that_left_the_selected_matrix_is_gone() {
    let scratch = Scratch::new("check-matrix");
    let (path, baseline) = blessed(&scratch, &format!("{FIRST}{MATRIX}"));
    scenario(&scratch, "small", &MATRIX.replace("[2, 4]", "[2]"));
    let ran = check(&path, &baseline, &["--case", "grid"]).exits(1).unwrapped();
    assert!(ran.contains("timing.misses=4 / passive-standby: gone"), "{ran}");
    assert!(!ran.contains("first"), "{ran}");
    check(&path, &baseline, &["--case", "grid", "--bless"]).exits(0);
    let after = read(&baseline);
    assert!(after.contains("first") && !after.contains("timing.misses=4"), "{after}");
}

#[test]
fn a_selected_case_that_left_one_of_two_scenarios_is_gone() {
    let scratch = Scratch::new("check-two");
    let path = scenario(&scratch, "small", FIRST);
    let other = scenario(&scratch, "other", FIRST);
    let baseline = scratch.at("baseline.toml");
    check(&path, &baseline, &[&other, "--bless"]).exits(0);
    scenario(&scratch, "other", SECOND);
    let ran = check(&path, &baseline, &[&other, "--case", "first"]).exits(1).unwrapped();
    assert!(ran.contains("other / first / passive-standby: gone"), "{ran}");
}

#[test]
fn the_budget_of_another_case_is_neither_checked_nor_unknown() {
    let scratch = Scratch::new("check-case-budget");
    let path = scenario(&scratch, "small", &format!("{FIRST}{SECOND}"));
    let budgets =
        "[budget]\n'* / first / *' = ['lost = 0']\n'* / second / *' = ['downtime < 1ns']\n";
    let baseline = scratch.write("budgets.toml", budgets);
    check(&path, &baseline, &["--fail-on", "budget", "--case", "first"]).exits(0);
    let over = check(&path, &baseline, &["--fail-on", "budget", "--case", "second"]).exits(1);
    assert!(over.stdout.contains("1 case over budget"), "{}", over.stdout);
}

#[test]
fn a_case_that_gains_or_loses_its_matrix_leaves_no_rows_behind() {
    const PLAIN: &str = "[[case]]\nname = 'grid'\n";
    let scratch = Scratch::new("check-reshaped");
    let (path, baseline) = blessed(&scratch, MATRIX);
    for cases in [PLAIN, MATRIX] {
        scenario(&scratch, "small", cases);
        let ran = check(&path, &baseline, &["--case", "grid"]).exits(1).unwrapped();
        assert!(ran.contains("passive-standby: gone"), "{ran}");
        check(&path, &baseline, &["--case", "grid", "--bless"]).exits(0);
        silent(check(&path, &baseline, &[]));
    }
}
