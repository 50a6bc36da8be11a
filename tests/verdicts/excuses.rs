//! An excuse covers only what its cause explains: a planted bug beside that cause is still found.

use crate::support::{campaign, parse};
use aftermath_record::record::Status;

/// The scenario is broken with the bug, and has this status without it.
fn assert_found(bug: &str, text: &str, honest: Status) {
    for (plant, status) in
        [(format!("plant = \"{bug}\"\n"), Status::Broken), (String::new(), honest)]
    {
        for record in campaign(&parse(&(plant + text), "excuse.toml")).records {
            assert_eq!(record.status, status, "{:?}", record.reasons);
        }
    }
}

const FAST: &str = r#"
seeds = "0..2"
timing = { heartbeat = "10ms", redirect = "5ms", interval = "50ms" }
storage.latency = "2ms"
"#;

#[test]
fn old_rows_do_not_excuse_rows_that_were_never_written() {
    let text = r#"
strategies = ["active-standby"]
input = { every = "1ms", generated = { tuples = 1500, keys = 100000 } }
protection.dedup = "off"
sink.reads = "upsert"
fault = [
    { machine-loss = { node = "a" }, at = "400ms", for = "50ms" },
    { machine-loss = { node = "b" }, at = "500ms", for = "50ms" },
]
[pipeline.operators]
s = { kind = "source" }
a = { kind = "map", from = "s" }
b = { kind = "map", from = "a" }
k = { kind = "sink", from = "b" }
"#;
    assert_found("kept-log-unsent", &format!("{FAST}{text}"), Status::Held);
}

#[test]
fn a_late_rescaling_does_not_excuse_an_earlier_leak() {
    let text = r#"
strategies = ["checkpoint-rollback"]
input = { every = "2ms", generated = { tuples = 1000, keys = 20 } }
[pipeline]
name = "keyed-count"
rescale = { operator = "count", to = 4, at = "1700ms" }
"#;
    assert_found("never-trims", &format!("{FAST}{text}"), Status::Held);
}

#[test]
fn an_output_buffer_does_not_change_its_own_operator() {
    let text = r#"
strategies = ["active-standby"]
input = { every = "1ms", generated = { tuples = 1000, keys = 20 } }
network.buffer = "1ms"
fault = [{ machine-loss = { node = "c" }, at = "400ms" }]
[pipeline]
protect = ["c"]
operators.s = { kind = "source" }
operators.w = { kind = "timeout-window", from = "s", window = "3ms" }
operators.c = { kind = "map", from = "w" }
operators.k = { kind = "sink", from = "c" }
"#;
    assert_found("kept-log-unsent", &format!("{FAST}{text}"), Status::Held);
}

#[test]
fn a_coordinator_that_is_obeyed_after_a_lost_save_must_fail_over() {
    let text = r#"
seeds = "0..2"
strategies = ["checkpoint-rollback"]
pipeline = { name = "keyed-count", protect = ["count"] }
input = { rate_per_s = 1000, generated = { tuples = 2000, keys = 200 } }
timing = { heartbeat = "10ms", redirect = "5ms", interval = "100ms" }
storage.latency = "10ms"
fault = [
    { storage-lose = { node = "coordinator" }, at = "100ms", for = "150ms" },
    { process-crash = { node = "coordinator" }, at = "240ms", for = "5ms" },
    { machine-loss = { node = "count/0/1" }, at = "850ms", for = "3s" },
    { process-crash = { node = "count/0/0" }, at = "1200ms", for = "100ms" },
]
"#;
    assert_found("restart-onto-dead-spare", text, Status::NotCovered);
}
