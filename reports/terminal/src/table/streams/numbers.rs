//! The columns of a stream job's table, and how they give way until a row fits into one line.
//!
//! First the counts that are zero everywhere go, since the sentence below the table says as much.
//! Then counts show only their worst value. If that is still too wide, the counts, the times and the
//! costs are divided among several tables.

use crate::fields::{Field, Table};
use crate::grid::Cell;
use crate::history_summary::Finding;
use crate::screen::Screen;
use crate::table::text::{subtitle, write_from};
use crate::{cells, operations, worst};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::overview::{Line, Overview};
use aftermath_record::summary::{Report, Row};
use unicode_width::UnicodeWidthStr;

/// The counts. The first [`USUAL_COUNTS`] have a column even if they are zero.
const COUNTS: [(Quantity, &str); 5] = [
    (Quantity::Lost, "lost"),
    (Quantity::Duplicates, "duplicates"),
    (Quantity::Wrong, "wrong"),
    (Quantity::Unexpected, "unexpected"),
    (Quantity::Pending, "pending"),
];
const USUAL_COUNTS: usize = 3;

const TIMES: [(Quantity, &str); 3] = [
    (Quantity::Stopped, "downtime"),
    (Quantity::RunningAgain, "runs again"),
    (Quantity::NormalAgain, "recovery"),
];

const COSTS: [(Quantity, &str); 5] = [
    (Quantity::PeakSourceLag, "peak\nsource\u{a0}lag"),
    (Quantity::BytesPerHopPpm, "overhead"),
    (Quantity::OverheadBytesPerS, "overhead\nper\u{a0}s"),
    (Quantity::Machines, "machines"),
    (Quantity::LagMean, "mean\nlatency"),
];

/// A space at which no line breaks.
const SPACE: &str = "\u{a0}";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Statistic {
    Mean,
    MeanAndWorst,
    Worst,
}

#[derive(Clone, Copy)]
struct Column {
    quantity: Quantity,
    title: &'static str,
    statistic: Statistic,
}

/// What the tables of one scenario are made of.
struct Sheet<'a> {
    report: &'a Report,
    overview: &'a Overview<'a>,
    rows: &'a [Row],
    screen: Screen,
}

/// Every quantity that may get a column.
pub(super) fn quantities() -> impl Iterator<Item = Quantity> {
    COUNTS.into_iter().chain(TIMES).chain(COSTS).map(|(quantity, _)| quantity)
}

/// The verdict whose sign stands before the name of a row; `None` if the row simply held.
pub(super) fn mark(report: &Report, row: &Row) -> Option<Finding> {
    let is_held = report.verdict_of(row) == Status::Held && row.status == Status::Held;
    (!is_held).then(|| cells::verdict_badge(report, row))
}

/// The numbers of the lines of an overview, which has one column of `rows`.
pub(super) fn tables(report: &Report, overview: &Overview, rows: &[Row], screen: Screen) -> String {
    let sheet = Sheet { report, overview, rows, screen };
    let tables: Vec<String> =
        sheet.arrangement().iter().map(|columns| sheet.write(columns, screen)).collect();
    tables.join("\n")
}

