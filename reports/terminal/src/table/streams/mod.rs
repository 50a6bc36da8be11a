//! The results of a stream job for the terminal: one line of numbers for each strategy, and below
//! them the guarantees and whatever can change the choice. The page has the rest. If the job
//! ran under all three guarantees, their comparison comes first.
//!
//! ```text
//!                     lost  duplicates   wrong  downtime  recovery  overhead
//! amnesia              805           0  13,010    289 ms     never       0 %
//! passive-standby        0       1,323       0    359 ms    540 ms      69 %
//! active-standby         0         843       0    286 ms    313 ms     100 %
//!
//! All but amnesia: at least once, and exactly once if the sink deduplicates.
//! ```

mod numbers;
mod review;
mod sinks;
#[cfg(test)]
mod tests;

use super::text::{LINES_MAX, left_out, paragraph, write_as_matrix};
use crate::caveats::{self, names};
use crate::grid::{BOLD, Cell, DIM, clean, paint};
use crate::guarantees::{GuaranteeCosts, TITLE};
use crate::review::Review;
use crate::screen::Screen;
use crate::systems::scenario_title;
use crate::worst::{self, WorstRun};
use crate::{cells, headline, remarks};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::guarantees::ThreeGuarantees;
use aftermath_record::summary::overview::Overview;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::outcome::Delivery;
use aftermath_record::words::{self, plural};

/// Rows that have something in common.
struct Group<'a, T> {
    shared: T,
    rows: Vec<&'a Row>,
}

/// `rows` are those of one scenario.
pub(super) fn render(report: &Report, rows: &[Row], screen: Screen) -> String {
    if let Some(review) = Review::of(rows) {
        return reviewed(report, rows, &review, screen);
    }
    let colour = screen.colour;
    let plain = sinks::plain_rows(report, &without_compared_transactions(rows));
    let shown = plain.as_deref().unwrap_or(rows);
    let overview = Overview::in_one_column(shown, LINES_MAX);
    let mut text = format!("{}\n\n", heading(rows, true, colour));
    if let Some(costs) = GuaranteeCosts::of(rows) {
        text += &guarantee_costs(&costs, screen);
        let title =
            if plain.is_some() { "Each strategy, with a plain sink:" } else { "Each case:" };
        text += &paragraph(title, 0, BOLD, colour);
    }
    text += &numbers::table(report, &overview, shown, screen);
    text += &left_out(&overview);
    text.push('\n');
    text += &verdicts(report, rows, colour);
    for sentence in guarantees(shown, rows, plain.is_some()) {
        text += &paragraph(&sentence, 2, BOLD, colour);
    }
    text + &closing_remarks(rows, shown, colour)
}

/// The results of a scenario that has a review, which takes the place of the sentences on guarantees.
fn reviewed(report: &Report, rows: &[Row], review: &Review, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text = format!("{}\n\n", heading(rows, !review.has_every_row(), colour));
    if !review.has_every_row() {
        let overview = Overview::in_one_column(rows, LINES_MAX);
        text += &(numbers::table(report, &overview, rows, screen) + &left_out(&overview) + "\n");
    }
    text += &review::render(report, review, screen);
    text + &verdicts(report, rows, colour) + &closing_remarks(rows, rows, colour)
}

/// What can change the choice among the rows, and the worst run of those that are `shown`.
fn closing_remarks(rows: &[Row], shown: &[Row], colour: bool) -> String {
    let drawn = headline::drawn_verdicts(rows).map(|verdicts| paragraph(&verdicts, 2, "", colour));
    drawn.unwrap_or_default()
        + &caveats::as_text(&remarks::decisive(rows))
        + &notes(rows, colour)
        + &worst_run(shown, colour)
}

/// The rows without the transactional one that the comparison of guarantees shows. It has no twin,
/// and would keep the others from sharing their lines.
fn without_compared_transactions(rows: &[Row]) -> Vec<Row> {
    let compared = ThreeGuarantees::of(rows).and_then(|compared| compared.transactional);
    rows.iter().filter(|row| Some(*row) != compared).cloned().collect()
}

fn guarantee_costs(costs: &GuaranteeCosts, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text = paragraph(&format!("{TITLE}:"), 0, BOLD, colour);
    text += &write_as_matrix(&costs.narrow_table(), screen);
    text.push('\n');
    text.extend(costs.price.iter().map(|price| paragraph(price, 2, BOLD, colour)));
    text.extend(costs.notes.iter().map(|note| paragraph(note, 2, "", colour)));
    text + "\n"
}

/// "flights: 200 runs with a lost machine, 21,989 outputs each; numbers are means". The number of
/// outputs is there to put lost, duplicated and wrong ones into proportion.
fn heading(rows: &[Row], has_means: bool, colour: bool) -> String {
    let name = paint(&clean(&scenario_title(rows)), BOLD, colour);
    let runs: u64 = rows.iter().map(|row| row.runs).sum();
    let mut text = format!("{name}: {}", plural(runs, "run"));
    if let Some(faults) = headline::faults(rows) {
        text += &format!(" {}", clean(&faults));
    }
    let expected = rows[0][Quantity::Expected].max;
    let is_common = |row: &Row| {
        row[Quantity::Expected].min == expected && row[Quantity::Expected].max == expected
    };
    let is_harmed = rows.iter().any(|row| !row.harms().is_empty());
    if is_harmed && expected > 0 && rows.iter().all(is_common) {
        let each = if runs > 1 { " each" } else { "" };
        text += &format!(", {}{each}", words::outputs(expected as f64));
    }
    if !has_means {
        return text;
    }
    if worst::is_partial(rows) {
        text += "; means over the instants that were tried, which may not include the worst";
    } else if rows.iter().any(|row| row.stepping.is_some()) {
        text += "; means over one cycle";
    } else if rows.iter().any(|row| row.runs > 1) {
        text += "; numbers are means";
    }
    text
}

