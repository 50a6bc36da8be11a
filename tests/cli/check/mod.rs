//! `aftermath check` prints nothing and exits with 0 if the results equal the baseline. It reports
//! every difference by name, however small. The differences here come from changed strategies and
//! scenarios; only `formats` edits a baseline.

mod cases;
mod effects;
mod formats;
mod modes;
mod outputs;
mod tweaked;

use crate::support;
use crate::support::{PROGRAM, Ran, SMALL, Scratch, aftermath, aftermath_at, command, root};
use aftermath_harness::baseline::{Baseline, MARKER};
use aftermath_record::measure::title;
use aftermath_record::quantity::Quantity;
use std::path::Path;

/// The machine of the leader of `count` is lost early enough for a complete recovery.
pub const LOSS: &str = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"120ms\"\n";

fn text() -> String {
    format!("seeds = \"0..2\"\nstrategies = [\"amnesia\", \"passive-standby\"]\n{SMALL}{LOSS}")
}

/// Writes the scenario. Returns its path and that of its baseline.
fn files(scratch: &Scratch) -> (String, String) {
    (scratch.write("small.toml", text()), scratch.at("baseline.toml"))
}

fn check(scenario: &str, baseline: &str, more: &[&str]) -> Ran {
    let ran = aftermath_at(80, &[&["check", scenario, "--baseline", baseline], more].concat());
    let is_to_copy = |line: &str| line.starts_with("  replay: ") || line.starts_with("baseline: ");
    for line in ran.stdout.lines().filter(|line| !is_to_copy(line)) {
        assert!(line.chars().count() <= 80, "{line}");
    }
    // So that a test can search it for a phrase.
    Ran { stderr: ran.stderr.replace("\n  ", " "), ..ran }
}

fn bless(scenario: &str, baseline: &str) -> Ran {
    check(scenario, baseline, &["--bless"])
}

#[track_caller]
fn silent(ran: Ran) {
    let ran = ran.exits(0);
    assert_eq!((&*ran.stdout, &*ran.stderr), ("", ""));
}

fn read(path: &str) -> String {
    std::fs::read_to_string(path).expect("the file was written")
}

#[test]
fn an_unchanged_tree_is_silent_and_ends_with_0() {
    let scratch = Scratch::new("check-unchanged");
    let (path, baseline) = files(&scratch);
    let ran = bless(&path, &baseline).exits(0);
    assert!(ran.stdout.contains("small / base / amnesia: new: 2 runs, held, "), "{}", ran.stdout);
    assert!(ran.stdout.ends_with(&format!("baseline: {baseline}\n")), "{}", ran.stdout);
    let written = read(&baseline);
    silent(check(&path, &baseline, &[]));
    silent(check(&path, &baseline, &["--jobs", "1", "--world", "both"]));
    let again = bless(&path, &baseline).exits(0);
    assert_eq!(again.stdout, format!("baseline: {baseline}\n"), "no difference was printed");
    assert_eq!(read(&baseline), written, "the file is unchanged");
}

#[test]
fn one_millisecond_more_is_reported_by_name_and_can_be_blessed() {
    let scratch = Scratch::new("check-slower");
    let (path, baseline) = files(&scratch);
    bless(&path, &baseline).exits(0);
    scratch.write("small.toml", text().replace("redirect = \"5ms\"", "redirect = \"6ms\""));
    let ran = check(&path, &baseline, &["--details"]).exits(1);
    for strategy in ["amnesia", "passive-standby"] {
        let title = format!("small / base / {strategy}\n");
        let case = ran.stdout.split("\n\n").find(|part| part.starts_with(&title)).expect("named");
        assert!(case.contains("\n  recovery.r2 +1ms in all 2 runs (seed 0: "), "{case}");
    }
    assert!(!ran.stdout.contains("hash"), "hashes are printed only if no other value differs");
    let blessed = check(&path, &baseline, &["--details", "--bless"]).exits(0);
    let changes = ran.stdout.split_once("\ncheck failed: 2 cases changed\n").expect("a verdict").0;
    assert!(blessed.stdout.starts_with(changes), "{}", blessed.stdout);
    silent(check(&path, &baseline, &[]));
}

