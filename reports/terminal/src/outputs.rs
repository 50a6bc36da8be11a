//! The table of an application's outputs, with its cases side by side, and the notes below it. All
//! formats show them, for ordinary runs and for sweeps.
//!
//! Ordinary runs are a sample, so a cell has their mean and their range. Each run of a sweep has a
//! fault of its own, so a cell has the worst run.

use crate::fields::{Field, Role, Table, means};
use crate::grid::{Cell, DIM};
use crate::history_summary::{Finding, name};
use crate::untimed;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::application_runs::OutputRuns;
use aftermath_record::summary::{Row, Spread};
use aftermath_record::words::outcome::{NO_GUARANTEE, Outcome};
use aftermath_record::words::{application as words, distinct, guarantee, list, plural, time};
use std::collections::{BTreeMap, BTreeSet};

/// The title of the table of a sweep.
pub const SWEPT_TITLE: &str = "each output, with the worst of all runs in each column";

/// The title of the table of [`costs`].
pub const COSTS_TITLE: &str = "cost per input, without faults";

/// The sentence above the [`definitions`].
pub const DISCOVERED_TITLE: &str =
    "These outputs were discovered. Add them to the scenario to state their guarantees:";

/// The columns of numbers, each with whether it is shown even if no run has such rows.
const COLUMNS: [(Quantity, &str, bool); 9] = [
    (Quantity::Lost, "lost", true),
    (Quantity::Duplicates, "duplicated", true),
    (Quantity::Wrong, "wrong", true),
    (Quantity::Unexpected, "unexpected", false),
    (Quantity::Reordered, "out of order", false),
    (Quantity::Pending, "pending", false),
    (Quantity::FromResends, "from resends", false),
    (Quantity::Stopped, "downtime", true),
    (Quantity::NormalAgain, "recovery time", true),
];

/// One output of one case.
pub struct Line<'a> {
    pub output: &'a str,
    pub row: &'a Row,
    pub runs: &'a OutputRuns,
}

/// The outputs of the rows that are of an application: by output, and then by case.
pub fn lines(rows: &[Row]) -> Vec<Line<'_>> {
    let mut lines = Vec::new();
    for row in rows {
        for (output, runs) in row.application().into_iter().flat_map(|runs| &runs.outputs) {
            lines.push(Line { output, row, runs });
        }
    }
    lines.sort_by_key(|line| line.output);
    lines
}

impl Line<'_> {
    /// The declared guarantee in words.
    pub fn claimed(&self) -> String {
        words::claim(&self.runs.claimed, self.runs.end_to_end)
    }

    /// The weakest observed guarantee in words, with the runs that showed none.
    pub fn observed(&self) -> String {
        match self.runs.observed {
            None => NO_GUARANTEE.to_owned(),
            Some(observed) if self.runs.judged == self.row.runs => {
                let so_far = if self.row.lacks_runs { " so far" } else { "" };
                format!("{}{so_far}", guarantee(&observed))
            }
            Some(observed) => {
                let unknown = self.row.runs - self.runs.judged;
                format!("{}; unknown in {}", guarantee(&observed), plural(unknown, "run"))
            }
        }
    }

    /// The observed guarantee with its sign. It has the sign of a pass only if no run is missing or
    /// inconclusive.
    pub fn finding(&self) -> Finding {
        let is_complete = self.runs.judged == self.row.runs
            && !self.row.lacks_runs
            && self.row.count(Status::Inconclusive) == 0;
        let (sign, class) = match self.runs.observed {
            _ if self.runs.is_broken => ('✕', "fewer"),
            Some(observed) if is_complete => {
                let badge = Outcome::promised(&observed).badges()[0];
                (badge.sign, if badge.class == "same" { "same" } else { "more" })
            }
            _ => ('?', "none"),
        };
        Finding { sign, words: self.observed(), class }
    }

    /// The observed guarantee, and below it the claim.
    fn guarantee(&self) -> Field {
        let Finding { sign, words, class } = self.finding();
        let observed = Cell::of_class(format!("{sign}\u{a0}{words}"), class);
        let claimed = Cell { text: format!("claimed: {}", self.claimed()), style: DIM };
        Field::new("guarantee", Role::Text, vec![observed, claimed])
    }

    /// The title and the value of each column that a run has measured.
    pub fn values(&self) -> Vec<(&'static str, String)> {
        let columns = COLUMNS.into_iter();
        columns.filter_map(|(quantity, title, _)| Some((title, self.value(quantity)?))).collect()
    }

    fn value(&self, quantity: Quantity) -> Option<String> {
        let spread = &self.runs[quantity];
        let unit = quantity.unit();
        if self.row.is_swept() { spread.largest_text(unit) } else { spread.mean_text(unit) }
    }

    fn number(&self, quantity: Quantity, title: &str) -> Field {
        let mut field =
            Field::number(title, self.value(quantity).unwrap_or_else(|| "-".to_owned()));
        let range =
            self.runs[quantity].range_text(quantity.unit()).filter(|_| !self.row.is_swept());
        field.lines.extend(range.map(|text| Cell { text, style: DIM }));
        field
    }
}

