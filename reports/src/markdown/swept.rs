//! The sweep of a scenario as Markdown: its findings, its steps, and what was not tried.

use super::outputs;
use super::text::{ROWS_MAX, escaped, fenced, item, other_rows, write};
use aftermath_record::summary::Row;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::step_table::{StepRow, StepTable, columns};
use aftermath_record::words::step_run::open_reason;
use aftermath_record::words::{capital, plural, shown_case};
use aftermath_terminal::fields::{Field, Table};
use aftermath_terminal::sequence;
use aftermath_terminal::step_table::{self as words, PAIRS_TITLE};

/// The findings of a case that are written. More could fill the page before it says what was not
/// tried.
const FINDINGS_MAX: usize = 20;

/// The parts of the text about the swept cases of a scenario. The verdicts and findings of all
/// cases come before the first table.
pub(super) fn render(rows: &[Row]) -> Vec<String> {
    let cases = words::worst_first(rows);
    let mut parts = Vec::new();
    for (row, table) in &cases {
        // The headline of a single case is that of its scenario.
        if cases.len() > 1 {
            let name = escaped(shown_case(&row.case));
            parts.push(format!("#### {name}\n\n{}\n\n", escaped(&words::headline(table))));
        }
        let findings = table.findings();
        let shown = findings.iter().enumerate().take(FINDINGS_MAX);
        parts.extend(shown.map(|(index, found)| finding(index, found)));
        if findings.len() > FINDINGS_MAX {
            let more = plural((findings.len() - FINDINGS_MAX) as u64, "more finding");
            parts.push(format!("and {more}, see `report.html`\n\n"));
        }
    }
    for (row, table) in &cases {
        let title = format!("#### Steps of {}\n\n", escaped(shown_case(&row.case)));
        parts.push(title + &tables(row, table) + &not_tried(table));
    }
    parts.extend(outputs::of_sweep(rows));
    parts
}

fn tables(row: &Row, table: &StepTable) -> String {
    let mut text = steps(&table.singles);
    if !table.pairs.is_empty() {
        text += &format!("{}:\n\n{}", capital(PAIRS_TITLE), steps(&table.pairs));
    }
    let legend = words::legend(table);
    if !legend.is_empty() {
        text += &format!("Signs: {}.\n\n", escaped(&legend));
    }
    text.extend(words::notes(row, table).iter().map(|note| item(note)));
    text + "\n"
}

fn steps(rows: &[StepRow]) -> String {
    let faults = columns(rows);
    let has_counts = rows.iter().any(|row| row.count.is_some());
    let mut table = Table::new();
    for row in rows.iter().take(ROWS_MAX) {
        let mut fields = vec![
            Field::text("role", row.role.to_owned()),
            Field::text("step", row.name.to_owned()),
        ];
        if has_counts {
            fields.push(Field::number("occurs", words::count_text(row)));
        }
        let cells =
            faults.iter().map(|fault| Field::text(fault, words::cell_text(row.cell(fault))));
        fields.extend(cells);
        table.push(fields);
    }
    format!("{}\n{}", write(&table), other_rows(rows.len()))
}

fn not_tried(table: &StepTable) -> String {
    let items: String = words::not_tried(table).iter().map(|clause| item(clause)).collect();
    if items.is_empty() { items } else { format!("**Not tried**\n\n{items}\n") }
}

fn finding(index: usize, finding: &Finding) -> String {
    let record = &finding.example.record;
    let mark = words::finding(finding.example);
    // GitHub would turn "#1" into a link to an issue.
    let title = format!("{}\u{a0}Finding {}: {}", mark.sign, index + 1, mark.words);
    let mut text = format!("**{}**\n\n", escaped(title.trim_end()));
    text += &format!("{}\n\n", escaped(&words::standing(finding)));
    if let Some(reason) = open_reason(record) {
        text += &format!("{}\n", item(&reason));
    }
    if !finding.source().is_empty() {
        text += &format!("{}\n", fenced("text", &words::source_lines(finding.source())));
    }
    text += &format!("{}\n", fenced("sh", std::slice::from_ref(&record.replay)));
    if let Some(sightings) = words::sightings(finding) {
        let items: String = sightings.lines.iter().map(|line| item(line)).collect();
        let title = capital(&sightings.title);
        text += &if items.is_empty() {
            format!("{title}.\n\n")
        } else {
            format!("{title}\n\n{items}\n")
        };
    }
    let sequence = sequence::as_text(record);
    if !sequence.is_empty() {
        text += &format!("{}\n", fenced("text", &sequence));
    }
    text
}
