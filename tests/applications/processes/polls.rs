//! Outputs that change although their host receives nothing. In virtual time aftermath leaves out
//! polls, and must still see each of these rows when it appears.

use super::project::Project;
use crate::support::{Scratch, text_of};

/// Pauses the API of `programs/late.toml` for 2 s, which must be the downtime of this output.
fn assert_rows_are_seen_in_time(way: &str, output: &str) {
    let project = Project { folder: Scratch::new("late") };
    let text_of = |name| text_of(&format!("tests/applications/processes/programs/{name}"));
    project.folder.write("late.py", text_of("late.py"));
    let tables = format!("[vars]\nWAY = '{way}'\n[outputs.rows]\nkey = ['n']\n{output}");
    project.folder.write("late.toml", format!("{}\n{tables}\n", text_of("late.toml")));

    project.aftermath(&["run", "late.toml"]).exits(0);
    let record = &project.records()[0];
    let downtime_ns = record.application().unwrap().outputs[0].downtime.ns().unwrap();
    // The order is sent 25 ms into the pause, and two polls may each be 50 ms late.
    assert!((1_875_000_000..=2_075_000_000).contains(&downtime_ns), "{downtime_ns}");
}

#[test]
#[ignore = "gate"]
fn a_view_that_depends_on_the_date_is_polled() {
    let output = "sqlite = 'orders.db'\nsql = 'select n from ripe'\non = 'api'";
    assert_rows_are_seen_in_time("view", output);
}

#[test]
#[ignore = "gate"]
fn a_timer_that_writes_to_a_mapped_file_is_noticed() {
    assert_rows_are_seen_in_time("mapped file", "files = 'mapped.jsonl'\non = 'api'");
}

#[test]
#[ignore = "gate"]
fn a_write_from_another_host_is_noticed() {
    assert_rows_are_seen_in_time("other host", "files = 'kept.jsonl'\non = 'keeper'");
}

#[test]
#[ignore = "gate"]
fn a_call_from_a_timer_is_noticed() {
    assert_rows_are_seen_in_time("call", "calls = 'POST /charges'");
}
