//! The sweep of a scenario in the terminal: its findings, its steps, and what was not tried.

use super::text::{lines, paragraph};
use crate::grid::{BOLD, Cell, Column, DIM, GAP, Stack, clean, layout_as_matrix, paint, wrap};
use crate::screen::Screen;
use crate::step_table::{self as words, PAIRS_TITLE, Sightings, by_role, marks};
use crate::systems::scenario_title;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::row::Row;
use aftermath_record::summary::step_table::{StepRow, StepTable, columns};
use aftermath_record::words::step_run::open_reason;
use aftermath_record::words::{plural, shown_case};
use unicode_width::UnicodeWidthStr;

/// The findings of a case that are printed.
const FINDINGS_MAX: usize = 20;
/// The steps of a finding that are printed.
const SIGHTINGS_MAX: usize = 6;
/// The characters of the longest word in a finding. A line cannot wrap within a word.
const FINDING_WORD_MAX: usize = 64;
/// The least width of the names of steps. If the screen has less room, the table is divided.
const NAME_ROOM_MIN: usize = 24;
/// A cell that is wider than this wraps before a name does.
const CELL_ROOM: usize = 14;
const INDENT: usize = 2;
const TIMES: &str = "times";

/// Everything about the swept cases among the rows of a scenario. The verdicts and findings of all
/// cases come before the first table.
pub(super) fn render(rows: &[Row], screen: Screen) -> String {
    let cases = words::worst_first(rows);
    let mut text = String::new();
    for (row, table) in &cases {
        text += &paragraph(&name(row), 0, BOLD, screen.colour);
        text += &paragraph(&words::headline(table), 2, BOLD, screen.colour);
        text += &findings(table, screen);
        text += "\n";
    }
    for (row, table) in &cases {
        if cases.len() > 1 {
            text += &paragraph(&format!("steps of {}", name(row)), 0, BOLD, screen.colour);
        }
        text += &steps(row, table, screen);
    }
    text
}

fn name(row: &Row) -> String {
    format!("{}, {}", scenario_title(std::slice::from_ref(row)), shown_case(&row.case))
}

fn findings(table: &StepTable, screen: Screen) -> String {
    let findings = table.findings();
    let mut text = String::new();
    for (index, found) in findings.iter().enumerate().take(FINDINGS_MAX) {
        text += &finding(index, found, screen);
    }
    if findings.len() > FINDINGS_MAX {
        let more = plural((findings.len() - FINDINGS_MAX) as u64, "more finding");
        text += &format!("\n  and {more}, see the report\n");
    }
    text
}

/// The tables of a case, with their notes and what was not tried.
fn steps(row: &Row, table: &StepTable, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text = tables(&table.singles, screen);
    if !table.pairs.is_empty() {
        text += &paragraph(&format!("{PAIRS_TITLE}:"), 2, "", colour);
        text += &tables(&table.pairs, screen);
    }
    let legend = words::legend(table);
    if !legend.is_empty() {
        // Wrapping comes first, so that each sign stays with its meaning.
        text += &screen.fit(&paragraph(&legend, 2, DIM, colour)).replace('\u{a0}', " ");
    }
    for note in words::notes(row, table) {
        text += &lines(&format!("* {note}"), 2, DIM, colour);
    }
    let not_tried = words::not_tried(table);
    if !not_tried.is_empty() {
        text += &format!("\n{}", paragraph("not tried", 2, BOLD, colour));
        text.extend(
            not_tried.iter().map(|clause| paragraph(&format!("- {clause}"), 2, "", colour)),
        );
    }
    text + "\n"
}

/// One table for each role, without the faults that apply to none of its steps.
fn tables(rows: &[StepRow], screen: Screen) -> String {
    let mut text = String::new();
    for of_role in by_role(rows) {
        let mut faults = columns(rows);
        faults.retain(|fault| of_role.iter().any(|row| row.cell(fault).is_some()));
        text += &table_of_role(of_role, &faults, screen);
        text += "\n";
    }
    text
}

