//! The queue in a program with all commands of aftermath.

use std::path::Path;
use std::process::Command;

/// The exit code of a command of `mine`, and the text that it printed.
fn mine(arguments: &[&str]) -> (Option<i32>, String) {
    // Cargo builds examples beside the folder of the tests.
    let test = std::env::current_exe().expect("a test is a program");
    let target = test.parent().and_then(Path::parent).expect("it lies in a folder of the target");
    let mut program = Command::new(target.join("examples/mine"));
    let ran = program.args(arguments).output().expect("cargo has built the example");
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