#[test]
fn exceeded_budgets_are_named_and_bless_keeps_their_text() {
    let scratch = Scratch::new("check-budget");
    let (path, baseline) = files(&scratch);
    let head = |limit: &str| {
        format!(
            "# agreed on\n[budget]\n\"* / passive-standby\" = [\n  \"recovery_ms.r2.p99 <= {limit}\", \
             # why\n  \"lost <= 0\",\n]\n\n"
        )
    };
    scratch.write("baseline.toml", head("1000"));
    bless(&path, &baseline).exits(0);
    silent(check(&path, &baseline, &[]));
    let text = read(&baseline);
    assert!(text.starts_with(&head("1000")), "{text}");
    std::fs::write(&baseline, text.replace("<= 1000", "<= 1")).expect("the file can be written");
    let ran = check(&path, &baseline, &[]).exits(1);
    let over =
        format!("small / base / passive-standby: over budget: p99 of {} is ", title(Quantity::R2));
    assert!(ran.unwrapped().starts_with(&over), "{}", ran.stdout);
    let end = "(recovery_ms.r2.p99 <= 1) check failed: 1 case over budget";
    assert!(ran.unwrapped().ends_with(end), "{}", ran.stdout);
    bless(&path, &baseline).exits(1);
    assert!(read(&baseline).starts_with(&head("1")), "--bless keeps the budgets as written");
    for (wrong, words) in [
        ("recovery_ms.r4.p99 <= 1", "did you mean `recovery.r1`?"),
        ("recovery.r2 <= fast", "\"fast\" is not a duration"),
    ] {
        let text = text.replace("recovery_ms.r2.p99 <= 1000", wrong);
        std::fs::write(&baseline, text).expect("the file can be written");
        check(&path, &baseline, &[]).exits(2).complains(words);
    }
    let text = text.replace("* / passive-standby", "smal / base / amnesia");
    std::fs::write(&baseline, text).expect("the file can be written");
    check(&path, &baseline, &[]).exits(2).complains("such as \"small / base / amnesia\"");
}

#[test]
fn an_invalid_baseline_is_refused_and_stays_unchanged() {
    let scratch = Scratch::new("check-none");
    let (path, baseline) = files(&scratch);
    let missing = check(&path, &baseline, &[]).exits(2);
    missing.complains("there is no such file").complains("--bless");
    assert!(!Path::new(&baseline).exists());
    bless(&path, &baseline).exits(0);
    let other = scratch.write("other.toml", text());
    check(&other, &baseline, &[]).exits(2).complains("it covers other scenarios: small");
    for (content, words) in [
        ("seeds = \"0..2\"", "unknown key `seeds`"),
        ("[measured", "baseline.toml: invalid TOML at line 1, column 10: unclosed table"),
        ("", "nothing has been measured yet"),
    ] {
        std::fs::write(&baseline, content).expect("the file can be written");
        check(&path, &baseline, &[]).exits(2).complains(words);
        assert_eq!(read(&baseline), content);
    }
    std::fs::write(&baseline, "seeds = 3").expect("the file can be written");
    bless(&path, &baseline).exits(2).complains("unknown key `seeds`");
    assert_eq!(read(&baseline), "seeds = 3", "not even with --bless");
    // The message is short, names the line, and contains no control characters of the file.
    let long = format!("# 1\n[budget]\n\"*\" = [\"\u{1b}[31m <= 1\"]\nx = {}", "[".repeat(100_000));
    std::fs::write(&baseline, long).expect("the file can be written");
    let told = check(&path, &baseline, &[]).exits(2).stderr;
    assert!(told.contains("invalid TOML at line 4") && told.len() < 1_000, "{told}");
    std::fs::write(&baseline, "[budget]\n\"*\" = [\"\\u001b[31m <= 1\"]\n")
        .expect("the file can be written");
    let told = check(&path, &baseline, &[]).exits(2).stderr;
    assert!(told.contains("[31m") && !told.contains('\u{1b}'), "{told}");
    std::fs::remove_file(&baseline).expect("the file existed");
    std::fs::create_dir(&baseline).expect("the folder can be created");
    check(&path, &baseline, &["--bless"]).exits(2).complains("not a regular file");
    std::fs::remove_dir(&baseline).expect("the folder is empty");
    // The baseline must not be a file of the report, because one would replace the other.
    let out = scratch.at("out");
    let own = format!("{out}/summary.csv");
    let ran = check(&path, &own, &["--bless", "--out", &out]).exits(2);
    ran.complains("is a file of the report");
    check(&path, &scratch.at("b"), &["--strategy", "amnesi"]).exits(2).complains("amnesi");
    check(&path, &scratch.at("b"), &["--bless", "--seeds", "3..3"]).exits(4);
}

