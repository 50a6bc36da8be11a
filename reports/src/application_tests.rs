//! Every format speaks of the inputs, outputs and rows of an application.

use crate::sample::{self, application_of, lose_a_row};
use crate::{html, junit, markdown, summary_csv};
use aftermath_record::frontier::{frontiers, points};
use aftermath_record::measure::Axes;
use aftermath_record::program_steps::{PlannedFault, PlannedStep, SweepPlan, TriedStep};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::{Record, Status, Time};
use aftermath_record::summary::Report;
use aftermath_terminal::explain;
use aftermath_terminal::screen::Screen;
use aftermath_terminal::table::render_in;
use std::path::Path;

const SECOND: u64 = 1_000_000_000;

/// Two runs of each of two variants. One run of the first loses a payment.
fn variants() -> Vec<Record> {
    let cases = [("early ack", 0), ("early ack", 1), ("idempotent", 0), ("idempotent", 1)];
    let mut records = cases.map(|(case, seed)| sample::application(case, seed));
    lose_a_row(&mut records[1], 1);
    for record in &mut records {
        application_of(record).outputs[1].left_out = vec!["paid_at".to_owned()];
    }
    application_of(&mut records[2]).outputs[0].from_resends = 1;
    records.into()
}

/// The run without faults, and three crashes at one step that hold.
fn sweep(case: &str) -> Vec<Record> {
    let mut records = Vec::new();
    for stratum in 0..4 {
        let mut record = sample::application(case, stratum.into());
        record.run.seed = 0;
        record.run.stratum = Some(stratum);
        let role = "worker".to_owned();
        let step = "XACK orders".to_owned();
        let fault = "process-crash".to_owned();
        let steps = &mut record.history.as_mut().unwrap().steps;
        if stratum > 0 {
            steps.trial.push(TriedStep { role, step, fault });
        } else {
            let faults = vec![PlannedFault { fault, runs: 3 }];
            let step = PlannedStep { role, name: step, count: 10, faults };
            steps.sweep = Some(SweepPlan { steps: vec![step], ..SweepPlan::default() });
            record.faults.clear();
            for output in &mut application_of(&mut record).outputs {
                output.downtime = Time::None;
                output.recovery_time = Time::None;
            }
        }
        records.push(record);
    }
    records
}

/// A sweep in which each output loses a row in one run, and work is stuck in the third.
fn broken_sweep() -> Vec<Record> {
    let mut records = sweep("early ack");
    lose_a_row(&mut records[1], 0);
    lose_a_row(&mut records[2], 1);
    records[3].status = Status::Inconclusive;
    records[3].history.as_mut().unwrap().stuck = Some(1);
    let application = application_of(&mut records[3]);
    application.held = vec!["1 pending entry of orders".to_owned()];
    application.outputs[1].observed = None;
    application.outputs[1].downtime = Time::MoreThanNs(900 * SECOND);
    records
}

fn terminal(records: &[Record]) -> String {
    Screen::PIPE.fit(&render_in(&Report::of(records, &[]), Path::new(""), Screen::PIPE))
}

fn assert_has(text: &str, parts: &[&str]) {
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(words.contains(part), "no {part:?} in\n{text}");
    }
}