/// The guarantees and numbers of each output in each case; empty if no row is of an application.
pub fn table(rows: &[Row]) -> Table {
    let lines = lines(rows);
    let mut columns = COLUMNS.to_vec();
    columns.retain(|(quantity, _, is_always_shown)| {
        *is_always_shown || lines.iter().any(|line| line.runs[*quantity].above_zero > 0)
    });
    let mut table = Table::new();
    for line in &lines {
        let mut fields =
            vec![Field::new("output", Role::Name, vec![line.output.to_owned().into()])];
        if rows.len() > 1 {
            fields.push(Field::text("case", name(line.row, rows)));
        }
        fields.push(line.guarantee());
        fields.extend(columns.iter().map(|(quantity, title, _)| line.number(*quantity, title)));
        if rows.iter().any(|row| row[Quantity::UntimedWork].n > 0) {
            fields.push(Field::number(untimed::TITLE, untimed::cell(line.row)));
        }
        table.push(fields);
    }
    table
}

/// The cost of an input in each case of a sweep, which has no table of cases that would show it.
pub fn costs(rows: &[Row]) -> Table {
    let columns = [
        (Quantity::CallsPerInput, "calls"),
        (Quantity::SyncsPerInput, "syncs"),
        (Quantity::BytesPerInput, "bytes"),
        (Quantity::SavedBytesPerInput, "written"),
    ];
    let mut table = Table::new();
    for row in rows.iter().filter(|row| row[Quantity::CallsPerInput].n > 0) {
        let case = Field::new("case", Role::Name, vec![name(row, rows).into()]);
        table.push([vec![case], means(row, &columns)].concat());
    }
    table
}

/// The lines that add the discovered outputs to a scenario; none if it has its own.
pub fn definitions(rows: &[Row]) -> Vec<String> {
    let lines = lines(rows);
    let by_name: BTreeMap<&str, &[String]> =
        lines.iter().map(|line| (line.output, &line.runs.definition[..])).collect();
    let tables: Vec<&[String]> = by_name.into_values().filter(|table| !table.is_empty()).collect();
    tables.join(&String::new())
}

/// What a reader of the table must know, each thing once for all cases.
pub fn notes(rows: &[Row]) -> Vec<String> {
    let lines = lines(rows);
    let mut notes = not_compared(rows, &lines);
    notes.extend(resends(&lines));
    let is_bound = |line: &Line| {
        line.runs[Quantity::Stopped].beyond + line.runs[Quantity::NormalAgain].beyond > 0
    };
    if lines.iter().any(is_bound) {
        notes.push(
            "a time with > is a lower bound: the run ended before the late rows came".to_owned(),
        );
    }
    notes.extend(precision(&lines));
    notes.extend(distinct(lines.iter().filter_map(|line| unmeasured_times(line, rows))));
    notes.extend(rows.iter().filter_map(|row| times_of_long_faults(row, rows)));
    notes.extend(notes_of_cases(rows));
    notes
}

/// "outputs: orders and charges", for a result without the table.
pub fn compared(rows: &[Row]) -> Option<String> {
    let names = distinct(lines(rows).iter().map(|line| line.output.to_owned()));
    let title = if definitions(rows).is_empty() { "outputs" } else { "discovered outputs" };
    (!names.is_empty()).then(|| format!("{title}: {}", list(names)))
}

/// Those of the [`notes`] that bear on a verdict, for a result without the table.
pub fn caveats(rows: &[Row]) -> Vec<String> {
    let lines = lines(rows);
    let mut notes = not_compared(rows, &lines);
    let is_excused =
        |line: &&Line| line.runs[Quantity::FromResends].above_zero > 0 && !line.runs.end_to_end;
    let repeated = distinct(lines.iter().filter(is_excused).map(|line| line.output.to_owned()));
    if !repeated.is_empty() {
        notes.push(format!(
            "a resent input took effect again in {}; that breaks a guarantee only with `end_to_end = true`",
            list(repeated)
        ));
    }
    notes.extend(notes_of_cases(rows));
    notes
}

