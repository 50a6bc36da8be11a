//! Invalid dataflows get an error with its line and a hint.

use super::SETTINGS;
use aftermath_core::Registry;
use aftermath_scenario as scenario;
use std::path::Path;

/// Asserts that a dataflow is rejected at this line with these texts. `operators` has one operator
/// a line from line 5 on, as `NAME KIND INPUT,INPUT MORE`; the source `in` is on line 4.
#[track_caller]
fn rejected(parallelism: &str, operators: &[&str], line: usize, texts: [&str; 2]) {
    let mut text = format!(
        "[pipeline]\nparallelism = {{ {parallelism} }}\n[pipeline.operators]\nin.kind = \"source\"\n"
    );
    for operator in operators {
        let words: Vec<&str> = operator.splitn(4, ' ').collect();
        let from: Vec<&str> = words[2].split(',').collect();
        let more = words.get(3).map_or(String::new(), |more| format!(", {more}"));
        text += &format!("{} = {{ kind = \"{}\", from = {from:?}{more} }}\n", words[0], words[1]);
    }
    text += SETTINGS;
    let read = scenario::parse(&text, "t.toml", Path::new(""), &Registry::built_in());
    let shown = read.expect_err("the dataflow is invalid").to_string();
    for wanted in [&format!("t.toml:{line}:"), texts[0], texts[1]] {
        assert!(shown.contains(wanted), "`{wanted}` is missing in:\n{shown}");
    }
}

#[test]
fn names_kinds_and_options_are_checked() {
    let out = "out sink a";
    rejected("", &["a map inn", out], 5, ["no such operator", "did you mean `in`?"]);
    rejected("", &["a mapp in", out], 5, ["unknown kind", "did you mean `map`?"]);
    rejected("", &["a map in window = '1s'", out], 5, ["unknown key `window`", "`partition`"]);
    rejected("", &["a map in service = '1ms'", out], 5, ["not a key", "service = { a = \"1ms\" }"]);
    rejected("", &["a sliding-window in window = '0s'", out], 5, ["window", "longer than 0"]);
    rejected("", &["a hopping-window in hop = '0s'", out], 5, ["hop", "longer than 0"]);
    rejected("", &["a session-window in gap = '0s'", out], 5, ["gap", "longer than 0"]);
    rejected("", &["a hopping-window in slide = '1s'", out], 5, ["unknown key `slide`", "`hop`"]);
    let overlapping = "a hopping-window in size = '1h', hop = '1s'";
    rejected("", &[overlapping, out], 5, ["3600 windows would be open", "hop = \"1.8s\" or more"]);
    let both = "a filter in keep = 'odd-keys', below = 5";
    rejected("", &[both, out], 5, ["`below` has no effect", "second filter"]);
    rejected("", &["'a/0' map in"], 5, ["invalid operator name", "ASCII letters"]);
    rejected("", &["coordinator map in"], 5, ["reserved", "rename"]);
}

#[test]
fn edges_are_checked() {
    let out = "out sink a";
    rejected("", &["a map in,c", "b map a", "c map b", out], 5, ["a -> b -> c -> a", "remove one"]);
    rejected("", &["a map a", out], 5, ["cycle: a -> a", "remove one"]);
    rejected("", &["a map in", "b map a", out], 6, ["nothing reads `b`", "add a sink"]);
    rejected("", &["a join in", out], 5, ["takes two inputs", "LEFT"]);
    rejected("", &["a join in,in", out], 5, ["listed twice", "one branch"]);
    rejected("", &["a map in", "out sink a,in"], 6, ["takes one input", "union"]);
    rejected("", &["out sink in"], 5, ["a source directly", "put a `map`"]);
    rejected("", &["a map in", out, "b sink out"], 7, ["a sink has no outputs", "instead"]);
    rejected("", &["a map in partition = ['key', 'key']", out], 5, ["2 elements", "one for each"]);
}

#[test]
fn dataflows_that_cannot_be_judged_are_rejected() {
    let out = "out sink a";
    rejected(
        "a = 2",
        &["a map in partition = 'forward'", out],
        2,
        ["cannot have 2 instances", "partition = \"key\""],
    );
    let window = "a sliding-window in partition = 'key'";
    rejected("a = 2", &[window, out], 2, ["cannot be partitioned", "one instance"]);
    let both = "b tumbling-window in result = 'count-and-sum'";
    rejected("", &[both, "a sum b", out], 6, ["emits two", "result = \"sum\""]);
    let shuffled = "a join in,b partition = 'key'";
    rejected("a = 2, b = 2", &["b sum in", shuffled, out], 2, ["would wait", "forward"]);
    rejected("a = 4, b = 2", &["b sum in", "a join in,b", out], 2, ["would wait", "forward"]);
}

#[test]
fn oversized_dataflows_are_rejected() {
    let shuffles = ["a count in", "b count a", "c count b", "out sink c"];
    rejected("a = 16, b = 16, c = 2", &shuffles, 7, ["more than 256 paths", "reduce"]);
    let joins = ["a join in,m", "b join a,m", "c join b,m", "d join c,m", "e join d,m"];
    let joins = [&joins[..], &["m map in", "out sink e"]].concat();
    rejected("", &joins, 9, ["4 other joins", "at most 4"]);
    let many: Vec<String> = (0..32).map(|number| format!("a{number} map in")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    rejected("", &many, 36, ["33 operators", "replace a chain"]);
}

#[test]
fn a_shuffle_that_is_written_or_needed_gets_the_hint_to_forward() {
    let sum = "b sum in";
    let out = "out sink a";
    let hint = ["would wait", "partition = \"forward\""];
    rejected("a = 2, b = 2", &[sum, "a tumbling-window b partition = 'key'", out], 2, hint);
    rejected("a = 2, b = 4", &[sum, "a tumbling-window b", out], 2, hint);
}

#[test]
fn a_window_behind_a_join_with_the_same_parallelism_forwards_by_default() {
    let record = |partition: &str| {
        let text = format!(
            "strategies = ['checkpoint-rollback']\n\
             input = {{ rate_per_s = 100, generated = {{ tuples = 600, keys = 40 }} }}\n\
             fault = [{{ machine-loss = {{ node = 'join' }}, at = '2s' }}]\n\
             [pipeline]\nparallelism = {{ join = 4, totals = 4 }}\n[pipeline.operators]\n\
             clicks.kind = 'source'\nviews.kind = 'source'\n\
             join = {{ kind = 'join', from = ['clicks', 'views'], window = '500ms' }}\n\
             totals = {{ kind = 'tumbling-window', from = 'join', window = '1s'{partition} }}\n\
             out = {{ kind = 'sink', from = 'totals' }}\n"
        );
        let mut outcome = crate::support::campaign(&crate::support::parse(&text, "t.toml"));
        crate::support::assert_passed(&outcome.cases);
        outcome.records.remove(0)
    };
    let default = record("");
    let written = record(", partition = 'forward'");
    assert!(default.counts.expected > 50, "{:?}", default.counts);
    assert_eq!(default.trace_hash, written.trace_hash);
}
