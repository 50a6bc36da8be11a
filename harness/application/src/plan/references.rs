//! The reference runs of an application, as the judge gets them.

use crate::plan::ReferenceVariation;
use aftermath_core::application::Row;
use aftermath_core::workload::Recorded;
use std::sync::Arc;

/// Makes a reference run, or says why it has no result. Most are made only to explain a difference.
pub type ReferenceRuns<'a> = &'a dyn Fn(&ReferenceVariation) -> Result<Arc<Recorded>, String>;

/// The rows of one output at the end of a run.
pub fn final_rows(run: &Recorded, output: usize) -> &[Row] {
    &run.application.outputs[output].rows
}
