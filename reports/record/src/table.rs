//! The report for the terminal: for each scenario a sentence, the dataflow, and outcomes beside
//! their cost; then expectations, and broken runs with the command that repeats each.

mod history;
mod systems;

use crate::explain::{explain, schedule};
use crate::grid::{BOLD, Cell, Column, DIM, WIDTH, clean, layout, paint, wrap};
use crate::history_summary::is_broken_as_expected;
use crate::overview::{Overview, drawn_verdicts, headline};
use crate::quantity::Quantity;
use crate::record::{CaseResult, Record, Status};
use crate::story::Dataflow;
use crate::summary::{Report, Row, by_scenario};
use crate::systems::{Systems, scenario_title};
use crate::words::{self, full_run_name, plural};
use crate::{cells, cost};
use std::collections::BTreeSet;
use std::path::Path;
use std::slice::from_ref;

/// Reasons and pieces of evidence that are shown of each, of each kind.
const EVIDENCE: usize = 3;
/// Rows with broken runs that are shown.
const BROKEN_MAX: usize = 10;
/// Lines of a scenario's table.
const LINES_MAX: usize = 40;
const GREEN: &str = "32";
const RED: &str = "1;31";
const YELLOW: &str = "1;33";

/// Everything as text of at most 120 columns, painted with ANSI colours or not.
pub fn render(report: &Report, colour: bool) -> String {
    render_in(report, Path::new(""), colour)
}

/// As [`render`], for a report that is stored in `folder`, so that the paths of logs can be opened.
pub fn render_in(report: &Report, folder: &Path, colour: bool) -> String {
    let mut text =
        Systems::of(report).map_or_else(String::new, |own| systems::render(&own, colour));
    for rows in by_scenario(&report.rows) {
        let (histories, streams): (Vec<Row>, Vec<Row>) =
            rows.iter().cloned().partition(|row| row.history.is_some());
        text.push_str(&scenario(report, &streams, colour));
        text.push_str(&history::scenario(&histories, folder, colour));
        text.push_str(&coverage(report, &rows[0].scenario, colour));
        text.push('\n');
    }
    text.push_str(&checks(&report.cases, colour));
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

/// What happened in one scenario. All rows are of that scenario.
fn scenario(report: &Report, rows: &[Row], colour: bool) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let overview = Overview::of(rows, LINES_MAX);
    let runs: u64 = rows.iter().map(|row| row.runs).sum();
    let name = paint(&clean(&scenario_title(rows)), BOLD, colour);
    let means = if rows.iter().any(|r| r.runs > 1) { "; numbers are means" } else { "" };
    let mut text = format!("{name}: {}{means}\n", plural(runs, "run"));
    let (said, worst) = headline(rows);
    text += &paragraph(&said, 2, BOLD, colour);
    let more = worst.into_iter().chain(drawn_verdicts(rows));
    text.extend(more.map(|sentence| paragraph(&sentence, 2, "", colour)));
    let mut shown = overview.lines.iter().flat_map(|line| &line.rows);
    if let Some(story) = shown.find_map(|row| report.typical(row).map(|told| &told.story)) {
        text += &format!("\n  {}\n", clean(&dataflow(&story.dataflow)));
    }
    text += &format!("\n{}", outcomes(&overview, rows, colour));
    if overview.left_out > 0 {
        let lines = plural(overview.left_out as u64, "more line");
        text += &format!("  and {lines}, none worse: see the report\n");
    }
    for row in overview.lines.iter().flat_map(|line| &line.rows) {
        for note in cells::notes(row).into_iter().chain(cells::back_pressure(row)) {
            let note = clean(&format!("* {} / {}: {note}", row.case, row.label()));
            text += &paragraph(&note, 2, DIM, colour);
        }
    }
    text
}

/// How many pairs of protocol point and fault kind an aimed swarm has covered, and which it has not.
fn coverage(report: &Report, scenario: &str, colour: bool) -> String {
    let mut text = String::new();
    for own in report.coverage.iter().filter(|own| own.scenario == scenario) {
        if text.is_empty() {
            let title = "faults covered at each protocol point (all pairs are in coverage.csv)";
            text = format!("\n{}", paragraph(title, 2, BOLD, colour));
        }
        text += &paragraph(&clean(&own.headline()), 2, "", colour);
        text.extend(own.gaps().iter().map(|gap| paragraph(&clean(gap), 4, DIM, colour)));
    }
    text
}

