//! The parts of a JUnit file that every kind of test uses. Whatever a user has named stays text.

use aftermath_record::record::Record;
use aftermath_record::summary::Row;
use aftermath_terminal::explain::explain;
use aftermath_terminal::history_summary::folder_title;
use aftermath_terminal::outputs;
use quick_junit::{Property, TestCaseStatus};

/// The broken runs of a test that are shown, and the pieces of evidence of each.
pub(super) const TOLD: usize = 3;

/// A status with a message, a type and a text; empty ones are left out.
pub(super) fn said(
    mut status: TestCaseStatus,
    message: &str,
    kind: &str,
    text: &str,
) -> TestCaseStatus {
    status.set_message(plain(message));
    if !kind.is_empty() {
        status.set_type(kind);
    }
    if !text.is_empty() {
        status.set_description(plain(text));
    }
    status
}

/// A run with its evidence and its replay command.
pub(super) fn run(record: &Record) -> String {
    let run = explain(record);
    let (title, lines): (_, Vec<&str>) = if record.history.is_some() {
        let sentences = run.finding.iter().chain(&run.sequence).chain(&run.reasons);
        let sentences = sentences.chain(&run.evidence).chain(&run.faults);
        let lines = sentences.flat_map(|sentence| sentence.lines());
        (format!("{}: {}", run.name, run.happened), lines.collect())
    } else {
        let sentences = run.reasons.iter().chain(run.evidence.iter().take(TOLD));
        (run.name, sentences.map(String::as_str).collect())
    };
    let mut text = format!("\n{title}\n");
    text.extend(lines.iter().map(|line| format!("  {line}\n")));
    text.extend(run.repeated.map(|repeated| format!("  {repeated}\n")));
    let contents = folder_title(record.application().is_some());
    text.extend(run.logs.map(|folder| format!("  {contents}: {folder}\n")));
    text + &format!("  replay: {}\n", run.replay)
}

/// The table of an application's outputs as properties, such as "payments: lost". Their names start
/// with `prefix`. A cell without a value has none.
pub(super) fn output_properties(row: &Row, prefix: &str) -> Vec<Property> {
    let rows = std::slice::from_ref(row);
    let over_runs = if row.is_swept() { "worst run" } else { "mean" };
    let mut list = Vec::new();
    for line in outputs::lines(rows) {
        let mut values =
            vec![("claimed".to_owned(), line.claimed()), ("observed".to_owned(), line.observed())];
        for (title, value) in line.values() {
            values.push((format!("{title} ({over_runs})"), value));
        }
        for (title, value) in values {
            let name = format!("{prefix}{}: {title}", line.output);
            list.push(Property::new(plain(&name), plain(&value)));
        }
    }
    for note in outputs::notes(rows) {
        list.push(Property::new(plain(&format!("{prefix}note")), plain(&note)));
    }
    list
}

/// The characters that XML 1.0 allows: control characters become spaces, lines stay.
pub(super) fn plain(text: &str) -> String {
    let allowed = |c: char| match c {
        '\n' => c,
        '\u{fffe}' | '\u{ffff}' => ' ',
        c if c.is_control() => ' ',
        c => c,
    };
    text.replace('\u{a0}', " ").chars().map(allowed).collect()
}
