//! Every command fits the width of its terminal, and leaves data and commands to copy whole.

use crate::support::{SMALL, Scratch, aftermath_at, assert_fits, json_lines};

const CASES: &str = r#"
[[fault]]
machine-loss = { node = "count" }
at = "100ms"

[[case]]
name = "interval"
matrix = { "timing.interval" = ["20ms", "50ms"], "sink.reads" = ["every-write", "upsert"] }
expect = { mean = { recovery = { max = "1s" }, "overhead.bytes_per_hop_ppm" = { min = 0 } } }
"#;

fn job(scratch: &Scratch) -> String {
    let strategies = "['upstream-backup', 'checkpoint-rollback']";
    scratch.write("job.toml", format!("seeds = '0..1'\nstrategies = {strategies}\n{SMALL}{CASES}"))
}

#[test]
#[ignore = "gate"]
fn help_lists_and_errors_fit() {
    let commands = "init run check campaign search pick replay shrink sweep compare history report \
                    list schema completions";
    for width in [80, 90] {
        for command in commands.split(' ') {
            assert_fits(&aftermath_at(width, &[command, "--help"]).exits(0), width);
        }
        for args in [&["--help"][..], &[], &["list"], &["init", "nothing"], &["run", "--x", "y"]] {
            let ran = aftermath_at(width, args);
            assert!(!format!("{}{}", ran.stdout, ran.stderr).contains('\u{fdd0}'), "{args:?}");
            assert_fits(&ran, width);
        }
        let ran = aftermath_at(width, &["run", "tests/scenarios/mistakes/unknown-names.toml"]);
        assert_fits(&ran.exits(2), width);
    }
}

#[test]
fn results_fit() {
    let scratch = Scratch::new("width");
    let job = job(&scratch);
    let out = scratch.at("out");
    let limits = ["--require", "recovery < 1s", "--require", "downtime < 1s"];
    let pick = [&["pick", &job, "--out", &out, "--guarantee", "at-least-once"][..], &limits];
    let ran = aftermath_at(80, &pick.concat()).exits(0);
    assert_fits(&ran, 80);
    assert_eq!(ran.stdout.matches("\n→ checkpoint-").count(), 1, "{}", ran.stdout);
    assert!(!ran.stdout.contains("interval, timing.interval"), "{}", ran.stdout);
    for width in [80, 100] {
        let ran = aftermath_at(width, &["report", &out, "--out", &scratch.at("again")]).exits(0);
        assert_fits(&ran, width);
        assert_eq!(
            ran.stdout.lines().any(|line| line.chars().count() > 80 && !line.contains('/')),
            width > 80
        );
    }
    let long = "a value of many words ".repeat(8);
    let expected = scratch.write("a.csv", format!("id,text\n1,{long}\n2,b\n"));
    let observed = scratch.write("b.csv", format!("id,text\n1,{long}more\n"));
    assert_fits(&aftermath_at(80, &["compare", &expected, &observed, "--out", &out]).exits(1), 80);
}

#[test]
fn json_is_never_wrapped() {
    let scratch = Scratch::new("width-json");
    let args = ["replay", &job(&scratch), "--strategy", "upstream-backup", "--format", "json"];
    let ran = aftermath_at(80, &args).exits(0);
    assert_eq!(json_lines::<serde_json::Value>(&ran.stdout).len(), 1);
    let schema = aftermath_at(80, &["schema"]).exits(0).stdout;
    assert!(serde_json::from_str::<serde_json::Value>(&schema).is_ok());
}