#[test]
fn new_and_missing_cases_are_named_and_other_scenarios_stay_unchanged() {
    let scratch = Scratch::new("check-gone");
    let (path, baseline) = files(&scratch);
    bless(&path, &baseline).exits(0);
    let first = read(&baseline);
    let other = scratch.write("other.toml", text());
    bless(&other, &baseline).exits(0);
    let both = Baseline::parse(&read(&baseline)).expect("the baseline can be read").rows;
    assert_eq!(both.len(), 4, "the rows of the first scenario are still there");
    silent(check(&path, &baseline, &[]));
    silent(check(&path, &baseline, &["--strategy", "amnesia"]));
    let less = text().replace("\"amnesia\", \"passive", "\"active-standby\", \"passive");
    scratch.write("other.toml", less);
    let ran = check(&other, &baseline, &[]).exits(1);
    assert!(ran.stdout.contains("other / base / amnesia: gone: "), "{}", ran.stdout);
    assert!(ran.stdout.contains("other / base / active-standby: new: "), "{}", ran.stdout);
    assert_eq!(ran.stdout.matches("other / ").count(), 2, "{}", ran.stdout);
    silent(check(&other, &baseline, &["--strategy", "passive-standby"]));
    let ran = check(&path, &baseline, &["--seeds", "1..4"]).exits(1);
    assert!(ran.stdout.contains("amnesia: seeds 0..2 → 1..4\n"), "{}", ran.stdout);
    let remedy = "the baseline has seeds 0..2: run with `--seeds 0..2`, or `--bless`\n";
    assert_eq!(ran.stderr, remedy);
    bless(&other, &baseline).exits(0);
    let rows = Baseline::parse(&read(&baseline)).expect("the baseline can be read").rows;
    let names: Vec<String> = rows.keys().map(ToString::to_string).collect();
    assert_eq!(
        names,
        [
            "other / base / active-standby",
            "other / base / passive-standby",
            "small / base / amnesia",
            "small / base / passive-standby"
        ]
    );
    let measured = |text: &str| text.split_once("[measured.small").expect("rows").1.len();
    assert_eq!(measured(&read(&baseline)), measured(&first), "their values are unchanged");
}

#[test]
fn a_broken_run_fails_even_with_bless() {
    let scratch = Scratch::new("check-broken");
    let expects = format!("expect = {{ lost = 0 }}\n{}", text());
    let path = scratch.write("small.toml", expects);
    let baseline = scratch.at("baseline.toml");
    for more in [&["--bless"][..], &[]] {
        let ran = check(&path, &baseline, more).exits(1);
        let broken = "small / base / amnesia: broken: lost is ";
        assert!(ran.stdout.contains(broken), "{}", ran.stdout);
        let replay = "\n  replay: aftermath replay ";
        assert_eq!(ran.stdout.matches(replay).count(), 1, "{}", ran.stdout);
    }
    // A run that is expected to be broken does not fail the check.
    let expects = "expect = { status = \"broken\" }\nplant = \"resend-one-too-late\"\n".to_string()
        + &text().replace("\"amnesia\", ", "");
    scratch.write("small.toml", expects);
    bless(&path, &baseline).exits(0);
    silent(check(&path, &baseline, &[]));
}

#[test]
fn a_report_is_written_on_request() {
    let scratch = Scratch::new("check-out");
    let (path, baseline) = files(&scratch);
    bless(&path, &baseline).exits(0);
    let out = scratch.at("out");
    silent(check(&path, &baseline, &["--out", &out]));
    let run = scratch.at("run");
    aftermath(&["run", &path, "--out", &run]).exits(0);
    for name in ["records.jsonl", "report.html", "summary.csv"] {
        assert_eq!(read(&format!("{out}/{name}")), read(&format!("{run}/{name}")), "{name}");
    }
    let xml = read(&format!("{out}/junit.xml"));
    assert!(xml.contains("<testsuite name=\"small\" tests=\"2\" skipped=\"0\""), "{xml}");
    let markdown = read(&format!("{out}/summary.md"));
    assert!(markdown.contains("| base | passive-standby | = exactly once |"), "{markdown}");
    assert!(markdown.contains("No changes since the baseline."), "{markdown}");
    assert!(xml.contains("<testsuite name=\"baseline\" tests=\"2\" skipped=\"0\" errors=\"0\""));

    // A difference from the baseline also fails in the written report.
    scratch.write("small.toml", text().replace("redirect = \"5ms\"", "redirect = \"6ms\""));
    let ran = check(&path, &baseline, &["--out", &out]).exits(1);
    let first = ran.stdout.lines().find(|line| line.starts_with("  downtime ")).expect("a change");
    let xml = read(&format!("{out}/junit.xml"));
    assert!(xml.contains("type=\"changed\"") && xml.contains("failures=\"1\""), "{xml}");
    assert!(xml.contains("small / base / amnesia: recovery.r2 +1ms in all 2 runs"), "{xml}");
    let markdown = read(&format!("{out}/summary.md"));
    assert!(markdown.starts_with("## aftermath: ❌ check failed: 2 cases changed\n"), "{markdown}");
    let at = |text: &str| markdown.find(text).unwrap_or_else(|| panic!("{text}: {markdown}"));
    let order = [
        "### ❌ Changed since the baseline",
        "timing.redirect 5ms → 6ms",
        first.trim(),
        "| base | passive-standby |",
        "recovery.r2 +1ms in all 2 runs",
    ];
    assert!(order.map(at).is_sorted(), "{markdown}");
    scratch.write("out/campaign.lock", "{}");
    let refused = check(&path, &baseline, &["--out", &out]).exits(2);
    refused.complains("is a campaign folder");
}

