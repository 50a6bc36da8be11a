//! The table of a scenario as Markdown, with the notes below it.

use super::outputs;
use super::text::{ROWS_MAX, escaped, fenced, item, other_rows, write};
use aftermath_record::record::Status;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::shown_case;
use aftermath_terminal::columns;
use aftermath_terminal::fields::{Field, Table, means, means_and_ranges};
use aftermath_terminal::guarantees::GuaranteeCosts;
use aftermath_terminal::remarks;
use aftermath_terminal::review::{MONTH_TITLE, Review, ReviewTables, TITLE};
use aftermath_terminal::worst::{self, WorstRun};
use aftermath_terminal::{cells, history_summary};

/// All rows are of one kind.
pub(super) fn render(report: &Report, rows: &[Row]) -> String {
    let columns = columns::of(rows);
    let mut table = Table::new();
    let mut notes: String = remarks::all(rows).iter().map(|remark| item(remark)).collect();
    for row in rows.iter().take(ROWS_MAX) {
        let name = if row.history.is_some() {
            let name = history_summary::name(row, rows);
            let words = vec![
                Field::text("case", name.clone()),
                Field::text("verdict", verdict(report, row)),
                Field::text("finding", history_summary::outcome(row)),
            ];
            let runs = vec![Field::number("runs", row.runs.to_string())];
            table.push([words, means_and_ranges(row, &columns), runs].concat());
            name
        } else {
            let words = vec![
                Field::text("case", shown_case(&row.case).to_owned()),
                Field::text("strategy", row.label()),
                Field::text("outcome", row.outcome().signs_and_words()),
            ];
            let guarantee = vec![Field::text("guarantee", verdict(report, row))];
            let numbers = if row.is_of_service() { means } else { means_and_ranges };
            table.push([words, numbers(row, &columns), guarantee].concat());
            format!("{} / {}", shown_case(&row.case), row.label())
        };
        notes.extend(cells::notes(row).iter().map(|note| item(&format!("{name}: {note}"))));
    }
    let is_of_streams = rows.iter().all(|row| row.history.is_none() && !row.is_of_service());
    let legend = worst::legend(rows).filter(|_| is_of_streams);
    let legend = legend.map_or_else(String::new, |legend| format!("{legend}\n\n"));
    let text = format!("{}\n{}{legend}{notes}", write(&table), other_rows(rows.len()));
    let replays = if is_of_streams { worst_runs(rows) } else { String::new() };
    let first = review(rows).unwrap_or_else(|| guarantees(rows));
    format!("{first}{}\n\n{replays}{}", text.trim_end(), outputs::render(rows))
}

/// Each design in its worst failure, if the rows have a review.
fn review(rows: &[Row]) -> Option<String> {
    let ReviewTables { worst, month, notes } = Review::of(rows)?.tables();
    let mut text = String::new();
    for (title, mut table) in [(TITLE, worst), (MONTH_TITLE, month)] {
        table.truncate(ROWS_MAX);
        if !table.is_empty() {
            text += &format!("{title}:\n\n{}\n", write(&table));
        }
    }
    Some(format!("{text}{}\n", String::from_iter(notes.iter().map(|note| item(note)))))
}

/// What each guarantee costs; empty unless the rows have all three.
fn guarantees(rows: &[Row]) -> String {
    let Some(costs) = GuaranteeCosts::of(rows) else { return String::new() };
    let sentences =
        costs.price.as_deref().into_iter().chain(costs.notes.iter().map(String::as_str));
    format!("{}\n{}\n", write(&costs.table()), String::from_iter(sentences.map(item)))
}

/// The commands for the longest downtime of each row whose worst case is shown, folded.
fn worst_runs(rows: &[Row]) -> String {
    let mut text = String::new();
    for run in rows.iter().take(ROWS_MAX).filter_map(WorstRun::of) {
        let name = format!("{} / {}", shown_case(&run.row.case), run.row.label());
        text += &format!("{}\n\n", escaped(&format!("{name}: {}", run.downtime.worst_text())));
        text += &format!("{}\n", fenced("sh", &[run.replay.to_owned()]));
    }
    if text.is_empty() {
        return text;
    }
    let title = format!("Replay the {}", worst::downtime_name(rows));
    format!("<details><summary>{title}</summary>\n\n{text}</details>\n\n")
}

fn verdict(report: &Report, row: &Row) -> String {
    let verdict = report.verdict_of(row);
    let mark = match verdict {
        Status::Broken => "❌ ",
        Status::Inconclusive if row.history.is_some() => "❓ ",
        _ => "",
    };
    format!("{mark}{}", cells::claim(verdict, row))
}
