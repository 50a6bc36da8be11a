//! The terminal's table and explanations for rows whose runs are judged by their histories.

use super::{RED, YELLOW, paragraph, style};
use crate::cells::failure_title;
use crate::explain::explain;
use crate::grid::{BOLD, Cell, Column, DIM, clean, layout, paint, wrap};
use crate::history_summary::{self as summary, is_broken_as_expected};
use crate::record::{Record, Status};
use crate::row::Row;
use crate::systems::scenario_title;
use crate::words::{self, plural};
use std::path::Path;

/// The operations of a witness that are printed; the last ones matter most.
const WITNESS_MAX: usize = 12;
/// The lines of one reason that are printed. A reason may end with the tail of a log.
const REASON_LINES_MAX: usize = 25;
/// The widths to try for the names of rows, the preferred one first.
const NAME_WIDTHS: [usize; 5] = [usize::MAX, 30, 22, 17, 13];

/// The headline, the table and the notes of one scenario. Each case is a row.
pub fn scenario(rows: &[Row], folder: &Path, colour: bool) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let runs = plural(rows.iter().map(|row| row.runs).sum(), "run");
    let has_means = rows.iter().any(|row| row.runs > 1) && !summary::columns(rows).is_empty();
    let means =
        if has_means { "; numbers are means, with the range of the runs below" } else { "" };
    let mut text =
        format!("{}: {runs}{means}\n", paint(&clean(&scenario_title(rows)), BOLD, colour));
    let (headline, details) = summary::headline(rows);
    text += &paragraph(&clean(&headline), 2, BOLD, colour);
    text.extend(details.map(|details| paragraph(&clean(&details), 2, "", colour)));
    // A name that the layout wraps would tear the lines of its outcome apart.
    let tables = NAME_WIDTHS.iter().map(|width| table(rows, *width, colour));
    text += &format!("\n{}", tables.min_by_key(|own| own.lines().count()).unwrap_or_default());
    for row in rows {
        for note in summary::notes_on_results(row) {
            text += &lines(&format!("* {}: {note}", summary::name(row, rows)), 2, DIM, colour);
        }
        let inconclusive = row.history.as_ref().and_then(|runs| runs.inconclusive());
        let logs = inconclusive.and_then(|record| logs(record, folder));
        text.extend(logs.map(|path| format!("    history and logs: {path}\n")));
    }
    text.extend(summary::busy_note(rows).map(|note| lines(&format!("* {note}"), 2, DIM, colour)));
    text
}

fn table(rows: &[Row], name_width: usize, colour: bool) -> String {
    let quantities = summary::columns(rows);
    let mut columns = vec![("case", Column::Text), ("outcome", Column::Text)];
    columns.extend(quantities.iter().map(|(_, title)| (*title, Column::Number)));
    let mut body = Vec::new();
    for row in rows {
        let findings = summary::findings(row).into_iter();
        let mut outcome: Vec<Cell> =
            findings.map(|own| Cell { text: own.to_string(), style: style(own.class) }).collect();
        let fails = row.history.as_ref().is_some_and(|runs| runs.verdict == Some(Status::Broken));
        let verdict = format!("\u{a0}\u{a0}{}", summary::verdict(row));
        outcome.push(Cell { text: verdict, style: if fails { RED } else { "" } });
        let name = wrap(&summary::name(row, rows), name_width);
        outcome.resize(outcome.len().max(name.len()), Cell::default());
        for (nth, outcome) in outcome.into_iter().enumerate() {
            let name = name.get(nth).cloned().unwrap_or_default();
            let mut cells = vec![Cell::from(name), outcome];
            cells.extend(quantities.iter().map(|(quantity, _)| match nth {
                0 => Cell::from(summary::cell(row, *quantity)),
                1 => Cell { text: summary::spread(row, *quantity).unwrap_or_default(), style: DIM },
                _ => Cell::default(),
            }));
            body.push(cells);
        }
    }
    layout(&columns, &body, 2, colour)
}

/// The worst broken run of a row, with its witnesses and the folder of its logs.
pub fn failure(row: &Row, folder: &Path, colour: bool) -> String {
    let Some(record) = row.history.as_ref().and_then(|runs| runs.worst()) else {
        return String::new();
    };
    let is_unmet = record.checks.iter().any(|check| !check.held);
    let expects_broken = row
        .history
        .as_ref()
        .is_some_and(|runs| runs.expected_status.as_deref() == Some(words::status(Status::Broken)));
    let (title, title_style) = if is_broken_as_expected(row) {
        (format!("{}, as expected", failure_title(record)), YELLOW)
    } else if is_unmet && expects_broken {
        ("Unmet expectation".to_owned(), RED)
    } else {
        (failure_title(record).to_owned(), RED)
    };
    let title = paint(&format!("✕ {}", title.to_uppercase()), title_style, colour);
    let scenario = scenario_title(std::slice::from_ref(row));
    let name = if row.is_real() {
        format!("{scenario}, {}", row.case)
    } else {
        format!("{scenario}, {}, {}", row.case, row.label())
    };
    let share = format!("{} of {}", row.count(Status::Broken), plural(row.runs, "run"));
    let mut text = format!("{title}  {}: {share}\n", clean(&name));
    let explanation = explain(record);
    text += &lines(&format!("claimed   {}", explanation.claimed), 4, "", colour);
    let observed = format!("observed  {} (seed {})", words::happened(record), record.run.seed);
    text += &lines(&observed, 4, "", colour);
    for fault in &explanation.faults {
        text += &lines(&format!("fault     {fault}"), 4, "", colour);
    }
    for reason in &explanation.reasons {
        text += &lines(&format!("reason    {reason}"), 4, "", colour);
    }
    text += &witnesses(record, colour);
    text.extend(logs(record, folder).map(|path| format!("    logs      {path}\n")));
    // One line however long: it is there to be pasted.
    text + &format!("    {}\n\n", clean(&explanation.replay))
}

fn witnesses(record: &Record, colour: bool) -> String {
    let violations = record.history.iter().flat_map(|history| history.violations());
    let mut text = String::new();
    for anomaly in violations.filter(|anomaly| !anomaly.witness.is_empty()) {
        text += &lines(&format!("witness   {}", summary::witness_meaning(anomaly)), 4, "", colour);
        let skipped = anomaly.witness.len().saturating_sub(WITNESS_MAX);
        if skipped > 0 {
            let earlier = plural(skipped as u64, "earlier operation");
            text += &lines(&format!("… {earlier}"), 14, DIM, colour);
        }
        for operation in &anomaly.witness[skipped..] {
            text += &lines(&summary::operation(operation), 14, "", colour);
        }
    }
    text
}

fn logs(record: &Record, report_folder: &Path) -> Option<String> {
    let folder = record.history.as_ref()?.folder.as_ref()?;
    Some(clean(&report_folder.join(folder).display().to_string()))
}

/// A text that may have several lines; the later ones are indented further.
fn lines(text: &str, indent: usize, style: &str, colour: bool) -> String {
    let shown = text.lines().take(REASON_LINES_MAX).enumerate().map(|(nth, line)| {
        paragraph(&clean(line), if nth == 0 { indent } else { indent + 4 }, style, colour)
    });
    shown.collect()
}

#[cfg(test)]
mod tests;
