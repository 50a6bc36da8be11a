//! The rows of a scenario as people compare them: strategies one below the other and, if a few
//! cases run the same strategies, the cases side by side.

use crate::format::quantity::Quantity;
use crate::format::record::Status;
use crate::summary::measure::Axes;
use crate::summary::row::Row;
use crate::summary::{cost, frontier};
use crate::words::outcome::{Delivery, Outcome};
use crate::words::shown_case;
use aftermath_units::sorting::{sort_by, sort_by_key};
use std::cmp::Reverse;

/// The most lines of the overview on the page and in its figures. A matrix of five strategies and
/// four intervals fits.
pub const SHOWN_MAX: usize = 24;
/// The most cases that stand side by side.
const COLUMNS_MAX: usize = 3;
/// Cases whose costs differ by more than this share cannot share one cell for them.
const ALIKE: f64 = 0.02;

pub struct Overview<'a> {
    /// The names of the cases that stand side by side; one empty name if there is only one column.
    pub columns: Vec<&'a str>,
    pub lines: Vec<Line<'a>>,
    /// Whether the lines with the least network overhead come first; else as in the scenario.
    pub cheapest_first: bool,
    /// Rows that no line shows.
    pub left_out: usize,
}

pub struct Line<'a> {
    pub name: String,
    /// Its case, if the name does not say it.
    pub case: Option<&'a str>,
    /// One for each column.
    pub rows: Vec<&'a Row>,
}

impl<'a> Overview<'a> {
    /// The rows of one scenario in at most `most` lines. If there are more, the lines that are shown
    /// are the broken ones, those that `pick` may choose, and then those with the worst outcomes and
    /// the slowest recoveries.
    pub fn of(rows: &'a [Row], most: usize) -> Overview<'a> {
        let cases: Vec<&[Row]> = rows.chunk_by(|a, b| a.case == b.case).collect();
        if !side_by_side(&cases) {
            return Overview::in_one_column(rows, most);
        }
        let lines = (0..cases[0].len()).map(|at| Line {
            name: cases[0][at].label(),
            case: None,
            rows: cases.iter().map(|case| &case[at]).collect(),
        });
        let columns = cases.iter().map(|case| shown_case(&case[0].case)).collect();
        Overview::arranged(rows, columns, lines.collect(), most)
    }

    /// As [`Overview::of`], with a line for each row.
    pub fn in_one_column(rows: &'a [Row], most: usize) -> Overview<'a> {
        let cases = rows.chunk_by(|a, b| a.case == b.case).count();
        let one_each = cases > 1 && cases == rows.len();
        let lines = rows.iter().map(|row| Line {
            name: if one_each { shown_case(&row.case).to_owned() } else { row.label() },
            case: (cases > 1 && !one_each).then(|| shown_case(&row.case)),
            rows: vec![row],
        });
        Overview::arranged(rows, vec![""], lines.collect(), most)
    }

    /// Chooses the lines that are shown, and their order.
    fn arranged(
        rows: &'a [Row],
        columns: Vec<&'a str>,
        mut lines: Vec<Line<'a>>,
        most: usize,
    ) -> Overview<'a> {
        let left_out = lines.len().saturating_sub(most);
        if left_out > 0 {
            lines = most_telling(lines, rows, most);
        }
        // The CPU time of real processes varies too much for an order.
        let is_measured = rows.iter().any(|row| row[Quantity::BytesPerHopPpm].n > 0)
            && !rows.iter().any(Row::is_real);
        let is_one_case = rows.iter().all(|row| row.case == rows[0].case);
        let cheapest_first = is_measured && (is_one_case || columns.len() > 1);
        if cheapest_first {
            let overhead = cost::overhead(rows);
            let traffic = |line: &Line| line.mean(overhead).unwrap_or(0.0);
            sort_by(&mut lines, |a, b| traffic(a).total_cmp(&traffic(b)));
        }
        Overview { columns, lines, cheapest_first, left_out }
    }
}

/// The `most` lines that a reader must see, in their order. Picks take at most half of them.
fn most_telling<'a>(lines: Vec<Line<'a>>, rows: &[Row], most: usize) -> Vec<Line<'a>> {
    let points = frontier::points(rows, Axes::default().quantities(rows));
    let picks = frontier::frontiers(&points).into_iter().flat_map(|frontier| frontier.points);
    let picks: Vec<&Row> = picks.take(most / 2).map(|at| points[at].row).collect();
    let mut numbered: Vec<(usize, Line)> = lines.into_iter().enumerate().collect();
    sort_by_key(&mut numbered, |(_, line)| {
        let is_broken = line.rows.iter().any(|row| row.verdict() == Status::Broken);
        let is_pick = line.rows.iter().any(|row| picks.contains(row));
        Reverse((is_broken, is_pick, line.harm(), line.slowness()))
    });
    numbered.truncate(most);
    sort_by_key(&mut numbered, |(position, _)| *position);
    numbered.into_iter().map(|(_, line)| line).collect()
}

