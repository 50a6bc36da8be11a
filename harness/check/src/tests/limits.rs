//! The limits of reading and checking, just below and just above.

use super::{report, summary};
use crate::{Budget, Call, Model, Rules, Value, check, read_history, read_history_within};

/// An invocation with this argument, in each format.
fn invocations(value: &str) -> [String; 3] {
    [
        format!(r#"{{"process":0,"type":"invoke","f":"write","value":{value}}}"#),
        format!("{{:process 0 :type :invoke :f :write :value {value}}}"),
        format!("0 :invoke :write {value}"),
    ]
}

#[test]
fn values_have_at_most_a_hundred_levels() {
    let nested = |levels| invocations(&("[".repeat(levels) + &"]".repeat(levels)));
    for text in nested(100) {
        assert_eq!(read_history(&text, Model::Ping).unwrap().operations.len(), 1);
    }
    for text in nested(101) {
        let error = read_history(&text, Model::Ping).unwrap_err();
        assert_eq!(error.message, "values are nested more than 100 deep");
    }
}

#[test]
fn memory_is_counted_alike_in_every_format() {
    // The operation, "write", the key, the process, and a list with an integer and a string.
    let bytes = 512 + 5 + 32 + 32 + (64 + 32 + 64 + 3);
    for text in invocations("[1,\"abc\"]") {
        // The names of EDN's fields count while their event is parsed.
        let enough = if text.starts_with("{:") { bytes + 100 } else { bytes };
        assert!(read_history_within(&text, Model::Ping, enough).is_ok(), "{text}");
        let error = read_history_within(&text, Model::Ping, bytes - 1).unwrap_err();
        assert!(error.message.contains("of memory") && error.help.contains("--memory"), "{error}");
    }
}

#[test]
fn a_large_value_is_rejected_before_its_end() {
    for value in [format!("[{}", "0,".repeat(1_000)), format!("[\"{}\"", "a".repeat(20_000))] {
        for text in invocations(&value) {
            let error = read_history_within(&text, Model::Ping, 10_000).unwrap_err();
            assert!(error.message.contains("of memory"), "{error}");
        }
    }
}

#[test]
fn ignored_fields_and_events_do_not_add_up() {
    let event = format!("{{:process :nemesis :value \"{}\"}}\n", "a".repeat(1_000));
    assert!(read_history_within(&event.repeat(100), Model::Ping, 2_000).is_ok());
}

#[test]
fn the_strings_of_a_key_count_towards_the_budget() {
    let value = "a".repeat(10_000);
    let text = (0..3).map(|key| {
        format!(
            "0 :invoke :put [{key} {value}]\n0 :ok :put nil\n\
             0 :invoke :get [{key} nil]\n0 :ok :get [{key} {value}]\n"
        )
    });
    let history = read_history(&text.collect::<String>(), Model::Kv).unwrap().operations;
    let verdict = |memory_bytes| {
        let budget = Budget { memory_bytes, ..Budget::default() };
        summary(check(Model::Kv, Rules::default(), budget, &history))
    };
    assert_eq!(verdict(125_000), "valid");
    assert!(verdict(119_000).ends_with("of key 0 needs more than 119000 bytes of memory"));
}

#[test]
fn each_value_that_was_never_written_counts_once() {
    let set = "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read [1 9 8 8]\n\
               0 :invoke :read nil\n1 :invoke :add 2\n0 :ok :read [1 2 7 9]\n\
               0 :invoke :has 9\n0 :ok :has true";
    let history = read_history(set, Model::Set).unwrap().operations;
    assert_eq!(summary(report(Model::Set, &history)), "unexpected 3 [1]");
    let queue = "0 :invoke :drain nil\n1 :invoke :enqueue 1\n0 :ok :drain [1 8 8 9]\n\
                 0 :invoke :dequeue nil\n0 :ok :dequeue 9";
    let history = read_history(queue, Model::Queue).unwrap().operations;
    assert_eq!(summary(report(Model::Queue, &history)), "unexpected 2 [0]");
}

#[test]
fn a_large_operation_has_a_short_text() {
    let tree = (0..6).fold(Value::Int(1), |item, _| Value::List(vec![item; 6]));
    let text = Call::new(&"f".repeat(10_000), tree).to_string();
    assert!(text.len() < 400 && text.ends_with(", … 6 values])"), "{text}");
}

#[test]
fn escapes_of_edn_are_utf16() {
    let value = |text: &str| {
        let file = read_history(&format!("0 :invoke :write \"{text}\""), Model::Ping);
        file.map(|file| file.operations[0].call.value.clone()).map_err(|error| error.message)
    };
    assert_eq!(value(r"\ud83d\ude00\u0041\\"), Ok("😀A\\".into()));
    assert_eq!(value(r"\ud83d\u0041\ude00"), Ok("\u{fffd}A\u{fffd}".into()));
    assert_eq!(value(r"\u+041"), Err("invalid \\u escape".into()));
}
