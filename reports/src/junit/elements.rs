//! The parts of a JUnit file that every kind of test uses. Whatever a user has named stays text.

use aftermath_record::explain::explain;
use aftermath_record::record::Record;
use quick_junit::TestCaseStatus;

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
    text.extend(run.logs.map(|folder| format!("  history and logs: {folder}\n")));
    text + &format!("  replay: {}\n", run.replay)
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
