//! The table of steps of a swept cluster, in every format.

mod cells;
mod faults;
mod findings;
mod records;
mod timed_crashes;

use crate::{figures, html, junit, markdown};
use aftermath_record::evidence::Unproven;
use aftermath_record::history::kind;
use aftermath_record::program_steps::PlannedFault;
use aftermath_record::record::{CaseResult, Record, Status};
use aftermath_record::summary::Report;
use aftermath_record::summary::step_table::SweepOutcome;
use aftermath_record::timeline::Timeline;
use aftermath_record::words::step_run::finding;
use aftermath_terminal::explain::in_full;
use aftermath_terminal::screen::Screen;
use aftermath_terminal::table;
use quick_junit::TestCaseStatus;
use records::{
    add_pair, allow_duplicate, broken_sweep, held_sweep, history, never_come, ordinary, stick,
    violate,
};
use std::io::Cursor;
use std::path::Path;

fn report(records: &[Record]) -> Report {
    Report::of(records, &[])
}

fn terminal(records: &[Record]) -> String {
    Screen::PIPE.fit(&table::render_in(&report(records), Path::new("out"), Screen::PIPE))
}

/// A text without its line breaks and indents.
fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(text: &str, expected: &str) {
    assert!(unwrapped(text).contains(expected), "`{expected}` is missing in\n{text}");
}

/// Each test of the JUnit file, as "name: result".
fn junit_results(records: &[Record]) -> Vec<String> {
    let xml = junit::render(&report(records)).unwrap();
    let read = quick_junit::Report::deserialize(Cursor::new(xml)).expect("it is JUnit");
    let mut results = Vec::new();
    for test in read.test_suites.iter().flat_map(|suite| &suite.test_cases) {
        let result = match test.status {
            TestCaseStatus::Success { .. } => "passed",
            TestCaseStatus::NonSuccess { .. } => "failed",
            TestCaseStatus::Skipped { .. } => "skipped",
        };
        results.push(format!("{}: {result}", test.name.as_str()));
    }
    results
}

fn verdict(records: &[Record]) -> Status {
    let report = report(records);
    report.verdict_of(&report.rows[0])
}

/// A sweep with every kind of cell: it has pairs, and lacks the run with stratum 6.
fn varied_sweep() -> Vec<Record> {
    let mut records = broken_sweep("ack-first");
    add_pair(&mut records, 1, 0);
    add_pair(&mut records, 1, 2);
    violate(&mut records[10], kind::DUPLICATED, 1, &["4"]);
    records.remove(6);
    records
}

#[test]
fn the_terminal_shows_the_findings_the_table_and_what_was_not_tried() {
    let text = terminal(&varied_sweep());
    assert_eq!(text, include_str!("../../tests/swept.txt"), "\n{text}");
}

#[test]
fn markdown_shows_the_same() {
    let text = markdown::render(&report(&varied_sweep()));
    assert_eq!(text, include_str!("../../tests/swept.md"), "\n{text}");
}

#[test]
fn junit_has_a_test_for_each_step_and_fault_and_passes_only_what_held() {
    assert_eq!(
        junit_results(&varied_sweep()),
        [
            "ack-first / worker: XREADGROUP orders to queue1 / process-crash: passed",
            "ack-first / worker: XREADGROUP orders to queue1 / lost-reply: skipped",
            "ack-first / worker: XACK orders to queue1 / process-crash: failed",
            "ack-first / worker: XACK orders to queue1 / lost-reply: skipped",
            "ack-first / worker: INSERT payments to db1 / process-crash: skipped",
            "ack-first / worker: XREADGROUP orders to queue1 / second process-crash: passed",
            "ack-first / worker: INSERT payments to db1 / second process-crash: failed",
            "ack-first / not tried: the 7 steps of db: add --role db: skipped",
            "all runs are done: skipped",
        ]
    );
}

