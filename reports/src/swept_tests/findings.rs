//! Which runs of a sweep are one finding, and which stay apart.

use super::records::{CRASH, LOST_REPLY, add_run, held_sweep, history, stand_for, violate};
use super::{assert_says, report, terminal};
use crate::{html, markdown};
use aftermath_record::evidence::Unproven;
use aftermath_record::history::kind;
use aftermath_record::program_steps::PointAction;
use aftermath_record::record::Record;

const READ: usize = 0;
const ACK: usize = 1;
const INSERT: usize = 2;

/// A sweep with one further run for each fault and request, which has that kind of anomaly.
fn sweep(broken: &[(&str, usize, &str)]) -> Vec<Record> {
    let mut records = held_sweep("c");
    for (fault, request, anomaly) in broken {
        violate(add_run(&mut records, fault, *request), anomaly, 1, &["7"]);
    }
    records
}

/// Each finding, as the first word of each of its steps with the faults there.
fn findings(records: &[Record]) -> Vec<String> {
    let report = report(records);
    let mut all = Vec::new();
    for finding in report.rows[0].step_table().unwrap().findings() {
        let steps = finding.sightings.iter().map(|seen| {
            format!("{} {}", seen.step.split(' ').next().unwrap(), seen.faults.join(" "))
        });
        all.push(steps.collect::<Vec<_>>().join("; "));
    }
    all
}

#[test]
fn one_effect_in_one_window_is_one_finding_with_one_command() {
    let records = sweep(&[
        ("lost-request", INSERT, kind::LOST),
        (CRASH, ACK, kind::LOST),
        (LOST_REPLY, ACK, kind::LOST),
        ("power-loss", ACK, kind::LOST),
    ]);
    for text in [terminal(&records), markdown::render(&report(&records))] {
        assert_says(&text, "crashed after XACK orders, before INSERT payments: value 7 lost");
        assert_says(&text, "in 4 runs, with a fault at:");
        assert_says(&text, "XACK orders to queue1: process-crash, lost-reply, power-loss");
        assert_says(&text, "INSERT payments to db1: lost-request");
        assert_eq!(text.matches("aftermath replay").count(), 1, "{text}");
    }
    let page = html::render(&report(&records)).unwrap();
    assert_eq!(page.matches("aria-label=\"Finding 1\"").count(), 4);
}

#[test]
fn neighbours_are_one_finding_that_is_told_at_its_first_step() {
    // The loop of the worker goes on from INSERT to the next XREADGROUP.
    let records = sweep(&[(CRASH, READ, kind::DUPLICATED), (CRASH, INSERT, kind::DUPLICATED)]);
    assert_eq!(findings(&records), ["XREADGROUP process-crash; INSERT process-crash"]);
    assert_says(&terminal(&records), "#1 crashed after INSERT payments");
}

#[test]
fn other_effects_races_and_wider_windows_stay_apart() {
    let count = |broken: &[(&str, usize, &str)]| findings(&sweep(broken)).len();
    assert_eq!(count(&[(CRASH, ACK, kind::LOST), (CRASH, INSERT, kind::DUPLICATED)]), 2);
    assert_eq!(count(&[(CRASH, ACK, kind::LOST), ("overlap", ACK, kind::LOST)]), 2);
    assert_eq!(count(&[(CRASH, ACK, kind::LOST), (LOST_REPLY, INSERT, kind::LOST)]), 2);
    let missing_sync = sweep(&[
        (CRASH, ACK, kind::LOST),
        ("power-loss", ACK, kind::LOST),
        ("power-loss", INSERT, kind::LOST),
    ]);
    assert_eq!(
        findings(&missing_sync),
        ["XACK process-crash", "XACK power-loss; INSERT power-loss"]
    );
}

/// Two crashes with the same effect, between which the worker makes one more call.
fn sweep_with_call_in_between(name: &str) -> Vec<Record> {
    let mut records = sweep(&[(CRASH, READ, kind::LOST), (CRASH, INSERT, kind::LOST)]);
    let steps = &mut history(&mut records[9]).steps;
    let fault_ns = steps.faults[0].at_ns;
    let before = steps.points.iter_mut().rfind(|point| point.at_ns < fault_ns).unwrap();
    before.action = PointAction::Send;
    before.text = name.into();
    records
}

#[test]
fn a_step_in_between_keeps_findings_apart_unless_one_of_them_stands_for_it() {
    let mut records = sweep_with_call_in_between("XACK orders");
    assert_eq!(findings(&records), ["XREADGROUP process-crash", "INSERT process-crash"]);
    stand_for(&mut records, 9, CRASH, ACK);
    assert_eq!(findings(&records).len(), 1);
}

