//! Holds an output with `ordered = true` to its stated `rows` after inputs have changed places.
//!
//! The reference run that explains such a run gets the inputs in the same order, so it has the same
//! mistake if an older event overwrites a newer one. Only the stated rows can show that.

use super::comparison::{OutputDiff, RunComparison};
use crate::expect::stated;
use crate::plan::references::final_rows;
use crate::rows::differences::RowDifferences;

/// Enters the differences from the stated rows, if the rows of an output are otherwise right.
/// `copies` are those of the reference run that has explained them.
///
/// # Errors
/// Returns why the run with those copies in the order of the scenario has no result.
pub fn check(
    comparison: &RunComparison,
    number: usize,
    copies: &[u32],
    compared: &mut OutputDiff,
) -> Result<(), String> {
    let output = &comparison.outputs()[number];
    let is_reordered = !comparison.order.is_empty() || !comparison.late.is_empty();
    if !output.is_ordered || !is_reordered || compared.differences.violations(output) > 0 {
        return Ok(());
    }
    let violating = |run| {
        let found = stated::differences(output, final_rows(run, number));
        found.filter(|found| found.violations(output) > 0)
    };
    let Some(found) = violating(comparison.run) else { return Ok(()) };
    // An input that is missing or was resent may change the stated rows in any order.
    let in_order = RunComparison { order: &[], late: &[], ..*comparison }.with_copies(copies)?;
    if violating(&in_order).is_none() {
        compared.differences =
            RowDifferences { delivered: compared.differences.delivered, ..found };
    }
    Ok(())
}