#[test]
fn the_page_links_each_cell_to_its_finding_and_has_no_statistics() {
    let page = html::render(&report(&varied_sweep())).unwrap();
    for nth in 1..=4 {
        assert!(page.contains(&format!("href=\"#finding-1-1-{nth}\"")), "{nth}");
        assert!(page.contains(&format!("id=\"finding-1-1-{nth}\"")), "{nth}");
    }
    assert_says(&page, "crashed after XACK orders, before INSERT payments: value 7 lost");
    assert_says(&page, "the 7 steps of db: add --role db");
    // The fourth finding is a step that never came, which leaves nothing to draw.
    assert_eq!(page.matches("aria-label=\"Sequence diagram\"").count(), 3);
    assert!(!page.contains("Downtime") && !page.contains("confidence"));
}

#[test]
fn each_finding_has_a_figure_without_flaws() {
    let figures = figures::figures(&report(&varied_sweep()));
    let names: Vec<&str> = figures.iter().map(|figure| figure.name.as_str()).collect();
    assert_eq!(names, ["sequence", "sequence-2", "sequence-3"]);
    for figure in &figures {
        assert_eq!(figure.flaws(), [""; 0]);
        assert!(figures::is_file_name(&format!("{}.png", figure.name)));
    }
    let crash = figures[0].svg().unwrap();
    assert!(crash.contains("worker1 crashed") && crash.contains("worker1 was restarted"));
}

#[test]
fn shards_give_the_same_report_in_any_order() {
    let mut records = varied_sweep();
    let whole = report(&records);
    records.reverse();
    records.rotate_left(3);
    let merged = report(&records);
    assert_eq!(table::render(&merged, false), table::render(&whole, false));
    assert_eq!(markdown::render(&merged), markdown::render(&whole));
    assert_eq!(junit::render(&merged).unwrap(), junit::render(&whole).unwrap());
    assert_eq!(html::render(&merged).unwrap(), html::render(&whole).unwrap());
}

#[test]
fn only_a_whole_sweep_that_held_reads_as_a_pass() {
    let mut records = held_sweep("correct");
    assert_says(&terminal(&records), "8 runs at 3 steps of worker: all held.");
    assert_eq!(verdict(&records), Status::Held);
    // The header must not count the run without faults, which the headline leaves out.
    assert!(!html::render(&report(&records)).unwrap().contains("9 runs"));
    allow_duplicate(&mut records[1]);
    assert_says(&terminal(&records), "all held (1 with duplicates that the claim allows).");
    assert_eq!(verdict(&records), Status::Held);
    for missing in 0..records.len() {
        let mut part = records.clone();
        part.remove(missing);
        assert_eq!(verdict(&part), Status::Inconclusive, "without {missing}");
        assert_says(&terminal(&part), "Incomplete.");
        assert_says(&markdown::render(&report(&part)), "of 1 case: 1 incomplete");
    }
    never_come(&mut records[2]);
    assert_says(&terminal(&records), "8 runs at 3 steps of worker: 1 inconclusive and 7 held");
    assert_eq!(verdict(&records), Status::Inconclusive);
}

#[test]
fn a_missing_pair_or_an_untried_cell_leaves_a_sweep_incomplete() {
    let mut records = held_sweep("correct");
    add_pair(&mut records, 1, 0);
    assert_eq!(verdict(&records), Status::Held);
    records.pop();
    assert_eq!(verdict(&records), Status::Inconclusive);
    assert_says(&terminal(&records), "1 planned run with a second fault");

    let mut records = held_sweep("correct");
    records.pop();
    history(&mut records[0]).steps.sweep.as_mut().unwrap().steps[1].faults[1].runs = 0;
    assert_eq!(verdict(&records), Status::Inconclusive);
    assert_says(&terminal(&records), "XACK orders to queue1 10 = held ○ not tried");
}

