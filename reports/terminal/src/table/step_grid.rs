//! Fits a table of steps into the terminal.
//!
//! A few faults leave room for words in the cells. With seven, each cell would wrap over many
//! lines, so it has only its sign and the number of its finding, which stands above the table.

use super::text::shortened;
use crate::grid::{Cell, Column, GAP, Stack, clean, layout_as_matrix, wrap};
use crate::screen::Screen;
use crate::step_table::{self as words, by_role, findings_of_marks, marks, parts};
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::step_table::{StepCell, StepRow, columns};
use aftermath_record::words::{distinct, list};
use unicode_width::UnicodeWidthStr;

/// The least width of the names of steps. If the screen has less room, the table is divided.
const NAME_ROOM_MIN: usize = 24;
/// A name that is wider than this wraps before the table takes a narrower form.
const NAME_ROOM: usize = 30;
const INDENT: usize = 2;
const TIMES: &str = "occurs";
/// The start of a fault's name that a short title leaves out.
const PROCESS: &str = "process-";

/// The forms of a table, from the widest on. Each keeps the savings of those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Form {
    Words,
    Signs,
    ShortTitles,
    NoTimes,
}

/// Writes the tables of one case, and remembers which abbreviations they have used.
pub(super) struct StepGrid<'a> {
    findings: Vec<Finding<'a>>,
    screen: Screen,
    abbreviations: Vec<String>,
}

impl<'a> StepGrid<'a> {
    pub fn new(findings: Vec<Finding<'a>>, screen: Screen) -> StepGrid<'a> {
        StepGrid { findings, screen, abbreviations: Vec::new() }
    }

    /// One table for each role, without the faults that apply to none of its steps.
    pub fn tables(&mut self, rows: &[StepRow]) -> String {
        let mut text = String::new();
        for of_role in by_role(rows) {
            let mut faults = columns(rows);
            faults.retain(|fault| of_role.iter().any(|row| row.cell(fault).is_some()));
            let form = self.form(of_role, &faults);
            self.note_abbreviations(of_role, &faults, form);
            text += &self.table(of_role, &faults, form);
            text += "\n";
        }
        text
    }

    /// The note that explains the abbreviations of the tables so far, if they have any.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        let meanings = distinct(self.abbreviations.iter().cloned());
        (!meanings.is_empty()).then(|| list(meanings)).into_iter()
    }

    fn note_abbreviations(&mut self, rows: &[StepRow], faults: &[&str], form: Form) {
        for fault in faults {
            if let Some(short) = fault.strip_prefix(PROCESS).filter(|_| form >= Form::ShortTitles) {
                self.abbreviations.push(format!("{short} is {fault}"));
            }
        }
        let mut cells = rows.iter().flat_map(|row| &row.cells);
        if form >= Form::Signs && cells.any(is_partly_run) {
            self.abbreviations.push("1/3 is one of three runs".to_owned());
        }
    }

    /// The widest form that leaves the names of the steps enough room.
    fn form(&self, rows: &[StepRow], faults: &[&str]) -> Form {
        let longest = rows.iter().map(|row| row.name.width()).max().unwrap_or(0);
        let fits = |form: &Form| self.name_room(rows, faults, *form) >= longest.min(NAME_ROOM);
        [Form::Words, Form::Signs, Form::ShortTitles]
            .into_iter()
            .find(fits)
            .unwrap_or(Form::NoTimes)
    }

    fn name_room(&self, rows: &[StepRow], faults: &[&str], form: Form) -> usize {
        let mut taken = INDENT + if has_times(rows, form) { GAP + TIMES.len() } else { 0 };
        for fault in faults {
            let mut texts: Vec<String> = title(fault, form).lines().map(str::to_owned).collect();
            for cell in rows.iter().filter_map(|row| row.cell(fault)) {
                texts.extend(self.unbroken_texts(cell, form));
            }
            taken += GAP + texts.iter().map(|text| text.width()).max().unwrap_or(0);
        }
        self.screen.width.saturating_sub(taken)
    }

    /// The texts of a cell that must each fit into a line. A share may stand below its words.
    fn unbroken_texts(&self, cell: &StepCell, form: Form) -> Vec<String> {
        if form > Form::Words || cell.planned == 0 {
            return self.lines(Some(cell), form).into_iter().map(|line| line.text).collect();
        }
        let mut texts = Vec::new();
        for part in parts(cell) {
            texts.push(part.mark.to_string());
            texts.push(words::share(part.places, cell).trim_start().to_owned());
        }
        texts
    }

    fn table(&self, rows: &[StepRow], faults: &[&str], form: Form) -> String {
        let mut titles =
            vec![(format!("step of {}", shortened(rows[0].role, NAME_ROOM_MIN)), Column::Text)];
        if has_times(rows, form) {
            titles.push((TIMES.to_owned(), Column::Number));
        }
        titles.extend(faults.iter().map(|fault| (title(fault, form), Column::Text)));
        let titles: Vec<_> = titles.iter().map(|(title, kind)| (title.as_str(), *kind)).collect();
        let name_room = self.name_room(rows, faults, form).max(NAME_ROOM_MIN);
        let mut lines = Vec::new();
        for row in rows {
            let mut cells = vec![name_lines(row.name, name_room)];
            if has_times(rows, form) {
                cells.push(vec![words::count_text(row).into()]);
            }
            cells.extend(faults.iter().map(|fault| self.lines(row.cell(fault), form)));
            lines.push(cells);
        }
        layout_as_matrix(&titles, &lines, INDENT, self.screen)
    }

    fn lines(&self, cell: Option<&StepCell>, form: Form) -> Stack {
        if form > Form::Words
            && let Some(cell) = cell.filter(|cell| cell.planned > 0)
        {
            return self.signs(cell);
        }
        let mut lines = Stack::new();
        for mark in marks(cell) {
            let text = if form == Form::Words { mark.to_string() } else { mark.sign.to_string() };
            lines.push(Cell::of_class(text, mark.class));
        }
        lines
    }

    /// One line for each finding in a cell, and one for each other ending.
    fn signs(&self, cell: &StepCell) -> Stack {
        let mut lines = Stack::new();
        let mut parts: Vec<_> =
            parts(cell).into_iter().zip(findings_of_marks(cell, &self.findings)).collect();
        parts.sort_by_key(|(_, findings)| findings.first().copied().unwrap_or(usize::MAX));
        for (part, findings) in parts {
            let sign = part.mark.sign;
            let mut texts: Vec<String> =
                findings.iter().map(|at| format!("{sign}\u{a0}{}", words::number(*at))).collect();
            if texts.is_empty() && is_partly_run(cell) {
                texts.push(format!("{sign}\u{a0}{}/{}", part.places, cell.planned));
            } else if texts.is_empty() {
                texts.push(sign.to_string());
            }
            lines.extend(texts.into_iter().map(|text| Cell::of_class(text, part.mark.class)));
        }
        lines
    }
}

fn is_partly_run(cell: &StepCell) -> bool {
    (1..cell.planned).contains(&cell.missing_runs())
}

fn has_times(rows: &[StepRow], form: Form) -> bool {
    form < Form::NoTimes && rows.iter().any(|row| row.count.is_some())
}

/// The title of a fault's column. A short one has a line for each word.
fn title(fault: &str, form: Form) -> String {
    if form < Form::ShortTitles {
        return fault.to_owned();
    }
    fault.strip_prefix(PROCESS).unwrap_or(fault).replace('-', "\n")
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
