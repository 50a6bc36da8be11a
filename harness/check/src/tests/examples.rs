//! Small histories at the borders between valid, invalid and undecided.

use super::{AT_LEAST_ONCE, AT_MOST_ONCE, report, summary};
use crate::{AnomalyKind, CheckOptions, check_with};
use crate::{Budget, Call, Model, Operation, Outcome, Rules, Value, Verdict, check, is_complete};

/// Operations that run one after another, written as `F [ARGUMENT] [= RESULT]; ...` with values in
/// JSON. The result `?` is unknown and `!` is a failure. After `&` in place of `;`, an operation
/// runs at the same time as the previous one.
pub fn history(text: &str) -> Vec<Operation> {
    let value = |text: &str| Value::from_json(&serde_json::from_str(text).expect(text));
    let mut history = Vec::new();
    for (turn, group) in (0..).zip(text.split("; ")) {
        for (client, operation) in (0..).zip(group.split(" & ")) {
            let (call, result) = operation.split_once(" = ").unwrap_or((operation, "null"));
            let (f, argument) = call.split_once(' ').unwrap_or((call, "null"));
            let outcome = match result {
                "?" => Outcome::Unknown(String::new()),
                "!" => Outcome::Fail(String::new()),
                _ => Outcome::Ok(value(result)),
            };
            let call = Call::new(f, value(argument));
            let invoked_ns = 10 * turn;
            history.push(Operation {
                client,
                call,
                invoked_ns,
                completed_ns: invoked_ns + 5,
                outcome,
            });
        }
    }
    history
}

/// Asserts how the summary of each history starts.
#[track_caller]
fn expect(model: Model, rules: Rules, cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        let found = summary(check(model, rules, Budget::default(), &history(text)));
        let is_cut = expected.starts_with("undecided") && found.starts_with(expected);
        assert!(found == *expected || is_cut, "{text}\n   found: {found}\nexpected: {expected}");
    }
}

#[test]
fn no_model_calls_an_empty_or_failed_history_valid() {
    for model in Model::ALL {
        assert_eq!(summary(report(model, &[])), "undecided: the history is empty");
        let failed = format!("{} 1 = !", model.functions()[0]);
        expect(model, Rules::default(), &[(&failed, "undecided: no ")]);
        assert_eq!(is_complete(model, &[]), !model.has_final());
    }
}

#[test]
fn sets() {
    let cases = [
        ("add 1; add 2 = ?; add 3 = ?; final = [1,3]", "valid"),
        ("add 1; final = []; final = [1.0]", "valid"),
        ("add 1 & has 1 = false; final = [1]", "valid"),
        ("add 1; add 2 = ?; has 2 = false; final = [1,2]", "valid"),
        ("add 1; final = [1]; final = []", "lost 1 [0, 2]"),
        ("add 1; has 1 = false; final = []", "lost 1 [0, 2]"),
        ("add 1; add 2 = ?; has 2 = true; final = [1]", "lost 1 [1, 2, 3]"),
        ("add 1; add 2 & final = []", "lost 1 [0, 2]"),
        ("add 1; has 1 = false; final = [1]", "stale 1 [0, 1]"),
        ("add 1; has 1 = false", "stale 1 [0, 1]"),
        ("add 1; final = []; has 1 = true", "stale 1 [0, 1]"),
        ("has 1 = true; add 1; final = [1]", "unexpected 1 [1, 0]"),
        ("add 1; final = [1,2]", "unexpected 1 [1]"),
        ("add 1; final = [1,1,1]", "duplicated 2 [0, 1]"),
        ("add 1; add 2; final = [1] & final = [1,2]", "lost 1 [1, 2]"),
        ("add 1; add 2; read = [1,2] & read = [1]", "lost 1 [1, 3]"),
        ("add 1; read = [1]; read = []; read = [1]", "stale 1 [0, 1, 2]"),
        ("add 1; read = []; read = [1]", "valid"),
        ("add 1; final = ?", "undecided: no final read"),
        ("add 1 & final = [1]", "undecided: the final read began before add(1)"),
        ("add 1 = ?; final = [1]", "undecided: no write was acknowledged"),
        ("add 1; final = 1", "undecided: final() returned 1"),
        ("add 1; final = [\"1\"]", "undecided: final() returned [\"1\"]"),
        ("add 1; has 1 = 0; final = [1]", "undecided: has(1) returned 0"),
        ("add 1; remove 1; final = []", "undecided: remove(1) is not a function"),
    ];
    expect(Model::Set, Rules::default(), &cases);
    let cases = [
        ("add 1; add 2; has 1 = false; final = [2]", "valid"),
        ("add 1; has 1 = false", "undecided: no final read"),
        ("add 1; has 1 = false; final = [1]", "stale 1 [0, 1]"),
    ];
    expect(Model::Set, AT_MOST_ONCE, &cases);
}

