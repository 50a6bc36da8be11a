//! A stepped fault finds the best, mean and worst case. The values are worked out by hand.

mod points;
mod random;
mod stages;

use crate::support::reader::{read, wrong};
use crate::support::{campaign, parse};
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_record::measure::Extent;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Record;
use aftermath_record::summary::{Report, Row, Stepping};
use std::ops::RangeInclusive;

const SECOND: f64 = 1e9;

fn run(text: &str) -> (Row, Vec<Record>) {
    let outcome = campaign(&parse(text, "stepped.toml"));
    let mut report = Report::of(&outcome.records, &outcome.cases);
    assert_eq!(report.rows.len(), 1);
    (report.rows.remove(0), outcome.records)
}

/// A count that is down for 6 to 7 s: its timeout of 5 s runs from the last heartbeat, and the
/// redirect takes 2 s. It takes a checkpoint every minute.
fn count(more: &str) -> String {
    format!(
        "strategies = ['checkpoint-rollback']
        input = {{ generated = {{ tuples = 1200, keys = 100 }}, rate_per_s = 4 }}
        timing = {{ heartbeat = '1s', misses = 5, redirect = '2s', interval = '1m' }}
        protection.dedup = 'off'
        sink.reads = 'every-write'
        {more}
        [pipeline.operators]
        in = {{ kind = 'source' }}
        count = {{ kind = 'count', from = 'in' }}
        out = {{ kind = 'sink', from = 'count' }}"
    )
}

const STEPPED: &str = "fault = [{ machine-loss.node = 'count', at.stepped_from = '1m' }]";

#[track_caller]
fn assert_extent(row: &Row, quantity: Quantity, unit: f64, expected: [RangeInclusive<f64>; 3]) {
    let extent = Extent::of(row, quantity).expect("it is measured");
    let found = [extent.best, extent.mean, extent.worst].map(|value| value / unit);
    let is_right = expected.iter().zip(found).all(|(range, value)| range.contains(&value));
    assert!(is_right, "best, mean and worst {}: {found:?}", quantity.name());
}

#[test]
fn duplicates_range_over_an_interval_and_downtime_over_a_heartbeat() {
    let (row, records) = run(&count(STEPPED));
    assert_extent(&row, Quantity::Duplicates, 1.0, [0.0..=1.0, 117.0..=123.0, 239.0..=241.0]);
    // An outage starts with the next output that is due, up to 250 ms after the fault.
    assert_extent(&row, Quantity::Stopped, SECOND, [5.7..=6.1, 6.25..=6.55, 6.75..=7.1]);
    assert_eq!(row.stepping, Some(Stepping::Whole));
    assert_eq!(records.len(), 24 + 18);
    assert_eq!(records.iter().map(Record::weight_ppm).sum::<u32>(), WHOLE_WEIGHT);
}

#[test]
fn a_missed_commit_costs_an_interval_and_counts_for_the_time_in_which_it_happens() {
    let (row, _) = run(&count(&format!("sink.kind = 'transactional'\n{STEPPED}")));
    // A fault in the 6.5 s before a commit delays it by 60 s: 60 s * 6.5 s / 60 s on average.
    assert_extent(&row, Quantity::Stopped, SECOND, [0.0..=0.0, 6.2..=6.8, 59.9..=60.1]);
}

#[test]
fn the_close_of_a_window_is_met_although_it_has_many_checkpoints() {
    let text = count(STEPPED).replace("kind = 'count'", "kind = 'tumbling-window', window = '1m'");
    let text = text.replace("interval = '1m'", "interval = '2s'");
    let (row, _) = run(&format!("source.watermark_every = '100ms'\n{text}"));
    // The results are late by the rest of the outage: 6.5 s * 6.5 s / 2 / 60 s on average.
    assert_extent(&row, Quantity::Stopped, SECOND, [0.0..=0.0, 0.31..=0.39, 6.65..=7.1]);
    // All results of a window are repeated after a fault between its close and the next checkpoint.
    assert!(row[Quantity::Duplicates].max > 80, "{:?}", row[Quantity::Duplicates]);
}

