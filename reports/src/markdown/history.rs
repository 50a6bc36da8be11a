//! The Markdown of a scenario whose runs are judged by their histories.

use super::text::{ROWS_MAX, escaped, fenced, item, line, other_rows};
use aftermath_record::explain::explain;
use aftermath_record::history_summary as summary;
use aftermath_record::record::Status;
use aftermath_record::summary::{BROKEN_MAX, Report, Row};
use aftermath_record::words::{self, seed_name};

/// The table of the cases, and the notes below it.
pub(super) fn table(report: &Report, rows: &[Row]) -> String {
    let columns = summary::columns(rows);
    let titles = ["case", "verdict", "finding"].into_iter();
    let titles = titles.chain(columns.iter().map(|(_, title)| *title)).chain(["runs"]);
    let mut text = line(titles.map(str::to_owned));
    text += &format!("|---|---|---|{}--:|\n", "--:|".repeat(columns.len()));
    let mut notes = String::new();
    for row in rows.iter().take(ROWS_MAX) {
        let name = summary::name(row, rows);
        let mark = match report.verdict_of(row) {
            Status::Broken => "❌ ",
            Status::Inconclusive => "❓ ",
            Status::Held | Status::NotCovered => "",
        };
        notes.extend(summary::notes(row).iter().map(|note| item(&format!("{name}: {note}"))));
        let words = [name, format!("{mark}{}", summary::verdict(row)), summary::outcome(row)];
        let numbers = columns.iter().map(|(quantity, _)| {
            let range = summary::spread(row, *quantity).map(|range| format!(" ({range})"));
            summary::cell(row, *quantity) + &range.unwrap_or_default()
        });
        let cells = words.into_iter().chain(numbers).chain([row.runs.to_string()]);
        text += &line(cells.map(|cell| escaped(&cell)));
    }
    text += &format!("\n{}{notes}", other_rows(rows.len()));
    text.truncate(text.trim_end().len());
    text + "\n\n"
}

/// The worst run of each broken case, with its witness. Cases that are broken as expected come last.
pub(super) fn broken(rows: &[Row]) -> Vec<String> {
    let mut worst: Vec<_> =
        rows.iter().filter_map(|row| Some((row, row.history.as_ref()?.worst()?))).collect();
    worst.sort_by_key(|(row, _)| summary::is_broken_as_expected(row));
    let mut parts = Vec::new();
    for (row, record) in worst.iter().take(BROKEN_MAX) {
        let told = explain(record);
        let seed = seed_name((record.run.seed, record.run.stratum));
        let name = escaped(&format!("{}, {seed}", summary::name(row, rows)));
        let expected = if summary::is_broken_as_expected(row) { ", as expected" } else { "" };
        let mut text = format!("**Broken{expected}: {name}**\n\n");
        text.extend(told.reasons.iter().chain(&told.faults).map(|sentence| item(sentence)));
        let folder = record.history.as_ref().and_then(|history| history.folder.as_ref());
        text.extend(folder.map(|folder| item(&format!("history and logs: {folder}"))));
        if !told.evidence.is_empty() {
            text += &format!("\n{}", fenced("text", &told.evidence));
        }
        parts.push(text + &format!("\n{}\n", fenced("sh", &[told.replay])));
    }
    if worst.len() > BROKEN_MAX {
        let more = words::plural((worst.len() - BROKEN_MAX) as u64, "more broken case");
        parts.push(format!("and {more}, see records.jsonl\n\n"));
    }
    parts
}
