//! Every example of every `--help` runs, and ends with the exit code that the help states.
//!
//! The examples of one help run in their order in one folder, so an example can use what the one
//! before it wrote. An example must exit with 0, unless its comment ends with `exit code N`:
//!
//! ```text
//! aftermath run small.toml    the shrunk scenario still fails; exit code 1
//! ```
//!
//! No example is left out, so keep them small. If one names a file of the user, add that file to
//! [`write_user_files`]. One example runs a cluster in virtual time, which needs Linux.

use super::LOSS;
use crate::support::{PROGRAM, Ran, SMALL, Scratch, aftermath, command, finish, root, text_of};
use aftermath_harness::cli::{self, Templates};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

/// Stands in for the parts of a user's shell that examples use: two tools, and a variable of zsh.
const SHELL_PRELUDE: &str = "less() { cat; }; jq() { cat; }; fpath=(. .)";

/// The working folder of the examples, below their scratch folder. It is also their home folder.
const HOME: &str = "home";

#[derive(PartialEq, Debug)]
struct Example {
    command: String,
    exit_code: i32,
}

/// The examples of a help text.
fn examples(help: &str) -> Vec<Example> {
    let below = help.lines().skip_while(|line| *line != "Examples:").skip(1);
    let mut entries: Vec<String> = Vec::new();
    for line in below.take_while(|line| !line.is_empty()) {
        match entries.last_mut() {
            Some(entry) if entry.ends_with('\\') => {
                entry.pop();
                *entry += line.trim_start();
            }
            // A comment that did not fit beside its command is indented further.
            Some(entry) if line.starts_with("   ") => *entry += line,
            _ => entries.push(line.trim_start().to_string()),
        }
    }
    entries.iter().map(|entry| example(entry)).collect()
}

/// Reads a command and its comment, which two or more spaces separate.
fn example(entry: &str) -> Example {
    let (command, comment) = entry.split_once("  ").unwrap_or((entry, ""));
    let exit_code = match comment.split_once("exit code ") {
        Some((_, code)) => code.parse().expect("the comment ends with the exit code"),
        None => 0,
    };
    Example { command: command.to_string(), exit_code }
}

/// A history in which one client completes these operations, given as function, argument and result.
fn history(operations: &[[&str; 3]]) -> String {
    let mut text = String::new();
    for [function, argument, result] in operations {
        text += &format!("{{:process 0 :type :invoke :f :{function} :value {argument}}}\n");
        text += &format!("{{:process 0 :type :ok :f :{function} :value {result}}}\n");
    }
    text
}

/// Writes the files that examples name and that a user would bring, beside a checkout.
fn write_user_files(scratch: &Scratch) {
    let job = format!("strategies = ['amnesia']\n{SMALL}{LOSS}[[case]]\nname = 'crash'\n");
    let rows = "id,value\n1,17.50\n2,8\n";
    let settings = "scenarios/clusters/kafka/settings";
    let append = ["txn", "[[:append 1 7]]", "[[:append 1 7]]"];
    let files = [
        ("s.toml", job.clone()),
        ("job.toml", job.clone()),
        ("broken.toml", format!("expect.lost = 0\n{job}")),
        ("budgets.toml", "[budget]\n'*' = ['duplicates = 0']\n".into()),
        ("expected.csv", rows.into()),
        ("observed.csv", rows.into()),
        ("orders.csv", "order,line,amount\n1,1,5\n".into()),
        ("topic.jsonl", "{\"order\":1,\"line\":1,\"amount\":5}\n".repeat(2)),
        ("kv.edn", history(&[["put", "[1 \"a\"]", "[1 \"a\"]"], ["get", "[1 nil]", "[1 \"a\"]"]])),
        ("register.edn", history(&[["write", "1", "1"], ["read", "nil", "1"]])),
        ("jobs.edn", history(&[["enqueue", "1", "1"], ["drain", "nil", "[1 1]"]])),
        ("lists.edn", history(&[append, ["txn", "[[:r 1 nil]]", "[[:r 1 [7]]]"]])),
        ("compose.json", text_of("tests/scenarios/applications/compose/compose.json")),
        ("conf/config.yaml", text_of(&format!("{settings}/fast.yaml"))),
        ("streams.properties", text_of(&format!("{settings}/exactly-once.properties"))),
    ];
    let home = scratch.path().join(HOME);
    for folder in ["conf", ".local/share/bash-completion/completions", ".config/fish/completions"] {
        fs::create_dir_all(home.join(folder)).expect("the folder can be made");
    }
    for (name, text) in files {
        fs::write(home.join(name), text).expect("the file can be written");
    }
    symlink(root().join("scenarios"), home.join("scenarios")).expect("the link can be made");
    symlink(root(), scratch.at("aftermath")).expect("the link can be made");
}

/// Makes the results of earlier commands, which the examples of `report` read.
fn write_earlier_results(scratch: &Scratch) {
    for line in [
        "aftermath run s.toml && cp -r aftermath-out monday",
        "aftermath run s.toml --seed 1 --out tuesday",
        "aftermath campaign s.toml --seeds 0..2 --shard 1/2 --out part-1",
        "aftermath campaign s.toml --seeds 0..2 --shard 2/2 --out part-2",
    ] {
        run_in_shell(scratch, line).exits(0);
    }
}

/// Runs a command line with the program under test on the `PATH`. A pipe fails if any part fails.
fn run_in_shell(scratch: &Scratch, line: &str) -> Ran {
    let home = scratch.path().join(HOME);
    let programs = Path::new(PROGRAM).parent().expect("the program is in a folder");
    let path = std::env::var("PATH").unwrap_or_default();
    let mut shell = command("bash");
    shell.args(["-o", "pipefail", "-c", &format!("{SHELL_PRELUDE}\n{line}")]);
    shell.current_dir(&home).env("HOME", &home);
    shell.env("PATH", format!("{}:{path}", programs.display()));
    finish(shell)
}

/// Runs the examples of `aftermath TOPIC --help`, and describes those that end with another exit code.
fn failed_examples(topic: &[&str]) -> String {
    let examples = examples(&aftermath(&[topic, &["--help"]].concat()).exits(0).stdout);
    assert!(!examples.is_empty(), "the help of {topic:?} has no example");
    let scratch = Scratch::new("help-examples");
    write_user_files(&scratch);
    if topic == ["report"] {
        write_earlier_results(&scratch);
    }
    let mut failures = String::new();
    for Example { command, exit_code } in examples {
        let Ran { code, stdout, stderr } = run_in_shell(&scratch, &command);
        if code != Some(exit_code) {
            failures +=
                &format!("$ {command}\nexits with {code:?}, not {exit_code}\n{stdout}{stderr}\n");
        }
    }
    failures
}

#[test]
#[ignore = "gate"]
fn every_example_ends_with_its_exit_code() {
    let mut failures = failed_examples(&[]);
    for command in cli::command(&Templates::default()).get_subcommands() {
        failures += &failed_examples(&[command.get_name()]);
    }
    assert!(failures.is_empty(), "{failures}");
}

#[test]
fn examples_are_read_with_their_continuations_and_exit_codes() {
    let help = "\
Examples:
  aftermath init   writes files
  aftermath run a.toml \\
      --seed 7     fails; exit code 1
  aftermath shrink a.toml
                   nothing to shrink; exit code 3

Exit codes: 0 held.
";
    let expected = [
        ("aftermath init", 0),
        ("aftermath run a.toml --seed 7", 1),
        ("aftermath shrink a.toml", 3),
    ];
    let expected =
        expected.map(|(command, exit_code)| Example { command: command.into(), exit_code });
    assert_eq!(examples(help), expected);
}
