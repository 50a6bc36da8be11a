//! `aftermath history`: verdicts, exit codes, options and errors.

use crate::support::{Ran, Scratch, aftermath, text_of};
use aftermath_terminal::screen::Screen;

/// Checks a file with this text. `options` starts with the model.
pub fn check(text: impl AsRef<[u8]>, options: &str) -> Ran {
    let scratch = Scratch::new("history");
    let file = scratch.write("history.txt", text);
    aftermath(&[vec!["history", &file, "--model"], options.split(' ').collect()].concat())
}

/// A log of operations that run one after another, each as its function, argument and result.
fn log(operations: &[(&str, &str, &str)]) -> String {
    let lines = operations
        .iter()
        .map(|(f, argument, result)| format!("0 :invoke :{f} {argument}\n0 :ok :{f} {result}\n"));
    lines.collect()
}

fn example(language: &str) -> String {
    example_in("docs/histories.md", language)
}

/// The first code block of a page in this language.
pub fn example_in(page: &str, language: &str) -> String {
    let page = text_of(page);
    let (_, rest) = page.split_once(&format!("```{language}\n")).expect("the page has the block");
    rest.split_once("```").expect("the block ends").0.to_owned()
}

#[test]
fn the_example_of_the_manual_prints_what_the_manual_shows() {
    let ran = check(example("json"), "cas-register").exits(1);
    let shown = example("console");
    assert_eq!(Screen::PIPE.fit(&ran.stdout), shown.split_once('\n').expect("a command").1);
}

#[test]
fn a_record_between_two_polls_is_checked_only_if_the_consumers_do_not_seek() {
    let mut text = String::new();
    for value in 7..=9 {
        text += &format!("{{:process 0, :type :invoke, :f :send, :key 0, :value {value}}}\n");
        text += "{:process 0, :type :ok, :f :send, :key 0}\n";
    }
    let all = "[0 0 7] [0 1 8] [0 2 9]";
    for (f, records) in [("poll", "[0 0 7]"), ("poll", "[0 2 9]"), ("final", all)] {
        text += &format!("{{:process 0, :type :invoke, :f :{f}}}\n");
        text += &format!("{{:process 0, :type :ok, :f :{f}, :value [{records}]}}\n");
    }
    assert!(check(&text, "log").exits(0).stdout.contains("not checked: records that are skipped"));
    let declared = check(&text, "log --consumers no-seek").exits(1).stdout;
    assert!(declared.contains("1 record was skipped between two polls: 8 in"), "{declared}");
    check(&text, "set --consumers no-seek").exits(2);
}

#[test]
fn a_correct_history_of_each_model_is_valid() {
    for (model, operations) in [
        ("set", [("add", "1", "1"), ("read", "nil", "#{1}")]),
        ("queue", [("enqueue", "1", "1"), ("drain", "nil", "[1]")]),
        ("counter", [("add", "2", "2"), ("read", "nil", "2")]),
        ("unique-ids", [("generate", "nil", "1"), ("generate", "nil", "2")]),
        ("cas-register", [("write", "1", "1"), ("read", "nil", "1")]),
        ("kv", [("append", "\"a\"", "nil"), ("get", "nil", "\"a\"")]),
        ("ping", [("ping", "nil", "nil"), ("ping", "nil", "nil")]),
    ] {
        let ran = check(log(&operations), model).exits(0);
        assert_eq!(
            ran.stdout,
            format!("valid\n{model}, 2 operations: 2 ok, 0 failed, 0 unknown\n")
        );
    }
}

#[test]
fn options_say_how_keys_start_and_how_late_reads_may_be() {
    let register = log(&[("read", "nil", "0"), ("cas", "[0 3]", "[0 3]"), ("read", "nil", "3")]);
    let ran = check(&register, "cas-register").exits(1);
    assert!(ran.stdout.contains("`--initial`"), "{}", ran.stdout);
    check(&register, "cas-register --initial 0").exits(0);
    let counter = log(&[("add", "3", "3"), ("read", "nil", "0"), ("read", "nil", "3")]);
    check(&counter, "counter").exits(1);
    check(&counter, "counter --allow-stale").exits(0);
    check(&counter, "counter --initial x").exits(2).complains("must be an integer");
    let set = log(&[("add", "3", "3"), ("read", "nil", "#{}"), ("read", "nil", "#{3}")]);
    assert!(check(&set, "set").exits(0).stdout.contains("stale (allowed)"));
    check(&set, "set --deny-stale").exits(1);
    check(&set, "set --isolation serializable").exits(2).complains("list-append and rw-register");
    let bank =
        log(&[("transfer", "{:from 0 :to 1 :amount 2}", "nil"), ("read", "nil", "{0 -2, 1 2}")]);
    check(&bank, "bank").exits(1);
    check(&bank, "bank --allow-negative").exits(0);
}

#[test]
fn what_is_skipped_is_said() {
    let text = log(&[("ping", "nil", "nil")]) + "starting\n:nemesis :info :start nil\n";
    let said = "skipped 1 line without an event, from line 3 on\nskipped 1 event of the nemesis\n";
    assert!(check(text, "ping").exits(0).stdout.ends_with(said));
}

#[test]
fn options_name_what_is_allowed() {
    let text = log(&[("enqueue", "1", "1"), ("enqueue", "2", "2"), ("drain", "nil", "[2 1 1]")]);
    check(&text, "queue --unordered").exits(1);
    check(&text, "queue --claims at-least-once").exits(1);
    let ran = check(&text, "queue --claims at-least-once --unordered").exits(0);
    assert!(ran.stdout.contains("duplicated (allowed): 1 duplicate appeared: 1"), "{}", ran.stdout);
    check(&text, "kv --claims at-least-once").exits(2).complains("applies to set, queue");
    check(&text, "set --unordered").exits(2).complains("applies to queue");
}

