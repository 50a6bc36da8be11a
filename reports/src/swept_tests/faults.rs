//! The words for each fault of a sweep, in a finding and in its diagram.

use super::records::{add_run, held_sweep, history, violate};
use super::{assert_says, report};
use crate::figures;
use aftermath_record::history::kind;
use aftermath_record::record::Record;
use aftermath_record::words::step_run::finding;
use aftermath_terminal::sequence;

/// A run that loses a value after this fault at INSERT payments.
fn run(fault: &str, manner: Option<&str>) -> Record {
    let mut record = add_run(&mut held_sweep("c"), fault, 2).clone();
    history(&mut record).steps.faults[0].manner = manner.map(str::to_owned);
    violate(&mut record, kind::LOST, 1, &["7"]);
    record
}

#[test]
fn each_fault_has_its_sentence_and_its_lines_in_the_diagram() {
    let cases = [
        (
            run("lost-request", None),
            "lost the request INSERT payments",
            "0 ms worker1 ✕ db1: INSERT payments 0 ms ✕ worker1 lost the request +10 ms \
             worker1 exited",
        ),
        (
            run("error-reply", Some("before its effect")),
            "got an error reply to INSERT payments, before its effect",
            "0 ms ✕ worker1 got an error reply, before its effect +10 ms worker1 exited",
        ),
        (
            run("overlap", Some("while its copy came in")),
            "held up at INSERT payments while its copy came in",
            "reply to XACK orders 0 ms ✕ worker1 was held up while its copy came in +500 ms \
             worker1 → db1: INSERT payments, held until now",
        ),
        (
            run("process-stop", None),
            "got SIGTERM after INSERT payments, before XREADGROUP orders",
            "0 ms ✕ worker1 got SIGTERM +500 ms worker1 was restarted",
        ),
    ];
    for (record, place, lines) in cases {
        assert_eq!(finding(&record).unwrap(), format!("{place}: value 7 lost"));
        assert_says(&sequence::as_text(&record).join("\n"), lines);
        let figures = figures::figures(&report(&[record]));
        assert_eq!(figures[0].flaws(), [""; 0]);
    }
}

#[test]
fn an_overlap_at_a_call_that_is_no_request_comes_after_it() {
    let mut record = run("overlap", None);
    let fault = &mut history(&mut record).steps.faults[0];
    fault.step = "write wal".into();
    fault.after = "writing wal".into();
    assert_eq!(finding(&record).unwrap(), "held up after writing wal: value 7 lost");
}

#[test]
fn a_call_that_did_damage_is_shown_and_marked_however_far_it_is_from_the_fault() {
    let mut record = run("process-crash", None);
    let points = &mut history(&mut record).steps.points;
    points[1].peer = Some("c1".into());
    points[1].text = "POST /orders".into();
    let call = points.iter_mut().rfind(|point| point.text == "INSERT payments").unwrap();
    call.about = Some("n = 7".into());
    call.damage = Some("duplicated a row of <b>".into());
    let text = sequence::as_text(&record).join("\n");
    assert_says(&text, "worker1 ← c1: POST /orders …");
    assert_says(
        &text,
        "… +580 ms worker1 → db1: INSERT payments (n = 7) ^ duplicated a row of <b>",
    );
    let figure = figures::figures(&report(&[record])).remove(0);
    assert_eq!(figure.flaws(), [""; 0]);
    assert_says(&figure.svg().unwrap(), "duplicated a row of &lt;b&gt;");
}
