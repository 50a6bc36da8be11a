//! Finds the cases that differ only in whether the sink drops duplicates, so that they can share
//! their lines. No other cases are merged, since a line could not show how they differ.

use super::numbers;
use crate::cells;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::{Report, Row};
use std::collections::BTreeMap;

const PLAIN: &str = "reads = \"every-write\"";
const DEDUPLICATING: &str = "reads = \"idempotent\"";
/// The share by which the lookups of a sink may change a time, if the plain sink is to stand for it.
const SHIFT_MAX: f64 = 0.05;

/// The rows with a plain sink, if they can stand for all rows. Each of them must have one twin with
/// a deduplicating sink, which has no duplicates and is the same in everything else.
pub(super) fn plain_rows(report: &Report, rows: &[Row]) -> Option<Vec<Row>> {
    let mut plain = Vec::new();
    let mut twins = Vec::new();
    for row in rows.iter().filter(|row| other_settings(row, PLAIN).is_some()) {
        let twin = deduplicating_twin(row, rows)?;
        if twins.contains(&twin) || !differ_only_in_duplicates(report, row, twin) {
            return None;
        }
        plain.push(row.clone());
        twins.push(twin);
    }
    (plain.len() + twins.len() == rows.len()).then_some(plain)
}

/// The row with the strategy and settings of `plain`, but a sink that deduplicates.
pub(super) fn deduplicating_twin<'a>(plain: &Row, rows: &'a [Row]) -> Option<&'a Row> {
    let settings = other_settings(plain, PLAIN)?;
    rows.iter().find(|row| {
        row.label() == plain.label()
            && other_settings(row, DEDUPLICATING).is_some_and(|other| other == settings)
    })
}

/// The settings of a row without its reader; `None` if it has another reader.
fn other_settings(row: &Row, reader: &str) -> Option<BTreeMap<String, Vec<String>>> {
    let mut settings = row.setting.clone()?;
    let sink = settings.get_mut("sink")?;
    let position = sink.iter().position(|line| line == reader)?;
    sink.remove(position);
    Some(settings)
}

fn differ_only_in_duplicates(report: &Report, plain: &Row, twin: &Row) -> bool {
    let reads_the_same = |quantity: Quantity| {
        cells::cell(plain, quantity) == cells::cell(twin, quantity)
            && cells::worst(plain, quantity) == cells::worst(twin, quantity)
    };
    let mut others = numbers::quantities().filter(|quantity| *quantity != Quantity::Duplicates);
    let has_lookups = cells::mean(twin, Quantity::SinkCpu).is_some();
    let is_shifted_by_lookups = |quantity: Quantity| {
        let means = cells::mean(plain, quantity).zip(cells::mean(twin, quantity));
        has_lookups
            && quantity.unit() == Quantity::SinkCpu.unit()
            && means.is_some_and(|(one, other)| (one - other).abs() <= one * SHIFT_MAX)
    };
    others.all(|quantity| reads_the_same(quantity) || is_shifted_by_lookups(quantity))
        && twin[Quantity::Duplicates].total == 0
        && plain.by_status == twin.by_status
        && plain.is_unproven() == twin.is_unproven()
        && numbers::mark(report, plain) == numbers::mark(report, twin)
}
