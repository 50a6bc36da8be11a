//! `check` with `--fail-on` and `--tolerance`, and what it prints first.

use super::{LOSS, bless, check, read, silent};
use crate::support::{SMALL, Scratch};

const REGRESSION: [&str; 2] = ["--fail-on", "regression"];
const BUDGET: [&str; 2] = ["--fail-on", "budget"];

/// Writes a scenario whose failover takes so many milliseconds after the detection.
fn scenario(scratch: &Scratch, redirect_ms: u32) -> String {
    let small = SMALL.replace("redirect = \"5ms\"", &format!("redirect = \"{redirect_ms}ms\""));
    let head = "seeds = '0..2'\nstrategies = ['passive-standby']\n";
    scratch.write("small.toml", format!("{head}{small}{LOSS}"))
}

/// The paths of such a scenario and of its baseline.
fn blessed(scratch: &Scratch, redirect_ms: u32) -> (String, String) {
    let path = scenario(scratch, redirect_ms);
    let baseline = scratch.at("baseline.toml");
    bless(&path, &baseline).exits(0);
    (path, baseline)
}

#[test]
fn a_faster_recovery_is_a_change_and_no_regression() {
    let scratch = Scratch::new("check-faster");
    let (path, baseline) = blessed(&scratch, 15);
    silent(check(&path, &baseline, &REGRESSION));
    scenario(&scratch, 5);
    let exact = check(&path, &baseline, &[]).exits(1).stdout;
    let setting = "1 setting changed since the baseline\n  timing.redirect 15ms → 5ms\n\n";
    assert!(
        exact.starts_with(&format!("{setting}small / base / passive-standby\n  downtime ")),
        "{exact}"
    );
    assert!(
        exact.contains("\n  recovery time ") && exact.contains(" more quantities: "),
        "{exact}"
    );
    assert!(!exact.contains("output.") && exact.lines().count() <= 11, "{exact}");
    let passed = check(&path, &baseline, &REGRESSION).exits(0).stdout;
    assert!(
        passed.contains("better in all 2 runs\n") && passed.contains("check passed"),
        "{passed}"
    );
    scenario(&scratch, 16);
    let failed = check(&path, &baseline, &REGRESSION).exits(1).stdout;
    assert!(failed.contains("check failed: 1 case worse\n"), "{failed}");
}

#[test]
fn small_steps_add_up_and_blessing_shows_them() {
    let scratch = Scratch::new("check-drift");
    let (path, baseline) = blessed(&scratch, 5);
    let before = read(&baseline);
    let gate = [&REGRESSION[..], &["--tolerance", "20%"]].concat();
    scenario(&scratch, 6);
    assert!(check(&path, &baseline, &gate).exits(0).stdout.contains("within tolerance"));
    check(&path, &baseline, &gate[2..]).exits(0);
    assert_eq!(read(&baseline), before);
    scenario(&scratch, 25);
    check(&path, &baseline, &gate).exits(1);
    scenario(&scratch, 6);
    let blessed = check(&path, &baseline, &[&gate[..], &["--bless"]].concat()).exits(0).stdout;
    assert!(blessed.contains("worse") && !blessed.contains("tolerance"), "{blessed}");
}

#[test]
fn a_weaker_test_is_no_improvement() {
    let scratch = Scratch::new("check-weaker");
    let (path, baseline) = blessed(&scratch, 5);
    let text = read(&path);
    let gate = [&REGRESSION[..], &["--tolerance", "100%"]].concat();
    for (changed, words) in [
        (text.replace(LOSS, ""), "fault.0.at 120ms → not set"),
        (text.replace("tuples = 300", "tuples = 299"), "input.generated.tuples 300 → 299"),
        (text.replace("passive-standby", "active-standby"), "passive-standby: gone"),
        (text.replace("0..2", "0..1"), "seeds 0..2 → 0..1"),
    ] {
        scratch.write("small.toml", changed);
        let printed = check(&path, &baseline, &gate).exits(1).stdout;
        assert!(printed.contains(words), "{printed}");
    }
}

