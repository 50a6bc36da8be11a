//! The results of a service or an engine for the terminal: the dataflow, and the outcome of each
//! variant beside its cost.

use super::dataflow;
use super::text::{LINES_MAX, left_out, paragraph, subtitle, write};
use crate::fields::{Field, Role, Table};
use crate::grid::{Cell, DIM, wrap};
use crate::screen::Screen;
use crate::{caveats, cells, excuses};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::overview::{Line, Overview};
use aftermath_record::summary::{Report, Row, cost};
use aftermath_record::words::{distinct, shown_case, title};

/// The width of the lines below a downtime, which keeps the table narrow.
const DETAIL_WIDTH: usize = 15;

/// The dataflow, the table and the notes of one scenario.
pub(super) fn results(report: &Report, rows: &[Row], screen: Screen) -> String {
    let overview = Overview::of(rows, LINES_MAX);
    let mut text = String::new();
    let mut shown = overview.lines.iter().flat_map(|line| &line.rows);
    if let Some(timeline) = shown.find_map(|row| report.typical(row).map(|traced| &traced.timeline))
    {
        let flow = &timeline.dataflow;
        let operators = flow.operators.iter().map(|operator| (&*operator.name, operator.struck));
        for chain in dataflow::chains(&operators.collect::<Vec<_>>(), &flow.edges) {
            text += &paragraph(&chain, 2, "", false);
        }
        text.push('\n');
    }
    text += &write(&outcomes(&overview, rows), screen);
    text += &left_out(&overview);
    text += &caveats::as_text(&caveats::of_rows(rows));
    for note in overview.lines.iter().flat_map(notes) {
        text += &paragraph(&note, 2, DIM, screen.colour);
    }
    text + &excuses::of_runs(rows)
}

/// The notes on the rows of a line. One that all its cases have is given once.
fn notes(line: &Line) -> Vec<String> {
    let is_shared = |note: &String| {
        line.rows.len() > 1 && line.rows.iter().all(|row| cells::notes(row).contains(note))
    };
    let notes =
        line.rows.iter().flat_map(|row| cells::notes(row).into_iter().map(move |note| (row, note)));
    distinct(notes.map(|(row, note)| {
        if is_shared(&note) {
            format!("* {}: {note}", row.label())
        } else {
            format!("* {} / {}: {note}", shown_case(&row.case), row.label())
        }
    }))
}

fn outcomes(overview: &Overview, rows: &[Row]) -> Table {
    // Otherwise the first line is taken for the best one.
    let is_sorted = overview.cheapest_first && overview.lines.len() > 1;
    let order = if is_sorted { "least overhead first" } else { "" };
    let mut table = Table::new();
    let mut case = None;
    for line in &overview.lines {
        let indent = if line.case.is_some() { "\u{a0}\u{a0}" } else { "" };
        let mut fields = vec![Field::text(order, format!("{indent}{}", line.name))];
        for (case, row) in overview.columns.iter().zip(&line.rows) {
            let title = if case.is_empty() { "outcome" } else { case };
            fields.push(Field::new(title, Role::Text, arrived(row)));
        }
        fields.extend(costs(line, rows));
        // Strategies of one case stand below its name.
        if line.case != case {
            case = line.case;
            table.extend(case.map(|case| subtitle(&fields, 0, case.to_owned())));
        }
        table.push(fields);
    }
    table
}

/// The numbers that the cases of a line share. `rows` are those of its scenario.
fn costs(line: &Line, rows: &[Row]) -> Vec<Field> {
    let first = line.rows[0];
    let cost = cost::of(rows);
    let stopped = line.row_with(Quantity::Stopped).unwrap_or(first);
    let mut downtime =
        Field::number(title(Quantity::Stopped), cells::cell(stopped, Quantity::Stopped));
    if let Some(share) = cells::affected(stopped) {
        for line in wrap(&share.replace(" %", "\u{a0}%"), DETAIL_WIDTH) {
            downtime.lines.push(Cell { text: line.replace(' ', "\u{a0}"), style: DIM });
        }
    }
    vec![
        downtime,
        Field::number(title(Quantity::NormalAgain), cells::cell(stopped, Quantity::NormalAgain)),
        Field::number(cost.title, cells::cell(first, cost.quantity)),
    ]
}

/// The lines of a cell: the badges, and below them the numbers.
fn arrived(row: &Row) -> Vec<Cell> {
    let badges = row.outcome().badges().into_iter();
    let badges = badges.map(|badge| Cell::of_class(badge.to_string(), badge.class));
    let numbers = row.harms().into_iter().map(|harm| {
        // No-break spaces: a wrapped number would look like another line.
        Cell::from(format!("  {} {}", harm.number, harm.words).replace(' ', "\u{a0}"))
    });
    badges.chain(numbers).collect()
}