#[cfg(target_os = "linux")]
#[test]
fn a_path_that_cannot_be_written_is_reported_before_the_first_run() {
    let scratch = Scratch::new("check-unwritable");
    let (path, baseline) = files(&scratch);
    // The runs would take hours, so a test that ends shows that the program refused before. No file
    // can be created in /proc.
    let many = ["--bless", "--seeds", "0..20000"];
    check(&path, "/proc/baseline.toml", &many).exits(2).complains("the folder is not writable");
    check(&path, "/proc/none/b.toml", &many).exits(2).complains("cannot write to /proc/none");
    let out = [&many[..], &["--out", "/proc"]].concat();
    let deep = scratch.at("deep/er/baseline.toml");
    check(&path, &deep, &out).exits(2).complains("cannot write to /proc");
    assert!(!Path::new(&scratch.at("deep")).exists(), "the new folder was removed");
    assert!(!Path::new(&baseline).exists());
}

#[test]
fn with_all_the_baseline_contains_exactly_the_cases_that_ran() {
    let scratch = Scratch::new("check-all");
    let (path, baseline) = files(&scratch);
    let other = scratch.write("other.toml", text());
    aftermath(&["check", &path, &other, "--baseline", &baseline, "--bless"]).exits(0);
    silent(check(&path, &baseline, &[]));
    let ran = check(&path, &baseline, &["--all"]).exits(1);
    assert!(ran.stdout.contains("other / base / amnesia: gone"), "{}", ran.stdout);
    check(&path, &baseline, &["--all", "--bless"]).exits(0);
    silent(check(&path, &baseline, &["--all"]));
    assert!(!read(&baseline).contains("other"), "{}", read(&baseline));
}

#[cfg(unix)]
#[test]
fn a_baseline_behind_a_link_is_written_where_the_link_leads() {
    let scratch = Scratch::new("check-link");
    let (path, baseline) = files(&scratch);
    let link = scratch.at("link.toml");
    // The target of the link does not exist yet.
    std::os::unix::fs::symlink("baseline.toml", &link).expect("a link");
    bless(&path, &link).exits(0);
    bless(&path, &link).exits(0);
    assert!(std::fs::symlink_metadata(&link).expect("the file exists").is_symlink());
    silent(check(&path, &baseline, &[]));
}

#[cfg(unix)]
#[test]
fn ctrl_c_writes_nothing() {
    let scratch = Scratch::new("check-interrupted");
    let (path, baseline) = files(&scratch);
    bless(&path, &baseline).exits(0);
    let before = read(&baseline);
    let mut command = command(PROGRAM);
    command.args(["check", &path, "--baseline", &baseline, "--bless", "--seeds", "0..20000"]);
    let child = command.spawn().expect("the program can be started");
    support::signals::send_after(support::signals::PROGRESS, "INT", child).exits(130);
    assert_eq!(read(&baseline), before);
}

#[test]
fn the_baselines_of_the_repository_can_be_read_and_are_of_its_scenarios() {
    for name in ["flights", "golden"] {
        let path = root().join(format!("scenarios/baselines/{name}.toml"));
        let baseline =
            Baseline::read(&path).expect("the file is a baseline").expect("the file exists");
        assert!(baseline.rows.keys().all(|row| row.scenario == name) && !baseline.rows.is_empty());
        let text = read(path.to_str().expect("the name is UTF-8"));
        assert_eq!(baseline.text(), text, "the file is as --bless writes it");
        assert!(text.contains(MARKER) && !baseline.budgets.is_empty());
    }
}
