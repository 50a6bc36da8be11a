//! A failure for the terminal, with its evidence and the command that repeats it.

use super::text::{RED, YELLOW, lines, paragraph};
use crate::explain::{explain, schedule};
use crate::failure::Failure;
use crate::grid::{DIM, clean, paint};
use crate::systems::scenario_title;
use aftermath_record::format::history::{History, SCENARIO};
use aftermath_record::words::application::row_files;
use aftermath_record::words::history::{witness_lines, witness_meaning};
use aftermath_record::words::{distinct, plural, shown_case};
use std::path::Path;

/// The reasons, and the witnesses, that are printed of a run without a history.
const EVIDENCE_MAX: usize = 3;
/// The operations of a witness that are printed; the last ones matter most.
const OPERATIONS_MAX: usize = 12;

/// `folder` is that of the report.
pub(super) fn write(failure: &Failure<'_>, folder: &Path, colour: bool) -> String {
    let Failure { row, record, title, is_expected, share } = failure;
    let (expected, style) = if *is_expected { (", AS EXPECTED", YELLOW) } else { ("", RED) };
    let title = paint(&format!("✕ {}{expected}", title.to_uppercase()), style, colour);
    let mut name =
        format!("{}, {}", scenario_title(std::slice::from_ref(row)), shown_case(&row.case));
    if row.history.is_none() || !row.is_real() {
        name += &format!(", {}", row.label());
    }
    let run = explain(record);
    let fact = |label: &str, text: &str| lines(&format!("{label:10}{text}"), 4, "", colour);
    let mut text = format!("{title}  {}: {share}\n", clean(&name));
    text += &paragraph(&format!("claimed   {}", run.claimed), 4, "", colour);
    text += &fact("observed", &format!("{} (seed {})", run.happened, record.run.seed));
    // One line however long: it is there to be pasted.
    let replay = format!("    {}\n", clean(&run.replay));
    if let Some(history) = &record.history {
        text.extend(run.finding.iter().map(|finding| fact("finding", finding)));
        text.extend(run.sequence.iter().map(|line| paragraph(line, 14, "", colour)));
        text.extend(run.faults.iter().map(|fault| fact("fault", fault)));
        text.extend(run.reasons.iter().map(|reason| fact("reason", reason)));
        text += &witnesses(history, colour);
        text.extend(run.repeated.map(|repeated| fact("rerun", repeated)));
        if let Some(logs) = &run.logs {
            text += &format!("    logs      {}\n", path(folder, logs));
            let outputs = history.violations().filter_map(|anomaly| anomaly.output.clone());
            for [own, reference] in distinct(outputs).iter().map(|output| row_files(output)) {
                text += &fact("rows", &format!("compare {own} with {reference} there"));
            }
            if record.schedule.is_some() {
                text += &format!("    scenario  {}\n", path(folder, &format!("{logs}/{SCENARIO}")));
            }
        }
        text + &replay + "\n"
    } else {
        text += &first(&run.reasons, "reason", "reasons", colour);
        text += &first(&run.evidence, "witness", "witnesses", colour);
        text + &replay + &schedule(record, 4) + "\n"
    }
}

/// The path of a run's logs, as a user can open it.
pub(super) fn path(report_folder: &Path, logs: &str) -> String {
    clean(&report_folder.join(logs).display().to_string())
}

fn first(sentences: &[String], one: &str, several: &str, colour: bool) -> String {
    let shown = sentences.iter().take(EVIDENCE_MAX);
    let text: String = shown.map(|sentence| paragraph(sentence, 4, "", colour)).collect();
    match sentences.len().saturating_sub(EVIDENCE_MAX) {
        0 => text,
        1 => format!("{text}    … and 1 more {one}\n"),
        more => format!("{text}    … and {more} more {several}\n"),
    }
}

fn witnesses(history: &History, colour: bool) -> String {
    let mut text = String::new();
    for anomaly in history.violations().filter(|anomaly| !anomaly.witness.is_empty()) {
        text += &lines(&format!("witness   {}", witness_meaning(history, anomaly)), 4, "", colour);
        let most = if anomaly.cycle.is_empty() { OPERATIONS_MAX } else { usize::MAX };
        let skipped = anomaly.witness.len().saturating_sub(most);
        if skipped > 0 {
            let earlier = plural(skipped as u64, "earlier operation");
            text += &lines(&format!("… {earlier}"), 14, DIM, colour);
        }
        for line in &witness_lines(anomaly)[skipped..] {
            text += &lines(line, 14, "", colour);
        }
    }
    text
}