#[test]
fn a_system_that_may_lose_must_still_store_something() {
    let nothing = "undecided: loss is allowed, but no written value";
    for (model, text, expected) in [
        (Model::Set, "add 1; has 1 = false; final = []", nothing),
        (Model::Set, "add 1; has 1 = true; final = []", "valid"),
        (Model::Queue, "enqueue 1; dequeue; dequeue = ?; final = []", nothing),
        (Model::Queue, "enqueue 0; enqueue 1; dequeue = 0; final = []", "valid"),
        (Model::Counter, "add 1; final = 0", nothing),
        (Model::Counter, "add 1; add 1; final = 1", "valid"),
    ] {
        expect(model, AT_MOST_ONCE, &[(text, expected)]);
    }
}

#[test]
fn queues() {
    let late = "enqueue 1; enqueue 2; dequeue = ?; dequeue = 2; final = [1]";
    let cases = [
        ("enqueue 1; enqueue 2; final = [1]; final = [2]; final = []", "valid"),
        ("enqueue 1 & enqueue 2; final = [2,1]", "valid"),
        ("enqueue 1; enqueue 2; dequeue = 2 & dequeue = 1; final = []", "valid"),
        ("enqueue 1 = ?; enqueue 2; final = [2,1]", "valid"),
        ("enqueue 1; dequeue = ?; final = [1]", "valid"),
        ("enqueue 1; enqueue 1; final = [1,1]", "valid"),
        ("enqueue 1; enqueue 1; final = [1]", "lost 1 [0, 2]"),
        ("enqueue 1; dequeue = !; final = []", "lost 1 [0, 2]"),
        ("enqueue 1; final = []; dequeue = ?", "lost 1 [0, 1]"),
        ("enqueue 1; enqueue 2; dequeue = ?; final = []", "lost 1 [1, 3]"),
        ("enqueue 1; dequeue = 1; final = [1]", "duplicated 1 [0, 1, 2]"),
        ("enqueue 1; enqueue 2 = ?; final = [2,1]", "reordered 1 [0, 1, 2]"),
        (late, "reordered 1 [0, 1, 3, 4]"),
        ("dequeue = 1; enqueue 1; final = []", "unexpected 1 [1, 0]"),
        ("enqueue 1; dequeue = ?; final = []", "undecided: 1 of the acknowledged values"),
        ("enqueue 1; enqueue 2; final = ?; final = []", "undecided: 2 of the acknowledged"),
        ("enqueue 1; dequeue = \"1\"; final = []", "undecided: dequeue() returned \"1\""),
        ("enqueue 1; dequeue = 1", "undecided: no final read"),
    ];
    expect(Model::Queue, Rules::default(), &cases);
    let cases = [("enqueue 1; enqueue 2; dequeue = ?; final = [2]", "valid")];
    expect(Model::Queue, AT_MOST_ONCE, &cases);
    let cases =
        [("enqueue 1; enqueue 2; final = [1,2,1]", "valid"), (late, "undecided: 1 came out late")];
    expect(Model::Queue, AT_LEAST_ONCE, &cases);
}

#[test]
fn counters() {
    let cases = [
        ("add 2; add 3 = ?; add 9 = !; final = 2", "valid"),
        ("add 2; add 3 = ?; final = 0; final = 5", "valid"),
        ("add 2; add -3 & read = -1; add -1 = ?; final = -2", "valid"),
        ("add 2; add 3; read = 2; final = 2", "lost 3 [1, 3]"),
        ("add 1; add 1 = ?; read = 2; add 1; final = 2", "lost 1 [2, 4]"),
        ("add 1; add 1 = ?; read = 2; read = 1; final = 2", "stale 1 [2, 3]"),
        ("add 2; add 3 = !; final = 5", "duplicated 3 [1, 2]"),
        ("add 1; read = 7; read = 1; final = 1", "duplicated 6 [1]"),
        ("add 3; final = 0 & final = 3", "lost 3 [0, 1]"),
        ("add 1; read = 1", "undecided: no final read"),
        ("add 1; final = \"1\"", "undecided: final() returned \"1\""),
        ("add \"1\"; final = 1", "undecided: add(\"1\") needs an integer"),
    ];
    expect(Model::Counter, Rules::default(), &cases);
}