#[test]
fn settings_explain_and_decide_nothing() {
    let scratch = Scratch::new("check-settings");
    let (path, baseline) = blessed(&scratch, 5);
    let text = read(&baseline);
    scratch.write("baseline.toml", text.replace("misses\" = \"3\"", "misses\" = \"2\""));
    let note = "1 setting changed since the baseline\n  timing.misses 2 → 3\n";
    assert_eq!(check(&path, &baseline, &[]).exits(0).stdout, note);
    let without: Vec<&str> = text.lines().filter(|line| !line.starts_with("setting.")).collect();
    scratch.write("baseline.toml", without.join("\n"));
    silent(check(&path, &baseline, &[]));
    scenario(&scratch, 6);
    assert!(!check(&path, &baseline, &[]).exits(1).stdout.contains("setting"));
}

#[test]
fn budgets_alone_need_no_measurements_and_at_least_one_budget() {
    let scratch = Scratch::new("check-budgets-alone");
    let path = scenario(&scratch, 5);
    let baseline = scratch.at("baseline.toml");
    check(&path, &baseline, &BUDGET).exits(2).complains("no such file");
    scratch.write("baseline.toml", "");
    check(&path, &baseline, &BUDGET).exits(2).complains("no budget applies");
    scratch.write("baseline.toml", "[budget]\n'* / passive-standby' = 'downtime < 100ms'\n");
    silent(check(&path, &baseline, &BUDGET));
    let tolerant = [&BUDGET[..], &["--tolerance", "5%"]].concat();
    check(&path, &baseline, &tolerant).exits(2).complains("does not apply to budgets");
    bless(&path, &baseline).exits(0);
    scenario(&scratch, 15);
    silent(check(&path, &baseline, &BUDGET));
    scenario(&scratch, 100);
    let out = scratch.at("out");
    let ran = check(&path, &baseline, &[&BUDGET[..], &["--out", &out]].concat()).exits(1);
    assert!(ran.stdout.contains("over budget: downtime is "), "{}", ran.stdout);
    let summary = read(&format!("{out}/summary.md"));
    assert!(
        summary.starts_with("## aftermath: ❌ check failed: 1 case over budget\n"),
        "{summary}"
    );
}

#[test]
fn budgets_alone_do_not_pass_what_was_not_tested() {
    let scratch = Scratch::new("check-budgets-untested");
    let path = scenario(&scratch, 5);
    let baseline = scratch.at("baseline.toml");
    let text = read(&path);
    let budgets = "[budget]\n'* / passive-standby' = 'lost = 0'\n";
    scratch.write("baseline.toml", budgets);
    bless(&path, &baseline).exits(0);
    scratch.write("small.toml", text.replace("passive-standby", "amnesia"));
    check(&path, &baseline, &BUDGET).exits(2).complains("no budget applies");
    scratch.write("small.toml", format!("{text}[[case]]\nname = 'renamed'\n"));
    let gone = check(&path, &baseline, &BUDGET).exits(1).stdout;
    assert!(gone.contains("small / base / passive-standby: gone"), "{gone}");
    // The fault hits an idle spare.
    let idle = text.replace("node = \"count\"", "node = \"count/0/1\"") + "for = '20ms'\n";
    scratch.write("small.toml", idle.replace("passive-standby", "upstream-backup"));
    scratch.write("baseline.toml", "[budget]\n'*' = 'lost = 0'\n");
    let untested = check(&path, &baseline, &BUDGET).exits(3).stdout;
    assert!(untested.contains("check failed: 1 case inconclusive"), "{untested}");
}

#[test]
fn long_names_are_wrapped_and_many_cases_are_counted() {
    let scratch = Scratch::new("check-many");
    let cases =
        (0..12).map(|nth| format!("[[case]]\nname = '{nth} {}'\n", " ééééééééé".repeat(9).trim()));
    let cases = String::from_iter(cases);
    let path = scratch.at("small.toml");
    let baseline = scratch.at("baseline.toml");
    let write =
        |redirect_ms| scratch.write("small.toml", read(&scenario(&scratch, redirect_ms)) + &cases);
    write(5);
    check(&path, &baseline, &["--seeds", "0", "--bless"]).exits(0);
    write(6);
    let printed = check(&path, &baseline, &["--seeds", "0"]).exits(1).stdout;
    assert!(printed.contains("\nand 2 more cases with changes\n"), "{printed}");
    assert_eq!(printed.matches('é').count(), 10 * 81);
}