impl Sheet<'_> {
    /// The columns of each table.
    fn arrangement(&self) -> Vec<Vec<Column>> {
        let usual = self.counts(USUAL_COUNTS);
        let occurring = self.counts(0);
        let worst_only: Vec<Column> = occurring.iter().map(Column::without_mean).collect();
        let times = self.times();
        let costs = self.costs();
        for counts in [&usual, &occurring, &worst_only] {
            let columns = [&counts[..], &times, &costs].concat();
            if self.fits(&columns) {
                return vec![columns];
            }
        }
        if !self.fits(&times) {
            // The names are so long that the grid has to put them above their numbers.
            return vec![[occurring, times, costs].concat()];
        }
        // Times are weighed against costs, so the tables are filled from the last one.
        let mut tables: Vec<Vec<Column>> = Vec::new();
        for group in [costs, times, occurring].into_iter().filter(|group| !group.is_empty()) {
            let joined = tables.first().map(|first| [&group[..], first].concat());
            match joined.filter(|joined| self.fits(joined)) {
                Some(joined) => tables[0] = joined,
                None => tables.insert(0, group),
            }
        }
        tables
    }

    /// The first `always` counts, and the others if a run has any.
    fn counts(&self, always: usize) -> Vec<Column> {
        let mut columns = Vec::new();
        for (nth, (quantity, title)) in COUNTS.into_iter().enumerate() {
            if nth < always || self.rows.iter().any(|row| row[quantity].above_zero > 0) {
                columns.push(self.with_worst(quantity, title));
            }
        }
        columns
    }

    fn times(&self) -> Vec<Column> {
        let mut columns = Vec::new();
        for (quantity, title) in TIMES {
            if quantity != Quantity::RunningAgain {
                columns.push(self.with_worst(quantity, title));
            } else if self.rows.iter().any(operations::shows_running_again) {
                columns.push(Column { quantity, title, statistic: Statistic::Mean });
            }
        }
        columns
    }

    fn costs(&self) -> Vec<Column> {
        let is_sized = operations::has_sizes(self.rows);
        let mut columns = Vec::new();
        for (quantity, title) in COSTS {
            let is_shown = match quantity {
                Quantity::PeakSourceLag => operations::shows_peak_lag(self.rows),
                Quantity::BytesPerHopPpm => !is_sized,
                Quantity::LagMean => self.rows.iter().any(Row::commits),
                _ => is_sized,
            };
            if is_shown && quantity == Quantity::PeakSourceLag {
                columns.push(self.with_worst(quantity, title));
            } else if is_shown {
                columns.push(Column { quantity, title, statistic: Statistic::Mean });
            }
        }
        columns
    }

    /// A column that has the worst values too, if any row needs its own.
    fn with_worst(&self, quantity: Quantity, title: &'static str) -> Column {
        let has_worst = self.rows.iter().any(|row| worst::is_shown(row, quantity));
        let statistic = if has_worst { Statistic::MeanAndWorst } else { Statistic::Mean };
        Column { quantity, title, statistic }
    }

    /// Whether each row takes one line of the screen.
    fn fits(&self, columns: &[Column]) -> bool {
        let text = self.write(columns, Screen { width: usize::MAX, colour: false });
        text.lines().all(|line| line.width() <= self.screen.width)
    }

    fn write(&self, columns: &[Column], screen: Screen) -> String {
        let mut table = Table::new();
        let mut case = None;
        for line in &self.overview.lines {
            let mut fields = vec![Field::text("", self.name(line))];
            fields.extend(columns.iter().map(|column| self.field(column, line.rows[0])));
            // Strategies of one case stand below its name.
            if line.case != case {
                case = line.case;
                table.extend(case.map(|case| subtitle(&fields, 0, format!("  {case}"))));
            }
            table.push(fields);
        }
        write_from(0, &table, screen)
    }

    /// The name of a line. The sign of its verdict stands in the margin.
    fn name(&self, line: &Line) -> Cell {
        let indent = SPACE.repeat(if line.case.is_some() { 2 } else { 1 });
        match mark(self.report, line.rows[0]) {
            Some(mark) => Cell::of_class(format!("{}{indent}{}", mark.sign, line.name), mark.class),
            None => format!("{SPACE}{indent}{}", line.name).into(),
        }
    }

    fn field(&self, column: &Column, row: &Row) -> Field {
        let Column { quantity, title, statistic } = *column;
        let mean = cells::cell(row, quantity);
        let worst = cells::worst(row, quantity);
        let name = worst::name(self.rows).replace(' ', SPACE);
        match statistic {
            Statistic::Mean => Field::number(title, mean),
            Statistic::Worst => Field::number(&format!("{title}\n{name}"), worst.unwrap_or(mean)),
            Statistic::MeanAndWorst => {
                let title = title.replace('\n', SPACE);
                let title = format!("{title}\nmean{SPACE}/{SPACE}{name}");
                Field::number(&title, self.pair(quantity, mean, worst))
            }
        }
    }

    /// "30 s / 300 s", padded so that the slashes of a column are aligned.
    fn pair(&self, quantity: Quantity, mean: String, worst: Option<String>) -> String {
        let Some(worst) = worst else { return mean };
        let all = self.rows.iter().filter_map(|row| cells::worst(row, quantity));
        let width = all.map(|text| text.width()).max().unwrap_or(0);
        format!("{mean} / {worst:>width$}")
    }
}

impl Column {
    fn without_mean(&self) -> Column {
        match self.statistic {
            Statistic::Mean => *self,
            _ => Column { statistic: Statistic::Worst, ..*self },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_record::summary::measure::Measure;

    #[test]
    fn the_heading_of_each_column_names_its_quantity_in_a_limit() {
        for (quantity, title) in COUNTS.into_iter().chain(TIMES).chain(COSTS) {
            let name = title.replace(char::is_whitespace, "_");
            let named = Measure::named(&name).map(|measure| measure.quantity(false));
            assert_eq!(named, Some(quantity), "{name}");
        }
    }
}