#[test]
fn unique_ids() {
    let cases = [
        ("generate = 18446744073709551614; generate = 18446744073709551615", "valid"),
        ("generate = \"a\"; generate = 2; generate = \"a\"", "duplicated 1 [0, 2]"),
        ("generate = 1; generate = ?", "undecided: fewer than two"),
        ("generate; generate", "undecided: generate() returned null"),
        ("generate = 100000000000000000001; generate = 100000000000000000002", "undecided"),
    ];
    expect(Model::UniqueIds, AT_LEAST_ONCE, &cases);
}

#[test]
fn registers_and_strings() {
    let cases = [
        ("write 1; write 2 = ?; read = 1; read = 2", "valid"),
        ("write 1; write 2 = ?; cas [2,3] = ?; read = 3", "valid"),
        ("write 1; cas [1,2] = !; read = 1", "valid"),
        ("write 1; read = 1; write 2 = ?; cas [1,3] = false", "valid"),
        ("write 1; read = 1; cas [1,3] = false", "not-linearizable 1 [0, 1, 2]"),
        ("write 1; write 2; write 3; read = 3; read = 1", "not-linearizable 1 [0, 2, 3, 4]"),
        ("write 1; write 2 = ?; read = 2; read = 1", "not-linearizable 1 [0, 1, 2, 3]"),
        ("write 1; write 2 = !; read = 2", "not-linearizable 1 [2]"),
        ("write 1; cas [1,2] & cas [1,3]", "not-linearizable 1 [0, 1, 2]"),
        ("read; write 1; read = ?", "undecided: no read succeeded after"),
        ("write 1; read = \"1\"", "undecided: read() returned \"1\""),
        ("write 1; cas [2,3] = 0; read = 1", "undecided: cas([2, 3]) returned 0"),
        ("write 1; cas 2; read = 1", "undecided: cas(2) needs [from, to]"),
    ];
    expect(Model::CasRegister, Rules::default(), &cases);
    let cases = [
        (r#"get; get = ""; append "a" & append "b"; get = "ba""#, "valid"),
        (r#"append "a"; append "b"; get = "ba""#, "not-linearizable 1 [1, 2]"),
        (r#"append "a"; get = "aa""#, "not-linearizable 1 [0, 1]"),
        (r#"put "a"; get = 1"#, "undecided: get() returned 1"),
    ];
    expect(Model::Kv, Rules::default(), &cases);
}

#[test]
fn locks() {
    let cases = [
        ("acquire & acquire = false; release; acquire = true", "valid"),
        ("acquire; release = ? & acquire", "valid"),
        ("acquire; release = ! & acquire", "not-linearizable 1 [0, 2]"),
        ("acquire & acquire", "not-linearizable 1 [0, 1]"),
        ("acquire; release; release", "not-linearizable 1 [0, 1, 2]"),
        ("acquire & acquire = !; release", "undecided: no two clients"),
        ("acquire = 0 & acquire = 1", "undecided: acquire() returned 0"),
    ];
    expect(Model::Mutex, Rules::default(), &cases);
}

#[test]
fn banks() {
    let cases = [
        ("read = [5,5]; transfer [0,1,2]; read = [3,7]", "valid"),
        (r#"transfer {"from":0,"to":1,"amount":2}; read = {"0":3,"1":7}"#, "valid"),
        ("read = [5,5]; transfer [0,1,2]; read = [3,5]; read = [3,5]", "wrong-total 2 [0, 2]"),
        ("transfer [0,1,1] & read = [4,5]; read = [4,6]; read = [4,6]", "wrong-total 1 [2, 1]"),
        ("read = [5,5]; read = [10,null]", "wrong-total 1 [1]"),
        ("read = [5,5]; transfer [0,1,6]; read = [-1,11]", "negative-value 1 [2]"),
        ("read = [5,5]; transfer [0,1,2]", "undecided: no read of two or more accounts"),
        ("transfer [0,1,2]; read = []", "undecided: no read of two or more accounts"),
        ("transfer [0,1,2] = false; read = [5,5]", "undecided: no write was acknowledged"),
        (r#"transfer [0,1,2]; read = ["3","7"]"#, "undecided: read() returned"),
    ];
    expect(Model::Bank, Rules::default(), &cases);
}

#[test]
fn a_value_that_cannot_be_read_needs_no_search() {
    let many = |f: &str, quote: &str| {
        Vec::from_iter((0..60).map(|n| format!("{f} {quote}{n}{quote}"))).join(" & ")
    };
    let no_steps = Budget { steps: 0, ..Budget::default() };
    for (model, text, witness) in [
        (Model::CasRegister, format!("{}; read = 77", many("write", "")), "[60]"),
        (Model::CasRegister, format!("{}; read = 77; write 77", many("write", "")), "[60]"),
        (Model::CasRegister, format!("{}; write 77; read = 5", many("write", "")), "[5, 60, 61]"),
        (Model::CasRegister, format!("{}; read", many("write", "")), "[59, 60]"),
        (Model::Kv, format!("{}; get = \"12x\"", many("append", "\"")), "[60]"),
    ] {
        let found = summary(check(model, Rules::default(), no_steps, &history(&text)));
        assert_eq!(found, format!("not-linearizable 1 {witness}"), "{text}");
    }
}

#[test]
fn equal_times_are_concurrent_unless_one_client_made_both_calls() {
    let mut history = history("write 1; read = 1; write 2; read = 1");
    history[3].invoked_ns = history[2].completed_ns;
    assert!(matches!(report(Model::CasRegister, &history).verdict, Verdict::Invalid(_)));
    history[3].client = 1;
    assert_eq!(report(Model::CasRegister, &history).verdict, Verdict::Valid);
}

#[test]
fn a_hard_key_exhausts_the_budget_but_hides_no_violation_on_another() {
    let appends: Vec<String> = (0..40).map(|n| format!("append \"({n})\"")).collect();
    let mut both = history(&format!("{}; get = \"(0)(0)\"", appends.join(" & ")));
    let few_steps = Budget { steps: 200_000, ..Budget::default() };
    let little_memory = Budget { memory_bytes: 10_000, ..Budget::default() };
    for (budget, limit) in [(few_steps, "200000 steps"), (little_memory, "10000 bytes of memory")] {
        assert!(summary(check(Model::Kv, Rules::default(), budget, &both)).ends_with(limit));
    }
    for mut operation in history("put \"a\"; get") {
        operation.client = 99;
        operation.call.key = 1.into();
        both.push(operation);
    }
    let found = summary(check(Model::Kv, Rules::default(), few_steps, &both));
    assert_eq!(found, "not-linearizable 1 [41, 42]");
}

#[test]
fn anomalies_and_operations_read_as_sentences() {
    let history = history("add 1; add 2; add 3 = ?; has 3 = true; add 4 = !; final = []");
    let report = check(Model::Set, AT_MOST_ONCE, Budget::default(), &history);
    assert_eq!((report.acknowledged_writes, report.allowed[0].count), (2, 3));
    assert_eq!(
        report.allowed[0].text,
        "2 acknowledged writes were lost: 1, 2; 1 unacknowledged write was read and then lost: 3"
    );
    let texts: Vec<String> = history[1..5].iter().map(Operation::to_string).collect();
    assert_eq!(texts, ["add(2) → ok", "add(3) → unknown", "has(3) → true", "add(4) → fail"]);
    assert_eq!((1..=9).collect::<Value>().to_string(), "[1, 2, 3, 4, 5, 6, … 9 values]");
}

#[test]
fn the_lost_and_the_duplicated_values_are_listed() {
    let values = |model, text: &str, kind| {
        let found = check_with(model, &CheckOptions::default(), Budget::default(), &history(text));
        assert!(matches!(found.report.verdict, Verdict::Invalid(_)), "{text}");
        found.values.get(&kind).cloned().unwrap_or_default()
    };
    let mixed = "add 1; add 2; add 3; add 4; final = [1,1,1,4]";
    assert_eq!(values(Model::Set, mixed, AnomalyKind::Lost), ["2", "3"]);
    assert_eq!(values(Model::Set, mixed, AnomalyKind::Duplicated), ["1"]);
    let many = "add 1; add 2; add 3; add 4; add 5; add 6; add 7; final = [1]";
    assert_eq!(values(Model::Set, many, AnomalyKind::Lost), ["2", "3", "4", "5", "6"]);
    assert_eq!(values(Model::Counter, "add 1; add 1; final = 1", AnomalyKind::Lost), [""; 0]);
}