#[test]
fn the_instance_with_a_hot_key_is_the_worst_target_unless_another_is_named() {
    let job = |target: &str| {
        let fault = STEPPED.replace("'count'", target);
        let text = count(&format!("pipeline.parallelism.count = 4\n{fault}"));
        let text = text.replace("keys = 100", "keys = 100, hot = '60%'");
        run(&text.replace("checkpoint-rollback", "passive-standby"))
    };
    let targets = |records: &[Record]| {
        let mut names: Vec<String> = records.iter().map(|run| run.faults[0].node.clone()).collect();
        names.sort();
        names.dedup();
        names
    };
    let (row, records) = job("'count'");
    // The hot instance has 70 % of the 240 inputs of an interval.
    assert!(
        (150..=190).contains(&row[Quantity::Duplicates].max),
        "{:?}",
        row[Quantity::Duplicates]
    );
    assert_eq!(targets(&records).len(), 4);
    assert_eq!(targets(&job("'count/2'").1), ["count/2/0"]);
}

#[test]
fn a_later_fault_moves_with_the_stepped_one_and_the_worst_is_only_found() {
    let faults = "fault = [
        { machine-loss.node = 'count', at = { stepped_from = '1m', steps = 8 }, for = '10s' },
        { process-crash.node = 'count', at.after = '30s', for = '1s' },
    ]";
    let (row, records) = run(&count(faults));
    assert_eq!(row.stepping, Some(Stepping::Partial));
    for record in &records {
        assert_eq!(record.faults[1].at_ns - record.faults[0].at_ns, 30_000_000_000);
    }
}

#[test]
fn steps_after_the_end_of_the_stream_are_refused() {
    let text = count(&STEPPED.replace("1m", "270s"));
    wrong(read(&text), &["stepped until 330s", "the stream ends at 300s", "make the input longer"]);
}

#[test]
fn only_one_fault_of_a_case_is_stepped() {
    let faults = "fault = [
        { machine-loss.node = 'count', at.stepped_from = '1m' },
        { pause.node = 'count', at.stepped_from = '2m' },
    ]";
    wrong(read(&count(faults)), &["only one fault with `strata` or `stepped_from`"]);
}

#[test]
fn a_pause_near_the_timeout_fails_over_in_some_phases_of_the_heartbeat() {
    let fault = "fault = [{ pause.node = 'count', at.stepped_from = '1m', for = '4300ms' }]";
    let (row, _) = run(&count(fault));
    // The timeout of 5 s ends within the pause if the last heartbeat is more than 700 ms old.
    assert_extent(&row, Quantity::Duplicates, 1.0, [0.0..=0.0, 33.0..=42.0, 239.0..=260.0]);
}

#[test]
fn the_cycle_of_slow_checkpoints_is_the_time_between_them() {
    // A checkpoint takes 25 s, so every second one is skipped. Up to 40 s + 25 s are replayed.
    let sizes = "pipeline.state_bytes.count = '25MB'\nstorage.bandwidth_bytes_per_s = '1MB'";
    for from in ["80s", "100s"] {
        let text = count(&format!("{sizes}\n{}", STEPPED.replace("1m", from)));
        let (row, _) = run(&text.replace("interval = '1m'", "interval = '20s'"));
        assert_extent(&row, Quantity::Duplicates, 4.0, [24.0..=26.0, 43.0..=47.0, 64.0..=66.0]);
        assert_eq!(row.stepping, Some(Stepping::Whole));
    }
}

#[test]
fn a_span_shorter_than_the_cycle_gives_only_the_worst_found() {
    let (row, _) = run(&count(&STEPPED.replace("'1m'", "'1m', at.span = '10s', at.steps = 8")));
    assert_eq!(row.stepping, Some(Stepping::Partial));
}

#[test]
fn a_cycle_with_three_closes_and_two_checkpoints_gets_the_steps_for_each() {
    let window = "kind = 'hopping-window', size = '1m', hop = '20s'";
    let text = count(&STEPPED.replace("1m", "100s")).replace("kind = 'count'", window);
    let text = text.replace("interval = '1m'", "interval = '30s'").replace("1200", "800");
    let (row, _) = run(&format!("source.watermark_every = '100ms'\n{text}"));
    // Each close is late by the rest of the outage: 6.5 s * 6.5 s / 2 / 20 s on average.
    assert_extent(&row, Quantity::Stopped, SECOND, [0.0..=0.0, 0.95..=1.16, 6.65..=7.1]);
}

#[test]
fn a_job_runs_again_when_all_its_paused_machines_are_replaced() {
    let fault = "pipeline.parallelism.count = 2
        [[fault]]
        pause.node = ['count/0/0', 'count/1/0']
        at.stepped_from = '1m'
        for = '40s'";
    let (row, _) = run(&count(fault));
    assert_extent(&row, Quantity::RunningAgain, SECOND, [5.9..=6.1, 6.4..=6.6, 6.9..=7.1]);
}
