//! Small histories of a partitioned log.

use super::examples::history;
use super::{AT_LEAST_ONCE, AT_MOST_ONCE, summary};
use crate::{Budget, Model, Rules, Value, check};

/// As in `examples`; a send has the argument `[PARTITION,VALUE]`.
#[track_caller]
fn expect(rules: Rules, cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        let mut history = history(text);
        for send in history.iter_mut().filter(|it| it.call.f == "send") {
            let Value::List(pair) = send.call.value.clone() else { panic!("{text}") };
            send.call.key = pair[0].clone();
            send.call.value = pair[1].clone();
        }
        let found = summary(check(Model::Log, rules, Budget::default(), &history));
        let is_cut = expected.starts_with("undecided") && found.starts_with(expected);
        assert!(found == *expected || is_cut, "{text}\n   found: {found}\nexpected: {expected}");
    }
}

#[test]
fn gaps_unknown_sends_and_other_partitions_are_no_anomaly() {
    let cases = [
        "send [0,1] = [0,0,1]; send [0,2] = [0,4,2]; poll = [[0,0,1],[0,4,2]]; final = [[0,0,1],[0,4,2]]",
        "send [0,1] = ?; send [0,2]; send [0,3] = ?; final = [[0,0,2],[0,1,1]]",
        "send [0,1] & send [0,2]; final = [[0,0,2],[0,1,1]]",
        "send [0,1]; send [1,2]; send [0,3] = !; final = [[1,0,2],[0,0,1]]",
        "send [0,7] = 7; poll; final = []; final = [[0,0,7]]",
        "send [0,1]; send [0,1]; final = [[0,0,1],[0,1,1]]",
    ];
    expect(Rules::default(), &cases.map(|case| (case, "valid")));
}

#[test]
fn each_anomaly_is_named() {
    let cases = [
        ("send [0,1]; send [0,2]; final = [[0,1,2]]", "lost 1 [0, 2]"),
        ("send [0,1]; send [0,2] = ?; poll = [[0,1,2]]; final = [[0,0,1]]", "lost 1 [1, 2, 3]"),
        ("send [0,1]; final = [[0,0,1]] & final = []", "lost 1 [0, 2]"),
        ("send [0,1]; final = [[1,0,1]]", "lost 1 [0, 1], unexpected 1 [1]"),
        ("send [0,1] = [0,1,1]; final = [[0,0,1],[0,1,1]]", "duplicated 1 [0, 1]"),
        ("send [0,1]; send [0,2]; final = [[0,0,1],[0,1,2],[0,0,1]]", "duplicated 1 [0, 2]"),
        (
            "send [0,1]; poll = [[0,0,1]]; final = [[0,3,1]]",
            "duplicated 1 [0, 1, 2], offset-conflict 1 [1, 2]",
        ),
        ("send [0,1] = [0,0,1]; send [0,1] = [0,1,1]; final = [[0,0,1]]", "lost 1 [1, 2]"),
        ("send [0,1]; send [0,2] = !; poll = [[0,1,2]]; final = [[0,0,1]]", "unexpected 1 [1, 2]"),
        ("send [0,1]; send [0,2]; final = [[0,0,2],[0,1,1]]", "reordered 1 [0, 1, 2]"),
        ("send [0,1] & send [0,2]; final = [[0,1,2],[0,0,1]]", "reordered 1 [2]"),
        (
            "send [0,1]; send [0,2]; send [0,3]; poll = [[0,0,1],[0,2,3]]; \
             final = [[0,0,1],[0,1,2],[0,2,3]]",
            "stale 1 [4, 3]",
        ),
        ("send [0,1] = [0,0,1]; final = [[0,1,1]]", "offset-conflict 1 [0, 1]"),
        (
            "send [0,1] = [0,0,1]; send [0,2] = [0,0,2]; final = [[0,0,2]]",
            "lost 1 [0, 2], offset-conflict 1 [0, 1]",
        ),
    ];
    expect(Rules::default(), &cases);
}

#[test]
fn a_weaker_guarantee_allows_only_its_own_anomaly() {
    let reused = "send [0,1] = [0,0,1]; send [0,2] = [0,0,2]; final = [[0,0,2]]";
    let read = "send [0,1]; poll = [[0,0,1]]; send [0,2]; final = [[0,0,2]]";
    expect(AT_MOST_ONCE, &[(reused, "valid"), (read, "offset-conflict 1 [1, 3]")]);
    let polled = "send [0,1]; send [0,2]; poll = [[0,3,2],[0,5,1]]; final = [[0,3,2]]";
    expect(AT_MOST_ONCE, &[(polled, "reordered 1 [0, 1, 2]")]);
    let moved = "send [0,1] = [0,0,1]; poll = [[0,0,1]]; final = [[0,5,1]]";
    let late =
        "send [0,1]; send [0,2]; poll = [[0,1,2],[0,2,1]]; final = [[0,0,1],[0,1,2],[0,2,1]]";
    expect(AT_LEAST_ONCE, &[(moved, "offset-conflict 1 [0, 2]"), (late, "valid")]);
    let slow = "send [0,1] = [0,1,1]; final = [[0,0,1]]";
    let caught_up = format!("{slow}; final = [[0,0,1],[0,1,1]]");
    expect(AT_LEAST_ONCE, &[(slow, "undecided: the final read ended"), (&caught_up, "valid")]);
    let retried = "send [0,1] = [0,2,1] & send [0,2]; final = [[0,0,1],[0,1,2],[0,2,1]]";
    expect(AT_LEAST_ONCE, &[(retried, "valid"), ("send [0,1]; final = []", "lost 1 [0, 1]")]);
}

#[test]
fn results_of_another_shape_prove_nothing() {
    let cases = [
        ("send [0,1]; poll = [[0,0,1]]", "undecided: no final read"),
        ("send [0,1]; final = [1]", "undecided: final() returned [1]"),
        (r#"send [0,1]; final = [[0,0,"1"]]"#, "undecided: final() returned"),
        (r#"send [0,1]; final = [["0",0,1]]"#, "undecided: final() returned"),
        ("send [0,1]; final = []; final = 1", "undecided: final() returned 1"),
        ("send [0,1] = [0,-1,1]; final = [[0,0,1]]", "undecided: send(key 0, 1) returned"),
        ("send [0,1] = 7; final = [[0,0,1]]", "undecided: send(key 0, 1) returned 7"),
        ("send [null,1]; final = [[0,0,1]]", "undecided: send(1) needs a partition"),
    ];
    expect(Rules::default(), &cases);
}
