//! Hopping and session windows in whole runs: their results as calculated by hand, what a fault
//! does to them, and the bugs that the judge finds behind them.

mod naive;

use super::{LOSS, PATH, SETTINGS, under};
use crate::support::{Scratch, aftermath, judge, judge_logs, parse, plan, reference_of};
use aftermath_record::record::{Checker, Record, Status, ValueClass};
use aftermath_scenario::config::Scenario;
use aftermath_streams::plan::reach::span_ns;
use aftermath_systems::protocol::{Field, MILLISECOND, Payload};

const HOPPING: &str = "kind = 'hopping-window', size = '40ms', hop = '10ms'";
const SESSION: &str = "kind = 'session-window', gap = '8ms'";

/// A source, the window `x` with these keys, and a sink.
fn pipeline(window: &str) -> String {
    format!(
        "[pipeline.operators]\nin = {{ kind = 'source' }}\nx = {{ from = 'in', {window} }}\n\
         out = {{ kind = 'sink', from = 'x' }}\n"
    )
}

/// A scenario with 300 tuples of one key, one in each millisecond from 0 on.
fn with_one_key(window: &str) -> Scenario {
    let settings = SETTINGS.replace("keys = 10", "keys = 1");
    let settings = settings.replace("[timing]", "[timing]\nphases.tuple = '0ms'");
    parse(&format!("strategies = ['amnesia']\n{}{settings}", pipeline(window)), PATH)
}

/// The counts of the results in a run without faults.
fn counts(scenario: &Scenario) -> Vec<i64> {
    let mut counts = Vec::new();
    for output in &reference_of(&scenario.cases[0].config, 0, false).deliveries {
        let Payload::Record(fields) = &output.payload else { panic!("a window emits records") };
        let Field::Integer(count) = fields[0] else { panic!("a count is an integer") };
        counts.push(count);
    }
    counts
}

fn records(scenario: &Scenario) -> Vec<Record> {
    (0..4).map(|seed| judge(scenario, &scenario.cases[0], seed)).collect()
}

#[test]
fn hopping_windows_fill_up_at_the_start_and_empty_at_the_end() {
    // The windows start at -200, -100, 0, 100 and 200 ms.
    let scenario = with_one_key("kind = 'hopping-window', size = '250ms', hop = '100ms'");
    assert_eq!(counts(&scenario), [50, 150, 250, 200, 100]);
    let scenario = with_one_key("kind = 'hopping-window', size = '30ms', hop = '100ms'");
    assert_eq!(counts(&scenario), [30, 30, 30]);
}

#[test]
fn a_stepped_fault_knows_when_hopping_windows_close() {
    let hopping = with_one_key("kind = 'hopping-window', size = '70ms', hop = '30ms'");
    let config = &hopping.cases[0].config;
    assert_eq!(config.window_closes(), [(30 * MILLISECOND, 10 * MILLISECOND)].into());
    // A checkpoint is taken every 20 ms.
    assert_eq!(config.cycle_ns(), 60 * MILLISECOND);
    assert_eq!(with_one_key(SESSION).cases[0].config.cycle_ns(), 20 * MILLISECOND);
}

#[test]
fn a_pause_of_exactly_one_gap_does_not_end_a_session() {
    let one = with_one_key("kind = 'session-window', gap = '1ms'");
    assert_eq!(counts(&one), [300]);
    assert_eq!(span_ns(&plan(&one.cases[0].config, 0, 0).systems), (299 + 2) * MILLISECOND);
    let many = with_one_key("kind = 'session-window', gap = '0.5ms'");
    assert_eq!(counts(&many), [1; 300]);
    assert_eq!(span_ns(&plan(&many.cases[0].config, 0, 0).systems), MILLISECOND);
}

#[test]
fn the_independent_answer_finds_a_wrong_window() {
    for window in [HOPPING, SESSION] {
        let scenario = under("amnesia", &pipeline(window));
        let case = &scenario.cases[0];
        let mut reference = reference_of(&case.config, 0, false);
        assert_eq!(judge_logs(&scenario, case, 0, &reference, &reference).status, Status::Held);
        reference.deliveries[50].payload = Payload::Record([Field::Integer(0); 2].into());
        let record = judge_logs(&scenario, case, 0, &reference, &reference);
        assert_eq!(record.status, Status::Broken);
        assert_eq!(record.witnesses[0].checker, Checker::Reference);
    }
}

