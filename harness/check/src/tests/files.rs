//! Histories as other tools write them, and the options that they need.

use super::summary;
use crate::{Budget, CheckOptions, Model, StaleReads, Value, check_with, read_history};

/// A log of operations that run one after another: `PROCESS F ARGUMENT = RESULT; ...`.
fn log(text: &str) -> String {
    let lines = text.split("; ").map(|operation| {
        let (process, operation) = operation.split_once(' ').unwrap();
        let (f, values) = operation.split_once(' ').unwrap();
        let (argument, result) = values.split_once(" = ").unwrap_or((values, values));
        let end =
            if result == "!" { format!("fail :{f} nil") } else { format!("ok :{f} {result}") };
        format!("{process} :invoke :{f} {argument}\n{process} :{end}\n")
    });
    lines.collect()
}

/// The verdict, and after `+` the kinds that are only listed.
fn verdict_with(model: Model, options: CheckOptions, text: &str) -> String {
    let history = read_history(text, model).unwrap().operations;
    let report = check_with(model, &options, Budget::default(), &history).report;
    let listed: String = report.allowed.iter().map(|it| format!(" + {}", it.kind.name())).collect();
    summary(report) + &listed
}

fn verdict(model: Model, text: &str) -> String {
    verdict_with(model, CheckOptions::default(), text)
}

fn stale(stale: StaleReads) -> CheckOptions {
    CheckOptions { stale, ..CheckOptions::default() }
}

#[test]
fn a_value_that_only_the_completion_has_counts() {
    let late = log("0 write nil = 5; 1 read nil");
    assert_eq!(verdict(Model::CasRegister, &late), "not-linearizable 1 [0, 1]");
    let keyed = log("0 write [7 nil] = [7 5]; 1 read [7 nil] = [7 5]");
    assert_eq!(verdict(Model::CasRegister, &keyed), "valid");
    let unknown = "0 :invoke :write nil\n0 :info :write 5\n".to_owned();
    let reads = log("1 write 4; 1 read nil = 5");
    assert_eq!(verdict(Model::CasRegister, &(unknown + &reads)), "valid");
}

#[test]
fn a_process_of_a_log_may_have_a_name_and_other_lines_are_counted() {
    let text = "INFO starting\n".to_owned() + &log("0 write 3; 0 read nil = 3; c1 read nil = 99");
    assert_eq!(verdict(Model::CasRegister, &text), "not-linearizable 1 [2]");
    let noise = ":nemesis :info :start nil\n\n{:process 0 :type :ok :f :read}\nWARN got :fail :read nil\nwill not send :invoke :write 99\n";
    let file = read_history(&(text + noise), Model::CasRegister).unwrap();
    assert_eq!((file.operations.len(), file.skipped, file.faults), (3, Some((4, 1)), 1));
}

#[test]
fn an_array_is_read_like_its_lines() {
    let events = [
        r#"{"process":0,"type":"invoke","value":[["append","x",1]]}"#,
        r#"{"process":0,"type":"ok","value":[["append","x",1]]}"#,
    ];
    let read = |text: String| read_history(&text, Model::ListAppend).unwrap();
    assert_eq!(read(format!("[{}]\n", events.join(",\n"))), read(events.join("\n")));
    let pretty = read(format!("[\n{}\n]", events.join(",\n").replace(",\"", ",\n  \"")));
    assert_eq!(pretty.lines, [(2, Some(6))]);
}

#[test]
fn tuples_are_split_whatever_failed() {
    let text = log("0 write [1 3]; 0 write [2 4]; 0 read nil = !; 0 read [1 nil] = [1 3]");
    assert_eq!(verdict(Model::CasRegister, &text), "valid");
    let text = log("0 write [1 3]; 0 cas [1 [3 4]]");
    assert!(verdict(Model::CasRegister, &text).starts_with("undecided: no read"));
    let text = log("0 write [1 3]; 0 read [1 nil] = [1 3]; 0 write [2 4]; 0 read nil = [1 4]");
    assert_eq!(verdict(Model::CasRegister, &text), "not-linearizable 1 [3]");
    let locks = log("0 acquire [1 nil]; 1 acquire [2 nil]; 1 acquire [1 nil] = false");
    assert_eq!(verdict(Model::Mutex, &locks), "valid");
}