/// "source → clean → delays ✕ → sink": the operators in their order.
fn dataflow(flow: &Dataflow) -> String {
    let name = |at: usize| {
        let operator = &flow.operators[at];
        format!("{}{}", operator.name, if operator.struck { " ✕" } else { "" })
    };
    let is_line = flow.edges.iter().enumerate().all(|(nth, edge)| *edge == (nth, nth + 1));
    match is_line {
        true => (0..flow.operators.len()).map(name).collect::<Vec<_>>().join(" → "),
        false => {
            let edge = |(from, to): &(usize, usize)| format!("{} → {}", name(*from), name(*to));
            flow.edges.iter().map(edge).collect::<Vec<_>>().join(", ")
        }
    }
}

fn outcomes(overview: &Overview, rows: &[Row], colour: bool) -> String {
    // Otherwise the first line is taken for the best one.
    let order = if overview.cheapest_first && overview.lines.len() > 1 {
        "least overhead first"
    } else {
        ""
    };
    let mut columns = vec![(order, Column::Text)];
    let titles = overview.columns.iter().map(|case| if case.is_empty() { "outcome" } else { case });
    columns.extend(titles.map(|title| (title, Column::Text)));
    let cost = cost::of(rows);
    columns.extend(["downtime", "recovery time", cost.title].map(|title| (title, Column::Number)));
    let commits = rows.iter().any(Row::commits);
    columns.extend(commits.then_some(("latency", Column::Number)));
    let mut body: Vec<Vec<Cell>> = Vec::new();
    let mut case = None;
    for line in &overview.lines {
        // Strategies of one case stand below its name.
        if line.case.is_some() && line.case != case {
            case = line.case;
            let mut title = vec![Cell::default(); columns.len()];
            title[0] = Cell { text: case.unwrap_or_default().to_owned(), style: BOLD };
            body.push(title);
        }
        let indent = if line.case.is_some() { "\u{a0}\u{a0}" } else { "" };
        let height = line.rows.iter().map(|row| arrived(row).len()).max().unwrap_or(1);
        for nth in 0..height {
            let only_first = |text: &str| if nth == 0 { text.to_owned() } else { String::new() };
            let mut cells = vec![Cell::from(only_first(&format!("{indent}{}", line.name)))];
            for row in &line.rows {
                cells.push(arrived(row).into_iter().nth(nth).unwrap_or_default());
            }
            let felt = line.rows.iter().find(|row| row[Quantity::Stopped].n > 0);
            let time = |quantity| cells::cell(felt.unwrap_or(&line.rows[0]), quantity);
            let (stopped, normal) = (time(Quantity::Stopped), time(Quantity::NormalAgain));
            let cost = cells::cell(line.rows[0], cost.quantity);
            let latency = commits.then(|| cells::latency(&line.rows));
            let numbers = [stopped, normal, cost].into_iter().chain(latency);
            cells.extend(numbers.map(|text| Cell::from(only_first(&text))));
            body.push(cells);
        }
    }
    layout(&columns, &body, 2, colour)
}

/// The lines of a cell: the badges, and below them the numbers.
fn arrived(row: &Row) -> Vec<Cell> {
    let badges = row
        .outcome()
        .badges()
        .into_iter()
        .map(|badge| Cell { text: badge.to_string(), style: style(badge.class) });
    let numbers = row.harms().into_iter().map(|harm| {
        // No-break spaces: a wrapped number would look like another line.
        let text = format!("\u{a0}\u{a0}{} {}", harm.number, harm.words).replace(' ', "\u{a0}");
        Cell { text, style: "" }
    });
    badges.chain(numbers).collect()
}

fn style(class: &str) -> &'static str {
    match class {
        "same" => GREEN,
        "more" => "33",
        "fewer" => "31",
        "wrong" => "35",
        _ => DIM,
    }
}

fn checks(cases: &[CaseResult], colour: bool) -> String {
    let body: Vec<Vec<Cell>> = cases
        .iter()
        .flat_map(|case| case.checks.iter().map(move |check| (case, check)))
        .map(|(case, check)| {
            let (result, style) = if check.held { ("holds", GREEN) } else { ("fails", RED) };
            vec![
                Cell::from(case.case.clone()),
                Cell::from(case.strategy.clone()),
                Cell::from(check.what.clone()),
                Cell::from(check.expected.clone()),
                Cell::from(check.measured.clone()),
                Cell { text: result.to_owned(), style },
            ]
        })
        .collect();
    if body.is_empty() {
        return String::new();
    }
    let columns =
        ["case", "strategy", "what", "predicted", "measured", ""].map(|t| (t, Column::Text));
    let title = paint("expectations over all runs of a case", BOLD, colour);
    format!("{title}\n{}\n", layout(&columns, &body, 2, colour))
}

