//! The columns of numbers in the tables of results, in their order. A new column is one line here,
//! since every row already has the sums of every [`Quantity`].
//!
//! Rows with a reference run and rows with a history have a list each, because they measure
//! different things. The terminal's table of strategies has room for only a few columns, and
//! chooses them itself.

use crate::{operations, untimed};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::{Row, cost};

const OF_OUTPUTS: &[Column] = &[
    column(Quantity::InputsMissing, "inputs missing", Shown::IfAboveZero),
    column(Quantity::InputsRepeated, "counted twice", Shown::IfAboveZero),
    column(Quantity::Lost, "lost", Shown::Always),
    column(Quantity::Duplicates, "duplicates", Shown::Always),
    column(Quantity::Wrong, "wrong", Shown::Always),
    column(Quantity::Stopped, "downtime", Shown::Always),
    column(Quantity::RunningAgain, "runs again", Shown::IfMeasured),
    // Old records do not have the share.
    column(Quantity::Affected, "affected", Shown::IfMeasured),
    column(Quantity::NormalAgain, "recovery time", Shown::Always),
    column(cost::TRAFFIC.quantity, cost::TRAFFIC.title, Shown::IfCost),
    column(cost::CPU.quantity, cost::CPU.title, Shown::IfCost),
    column(Quantity::OverheadBytesPerS, "overhead per s", Shown::IfOverhead),
    column(Quantity::SavedBytesPerS, "storage per s", Shown::IfSized),
    column(Quantity::Machines, "machines", Shown::IfSized),
    column(Quantity::PeakSourceLag, "peak source lag", Shown::IfLagMatters),
    column(Quantity::PeakSourceBacklog, "peak backlog", Shown::IfSized),
    column(Quantity::DedupBytes, "dedup memory", Shown::IfMeasured),
    column(Quantity::SinkCpu, "sink CPU per output", Shown::IfMeasured),
    column(Quantity::SinkIdsBytes, "ids in sinks", Shown::IfMeasured),
    column(Quantity::LagMean, "mean latency", Shown::IfSinkCommits),
    column(Quantity::SourceLag, "source lag", Shown::IfMeasured),
    column(Quantity::BarrierDelay, "barrier delay", Shown::IfMeasured),
    column(Quantity::CheckpointDuration, "checkpoint duration", Shown::IfMeasured),
    column(Quantity::CheckpointBytes, "checkpoint bytes", Shown::IfMeasured),
];

const OF_HISTORIES: &[Column] = &[
    column(Quantity::Acknowledged, "acknowledged writes", Shown::IfMeasured),
    column(Quantity::Lost, "lost", Shown::IfMeasured),
    column(Quantity::Stopped, "downtime", Shown::IfMeasured),
    column(Quantity::DowntimeAfterHealing, "downtime after healing", Shown::IfMeasured),
    column(Quantity::NormalAgain, "recovery time", Shown::IfMeasured),
    column(Quantity::UntimedWork, untimed::TITLE, Shown::IfMeasured),
    column(Quantity::BytesPerWrite, "bytes per write", Shown::IfMeasured),
];

/// The other numbers of an application are in the table of its [outputs](super::outputs).
const OF_APPLICATIONS: &[Column] = &[
    column(Quantity::CallsPerInput, "calls per input", Shown::IfMeasured),
    column(Quantity::SyncsPerInput, "syncs per input", Shown::IfMeasured),
    column(Quantity::BytesPerInput, "bytes per input", Shown::IfMeasured),
    column(Quantity::SavedBytesPerInput, "written per input", Shown::IfMeasured),
    column(Quantity::CpuPerInput, "CPU per input", Shown::IfMeasured),
    column(Quantity::RowLatency, "p99 latency", Shown::IfMeasured),
];

struct Column {
    quantity: Quantity,
    title: &'static str,
    shown: Shown,
}

const fn column(quantity: Quantity, title: &'static str, shown: Shown) -> Column {
    Column { quantity, title, shown }
}

