//! The three file formats, and their errors.

use super::{report, summary};
use crate::hash::mix;
use crate::{Model, Operation, read_history};

pub const JSON: &str = r#"{"process":0,"type":"invoke","f":"cas","key":7,"value":[1,2]}
{"process":"nemesis","type":"info","f":"start"}
{"process":"b","type":"invoke","f":"read","key":7}

{"process":0,"type":"info","f":"cas","error":"timeout"}
{"process":"b","type":"ok","f":"read","value":2}
"#;

pub const EDN: &str = r#"; a comment
[#jepsen.history.Op{:index 0, :time 9, :process 0, :type :invoke, :f :cas, :value [7 [1 2]]}
 {:process :nemesis, :type :info, :f :start, :value {"n1" #{"n2"}, :at #inst "2020", :c \}}}
 #_{:process 5} {:process 1 :type :invoke :f :read
  :value (7 nil) :rate 1.5M :max ##Inf} ; another
 {:process 0, :type :info, :f :cas, :value [7 [1 2]], :error :timeout, :trace "a \"}\" b"}
 {:process 1, :type :ok, :f :read, :value [7 2N]}]
"#;

pub const LOG: &str = "INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 0\t:invoke\t:cas\t[7 [1 2]]
INFO  jepsen.util - :nemesis\t:info\t:start\t\"3 :ok :read\"
2020-01-01 10:00:00,123{GMT} INFO [jepsen worker 1] jepsen.util: 1   :invoke :read   [7 nil]
INFO  jepsen.util - 0\t:info\t:cas\t[7 [1 2]]\ttimeout
1\t:ok\t:read\t[7 2]
";

fn verdict(model: Model, text: &str) -> String {
    summary(report(model, &read_history(text, model).unwrap().operations))
}

fn event(process: u32, kind: &str, f: &str, value: &str, time: &str) -> String {
    format!(
        "{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value},\"time\":{time}}}\n"
    )
}

#[test]
fn all_formats_give_the_same_history_also_from_windows() {
    for text in [JSON, EDN, LOG] {
        for text in [text.to_owned(), format!("\u{feff}{}", text.replace('\n', "\r\n"))] {
            let file = read_history(&text, Model::CasRegister).unwrap();
            let [cas, read] = &file.operations[..] else { panic!("{file:?}") };
            assert_eq!(cas.to_string(), "cas(key 7, [1, 2]) → unknown: \"timeout\"");
            assert_eq!((read.client, read.to_string().as_str()), (1, "read(key 7) → 2"));
            assert!(cas.invoked_ns < read.invoked_ns && read.invoked_ns < cas.completed_ns);
        }
    }
    assert_eq!(read_history(EDN, Model::CasRegister).unwrap().lines, [(2, Some(6)), (4, Some(7))]);
}

#[test]
fn lines_that_end_with_cr_alone_are_not_read_as_one() {
    for text in [JSON, EDN, LOG] {
        let error = read_history(&text.replace('\n', "\r"), Model::CasRegister).unwrap_err();
        assert_eq!(error.message, "the lines end with CR alone");
    }
}

#[test]
fn an_operation_without_completion_is_unknown() {
    let file = read_history("0 :invoke :cas [1 2]", Model::CasRegister).unwrap();
    let texts: Vec<String> = file.operations.iter().map(Operation::to_string).collect();
    assert_eq!(texts, ["cas([1, 2]) → unknown: \"no completion\""]);
}

#[test]
fn the_files_of_several_clients_can_be_concatenated() {
    let writer = event(0, "invoke", "write", "1", "10") + &event(0, "ok", "write", "1", "20");
    let reader = |value, time| {
        event(1, "invoke", "read", "null", time) + &event(1, "ok", "read", value, "40")
    };
    assert_eq!(verdict(Model::CasRegister, &(reader("1", "30") + &writer)), "valid");
    assert!(verdict(Model::CasRegister, &(reader("null", "30") + &writer)).starts_with("not-lin"));
    assert!(
        verdict(Model::CasRegister, &(reader("null", "20") + &writer)).starts_with("undecided")
    );
}

#[test]
fn the_last_reads_of_jepsen_are_final() {
    let set = "0 :invoke :add [:k 1]\n0 :ok :add [:k 1]\n0 :invoke :read [:k nil]\n0 :ok :read";
    assert_eq!(verdict(Model::Set, &format!("{set} [:k #{{1}}]")), "valid");
    assert_eq!(verdict(Model::Set, &format!("{set} [:k #{{}}]")), "lost 1 [0, 1]");
    assert_eq!(verdict(Model::Counter, &format!("{set} [:k 0]")), "lost 1 [0, 1]");
    let queue = "0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke :drain nil\n0 :ok :drain [1]";
    assert_eq!(verdict(Model::Queue, queue), "valid");
}

#[test]
fn errors_name_the_line_and_the_cause() {
    let invoke = event(0, "invoke", "read", "null", "5");
    let after = |line: &str| format!("{invoke}{line}");
    for (text, line, cause) in [
        (after("{\"process\":"), 2, "invalid JSON"),
        (after("[1]"), 2, "not a JSON object"),
        (format!("[{invoke}"), 2, "never closed"),
        (format!("[{invoke}{invoke}]"), 2, "expected `,` or `]`"),
        (format!("[{invoke},\n\n{{\"f\":}}]"), 4, "invalid JSON: expected value"),
        (format!("[{invoke},\n\n{invoke}]"), 4, "has not completed its operation of line 1"),
        (format!("[{invoke}]["), 2, "text follows the array"),
        ("0 :invoke :write 3\n0 :ok :write 5".to_owned(), 2, "line 1 invoked it with 3"),
        ("0 :invoke :read [1 nil]\n1 :invoke :write 5".to_owned(), 2, "has no key"),
        ("0 :invoke :read nil\nc1 :ok :read 5".to_owned(), 2, "did not invoke"),
        (after("{\"process\":0,\"f\":\"read\"}"), 2, "`type` is missing"),
        (after("{\"process\":0,\"type\":\"ok\",\"f\":\"read\"}"), 2, "without a result"),
        (after(&event(0, "done", "read", "1", "6")), 2, "`type` is \"done\""),
        (after(&event(0, "ok", "read", "1", "6.5")), 2, "`time` is"),
        (after(&event(0, "ok", "read", "1", "4")), 2, "completes before"),
        (after(&event(0, "ok", "write", "1", "6")), 2, "does not match read() of line 1"),
        (after(&event(1, "ok", "read", "1", "6")), 2, "did not invoke"),
        (after(&invoke), 2, "has not completed its operation of line 1"),
        (after(&format!("{{\"value\":{}", "[".repeat(100_000))), 2, "nested more than"),
        (format!("{{:value {}", "[".repeat(100_000)), 1, "nested more than"),
        ("#_".repeat(100_000), 1, "nested more than"),
        ("\n{:process 0\n :type :invoke".to_owned(), 2, "never closed"),
        ("[{:process 0 :type :invoke :f :read}\n".to_owned(), 1, "never closed"),
        ("{:process 0 :type}".to_owned(), 1, "has no value"),
        ("0 :invoke :read [1 nil]\n0 :ok :read [2 5]".to_owned(), 2, "the result of read(key 1)"),
        ("0 :invoke :read nil\n0 :ok :read".to_owned(), 2, "a value is missing"),
        ("process,type,f\n0,invoke,read\n".to_owned(), 1, "no events in a known format"),
        (format!("```json\n{invoke}```\n"), 1, "the events begin in line 2"),
        (format!("# run 7\n\n{invoke}"), 1, "the events begin in line 3"),
    ] {
        let error = read_history(&text, Model::CasRegister).expect_err(cause);
        assert!(error.line == line && error.message.contains(cause), "{cause}: {error}");
    }
}

#[test]
fn a_damaged_file_is_read_or_rejected_at_one_of_its_lines() {
    const PIECES: [&str; 12] = ["", "é", "#", "\\", "\"", "{", "]", "\n", "#_", "\\u", ":", "-9"];
    let mut rejected = 0;
    for seed in 0..6_000 {
        let text = [JSON, EDN, LOG][seed % 3];
        let at = mix(seed as u64) as usize % text.len();
        let rest = if seed % 5 == 0 { "" } else { &text[at + 1..] };
        let text = format!("{}{}{rest}", &text[..at], PIECES[seed / 3 % PIECES.len()]);
        match read_history(&text, Model::CasRegister) {
            Ok(file) => assert_ne!(summary(report(Model::CasRegister, &file.operations)), "valid"),
            Err(error) => {
                assert!((1..=text.split('\n').count()).contains(&error.line), "{error}");
                rejected += 1;
            }
        }
    }
    assert!(rejected > 2_000, "{rejected}");
}

#[test]
fn a_late_value_needs_the_key_of_its_invocation() {
    let text =
        "0 :invoke :read [1 nil]\n0 :ok :read [1 nil]\n0 :invoke :write [1 nil]\n0 :ok :write 5\n";
    let error = read_history(text, Model::CasRegister).unwrap_err();
    assert!(error.line == 4 && error.to_string().contains("write(key 1) is 5"), "{error}");
}