#[test]
fn windows_that_have_lost_their_state_are_wrong_only_for_a_while() {
    for window in [HOPPING, "kind = 'session-window', gap = '14ms'"] {
        let records = records(&under("amnesia", &format!("{}{LOSS}", pipeline(window))));
        assert!(records.iter().any(|record| record.counts.wrong > 0), "{window}");
        for record in records {
            assert_eq!(record.status, Status::Held, "{window}: {:?}", record.reasons);
            assert_ne!(record.observed.value, ValueClass::Diverges, "{window}");
        }
    }
}

#[test]
fn correct_strategies_recover_windows_exactly_and_planted_bugs_do_not() {
    let bugs = [
        ("upstream-backup", "needs-newest-only"),
        ("passive-standby", "delta-skipped"),
        ("checkpoint-rollback", "resend-one-too-late"),
    ];
    // The fault follows a skipped delta directly, because later deltas overwrite what it lacked.
    let loss = LOSS.replace("100ms", "120ms");
    for window in [HOPPING, "kind = 'session-window', gap = '20ms'"] {
        for (strategy, bug) in bugs {
            let text = format!("protection.dedup = 'receiver'\n{}{loss}", pipeline(window));
            for Record { status, counts, reasons, .. } in records(&under(strategy, &text)) {
                assert_eq!(status, Status::Held, "{window}, {strategy}: {reasons:?}");
                assert_eq!([counts.lost, counts.duplicates, counts.wrong], [0; 3]);
            }
            let planted = records(&under(strategy, &format!("plant = '{bug}'\n{text}")));
            let is_found = planted.iter().any(|record| record.status == Status::Broken);
            assert!(is_found, "{window}, {bug}");
        }
    }
}

#[test]
fn upstream_backup_does_not_promise_that_shuffled_partial_windows_are_dropped() {
    let shuffled = pipeline(HOPPING).replace("'sink', from = 'x'", "'sink', from = 'y'")
        + "y = { kind = 'map', from = 'x', partition = 'key' }\n";
    let text =
        format!("pipeline.parallelism.y = 8\nprotection.dedup = 'receiver'\n{shuffled}{LOSS}");
    let records = records(&under("upstream-backup", &text));
    assert!(records.iter().any(|record| record.counts.wrong > 0));
    for record in records {
        assert_eq!((record.status, record.counts.lost), (Status::Held, 0), "{:?}", record.reasons);
    }
}

#[test]
fn a_sample_has_the_results_of_the_whole_job() {
    // Each of 10,000 keys has 2 tuples a second for 20 s. A tuple is followed by a pause of more
    // than 0.5 s with the probability 1/e, and each key's last tuple ends a session too. A window
    // of 4 s has nearly every key, but 1/e^2 of them are missing where it covers only 1 s of input.
    let sessions = 400_000.0 * (-1.0f64).exp() + 10_000.0 * (1.0 - (-1.0f64).exp());
    let windows = 10_000.0 * (23.0 - 2.0 * (-2.0f64).exp() - 2.0 * (-4.0f64).exp());
    let kinds = [
        ("kind = 'session-window', gap = '500ms'", sessions),
        ("kind = 'hopping-window', size = '4s', hop = '1s'", windows),
    ];
    for (window, expected) in kinds {
        let text = format!(
            "strategies = ['amnesia']\nsource.watermark_every = '200ms'\n\
             input = {{ generated = {{ tuples = 400000, keys = 10000 }}, rate_per_s = 20000, \
             scale = 100 }}\npipeline.parallelism = {{ in = 2, x = 2 }}\n{}",
            pipeline(window)
        );
        let scenario = parse(&text, PATH);
        let record = judge(&scenario, &scenario.cases[0], 0);
        assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
        let found = record.counts.expected as f64;
        assert!((found / expected - 1.0).abs() < 0.04, "{window}: {found}, not {expected}");
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn no_strategy_is_broken_behind_a_window_and_the_worlds_agree() {
        let scenario = "tests/strategies/dataflow/windows/drawn.toml";
        let scratch = Scratch::new("drawn-windows");
        let out = scratch.at("out");
        aftermath(&["run", scenario, "--world", "both", "--out", &out]).exits(0);
    }
}