#[test]
fn missing_evidence_and_a_spent_budget_are_undecided() {
    let register = log(&[("write", "1", "1"), ("read", "nil", "1")]);
    for (text, options, reason) in [
        ("", "set", "the history is empty"),
        (&log(&[("add", "1", "1")]), "set", "no final read succeeded"),
        (&register, "queue", "write(1) is not a function of the model queue"),
        (&register, "cas-register --steps 0", "needs more than 0 steps"),
        (&register, "cas-register --memory 0", "needs more than 0 bytes"),
    ] {
        let ran = check(text, options).exits(3);
        assert!(ran.stdout.contains(reason), "{}", ran.stdout);
    }
}

#[test]
fn the_timeout_ends_a_search_that_the_budget_would_not() {
    // Sixty concurrent appends have 2^60 subsets, and none explains the result.
    let events = ["invoke", "ok"].iter().flat_map(|kind| {
        (1..=60).map(move |process| format!("{process} :{kind} :append \"({process})\"\n"))
    });
    let text = events.collect::<String>() + &log(&[("get", "nil", "\"(1)(1)\"")]);
    let ran = check(text, "kv --steps 1000000000000 --timeout 1ms").exits(3);
    assert!(ran.stdout.contains("more than --timeout 1ms"), "{}", ran.stdout);
    check(example("json"), "cas-register --timeout 1h").exits(1);
}

#[test]
fn json_output_has_the_witness_with_its_lines() {
    let ran = check(example("json"), "cas-register --format json").exits(1);
    let json: serde_json::Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
    assert_eq!(json["verdict"], "invalid");
    assert_eq!(json["acknowledged_writes"], 2);
    assert_eq!(json["anomalies"][0]["kind"], "not-linearizable");
    assert_eq!(json["anomalies"][0]["witness"][2]["completion_line"], 6);
}

#[test]
fn a_witness_calls_each_process_as_the_file_does() {
    let history = |writer: &str, reader: &str| {
        let text = example("json").replace("\"process\":0", &format!("\"process\":{writer}"));
        text.replace("\"process\":1", &format!("\"process\":{reader}"))
    };
    for (writer, reader, shown) in [
        (r#""n2""#, r#""n0""#, ["n2", "n0"]),
        (r#""7""#, "7", [r#""7""#, "7"]),
        ("-1", r#""a b\u001b""#, ["-1", r#""a b\u{1b}""#]),
    ] {
        let text = check(history(writer, reader), "cas-register").exits(1).stdout;
        assert!(text.contains(&format!("process {}  write(2)", shown[0])), "{text}");
        assert!(text.contains(&format!("process {}  read()", shown[1])), "{text}");
        let line = check(history(writer, reader), "cas-register --format json").exits(1).stdout;
        let json: serde_json::Value = serde_json::from_str(&line).expect("one JSON value");
        let write = &json["anomalies"][0]["witness"][0];
        assert_eq!(write["process_name"].to_string(), writer);
        assert!(write["process"].is_u64(), "{write}");
    }
}

#[test]
fn bad_files_are_errors_with_the_line_and_a_hint() {
    let ran = check(example("json") + "{\"process\":\n", "cas-register").exits(2);
    ran.complains("invalid JSON").complains("history.txt:7").complains("help: write one JSON");
    assert_eq!(ran.stdout, "");
    check(b"{\xfc", "set").exits(2).complains("save the file as UTF-8");
    aftermath(&["history", "missing.jsonl", "--model", "set"]).exits(2).complains("missing.jsonl");
    check("", "register").exits(2).complains("cas-register");
}

#[test]
fn a_file_cannot_steer_the_terminal() {
    let text = log(&[("add", "\"\\u001b[2J\"", "nil"), ("read", "nil", "[]")]);
    let ran = check(text, "set").exits(1);
    assert!(ran.stdout.contains("\\u{1b}[2J") && !ran.stdout.contains('\u{1b}'), "{}", ran.stdout);
}

#[test]
fn names_of_files_and_arguments_cannot_steer_the_terminal() {
    let name = "a\u{1b}[2J\u{9b}\u{ffff}";
    let ran = aftermath(&["history", name, "--model", "set"]).exits(2);
    ran.complains("a\\u001b[2J\\u009b\\uffff");
    aftermath(&["history", "file", "--model", name]).exits(2).complains("\\u009b\\uffff");
}

#[test]
fn a_history_may_have_a_hundred_thousand_keys() {
    let writes = (0..100_000).map(|key| format!("0 :invoke :write [{key} 1]\n0 :ok :write nil\n"));
    let text = writes.collect::<String>() + &log(&[("read", "[99999 nil]", "[99999 2]")]);
    let ran = check(text, "cas-register").exits(1);
    assert!(ran.stdout.contains("1 key is not linearizable"), "{}", ran.stdout);
}

#[test]
fn a_value_may_have_a_hundred_levels() {
    let nested = |levels| {
        let value = "[".repeat(levels) + &"]".repeat(levels);
        check(log(&[("write", &value, "nil"), ("read", "nil", &value)]), "cas-register")
    };
    nested(100).exits(0);
    nested(101).exits(2).complains("nested more than 100 deep").complains("history.txt:1");
}
