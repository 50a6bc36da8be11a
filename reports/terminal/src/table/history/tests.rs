//! The terminal output for runs that are judged by their history.

use crate::explain::in_full;
use crate::sample;
use crate::screen::Screen;
use crate::table::{render, render_in};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::{Check, Record, Status, Time};
use aftermath_record::format::timeline::Timeline;
use aftermath_record::summary::Report;
use std::path::Path;

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in\n{text}");
    }
}

/// The table of runs of the case "serializable reads", with this verdict on the case.
fn serializable(mut records: Vec<Record>, verdict: Status) -> String {
    let mut case = sample::clusters().1.remove(1);
    case.status = verdict;
    let histories = records.iter_mut().flat_map(|record| &mut record.history);
    histories.for_each(|history| history.expected_status = Some("broken".to_owned()));
    render(&Report::of(&records, &[case]), false)
}

#[test]
fn the_cases_of_a_cluster_are_the_rows_of_one_table() {
    let (records, cases) = sample::clusters();
    let text = render_in(&Report::of(&records, &cases), Path::new("out"), Screen::PIPE);
    let text = Screen::PIPE.fit(&text);
    println!("{text}");
    assert_eq!(text, include_str!("../../../tests/clusters.txt"));
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn histories_are_never_described_as_streams() {
    let (records, cases) = sample::clusters();
    let report = Report::of(&records, &cases);
    let mut text = render(&report, false);
    text.extend(records.iter().map(|record| in_full(record, &Timeline::default())));
    text.extend(report.rows.iter().map(|row| row.observed_words()));
    for word in ["once", "output", "input", "reference"] {
        assert!(!text.contains(word), "{word} in\n{text}");
    }
    assert_eq!(report.wanted(), []);
}

#[test]
fn clusters_and_strategies_share_a_report() {
    let (mut records, cases) = sample::clusters();
    records.extend(sample::three_strategies());
    let text = render(&Report::of(&records, &cases), false);
    assert_has(
        &text,
        &["= no stale reads", "passive-standby: at least once.", "bytes per", "overhead"],
    );
}

#[test]
fn a_case_that_holds_although_it_should_break_says_so() {
    let records = vec![
        sample::stale_reads("store", "serializable reads", 0),
        sample::cluster("store", "serializable reads", 1),
    ];
    let text = serializable(records, Status::Broken);
    assert_has(&text, &["28 stale reads, in 1 of 2 runs", "Expected broken, but held in 1 of 2"]);
    assert!(!text.to_lowercase().contains("as expected"), "{text}");
}

#[test]
fn a_case_that_breaks_in_another_way_than_expected_shows_that_run() {
    let mut other = sample::stale_reads("store", "serializable reads", 0);
    let what = "lost".to_owned();
    let expected = "0".to_owned();
    let measured = "3".to_owned();
    other.checks.push(Check { what, expected, measured, held: false });
    let records = vec![other, sample::stale_reads("store", "serializable reads", 1)];
    let text = serializable(records, Status::Broken);
    assert_has(&text, &["An expectation failed in 1 of 2 runs", "UNMET EXPECTATION", "(seed 0)"]);
}

#[test]
fn a_downtime_that_outlasts_the_load_is_a_lower_bound() {
    let mut records = [0, 1].map(|seed| sample::cluster("s", "c", seed));
    records[1]
        .history
        .iter_mut()
        .for_each(|history| history.downtime = Time::MoreThanNs(7_900_000_000));
    let text = render(&Report::of(&records, &[]), false);
    assert_has(&text, &["> 4.5 s", "the load ended during the downtime in 1 of 2 runs"]);
}

#[test]
fn one_run_is_explained_with_its_timeline_and_witness() {
    let text = in_full(&sample::lost_writes("store", "async", 0), &Timeline::default());
    println!("{text}");
    let parts = [
        "62 acknowledged writes lost and two leaders for 5 s (allowed); 228 writes acknowledged",
        "downtime 1.1 s, downtime after healing 50 ms, recovery time 5.05 s",
        "3.100 s  n2 leads, until 10.400 s",
        "8.100 s  n1 was fenced",
        "c1, 2.050 s to 2.054 s: add(61) → ok",
    ];
    assert_has(&text, &parts);
}

#[test]
fn a_quantity_that_a_run_lacks_is_not_zero() {
    let stream = sample::record("s", "c", "a", 0);
    let failed = sample::never_ready("s", "c", 0);
    let held = sample::cluster("s", "c", 0);
    for quantity in Quantity::ALL {
        if quantity.is_history_only() {
            assert_eq!(quantity.read(&stream), None, "{quantity:?}");
        }
        if !quantity.name().starts_with("faults.") && *quantity != Quantity::Length {
            assert_eq!(quantity.read(&failed), None, "{quantity:?}");
        }
    }
    for quantity in [Quantity::Wrong, Quantity::Nonlinearizable, Quantity::LagMax, Quantity::R2] {
        assert_eq!(quantity.read(&held), None, "{quantity:?}");
    }
    assert_eq!(Quantity::Lost.read(&held).and_then(|lost| lost.exact()), Some(0));
}

#[test]
fn a_long_name_does_not_tear_the_outcome_apart_and_a_busy_machine_is_noted_once() {
    let names = ["short", "synchronous replication, disk of the leader lost"];
    let mut records: Vec<Record> =
        names.iter().flat_map(|name| [0, 1].map(|seed| sample::cluster("s", name, seed))).collect();
    records
        .iter_mut()
        .flat_map(|computer| &mut computer.computer)
        .for_each(|computer| computer.late_ns = u64::MAX);
    let text = render(&Report::of(&records, &[]), false);
    let rows = text.lines().skip_while(|line| !line.contains("synchronous"));
    let outcome: Vec<&str> = rows.skip_while(|line| !line.contains("= no ")).take(2).collect();
    assert!(outcome.len() == 2 && outcome[1].contains("= no "), "{text}");
    assert_eq!(text.matches("too busy").count(), 1, "{text}");
    assert_has(&text, &["in 4 of 4 runs"]);
}