#[test]
fn variants_stand_side_by_side_for_each_output() {
    let text = terminal(&variants());
    println!("{text}");
    assert_has(
        &text,
        &[
            "1 row of payments lost, in 1 of 2 runs",
            "4.2 2 910",
            "payments early ack ✕ at most once claimed: exactly once",
            "payments early ack 0.5 0 0 0 1.1 s 1.2 s 0–1 1–1.2 s 1.1–1.3 s",
            "runs that held waited 130 s",
        ],
    );
    assert_eq!(text.matches("paid_at").count(), 1, "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn a_sweep_names_outputs_and_ends_with_their_worst_runs() {
    let mut records = broken_sweep();
    let text = terminal(&records);
    println!("{text}");
    assert_has(
        &text,
        &[
            "1 lost in mails (1 of 3 runs)",
            "1 lost in payments (1 of 3 runs)",
            "1 row of payments lost (n = 7)",
            "work stuck (1 pending entry of orders)",
            "> 900 s",
            "at most once; unknown",
            "4.2 2 910",
        ],
    );
    records.reverse();
    assert_eq!(terminal(&records), text);
}

#[test]
fn no_format_speaks_of_writes_or_workloads() {
    for records in [variants(), broken_sweep()] {
        let report = Report::of(&records, &[]);
        let page = html::render(&report).unwrap();
        let body = page.split_once("<body>").unwrap().1.split_once("<script").unwrap().0;
        for text in [
            terminal(&records),
            markdown::render(&report),
            junit::render(&report).unwrap(),
            body.to_owned(),
            explain::in_full(&records[1], &sample::timeline()),
        ] {
            assert_has(&text, &["payments", "at most once", "calls", "910"]);
            for word in ["write", "workload", "client", "throughput", "operation"] {
                assert!(!text.to_lowercase().contains(word), "{word} in\n{text}");
            }
        }
    }
}

#[test]
fn the_spreadsheet_has_each_output_and_no_zero_for_what_was_not_measured() {
    let mut records = variants();
    for record in &mut records[2..] {
        application_of(record).outputs[0].counts = None;
        application_of(record).cost = None;
    }
    let text = summary_csv::render(&Report::of(&records, &[]).rows);
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let header = reader.headers().unwrap().clone();
    let lines: Vec<csv::StringRecord> = reader.records().map(Result::unwrap).collect();
    for (column, values) in [
        ("outputs.payments.lost_total", ["1", "0"]),
        ("outputs.payments.observed", ["at most once", "exactly once"]),
        ("outputs.payments.output_stopped_max_ms", ["1200", "1200"]),
        ("outputs.mails.lost_total", ["0", ""]),
        ("lost_total", ["1", ""]),
        ("calls_per_input_mean", ["4.2", ""]),
    ] {
        let at = header.iter().position(|name| name == column).expect(column);
        assert_eq!([&lines[0][at], &lines[1][at]], values, "{column}");
    }
    assert!(!text.contains("throughput"));
}

#[test]
fn quantities_are_the_sums_and_the_longest_times_of_the_outputs() {
    let mut record = sample::application("c", 0);
    lose_a_row(&mut record, 0);
    lose_a_row(&mut record, 1);
    application_of(&mut record).outputs[0].recovery_time = Time::Ns(5 * SECOND);
    for (quantity, value) in [
        (Quantity::Lost, 2),
        (Quantity::Wrong, 0),
        (Quantity::Stopped, SECOND),
        (Quantity::NormalAgain, 5 * SECOND),
        (Quantity::Acknowledged, 10),
        (Quantity::CallsPerInput, 4_200),
        (Quantity::BytesPerInput, 910),
    ] {
        assert_eq!(quantity.read(&record), Some(Number::Exactly(value)), "{quantity:?}");
    }
    for quantity in Quantity::ALL.iter().filter(|quantity| !quantity.fits_applications()) {
        assert_eq!(quantity.read(&record), None, "{quantity:?}");
    }
    // An output that was not measured may have been the worst.
    let mails = &mut application_of(&mut record).outputs[0];
    mails.counts = None;
    mails.observed = None;
    mails.downtime = Time::None;
    assert_eq!(Quantity::Lost.read(&record), Some(Number::MoreThan(0)));
    assert_eq!(Quantity::Wrong.read(&record), None);
    assert_eq!(Quantity::Stopped.read(&record), Some(Number::MoreThan(SECOND - 1)));
}

#[test]
fn each_output_is_measured_or_not_by_itself() {
    let mut record = sample::application("c", 0);
    record.history.as_mut().unwrap().counted.clear();
    application_of(&mut record).outputs[0].observed = None;
    let outputs = &record.application().unwrap().outputs;
    let lost: Vec<_> =
        outputs.iter().map(|output| Quantity::Lost.of_output(&record, output)).collect();
    assert_eq!(lost, [None, Some(Number::Exactly(0))]);

    // No mail was due after the fault, so the payments alone decide the downtime.
    let mut record = sample::application("c", 0);
    application_of(&mut record).outputs[0].downtime = Time::None;
    assert_eq!(Quantity::Stopped.read(&record), Some(Number::Exactly(SECOND)));
}

#[test]
fn an_incomplete_sweep_shows_no_guarantee_as_kept() {
    let records = sweep("idempotent");
    assert_has(&terminal(&records), &["payments = exactly once"]);
    assert_has(&terminal(&records[..3]), &["payments ? exactly once so far"]);
}

#[test]
fn the_frontier_of_a_sweep_has_the_cheapest_variant_that_held() {
    let mut records = broken_sweep();
    for (case, calls) in [("outbox", 80), ("idempotent", 50)] {
        for mut record in sweep(case) {
            application_of(&mut record).cost.as_mut().unwrap().calls = calls;
            records.push(record);
        }
    }
    let rows = Report::of(&records, &[]).rows;
    let points = points(&rows, Axes::default().quantities(&rows));
    assert_eq!(points.len(), 3);
    let [frontier] = &frontiers(&points)[..] else { panic!("one frontier") };
    assert_eq!(frontier.guarantee.words(), "exactly once");
    let cases: Vec<&str> = frontier.points.iter().map(|at| &*points[*at].row.case).collect();
    assert_eq!(cases, ["idempotent"]);
}
