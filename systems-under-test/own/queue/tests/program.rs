//! The queue in a program with all commands of aftermath.

use std::path::Path;
use std::process::Command;

/// The exit code of a command of `mine`, and the text that it printed.
fn mine(arguments: &[&str]) -> (Option<i32>, String) {
    // Cargo builds examples in a folder beside one that contains the tests.
    let test = std::env::current_exe().expect("a test is a program");
    let example = test.ancestors().map(|it| it.join("examples/mine")).find(|it| it.is_file());
    let mut program = Command::new(example.expect("cargo has built the example"));
    let ran = program.args(arguments).output().expect("the example can be started");
    (ran.status.code(), String::from_utf8_lossy(&ran.stdout).into_owned())
}

#[test]
fn a_run_that_loses_messages_is_told_with_every_packet() {
    let (code, told) = mine(&[
        "replay",
        "queue.toml",
        "--case",
        "crash",
        "--strategy",
        "answers-early",
        "--trace=1s..2s",
    ]);
    assert_eq!(code, Some(1), "{told}");
    let packets = ["client:", " -> a:7000  40 bytes  SYN", "bytes  data", "bytes  RST"];
    let events =
        ["process-crash of a begins", "is accepted", "output of input ", "observed never arrived"];
    for part in [packets, events].concat() {
        assert!(told.contains(part), "{part}:\n{told}");
    }
}

#[test]
fn services_are_listed_with_their_variants() {
    let (code, told) = mine(&["list", "services"]);
    assert_eq!(code, Some(0));
    assert!(told.contains("(variants: safe, answers-early, never-steps-down)"), "{told}");
}

#[test]
fn a_sweep_finds_the_early_answer_and_writes_a_scenario_for_it() {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sweep");
    let out = out.to_str().expect("the path is UTF-8");
    let sweep = |variant, more: &[&str]| {
        let all = ["sweep", "sweep.toml", "--strategy", variant, "--limit", "8", "--out", out];
        mine(&[&all, more].concat())
    };
    let (code, printed) = sweep("safe", &[]);
    assert_eq!(code, Some(0), "{printed}");
    assert!(printed.contains("16 of ") && printed.contains("power-loss     a: "), "{printed}");
    assert_eq!(sweep("safe", &["--second"]).0, Some(2));

    let (code, printed) = sweep("answers-early", &[]);
    assert_eq!(code, Some(1), "{printed}");
    let file = printed.split_whitespace().find(|word| word.contains("/points/"));
    let (code, replayed) = mine(&["replay", file.expect("a command is printed")]);
    assert_eq!(code, Some(1), "{replayed}");
    assert!(replayed.contains("send of a"), "{replayed}");
}