/// The notes on columns and places that no output shows.
fn not_compared(rows: &[Row], lines: &[Line]) -> Vec<String> {
    let mut notes = left_out(lines);
    let unwatched: BTreeSet<&String> =
        rows.iter().filter_map(Row::application).flat_map(|runs| &runs.unwatched).collect();
    notes.extend((!unwatched.is_empty()).then(|| words::unwatched(unwatched)));
    notes
}

fn notes_of_cases(rows: &[Row]) -> Vec<String> {
    let mut notes = Vec::new();
    for row in rows {
        let case = case_prefix(row, rows);
        notes.extend(notes_of_case(row).iter().map(|note| format!("{case}{note}")));
    }
    let waits = rows.iter().filter_map(|row| row.application()?.least_quiet_ns);
    notes.extend(waits.min().map(|ns| format!("runs that held {}", words::waited(ns))));
    notes
}

/// What a note about one row begins with, if there are several.
fn case_prefix(row: &Row, rows: &[Row]) -> String {
    if rows.len() > 1 { format!("{}: ", name(row, rows)) } else { String::new() }
}

fn left_out(lines: &[Line]) -> Vec<String> {
    let mut columns: BTreeMap<&str, BTreeSet<&String>> = BTreeMap::new();
    for line in lines.iter().filter(|line| !line.runs.left_out.is_empty()) {
        columns.entry(line.output).or_default().extend(&line.runs.left_out);
    }
    columns.into_iter().map(|(output, columns)| words::left_out(output, columns)).collect()
}

/// Explains the column "from resends", if the table has it.
fn resends(lines: &[Line]) -> Option<String> {
    let affected = lines.iter().filter(|line| line.runs[Quantity::FromResends].above_zero > 0);
    let is_excused = affected.map(|line| !line.runs.end_to_end).max()?;
    let meaning = if is_excused {
        "they break a guarantee only with `end_to_end = true`"
    } else {
        "the other columns count them too"
    };
    Some(format!("rows from resends come from inputs that were sent again; {meaning}"))
}

/// Says how exact the times are, if there are any.
fn precision(lines: &[Line]) -> Option<String> {
    let timed = lines.iter().filter(|line| line.value(Quantity::Stopped).is_some());
    let period = time(timed.map(|line| line.runs.period_ns).max()? as f64);
    Some(format!("outputs were polled, so times may be off by {period}"))
}

/// Says that the times of an output leave out some runs with faults.
fn unmeasured_times(line: &Line, rows: &[Row]) -> Option<String> {
    let Spread { n, beyond, unknown, .. } = line.runs[Quantity::Stopped];
    let case = case_prefix(line.row, rows);
    let runs = plural(unknown, "run");
    (unknown > 0 && n + beyond > 0).then(|| {
        format!("{case}the times of {} leave out {runs} that could not measure them", line.output)
    })
}

/// Gives the worst downtime of the runs with long faults, which the table leaves out.
fn times_of_long_faults(row: &Row, rows: &[Row]) -> Option<String> {
    let downtime = row.application()?.long_downtime.largest_text(Quantity::Stopped.unit())?;
    let case = case_prefix(row, rows);
    Some(format!(
        "{case}the times leave out the faults that last for minutes; their worst downtime was {downtime}"
    ))
}

/// The notes on the work that servers still held, on unacknowledged inputs, and on remedies.
fn notes_of_case(row: &Row) -> Vec<String> {
    let Some(runs) = row.application() else { return Vec::new() };
    let mut notes = Vec::new();
    if runs.runs_with_held_work > 0 {
        let up_to = if runs.runs_with_held_work > 1 { "up to " } else { "" };
        let work = list(runs.most_held.1.clone());
        let count = plural(runs.runs_with_held_work, "run");
        notes.push(format!("at the end of {count}, servers still held {up_to}{work}"));
    }
    if runs.runs_with_unacknowledged > 0 {
        let count = plural(runs.runs_with_unacknowledged, "run");
        notes.push(format!("in {count}, some inputs were never acknowledged"));
    }
    notes.extend(runs.remedies.iter().cloned());
    notes
}