fn table_of_role(rows: &[StepRow], faults: &[&str], screen: Screen) -> String {
    let has_counts = rows.iter().any(|row| row.count.is_some());
    let title = format!("step of {}", shortened(rows[0].role, NAME_ROOM_MIN));
    let mut titles = vec![(title.as_str(), Column::Text)];
    let mut taken = INDENT;
    if has_counts {
        titles.push((TIMES, Column::Number));
        taken += GAP + TIMES.len();
    }
    for fault in faults {
        titles.push((fault, Column::Text));
        taken += GAP + room_of_fault(rows, fault);
    }
    let name_room = screen.width.saturating_sub(taken).max(NAME_ROOM_MIN);
    let mut lines = Vec::new();
    for row in rows {
        let mut cells = vec![name_lines(row.name, name_room)];
        if has_counts {
            cells.push(vec![words::count_text(row).into()]);
        }
        cells.extend(faults.iter().map(|fault| cell_lines(row, fault)));
        lines.push(cells);
    }
    layout_as_matrix(&titles, &lines, INDENT, screen)
}

/// The width that the column of a fault keeps, however long the names of the steps are.
fn room_of_fault(rows: &[StepRow], fault: &str) -> usize {
    let cells = rows.iter().flat_map(|row| cell_lines(row, fault));
    let widest = cells.map(|cell| cell.text.width()).max().unwrap_or(0);
    widest.min(CELL_ROOM).max(fault.width())
}

/// The name of a step in lines that the table will not wrap again. Further lines are indented, so
/// that they do not look like steps of their own.
fn name_lines(name: &str, room: usize) -> Stack {
    let name = clean(name);
    let lines = if name.width() <= room {
        vec![name]
    } else {
        wrap(&shortened(&name, room - INDENT), room - INDENT)
    };
    let mut cells = Stack::new();
    for line in lines {
        let indent = if cells.is_empty() { 0 } else { INDENT };
        cells.push(format!("{:indent$}{line}", "").replace(' ', "\u{a0}").into());
    }
    cells
}

fn cell_lines(row: &StepRow, fault: &str) -> Stack {
    let marks = marks(row.cell(fault)).into_iter();
    marks.map(|mark| Cell::of_class(mark.to_string(), mark.class)).collect()
}

/// Cuts each word to `most` characters. The cut is in the middle, because long paths and keys differ
/// most at their ends.
fn shortened(text: &str, most: usize) -> String {
    let mut words = Vec::new();
    for word in text.split(' ') {
        let mut characters: Vec<char> = word.chars().collect();
        if characters.len() > most {
            characters.splice(most / 2 - 1..characters.len() - most / 2, ['…']);
        }
        words.push(String::from_iter(characters));
    }
    words.join(" ")
}

fn finding(index: usize, finding: &Finding, screen: Screen) -> String {
    let outcome = finding.example;
    let colour = screen.colour;
    let mark = words::finding(outcome);
    let place = shortened(&mark.words, FINDING_WORD_MAX);
    let sentence = format!("{} {} {place}", mark.sign, words::number(index));
    // Wrapping comes first, so that a key such as "n = 7" stays in one line.
    let sentence = Cell::of_class(sentence.replace(" = ", "\u{a0}=\u{a0}"), mark.class);
    let line = format!("  {}\n", paint(&clean(&sentence.text), sentence.style, colour));
    let mut text = format!("\n{}", screen.fit(&line).replace('\u{a0}', " "));
    text.extend(open_reason(&outcome.record).map(|reason| lines(&reason, 4, "", colour)));
    if let Some(Sightings { title, lines }) = words::sightings(finding) {
        text += &paragraph(&title, 4, DIM, colour);
        for line in lines.iter().take(SIGHTINGS_MAX) {
            text += &paragraph(&shortened(line, FINDING_WORD_MAX), 6, DIM, colour);
        }
        if lines.len() > SIGHTINGS_MAX {
            let more = plural((lines.len() - SIGHTINGS_MAX) as u64, "more step");
            text += &paragraph(&format!("and {more}, see the table"), 6, DIM, colour);
        }
    }
    // The command stays in one line however long it is, so that it can be pasted.
    text + &format!("    {}\n", clean(&outcome.record.replay))
}