/// When a table has a column.
enum Shown {
    Always,
    /// The count is above zero in some run.
    IfAboveZero,
    /// Some run has the number, or a lower bound of it.
    IfMeasured,
    /// The quantity is the [cost](cost::of) by which the rows are compared.
    IfCost,
    /// The quantity [stands for the overhead](operations::overhead) of the rows.
    IfOverhead,
    /// The scenario states the [size](operations::has_sizes) of its job.
    IfSized,
    /// The job has a size, or its lag [can add up](operations::shows_peak_lag).
    IfLagMatters,
    /// Some sink commits its outputs. They then wait for checkpoints, which is the price of
    /// *exactly once*.
    IfSinkCommits,
}

impl Column {
    fn is_shown(&self, rows: &[Row]) -> bool {
        let quantity = self.quantity;
        match self.shown {
            Shown::Always => true,
            Shown::IfAboveZero => rows.iter().any(|row| row.reported(quantity).above_zero > 0),
            Shown::IfMeasured => rows.iter().any(|row| row[quantity].n + row[quantity].beyond > 0),
            Shown::IfCost => cost::of(rows).quantity == quantity,
            Shown::IfOverhead => operations::overhead(rows) == quantity,
            Shown::IfSized => operations::has_sizes(rows),
            Shown::IfLagMatters => operations::shows_peak_lag(rows),
            Shown::IfSinkCommits => rows.iter().any(Row::commits),
        }
    }
}

/// The quantities that a table of these rows shows, with their titles.
pub fn of(rows: &[Row]) -> Vec<(Quantity, &'static str)> {
    if rows.iter().any(|row| row.history.is_some()) { of_histories(rows) } else { of_outputs(rows) }
}

/// The columns of rows that have a reference run.
fn of_outputs(rows: &[Row]) -> Vec<(Quantity, &'static str)> {
    select(OF_OUTPUTS, rows)
}

/// The columns of rows that are judged by their histories.
pub fn of_histories(rows: &[Row]) -> Vec<(Quantity, &'static str)> {
    let is_application = rows.iter().any(|row| row.application().is_some());
    select(if is_application { OF_APPLICATIONS } else { OF_HISTORIES }, rows)
}

fn select(columns: &[Column], rows: &[Row]) -> Vec<(Quantity, &'static str)> {
    let shown = columns.iter().filter(|column| column.is_shown(rows));
    shown.map(|column| (column.quantity, column.title)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use aftermath_record::format::record::Record;
    use aftermath_record::summary::Report;
    use aftermath_record::summary::measure::Measure;

    #[test]
    fn every_column_is_a_quantity_that_its_rows_can_have() {
        for Column { quantity, .. } in OF_OUTPUTS {
            assert!(!quantity.is_history_only(), "{quantity:?}");
        }
        for Column { quantity, .. } in OF_HISTORIES {
            assert!(quantity.fits_histories(), "{quantity:?}");
        }
    }

    #[test]
    fn no_heading_is_the_name_of_another_quantity() {
        for (columns, has_history) in [(OF_OUTPUTS, false), (OF_HISTORIES, true)] {
            for column in columns {
                if let Some(measure) = Measure::named(&column.title.replace(' ', "_")) {
                    assert_eq!(measure.quantity(has_history), column.quantity, "{}", column.title);
                }
            }
        }
    }

    #[test]
    fn latency_is_a_column_as_soon_as_a_sink_commits() {
        let mut record = sample::record("s", "c", "a", 1);
        let titles = |record: &Record| -> Vec<&str> {
            let report = Report::of(std::slice::from_ref(record), &[]);
            of(&report.rows).into_iter().map(|(_, title)| title).collect()
        };
        assert!(!titles(&record).contains(&"mean latency"));
        record.setting.insert("sink".into(), vec!["kind = \"transactional\"".into()]);
        assert!(titles(&record).contains(&"mean latency"));
    }
}