#[test]
fn keys_may_start_with_a_value() {
    let starting = |initial: Value| CheckOptions { initial, ..CheckOptions::default() };
    for (model, initial, text, without) in [
        (Model::CasRegister, 0.into(), "0 read nil = 0; 1 cas [0 3]; 0 read nil = 3", "not-lin"),
        (Model::Kv, "a".into(), r#"0 append "b"; 0 get nil = "ab""#, "not-lin"),
        (Model::Counter, 10.into(), "0 add 1; 0 read nil = 11", "duplicated"),
        (Model::RwRegister, 0.into(), "0 txn [[:r 1 0] [:w 1 2]]; 0 txn [[:r 1 2]]", "unexpected"),
    ] {
        assert!(verdict(model, &log(text)).starts_with(without), "{text}");
        assert_eq!(verdict_with(model, starting(initial), &log(text)), "valid", "{text}");
    }
    let forgotten = log("0 read nil; 0 write 1; 0 read nil = 1");
    let found = verdict_with(Model::CasRegister, starting(0.into()), &forgotten);
    assert_eq!(found, "not-linearizable 1 [0]");
    let bank = log("0 transfer [0 1 2]; 0 read nil = {0 3, 1 7}");
    assert_eq!(verdict_with(Model::Bank, starting(12.into()), &bank), "wrong-total 1 [1]");
}

#[test]
fn reads_of_a_whole_set_show_late_and_vanishing_values() {
    let late = log("0 add 3; 1 read nil = #{3}; 2 read nil = #{}; 2 read nil = #{3}");
    let vanishing = late.replace("2 :", "1 :");
    for (text, [usual, allowed, denied]) in [
        (&late, ["valid + stale", "valid + stale", "stale 1 [0, 2]"]),
        (&vanishing, ["stale 1 [0, 1, 2]", "valid + stale", "stale 1 [0, 1, 2]"]),
    ] {
        assert_eq!(verdict(Model::Set, text), usual);
        assert_eq!(verdict_with(Model::Set, stale(StaleReads::Allowed), text), allowed);
        assert_eq!(verdict_with(Model::Set, stale(StaleReads::Denied), text), denied);
    }
    let lost = log("0 broadcast 3; 1 broadcast 1; 2 read nil = [1]");
    assert_eq!(verdict_with(Model::Set, stale(StaleReads::Allowed), &lost), "lost 1 [0, 2]");
}

#[test]
fn an_eventual_counter_may_miss_any_add_until_its_last_reads() {
    let eventual = |text| verdict_with(Model::Counter, stale(StaleReads::Allowed), &log(text));
    let late = "0 add 3; 1 read nil = 0; 1 read nil = 3";
    assert_eq!(verdict(Model::Counter, &log(late)), "stale 1 [0, 1]");
    assert_eq!(eventual(late), "valid + stale");
    assert_eq!(eventual("0 add 3; 0 add -2; 1 read nil = 3; 1 read nil = 1"), "valid + stale");
    assert_eq!(eventual("0 add 3; 1 read nil = -1; 1 read nil = 3"), "unexpected 1 [1]");
    assert_eq!(eventual("0 add 3; 1 read nil = 4; 1 read nil = 3"), "duplicated 1 [1]");
    assert_eq!(eventual("0 add 3; 1 read nil = 3; 1 read nil = 0"), "lost 3 [0, 2]");
}

#[test]
fn every_read_that_maelstrom_marks_as_final_counts() {
    let event = |process, kind, f, value| {
        format!(
            "{{:process {process} :type :{kind} :f :{f} :value {value} :final? {}}}\n",
            f == "read"
        )
    };
    let operations = [(0, "add", "3", "3"), (0, "read", "nil", "0"), (1, "read", "nil", "3")];
    let text = operations.map(|(process, f, argument, result)| {
        event(process, "invoke", f, argument) + &event(process, "ok", f, result)
    });
    let found = verdict_with(Model::Counter, stale(StaleReads::Allowed), &text.concat());
    assert_eq!(found, "lost 3 [0, 1]");
}

#[test]
fn a_read_that_is_marked_as_final_sees_no_later_write_and_may_be_repeated() {
    let marked = |text: &str| {
        let events = log(text);
        let events = events.lines().map(|line| {
            let [process, kind, f, value] = Vec::from_iter(line.splitn(4, ' '))[..] else {
                panic!()
            };
            format!(
                "{{:process {process} :type {kind} :f {f} :value {value} :final? {}}}",
                f == ":read"
            )
        });
        verdict(Model::Set, &events.collect::<String>())
    };
    assert_eq!(
        marked("0 add 1; 1 read nil = [1 2]; 0 add 2; 2 read nil = [1 2]"),
        "unexpected 1 [2, 1]"
    );
    assert_eq!(marked("0 add 1; 1 read nil = []; 1 read nil = [1]"), "valid");
    assert_eq!(marked("0 add 1; 1 read nil = []; 2 read nil = [1]"), "lost 1 [0, 1]");
}
