//! The report for the terminal: the results of each scenario, in the form for stream jobs, services,
//! histories or sweeps; then expectations, and broken runs with the command that repeats each.

mod dataflow;
mod failure;
mod history;
mod outputs;
mod services;
mod step_grid;
mod streams;
mod swept;
mod swept_brief;
mod systems;
mod text;

use crate::explain::schedule;
use crate::failure::Failure;
use crate::fields::{Field, Table};
use crate::grid::{BOLD, Cell, DIM, GREEN, clean, paint};
use crate::headline::sentences;
use crate::screen::Screen;
use crate::systems::{Systems, scenario_title};
use crate::{cells, columns};
use aftermath_record::format::record::{CaseResult, Record, Status};
use aftermath_record::summary::{Report, Row, by_scenario};
use aftermath_record::words::{full_run_name, plural, shown_case, with_title};
use std::collections::BTreeSet;
use std::path::Path;
pub use swept::Detail;
pub use text::write;
use text::{RED, paragraph};

/// Rows with broken runs that are shown.
const BROKEN_MAX: usize = 10;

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
    render_with(report, folder, Detail::Full, screen)
}

/// As [`render_in`], with this much of each sweep of real programs.
pub fn render_with(report: &Report, folder: &Path, detail: Detail, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text =
        Systems::of(report).map_or_else(String::new, |compared| systems::render(&compared, screen));
    for rows in by_scenario(&report.rows) {
        let (histories, outputs): (Vec<Row>, Vec<Row>) = rows
            .iter()
            .filter(|row| !row.is_swept())
            .cloned()
            .partition(|row| row.history.is_some());
        if outputs.iter().any(Row::is_of_service) {
            text += &(heading(&outputs, colour) + &services::results(report, &outputs, screen));
        } else if !outputs.is_empty() {
            text += &streams::render(report, &outputs, screen);
        }
        if !histories.is_empty() {
            text += &(heading(&histories, colour) + &history::results(&histories, folder, screen));
        }
        text.push_str(&coverage(report, &rows[0].scenario, colour));
        if !outputs.is_empty() || !histories.is_empty() {
            text.push('\n');
        }
        let swept: Vec<Row> = rows.iter().filter(|row| row.is_swept()).cloned().collect();
        text += &match detail {
            Detail::Brief => swept_brief::render(&swept, screen),
            Detail::Full => swept::render(rows, screen) + &outputs::of_sweep(&swept, screen),
        };
    }
    text.push_str(&checks(&report.cases, screen));
    text.push_str(&failures(report, folder, colour));
    if report.runs == 0 {
        text.push_str("no runs\n");
    }
    // The headline of a sweep says so too.
    if detail == Detail::Full {
        text.push_str(&cells::missing(report).map_or_else(String::new, |said| format!("{said}\n")));
    }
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
        Some(_) if columns::of_histories(rows).is_empty() && rows[0].application().is_none() => "",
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

/// The rows that broke a guarantee, each with one broken run. A sweep has its findings instead.
fn failures(report: &Report, folder: &Path, colour: bool) -> String {
    let rows = report.rows.iter().filter(|row| row.status == Status::Broken && !row.is_swept());
    let rows: Vec<&Row> = rows.collect();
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
        assert_eq!(text, include_str!("../../tests/table.txt"));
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
    fn a_name_cannot_put_control_characters_into_the_table() {
        let mut records = sample::three_strategies();
        records.iter_mut().for_each(|record| record.run.strategy += "\t\u{1b}[2J");
        let text = render(&Report::of(&records, &[]), false);
        assert!(text.contains("amnesia  [2J"), "{text}");
        assert!(!text.contains(['\t', '\u{1b}']), "{text}");
    }

    #[test]
    fn nothing_is_said_to_be_nothing() {
        assert_eq!(render(&Report::of(&[], &[]), true), "no runs\n");
    }
}