/// Whether a few cases run the same strategies at the same cost.
fn side_by_side(cases: &[&[Row]]) -> bool {
    if !(2..=COLUMNS_MAX).contains(&cases.len()) || cases[0].len() < 2 {
        return false;
    }
    cases[1..].iter().all(|case| {
        case.len() == cases[0].len()
            && case.iter().zip(cases[0]).all(|(a, b)| a.label() == b.label() && costs_alike(a, b))
    })
}

fn costs_alike(a: &Row, b: &Row) -> bool {
    let price = cost::of(std::slice::from_ref(a)).quantity;
    [Quantity::Stopped, Quantity::NormalAgain, price].into_iter().all(|cost| {
        let a = &a[cost];
        let b = &b[cost];
        let alike = match (a.mean(), b.mean()) {
            (Some(a), Some(b)) => (a - b).abs() <= ALIKE * a.max(b),
            (a, b) => a.is_none() && b.is_none(),
        };
        alike && a.is_incomplete() == b.is_incomplete()
    })
}

impl Line<'_> {
    /// "interval 1s / amnesia".
    pub fn full_name(&self) -> String {
        self.case.map_or_else(|| self.name.clone(), |case| format!("{case} / {}", self.name))
    }

    pub fn harm(&self) -> (bool, Delivery) {
        self.outcomes().into_iter().map(Outcome::harm).max().unwrap_or((false, Delivery::NoEffect))
    }

    /// The recovery time, and then the downtime, ns. A time that is not known may be the longest.
    fn slowness(&self) -> [(bool, u64); 2] {
        [Quantity::NormalAgain, Quantity::Stopped].map(|time| {
            let spreads = self.rows.iter().map(|row| &row[time]);
            let each = spreads
                .map(|spread| (spread.is_incomplete(), spread.least_mean().unwrap_or(0.0) as u64));
            each.max().unwrap_or_default()
        })
    }

    pub fn outcomes(&self) -> Vec<Outcome> {
        self.rows.iter().map(|row| row.outcome()).collect()
    }

    /// The row that stands for a cost: the first that measured it, or else one in which it is
    /// unknown. `None` if no run has the cost.
    pub fn row_with(&self, quantity: Quantity) -> Option<&Row> {
        let rows = || self.rows.iter().copied();
        let measured = rows().find(|row| row[quantity].n > 0);
        measured.or_else(|| rows().find(|row| row[quantity].is_incomplete()))
    }

    /// The mean of a cost that all columns share.
    pub fn mean(&self, quantity: Quantity) -> Option<f64> {
        self.rows.iter().find_map(|row| row[quantity].mean())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use crate::summary::Report;

    #[test]
    fn of_equal_outcomes_the_pick_and_the_slowest_are_shown() {
        let records = [("a", Some(400)), ("b", Some(900)), ("c", Some(500)), ("d", Some(2_000))];
        let records = records.map(|(case, normal)| {
            let mut record = sample::record("s", case, "amnesia", 0);
            record.faults.push(sample::crash(300, normal));
            record
        });
        let rows = Report::of(&records, &[]).rows;
        let names: Vec<_> =
            Overview::of(&rows, 3).lines.into_iter().map(|line| line.name).collect();
        assert_eq!(names, ["a", "b", "d"]);
    }

    #[test]
    fn of_many_rows_the_worst_are_shown() {
        let mut records = sample::long_names();
        records[29].counts.wrong = 1;
        let rows = Report::of(&records, &[]).rows;
        let overview = Overview::of(&rows, 12);
        assert_eq!((overview.lines.len(), overview.left_out), (12, 18));
        assert!(overview.lines.iter().any(|line| line.name.contains("number-29")));
    }
}
