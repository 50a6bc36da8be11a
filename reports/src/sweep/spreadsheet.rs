//! The cells of a sweep for a spreadsheet.

use super::cell::SweepCell;
use aftermath_record::files::{self, csv_text};

const HEADER: &str = "scenario,case,strategy,fault,operator,role,event,place,runs,worst,\
    nothing,duplicated,lost,wrong,stuck,kept,idle,not_covered,broken,replay";

/// The cells as CSV.
pub fn csv(cells: &[SweepCell]) -> String {
    let line = |cell: &SweepCell| {
        let SweepCell { scenario, case, strategy, fault, operator, role, event, place, .. } = cell;
        let names = [scenario, case, strategy, fault, operator, role, event, place];
        let runs = cell.tally.runs();
        let worst = cell.tally.worst().name();
        (names.map(|name| csv_text(name)), runs, worst, cell.tally, cell.replay.clone())
    };
    files::csv(HEADER.split(','), cells.iter().map(line))
}
