//! The sweep of a scenario in the terminal: its findings, its steps, and what was not tried.

use super::step_grid::StepGrid;
use super::text::{lines, paragraph, shortened};
use crate::grid::{BOLD, Cell, DIM, clean, paint};
use crate::screen::Screen;
use crate::step_table::{self as words, PAIRS_TITLE, Sightings};
use crate::systems::scenario_title;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::row::Row;
use aftermath_record::summary::step_table::StepTable;
use aftermath_record::words::step_run::open_reason;
use aftermath_record::words::{plural, shown_case};
use unicode_width::UnicodeWidthStr;

/// The findings of a case that are printed.
const FINDINGS_MAX: usize = 20;
/// The steps of a finding that are printed.
const SIGHTINGS_MAX: usize = 6;
/// The characters of the longest word in a finding. A line cannot wrap within a word.
const FINDING_WORD_MAX: usize = 64;

/// How much of a sweep is printed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    Brief,
    /// Also its tables, the steps of each finding, and the notes on its method.
    Full,
}

/// Everything about the swept cases among the rows of a scenario. The verdicts and findings of all
/// cases come before the first table.
pub(super) fn render(rows: &[Row], screen: Screen) -> String {
    let cases = words::worst_first(rows);
    let mut text = verdicts(&cases, Detail::Full, screen);
    for (row, table) in &cases {
        if cases.len() > 1 {
            text += &paragraph(&format!("steps of {}", name(row)), 0, BOLD, screen.colour);
        }
        text += &steps(row, table, screen);
    }
    text
}

/// The headline and the findings of each case.
pub(super) fn verdicts(cases: &[(&Row, StepTable)], detail: Detail, screen: Screen) -> String {
    let mut text = String::new();
    for (row, table) in cases {
        text += &paragraph(&name(row), 0, BOLD, screen.colour);
        text += &paragraph(&words::headline(table), 2, BOLD, screen.colour);
        text += &findings(table, detail, screen);
        text += "\n";
    }
    text
}

fn name(row: &Row) -> String {
    format!("{}, {}", scenario_title(std::slice::from_ref(row)), shown_case(&row.case))
}

fn findings(table: &StepTable, detail: Detail, screen: Screen) -> String {
    let findings = table.findings();
    let mut text = String::new();
    for (index, found) in findings.iter().enumerate().take(FINDINGS_MAX) {
        if detail == Detail::Brief && found.example.is_accepted() {
            if index == 0 || !findings[index - 1].example.is_accepted() {
                text += "\n";
            }
            let line = format!("{} {}", words::number(index), words::standing(found));
            text += &paragraph(&line, 2, DIM, screen.colour);
        } else {
            text += &finding(index, found, detail, screen);
        }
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
    let mut grid = StepGrid::new(table.findings(), screen);
    let mut text = grid.tables(&table.singles);
    if !table.pairs.is_empty() {
        text += &paragraph(&format!("{PAIRS_TITLE}:"), 2, "", colour);
        text += &grid.tables(&table.pairs);
    }
    let legend = words::legend(table);
    if !legend.is_empty() {
        // Wrapping comes first, so that each sign stays with its meaning.
        text += &screen.fit(&paragraph(&legend, 2, DIM, colour)).replace('\u{a0}', " ");
    }
    for note in grid.notes().chain(words::notes(row, table)) {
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

fn finding(index: usize, finding: &Finding, detail: Detail, screen: Screen) -> String {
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
    for line in words::source_lines(finding.source()) {
        text += &format!("    {}\n", with_cut_code(&clean(&line), screen.width.saturating_sub(4)));
    }
    let mut standing = words::standing(finding);
    if detail == Detail::Brief {
        standing += &format!(", seen in {}", plural(finding.runs(), "run"));
    }
    text += &paragraph(&standing, 4, DIM, colour);
    if detail == Detail::Brief && hides_graceful_stop(finding) {
        text += &paragraph("a graceful stop, as in a deployment, does this too", 4, "", colour);
    }
    if detail == Detail::Full
        && let Some(Sightings { title, lines }) = words::sightings(finding)
    {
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

/// Whether SIGTERM has also shown a finding whose example has another fault.
fn hides_graceful_stop(finding: &Finding) -> bool {
    const STOP: &str = "process-stop";
    let mut trials = finding.example.record.history.iter().flat_map(|it| &it.steps.trial);
    trials.all(|tried| tried.fault != STOP)
        && finding.sightings.iter().any(|seen| seen.faults.contains(&STOP))
}

/// Cuts a source line to a width. Its first two words, which end with its file and number, stay whole.
fn with_cut_code(line: &str, width: usize) -> String {
    let mut kept = line.to_owned();
    if line.width() > width {
        while kept.width() >= width && kept.split_whitespace().count() > 2 {
            kept.pop();
        }
    }
    if kept.len() < line.len() { kept + "…" } else { kept }
}