#[test]
fn runs_at_one_place_are_one_finding_and_so_are_those_of_one_input_around_a_gap() {
    let mut records = sweep_with_call_in_between("XACK orders");
    let mut count_with = |later: &str, is_cut_short: bool| {
        history(&mut records[9]).steps.places = vec!["in POST /a, before any change".into()];
        history(&mut records[10]).steps.places = vec![later.into()];
        let plan = history(&mut records[0]).steps.sweep.as_mut().unwrap();
        let crashes = plan.steps[ACK].faults.iter_mut().find(|it| it.fault == CRASH).unwrap();
        crashes.runs += 9 * u64::from(is_cut_short);
        findings(&records).len()
    };
    assert_eq!(count_with("in POST /a, before any change", false), 1);
    assert_eq!(count_with("in POST /a, after XACK orders", false), 2);
    assert_eq!(count_with("in POST /a, after XACK orders", true), 1);
    assert_eq!(count_with("in POST /b, after XACK orders", true), 2);
}

fn fail(record: &mut Record, error: &str) {
    record.unproven = Some(Unproven::Failed);
    let log = format!("\n    raise Error(text)\n    {error}\n    at fail (errors.js:1)");
    record.reasons.push(format!("node worker1 failed to recover; worker1.log ends with:{log}"));
}

#[test]
fn a_node_that_fails_shows_its_last_error_and_another_error_is_another_finding() {
    let mut records = sweep(&[(CRASH, ACK, kind::LOST), ("power-loss", ACK, kind::LOST)]);
    fail(&mut records[9], "SyntaxError: empty file at 12");
    let mut same = records.clone();
    fail(&mut same[10], "SyntaxError: empty file at 7");
    assert_eq!(findings(&same).len(), 1);
    for text in [terminal(&same), markdown::render(&report(&same))] {
        assert_says(&text, "worker1.log ends with: SyntaxError: empty file at 12 at fail");
    }
    fail(&mut records[10], "KeyError: position");
    assert_eq!(findings(&records).len(), 2);
}

#[test]
fn the_findings_of_all_cases_come_before_any_table_and_broken_cases_first() {
    let records = [held_sweep("a-correct"), sweep(&[(CRASH, ACK, kind::LOST)])].concat();
    let page = html::render(&report(&records)).unwrap();
    for text in [terminal(&records), markdown::render(&report(&records)), page] {
        let order = ["value 7 lost", "aftermath replay", "all held", "XREADGROUP orders to queue1"];
        let places = order.map(|words| text.find(words).expect(words));
        assert!(places.is_sorted(), "{text}");
    }
}

#[test]
fn a_loss_comes_before_a_duplicate_at_an_earlier_step() {
    let records = sweep(&[(CRASH, ACK, kind::DUPLICATED), (CRASH, INSERT, kind::LOST)]);
    assert_eq!(findings(&records), ["INSERT process-crash", "XACK process-crash"]);
}

#[test]
fn a_loss_that_shrinks_from_step_to_step_is_one_finding_with_its_worst_run() {
    let with_losses = |first: &[&str], second: &[&str]| {
        let mut records = held_sweep("c");
        for (request, outputs) in [(ACK, first), (INSERT, second)] {
            let run = add_run(&mut records, CRASH, request);
            history(run).application =
                crate::sample::application("c", 1).history.unwrap().application;
            for output in outputs {
                violate(run, kind::LOST, 1, &["7"]);
                history(run).anomalies.last_mut().unwrap().output = Some((*output).to_owned());
            }
        }
        records
    };
    let records = with_losses(&["labels", "comments"], &["comments"]);
    assert_eq!(findings(&records), ["XACK process-crash; INSERT process-crash"]);
    assert_says(&terminal(&records), "#1 crashed after XACK orders");
    assert_eq!(findings(&with_losses(&["labels"], &["comments"])).len(), 2);
}

#[test]
fn the_brief_result_has_the_findings_and_the_gaps_but_no_table() {
    use aftermath_terminal::screen::Screen;
    use aftermath_terminal::table::{Detail, render_with};
    let mut records = sweep(&[(CRASH, ACK, kind::LOST)]);
    records.remove(8);
    let text = Screen::PIPE.fit(&render_with(
        &report(&records),
        "out".as_ref(),
        Detail::Brief,
        Screen::PIPE,
    ));
    for words in
        ["Incomplete", "value 7 lost", "aftermath replay", "1 of 2 with lost-reply", "--role db"]
    {
        assert_says(&text, words);
    }
    assert!(!text.contains("occurs") && text.lines().count() < 16, "{text}");
}
