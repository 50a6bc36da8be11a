//! The report for the terminal: for each scenario a sentence, the dataflow, and outcomes beside
//! their cost; then expectations, and broken runs with the command that repeats each.

mod dataflow;
mod failure;
mod history;
mod systems;
mod text;

use crate::format::quantity::Quantity;
use crate::format::record::{CaseResult, Record, Status};
use crate::summary::cost;
use crate::summary::overview::{Line, Overview};
use crate::summary::{Report, Row, by_scenario};
use crate::text::explain::schedule;
use crate::text::failure::Failure;
use crate::text::fields::{Field, Role, Table};
use crate::text::grid::{BOLD, Cell, DIM, GREEN, clean, paint};
use crate::text::headline::sentences;
use crate::text::screen::Screen;
use crate::text::systems::{Systems, scenario_title};
use crate::text::{caveats, cells, columns};
use crate::words::{distinct, full_run_name, of_outputs, plural, shown_case, title, with_title};
use std::collections::BTreeSet;
use std::path::Path;
pub use text::write;
use text::{RED, paragraph, subtitle};

/// Rows with broken runs that are shown.
const BROKEN_MAX: usize = 10;
/// From this share of affected outputs on, an outage counts as complete, ppm.
const NEARLY_ALL_PPM: f64 = 950_000.0;
/// Lines of a scenario's table.
const LINES_MAX: usize = 40;

/// The width of a report in the message of a failed test, which knows no terminal.
const MESSAGE_WIDTH: usize = 120;

/// Everything as text of at most 120 columns, painted with ANSI colours or not.
pub fn render(report: &Report, colour: bool) -> String {
    let screen = Screen { width: MESSAGE_WIDTH, colour };
    screen.fit(&render_in(report, Path::new(""), screen))
}

/// As [`render`], for a screen, and for a report that is stored in `folder`, so that the paths of
/// logs can be opened. Tables fit the screen; [`Screen::fit`] wraps the sentences.
pub fn render_in(report: &Report, folder: &Path, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text =
        Systems::of(report).map_or_else(String::new, |compared| systems::render(&compared, screen));
    for rows in by_scenario(&report.rows) {
        let (histories, streams): (Vec<Row>, Vec<Row>) =
            rows.iter().cloned().partition(|row| row.history.is_some());
        if !streams.is_empty() {
            text += &(heading(&streams, colour) + &results(report, &streams, screen));
        }
        if !histories.is_empty() {
            text += &(heading(&histories, colour) + &history::results(&histories, folder, screen));
        }
        text.push_str(&coverage(report, &rows[0].scenario, colour));
        text.push('\n');
    }
    text.push_str(&checks(&report.cases, screen));
    text.push_str(&failures(report, folder, colour));
    if report.runs == 0 {
        text.push_str("no runs\n");
    }
    text.push_str(&cells::missing(report).map_or_else(String::new, |said| format!("{said}\n")));
    let end = text.trim_end().len();
    text.truncate(end);
    text.push('\n');
    text
}

/// The name of a scenario, and what happened in its rows of one kind.
fn heading(rows: &[Row], colour: bool) -> String {
    let means = match rows[0].history {
        _ if rows.iter().all(|row| row.runs <= 1) => "",
        None => "; numbers are means",
        Some(_) if columns::of_histories(rows).is_empty() => "",
        Some(_) => "; numbers are means, with the range of the runs below",
    };
    let name = paint(&clean(&scenario_title(rows)), BOLD, colour);
    let runs = plural(rows.iter().map(|row| row.runs).sum(), "run");
    let mut text = format!("{name}: {runs}{means}\n");
    for (nth, sentence) in sentences(rows).iter().enumerate() {
        text += &paragraph(sentence, 2, if nth == 0 { BOLD } else { "" }, colour);
    }
    text + "\n"
}

/// The dataflow, the table and the notes of one scenario whose runs have a reference run.
fn results(report: &Report, rows: &[Row], screen: Screen) -> String {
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
    if overview.left_out > 0 {
        let lines = plural(overview.left_out as u64, "more line");
        text += &format!("  and {lines}, none worse: see the report\n");
    }
    text += &caveats::as_text(&caveats::of_rows(rows));
    for note in overview.lines.iter().flat_map(notes) {
        text += &paragraph(&note, 2, DIM, screen.colour);
    }
    text + &crate::text::excuses::of_runs(rows.iter().map(|row| &row.excuses))
}

/// How many pairs of protocol point and fault kind an aimed swarm has covered, and which it has not.
fn coverage(report: &Report, scenario: &str, colour: bool) -> String {
    let mut text = String::new();
    for covered in report.coverage.iter().filter(|coverage| coverage.scenario == scenario) {
        if text.is_empty() {
            let title = "faults covered at each protocol point (all pairs are in coverage.csv)";
            text = format!("\n{}", paragraph(title, 2, BOLD, colour));
        }
        text += &paragraph(&covered.headline(), 2, "", colour);
        text.extend(covered.gaps().iter().map(|gap| paragraph(gap, 4, DIM, colour)));
    }
    text
}

