//! The result of a sweep on one screen: the verdicts, the findings, and what the runs have covered.

use super::swept::{self, Detail};
use super::text::{lines, paragraph};
use crate::grid::DIM;
use crate::outputs;
use crate::screen::Screen;
use crate::step_table as words;
use aftermath_record::summary::row::Row;
use aftermath_record::summary::step_table::{StepCell, StepTable, columns};
use aftermath_record::words::{distinct, list, shown_case};

/// `rows` are the swept cases of one scenario.
pub(super) fn render(rows: &[Row], screen: Screen) -> String {
    let cases = words::worst_first(rows);
    if cases.is_empty() {
        return String::new();
    }
    let colour = screen.colour;
    let mut text = swept::verdicts(&cases, Detail::Brief, screen);
    for line in tried(&cases).into_iter().chain(outputs::compared(rows)) {
        text += &paragraph(&line, 0, "", colour);
    }
    let notes = of_all_cases(&cases, words::caveats);
    for note in notes.into_iter().chain(outputs::caveats(rows)) {
        text += &lines(&format!("* {note}"), 2, DIM, colour);
    }
    let left_out = of_all_cases(&cases, |_, table| words::left_out(table));
    if !left_out.is_empty() {
        text += "not tried:\n";
        text.extend(left_out.iter().map(|clause| paragraph(&format!("- {clause}"), 2, "", colour)));
    }
    text + "--all prints the tables of steps, outputs and costs, as the report has them\n"
}

/// "steps tried: 7 with process-crash and 1 of 3 with overlap".
fn tried(cases: &[(&Row, StepTable)]) -> Option<String> {
    let faults = cases.iter().flat_map(|(_, table)| columns(&table.singles)).map(str::to_owned);
    let mut counts = Vec::new();
    for fault in distinct(faults) {
        let steps = cases.iter().flat_map(|(_, table)| &table.singles);
        let cells: Vec<&StepCell> = steps.filter_map(|step| step.cell(&fault)).collect();
        let reached = cells.iter().filter(|cell| !cell.results().is_empty()).count();
        let of_all =
            if reached < cells.len() { format!(" of {}", cells.len()) } else { String::new() };
        counts.push(format!("{reached}{of_all} with {fault}"));
    }
    (!counts.is_empty()).then(|| format!("steps tried: {}", list(counts)))
}

/// The lines that all cases have, once, and then the others with the names of their cases.
fn of_all_cases(
    cases: &[(&Row, StepTable)],
    lines_of: impl Fn(&Row, &StepTable) -> Vec<String>,
) -> Vec<String> {
    let each = Vec::from_iter(cases.iter().map(|(row, table)| (row, lines_of(row, table))));
    let is_common = |line: &&String| each.iter().all(|(_, lines)| lines.contains(line));
    let mut all = Vec::from_iter(each[0].1.iter().filter(is_common).cloned());
    for (row, lines) in &each {
        let own = lines.iter().filter(|line| !is_common(line));
        all.extend(own.map(|line| format!("{}: {line}", shown_case(&row.case))));
    }
    all
}