#[test]
fn a_fault_that_was_not_asked_for_has_no_column_and_is_skipped() {
    let mut records = held_sweep("correct");
    records.truncate(7);
    for step in &mut history(&mut records[0]).steps.sweep.as_mut().unwrap().steps[..2] {
        step.faults[1].runs = 0;
    }
    assert_eq!(verdict(&records), Status::Held);
    assert_says(&terminal(&records), "step of worker occurs process-crash XREADGROUP");
    let results = junit_results(&records);
    assert_eq!(results.iter().filter(|line| line.ends_with("lost-reply: skipped")).count(), 2);
}

#[test]
fn a_sweep_without_steps_has_tested_nothing() {
    let mut records = held_sweep("correct");
    records.truncate(1);
    history(&mut records[0]).steps.sweep.as_mut().unwrap().steps.clear();
    assert_eq!(verdict(&records), Status::Inconclusive);
    assert_says(&terminal(&records), "the sweep has tested nothing");
    let mut results = junit_results(&records);
    assert_eq!(results.pop().unwrap(), "the result passes: failed");
    assert!(results.iter().all(|line| line.ends_with(": skipped")));
    html::render(&report(&records)).unwrap();
}

#[test]
fn second_faults_that_could_not_be_tried_are_inconclusive_in_every_format() {
    let outcome = |records: &[Record]| report(records).rows[0].step_table().unwrap().outcome();
    let held = held_sweep("correct");
    assert_eq!(outcome(&held), SweepOutcome::Held);
    assert_eq!(outcome(&held[..3]), SweepOutcome::HeldSoFar);

    let mut missed = held.clone();
    history(&mut missed[1]).steps.misses_recovery = true;
    let mut without_pairs = held;
    history(&mut without_pairs[0]).steps.sweep.as_mut().unwrap().has_second_faults = true;
    // Another shard may have pairs. Only the merged shards show that none has.
    assert_eq!(outcome(&without_pairs[..3]), SweepOutcome::HeldSoFar);
    for (records, expected, why) in [
        (missed, SweepOutcome::Inconclusive, "in 1 run, no second fault could try the end"),
        (without_pairs, SweepOutcome::Untested, "no run had a second fault"),
    ] {
        assert_eq!((outcome(&records), verdict(&records)), (expected, Status::Inconclusive));
        assert_says(&terminal(&records), &format!("This is inconclusive: {why}"));
        assert!(junit_results(&records).contains(&"correct / second faults: skipped".to_string()));
        assert_eq!(report(&records).rows[0].verdict(), Status::Inconclusive);
    }
}

#[test]
fn the_verdict_of_a_shard_gives_way_to_that_of_the_table() {
    let mut records = held_sweep("correct");
    let of_shard = report(&records).cases;
    assert_eq!(of_shard.len(), 1);
    let statuses = |records: &[Record]| -> Vec<Status> {
        Report::of(records, &of_shard).cases.iter().map(|case: &CaseResult| case.status).collect()
    };
    assert_eq!(statuses(&records), [Status::Held]);
    assert_eq!(statuses(&records[..5]), []);
    stick(&mut records[7], 1);
    assert_eq!(statuses(&records), [Status::Inconclusive]);
}

#[test]
fn the_notes_of_runs_with_faults_are_shown_even_if_they_held() {
    let mut records = held_sweep("correct");
    for record in &mut records {
        history(record).notes.push("in every run".into());
    }
    history(&mut records[2]).notes.push("the cluster does not repeat".into());
    let text = terminal(&records);
    assert_says(&text, "* without faults: in every run * in 1 run: the cluster does not repeat");
    assert_eq!(text.matches("in every run").count(), 1);
}