/// The rows that broke a guarantee, each with its first broken run.
fn failures(report: &Report, folder: &Path, colour: bool) -> String {
    let rows: Vec<&Row> = report.rows.iter().filter(|row| row.status == Status::Broken).collect();
    let mut text = String::new();
    for row in rows.iter().take(BROKEN_MAX) {
        if row.history.is_some() {
            text += &history::failure(row, folder, colour);
            continue;
        }
        let Some(record) = report.broken_in(row).next() else { continue };
        let told = explain(record);
        let runs = row.count(Status::Broken);
        let name = format!("{}, {}, {}", scenario_title(from_ref(row)), row.case, row.label());
        let share = format!("{runs} of {}", plural(row.runs, "run"));
        let (expected, style) =
            if is_broken_as_expected(row) { (", AS EXPECTED", YELLOW) } else { ("", RED) };
        let title = format!("✕ {}{expected}", cells::failure_title(record).to_uppercase());
        let title = paint(&title, style, colour);
        text += &format!("{title}  {}: {share}\n", clean(&name));
        text += &paragraph(&clean(&format!("claimed   {}", told.claimed)), 4, "", colour);
        let happened = format!("observed  {} (seed {})", words::happened(record), record.run.seed);
        text += &paragraph(&happened, 4, "", colour);
        text.push_str(&first(told.reasons, "reason", colour));
        text.push_str(&first(told.evidence, "witness", colour));
        // One line however long: it is there to be pasted.
        text.push_str(&format!("    {}\n", clean(&told.replay)));
        text.push_str(&schedule(record, 4));
        text.push('\n');
    }
    if rows.len() > BROKEN_MAX {
        let more = rows.len() - BROKEN_MAX;
        text.push_str(&format!("and {more} more with broken runs, see the report\n"));
    }
    text
}

/// A table of words with these titles.
pub fn plain(titles: &[&str], rows: &[Vec<String>]) -> String {
    let columns: Vec<_> = titles.iter().map(|title| (*title, Column::Text)).collect();
    let cells = |row: &Vec<String>| row.iter().map(|text| Cell::from(text.clone())).collect();
    let body: Vec<Vec<Cell>> = rows.iter().map(cells).collect();
    layout(&columns, &body, 2, false)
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

fn first(lines: Vec<String>, noun: &str, colour: bool) -> String {
    let mut text: String =
        lines.iter().take(EVIDENCE).map(|l| paragraph(&clean(l), 4, "", colour)).collect();
    if lines.len() > EVIDENCE {
        let more = (lines.len() - EVIDENCE) as u64;
        let noun = if noun == "witness" && more > 1 { "witnesse" } else { noun };
        text.push_str(&format!("    … and {}\n", plural(more, noun).replacen(' ', " more ", 1)));
    }
    text
}

/// A text in lines that fit; all but the first are indented two further.
fn paragraph(text: &str, indent: usize, style: &str, colour: bool) -> String {
    let lines = wrap(text, WIDTH - indent - 2);
    let lines = lines.iter().enumerate().map(|(nth, line)| {
        let indent = " ".repeat(if nth == 0 { indent } else { indent + 2 });
        format!("{indent}{}\n", paint(line, style, colour))
    });
    lines.collect()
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
        let text = render(&three_strategies(), false);
        println!("{text}");
        assert_eq!(text, include_str!("../tests/table.txt"));
        assert!(
            text.lines().filter(|l| !l.contains("replay:")).all(|l| l.chars().count() <= WIDTH)
        );
        let painted = render(&three_strategies(), true);
        assert!(painted.contains("\u{1b}[1;31m✕ GUARANTEE BROKEN"), "{painted}");
    }

    #[test]
    fn many_cases_fit_and_are_named_once() {
        let text = render(&Report::of(&sample::twelve_cases(), &[]), false);
        println!("{text}");
        assert!(text.lines().all(|l| l.chars().count() <= WIDTH), "{text}");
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
    fn nothing_is_said_to_be_nothing() {
        assert_eq!(render(&Report::of(&[], &[]), true), "no runs\n");
    }
}