/// The notes on the rows of a line. One that all its cases have is given once.
fn notes(line: &Line) -> Vec<String> {
    let of = |row: &Row| -> Vec<String> {
        cells::notes(row).into_iter().chain(cells::back_pressure(row)).collect()
    };
    let is_shared =
        |note: &String| line.rows.len() > 1 && line.rows.iter().all(|row| of(row).contains(note));
    let notes = line.rows.iter().flat_map(|row| of(row).into_iter().map(move |note| (row, note)));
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
    // A second line keeps the table narrow. It is left out if nearly all outputs were affected.
    let share = stopped[Quantity::Affected].mean().filter(|ppm| *ppm < NEARLY_ALL_PPM);
    let share = share.map(|ppm| of_outputs(ppm).replace(' ', "\u{a0}"));
    downtime.lines.extend(share.map(|text| Cell { text, style: DIM }));
    let mut fields = vec![
        downtime,
        Field::number(title(Quantity::NormalAgain), cells::cell(stopped, Quantity::NormalAgain)),
        Field::number(cost.title, cells::cell(first, cost.quantity)),
    ];
    if rows.iter().any(Row::commits) {
        fields.push(Field::number(title(Quantity::LagMean), cells::latency(&line.rows)));
    }
    fields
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

fn checks(cases: &[CaseResult], screen: Screen) -> String {
    let mut table = Table::new();
    for case in cases {
        for check in &case.checks {
            let (result, style) = if check.held { ("holds", GREEN) } else { ("fails", RED) };
            table.push(vec![
                Field::text("case", shown_case(&case.case).to_owned()),
                Field::text("strategy", case.strategy.clone()),
                Field::text("what", with_title(&check.what)),
                Field::text("predicted", check.expected.clone()),
                Field::text("measured", check.measured.clone()),
                Field::text("", Cell { text: result.to_owned(), style }),
            ]);
        }
    }
    if table.is_empty() {
        return String::new();
    }
    let title = paint("expectations over all runs of a case", BOLD, screen.colour);
    format!("{title}\n{}\n", write(&table, screen))
}

/// The rows that broke a guarantee, each with one broken run.
fn failures(report: &Report, folder: &Path, colour: bool) -> String {
    let rows: Vec<&Row> = report.rows.iter().filter(|row| row.status == Status::Broken).collect();
    let shown = rows.iter().take(BROKEN_MAX).filter_map(|row| Failure::of(report, row));
    let mut text: String = shown.map(|failure| failure::write(&failure, folder, colour)).collect();
    if rows.len() > BROKEN_MAX {
        let more = rows.len() - BROKEN_MAX;
        text.push_str(&format!("and {more} more with broken runs, see the report\n"));
    }
    text
}

/// The schedules of the first run of each case under each strategy, if they were drawn.
pub fn schedules(records: &[Record]) -> String {
    let mut seen = BTreeSet::new();
    let mut text = String::new();
    for record in records.iter().filter(|record| record.schedule.is_some()) {
        if seen.insert((&record.run.scenario, &record.run.case, &record.run.strategy)) {
            let name = clean(&full_run_name(&record.run));
            text.push_str(&format!("{name}\n{}", schedule(record, 2)));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    fn three_strategies() -> Report {
        let cases = sample::three_strategies_cases();
        sample::told(Report::of(&sample::three_strategies(), &cases))
    }

    #[test]
    fn the_whole_table() {
        let text = Screen::PIPE.fit(&render_in(&three_strategies(), Path::new(""), Screen::PIPE));
        println!("{text}");
        assert_eq!(text, include_str!("../../../tests/table.txt"));
        assert!(text.lines().all(|l| l.chars().count() <= 80));
        let painted = render(&three_strategies(), true);
        assert!(painted.contains("\u{1b}[1;31m✕ GUARANTEE BROKEN"), "{painted}");
    }

    #[test]
    fn many_cases_fit_and_are_named_once() {
        let text =
            render_in(&Report::of(&sample::twelve_cases(), &[]), Path::new(""), Screen::PIPE);
        let text = Screen::PIPE.fit(&text);
        println!("{text}");
        assert!(text.lines().all(|l| l.chars().count() <= 80), "{text}");
    }

    #[test]
    fn only_ten_broken_rows_are_shown_in_full() {
        let mut records: Vec<_> =
            (0..13).map(|n| sample::record("s", "c", &format!("a{n}"), 1)).collect();
        for r in &mut records {
            r.status = Status::Broken;
            r.observed.gap = true;
            r.reasons = (0..5).map(|n| format!("reason {n}")).collect();
        }
        let text = render(&Report::of(&records, &[]), false);
        assert!(text.contains("✕ GUARANTEE BROKEN  s, c, a0: 1 of 1 run\n"), "{text}");
        assert_eq!(text.matches("… and 2 more reasons").count(), 10);
        assert!(text.ends_with("and 3 more with broken runs, see the report\n"), "{text}");
    }

    #[test]
    fn a_name_cannot_put_control_characters_into_the_headline() {
        let mut records = sample::three_strategies();
        records.iter_mut().for_each(|record| record.run.strategy += "\t\u{1b}[2J");
        let text = render(&Report::of(&records, &[]), false);
        assert!(text.lines().nth(1).is_some_and(|line| line.contains("[2J")), "{text}");
        assert!(!text.contains(['\t', '\u{1b}']), "{text}");
    }

    #[test]
    fn nothing_is_said_to_be_nothing() {
        assert_eq!(render(&Report::of(&[], &[]), true), "no runs\n");
    }
}