/// Explains the sign before each row that did not simply hold: "✕ broken: amnesia".
fn verdicts(report: &Report, rows: &[Row], colour: bool) -> String {
    let mut text = String::new();
    for group in grouped(rows, |row| numbers::mark(report, row)) {
        let cell = Cell::of_class(group.shared.to_string(), group.shared.class);
        let line = format!("{}: {}", cell.text, names(&group.rows, rows));
        text += &paragraph(&line, 2, cell.style, colour);
    }
    text
}

/// One sentence for each guarantee that the `shown` rows had in their worst run. If `is_merged`,
/// each of them also stands for its twin among `all` rows.
fn guarantees(shown: &[Row], all: &[Row], is_merged: bool) -> Vec<String> {
    let mut groups = grouped(shown, |row| {
        let twin = sinks::deduplicating_twin(row, all).filter(|_| is_merged);
        Some(guarantee(row, twin))
    });
    groups.sort_by_key(|group| std::cmp::Reverse(group.rows.len()));
    let mut sentences = Vec::new();
    for Group { shared, rows } in &groups {
        let others: Vec<&Row> = shown.iter().filter(|row| !rows.contains(row)).collect();
        sentences.push(if shown.len() == 1 {
            format!("{}.", words::capital(shared))
        } else if others.is_empty() {
            format!("All: {shared}.")
        } else if rows.len() > 2 * others.len() {
            format!("All but {}: {shared}.", names(&others, shown))
        } else {
            format!("{}: {shared}.", names(rows, shown))
        });
    }
    sentences
}

/// "at least once, and exactly once if the sink deduplicates".
fn guarantee(row: &Row, twin: Option<&Row>) -> String {
    let outcome = row.outcome();
    let mut parts = Vec::new();
    if !outcome.wrong || !matches!(outcome.delivery, Delivery::ExactlyOnce | Delivery::NoEffect) {
        parts.push(outcome.delivery.badge().words.to_owned());
    }
    if let Some(twin) = twin.filter(|twin| twin.outcome() != outcome) {
        let delivery = twin.outcome().delivery;
        let is_right = !outcome.wrong && delivery == Delivery::ExactlyOnce;
        let words = if is_right { delivery.badge().words } else { "no duplicates" };
        parts.push(format!("{words} if the sink deduplicates"));
    }
    if outcome.wrong {
        let words = if cells::stays_wrong(row) { "values stay wrong" } else { "wrong values" };
        parts.push(words.to_owned());
    }
    // The guarantee allows this, but a reader who expects right totals must know it.
    let words = parts.join(", and ");
    let has_any = |quantity| row.reported(quantity).above_zero > 0;
    match (has_any(Quantity::InputsMissing), has_any(Quantity::InputsRepeated)) {
        (true, true) => format!("{words}; results lack some inputs and count others twice"),
        (true, false) => format!("{words}; results lack some inputs"),
        (false, true) => format!("{words}; results count some inputs twice"),
        (false, false) => words,
    }
}

/// Each note once, after the names of the rows that have it.
fn notes(rows: &[Row], colour: bool) -> String {
    let mut text = String::new();
    for group in grouped(rows, cells::notes) {
        let note = remarks::about(&group.rows, rows, &group.shared);
        text += &paragraph(&format!("* {note}"), 2, DIM, colour);
    }
    text
}

/// The command for the longest downtime, if the table shows worst cases.
fn worst_run(rows: &[Row], colour: bool) -> String {
    if rows.iter().all(|row| WorstRun::of(row).is_none()) {
        return String::new();
    }
    let runs = rows.iter().filter_map(WorstRun::longest);
    let Some(run) = runs.max_by(|a, b| a.downtime.worst.total_cmp(&b.downtime.worst)) else {
        return String::new();
    };
    let sentence =
        format!("To replay the {}, {}:", worst::downtime_name(rows), run.downtime.worst_text());
    paragraph(&sentence, 2, "", colour) + &paragraph(run.replay, 4, "", colour)
}

/// Groups the rows by each of their keys, in the order in which the keys first occur.
fn grouped<'a, T: PartialEq, Keys: IntoIterator<Item = T>>(
    rows: &'a [Row],
    keys: impl Fn(&Row) -> Keys,
) -> Vec<Group<'a, T>> {
    let mut groups: Vec<Group<T>> = Vec::new();
    for row in rows {
        for key in keys(row) {
            match groups.iter_mut().find(|group| group.shared == key) {
                Some(group) => group.rows.push(row),
                None => groups.push(Group { shared: key, rows: vec![row] }),
            }
        }
    }
    groups
}
