//! The reference runs of an application, as the judge gets them.

use crate::plan::ReferenceVariation;
use aftermath_core::application::Row;
use aftermath_core::application::cells::REMOVED;
use aftermath_core::workload::Recorded;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Makes a reference run, or says why it has no result. Most are made only to explain a difference.
pub type ReferenceRuns<'a> = &'a dyn Fn(&ReferenceVariation) -> Result<Arc<Recorded>, String>;

/// The rows of one output at the end of a run.
pub fn final_rows(run: &Recorded, output: usize) -> &[Row] {
    &run.application.outputs[output].rows
}

/// For each output with a [seed](aftermath_core::application::Seed), the hidden rows that a run has
/// changed, deleted or pointed at.
pub fn touched_seeds(run: &Recorded) -> BTreeMap<usize, Vec<Row>> {
    let mut touched: BTreeMap<usize, Vec<Row>> = BTreeMap::new();
    for (output, log) in run.application.outputs.iter().enumerate() {
        // A row may also be changed and then restored.
        let seen = log.changes.iter().flat_map(|change| &change.rows).chain(&log.rows);
        for row in seen.filter(|row| row.contains_key(REMOVED)).chain(&log.pointed_at) {
            touched.entry(output).or_default().push(row.clone());
        }
    }
    touched
}
