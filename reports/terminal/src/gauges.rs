//! The times and costs beside the outcome of a line, as the page and the figure `outcome` show them.

use crate::{cells, operations, remarks, worst};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::overview::{Line, Overview};
use aftermath_record::summary::{Row, cost};
use aftermath_record::words::title;
use serde::Serialize;

/// A mean with its bar, and the details below it.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Gauge {
    pub title: &'static str,
    pub value: String,
    /// The length of the bar, from 0 to 1. `None` if the mean is unknown, since an empty bar would
    /// read as zero.
    pub bar: Option<f64>,
    pub details: Vec<String>,
}

/// The downtime, recovery time and overhead of a line. `rows` are those of its scenario.
pub fn of(line: &Line, overview: &Overview, rows: &[Row]) -> [Gauge; 3] {
    let row = line.row_with(Quantity::Stopped).unwrap_or(line.rows[0]);
    let longest =
        largest(overview, Quantity::Stopped).max(largest(overview, Quantity::NormalAgain));
    let is_sized = operations::has_sizes(rows);

    let mut downtime = gauge(row, Quantity::Stopped, longest);
    if operations::shows_running_again(row) {
        downtime
            .details
            .push(format!("runs again in {}", cells::cell(row, Quantity::RunningAgain)));
    }
    downtime.details.extend(cells::affected(row));

    let mut recovery = gauge(row, Quantity::NormalAgain, longest);
    if cells::stays_wrong(row) {
        recovery.details.push("values stay wrong".to_owned());
        recovery.details.extend(cells::caught_up_wrong(row));
    }
    if operations::shows_peak_lag(rows) && cells::extent(row, Quantity::PeakSourceLag).is_some() {
        let lag = cells::cell(row, Quantity::PeakSourceLag).replace(' ', "\u{a0}");
        recovery.details.push(format!("peak source lag {lag}"));
    }

    let cost = cost::of(rows);
    let quantity = operations::overhead(rows);
    let full = if quantity == cost.quantity { cost.full } else { 0.0 };
    let mut overhead = Gauge {
        title: cost.title,
        details: Vec::new(),
        ..gauge(row, quantity, largest(overview, quantity).max(full))
    };
    if remarks::overhead_varies(row) {
        overhead.details.push(cells::range(row, quantity));
    }
    if is_sized {
        overhead.details.push(format!("machines: {}", cells::cell(row, Quantity::Machines)));
    }
    [downtime, recovery, overhead]
}

/// The gauge of a quantity whose full bar stands for `full`.
pub(crate) fn gauge(row: &Row, quantity: Quantity, full: f64) -> Gauge {
    let range = worst::is_shown(row, quantity).then(|| cells::range(row, quantity));
    Gauge {
        title: title(quantity),
        value: cells::cell(row, quantity),
        bar: cells::mean(row, quantity).map(|mean| (mean / full.max(1.0)).min(1.0)),
        details: range.into_iter().collect(),
    }
}

fn largest(overview: &Overview, quantity: Quantity) -> f64 {
    let rows = overview.lines.iter().flat_map(|line| &line.rows);
    rows.filter_map(|row| cells::mean(row, quantity)).fold(0.0, f64::max)
}