#[test]
fn five_faults_fit_into_the_terminal() {
    let mut records = broken_sweep("ack-first");
    for step in &mut history(&mut records[0]).steps.sweep.as_mut().unwrap().steps {
        for fault in ["machine-loss", "pause", "power-loss"] {
            step.faults.push(PlannedFault { fault: fault.into(), runs: 1 });
        }
    }
    let text = table::render_in(&report(&records), Path::new(""), Screen::PIPE);
    let (tables, _) = text.split_once("✕ broken").expect("the legend");
    assert_eq!(tables.matches('○').count(), 9, "{text}");
    let tables = text.split("\n\n").filter(|part| part.contains("step of"));
    assert!(tables.flat_map(str::lines).all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn a_first_run_that_did_not_hold_is_explained_as_usual() {
    let mut records = held_sweep("correct");
    records.truncate(1);
    violate(&mut records[0], kind::LOST, 1, &["7"]);
    let text = terminal(&records);
    assert_says(&text, "GUARANTEE BROKEN");
    assert_says(&text, "reason 1 lost: 7");
    assert_says(&text, "the sweep tried no step, because its run without faults did not hold");
}

#[test]
fn each_output_in_doubt_is_explained_once() {
    let mut records = held_sweep("correct");
    for record in &mut records[1..3] {
        record.status = Status::Inconclusive;
        record.reasons =
            ["log", "builds"].map(|name| format!("the output `{name}` has a further row")).into();
    }
    let text = unwrapped(&terminal(&records));
    assert_eq!(text.matches("also inconclusive: the output `builds` has").count(), 1, "{text}");
    assert!(!text.contains("also inconclusive: the output `log`"), "{text}");
    records.truncate(1);
    records[0].status = Status::Inconclusive;
    records[0].reasons = vec!["the index is binary".into(), "the queue is binary".into()];
    assert_says(&terminal(&records), "the queue is binary");
}

#[test]
fn ordinary_runs_of_a_swept_case_keep_a_row_of_their_own() {
    let mut records = held_sweep("correct");
    records.extend((0..3).map(|seed| ordinary("correct", seed)));
    let text = terminal(&records);
    assert_says(&text, "0 of 3 runs broken");
    assert_says(&text, "8 runs at 3 steps of worker: all held.");
    let page = html::render(&report(&records)).unwrap();
    assert!(page.contains("id=\"cases-1\"") && page.contains("id=\"steps-2-1\""));
}

#[test]
fn several_cases_are_counted_and_the_plans_of_several_seeds_add_up() {
    let mut records = [held_sweep("correct"), broken_sweep("ack-first")].concat();
    for mut record in held_sweep("correct").into_iter().take(8) {
        record.run.seed = 1;
        records.push(record);
    }
    let text = markdown::render(&report(&records));
    assert_says(&text, "2 cases swept step by step: 1 broken and 1 incomplete.");
    assert_says(&text, "Incomplete. 16 runs at 3 steps of worker: 1 not run and 15 held.");
}

#[test]
fn a_finding_says_where_the_fault_came_and_what_it_did() {
    let said = |change: &dyn Fn(&mut Record)| {
        let mut record = held_sweep("c").remove(3);
        change(&mut record);
        let sentence = finding(&record).expect("the run did not hold");
        let effects = sentence.strip_prefix("crashed after XACK orders, before INSERT payments: ");
        effects.expect(&sentence).to_owned()
    };
    assert_eq!(said(&|run| violate(run, kind::LOST, 2, &["7", "9"])), "values 7 and 9 lost");
    assert_eq!(
        said(&|run| violate(run, kind::LOST, 17, &["1", "2"])),
        "17 acknowledged writes lost (including values 1 and 2)"
    );
    assert_eq!(said(&|run| violate(run, kind::LOST, 2, &[])), "2 acknowledged writes lost");
    assert_eq!(
        said(&|run| violate(run, kind::DUPLICATED, 3, &["7"])),
        "3 duplicates (including value 7)"
    );
    assert_eq!(said(&|run| violate(run, kind::STALE, 2, &[])), "2 stale reads");
    assert_eq!(said(&|run| stick(run, 1)), "1 write stuck");
    assert_eq!(said(&|run| stick(run, 0)), "1 write stuck");
    let lose_and_stick = |run: &mut Record| {
        violate(run, kind::LOST, 2, &[]);
        stick(run, 1);
    };
    assert_eq!(said(&lose_and_stick), "2 acknowledged writes lost and 1 write stuck");
    let keep_working = |run: &mut Record| {
        stick(run, 1);
        history(run).stuck = None;
    };
    assert_eq!(said(&keep_working), "work still pending");
    let stay_down = |run: &mut Record| {
        run.status = Status::Broken;
        run.unproven = Some(Unproven::NoRecovery);
        run.observed.settles = false;
    };
    assert_eq!(said(&stay_down), "never recovered");
}

#[test]
fn a_crash_does_not_hide_that_a_graceful_stop_does_the_same() {
    let brief = |records: &[Record]| {
        table::render_with(&report(records), Path::new("out"), table::Detail::Brief, Screen::PIPE)
    };
    let mut records = broken_sweep("ack-first");
    assert!(!brief(&records).contains("graceful"));
    let steps = &mut history(&mut records[4]).steps;
    steps.trial[0].fault = "process-stop".into();
    steps.faults[0].fault = "process-stop".into();
    assert_says(&brief(&records), "a graceful stop, as in a deployment, does this too");
}

#[test]
fn the_run_with_the_largest_loss_stands_for_its_cell() {
    let mut records = held_sweep("ack-first");
    violate(&mut records[3], kind::LOST, 1, &["7"]);
    violate(&mut records[4], kind::LOST, 2, &["8", "9"]);
    let text = terminal(&records);
    assert_says(&text, "XACK orders to queue1 10 ✕ 2 lost");
    assert_says(&text, "values 8 and 9 lost lost-7ca9 seen in 2 runs");
    assert_says(&text, "aftermath replay out/points/1-4.toml");
    assert!(!text.contains("value 7"), "{text}");
}

#[test]
fn a_run_of_a_scenario_with_a_fault_at_a_step_has_the_sentence_and_the_diagram() {
    let mut record = broken_sweep("ack-first").remove(3);
    history(&mut record).steps.trial.clear();
    history(&mut record).steps.faults[0].before = None;
    let records = std::slice::from_ref(&record);
    let sentence = "crashed after XACK orders: value 7 lost";
    let calls = "0 ms worker1 → queue1: XACK orders 0 ms ✕ worker1 crashed +500 ms worker1 was \
                 restarted +580 ms worker1 → queue1: XREADGROUP orders";
    let replayed = in_full(&record, &Timeline::default());
    for text in [terminal(records), markdown::render(&report(records)), replayed] {
        assert_says(&text, sentence);
        assert_says(&text, calls);
    }
    assert_says(&junit::render(&report(records)).unwrap(), sentence);
    assert_says(&html::render(&report(records)).unwrap(), "worker1 was restarted");
    assert!(figures::figures(&report(records)).iter().any(|figure| figure.name == "sequence"));
}

#[test]
fn names_from_programs_stay_text_and_fit() {
    let name = format!("GET /<script>|`*\u{1b}[2J]]>&{} to 東京", "x".repeat(200));
    let json = serde_json::to_string(&varied_sweep()).unwrap();
    let quoted = serde_json::to_string(&name).unwrap();
    let json = json.replace("XACK orders", quoted.trim_matches('"'));
    let mut records: Vec<Record> = serde_json::from_str(&json).unwrap();
    for (nth, point) in history(&mut records[3]).steps.points.iter_mut().enumerate() {
        point.peer = Some(format!("a-peer-with-a-rather-long-name-{nth}"));
    }
    let report = report(&records);
    let text = terminal(&records);
    assert!(!text.contains('\u{1b}'), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    assert!(!html::render(&report).unwrap().contains("<script>"));
    assert_says(&markdown::render(&report), "| worker | GET /\\<script\\>\\|\\`\\* \\[2J");
    assert_eq!(junit_results(&records).len(), 9);
    for figure in figures::figures(&report) {
        assert_eq!(figure.flaws(), [""; 0]);
        assert!(!figure.svg().unwrap().contains("<script>"));
    }
}
