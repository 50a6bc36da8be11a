//! Checks that each row of an output of `files` is in the right one of them.
//!
//! A restart may well start a file with a new name. So a row is misplaced only in a file that a run
//! without faults uses for other rows, such as the folder of another supplier. Those runs must also
//! agree on the file of each row, the one with the inputs in reverse included.

use super::comparison::{OutputDiff, RunComparison};
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::differences::MisplacedRow;
use crate::rows::wording;
use aftermath_core::application::cells::{FILE, is_beside};
use aftermath_core::application::{Row, View};
use aftermath_core::workload::Recorded;
use std::collections::{BTreeMap, BTreeSet};

/// The files of each key.
type Files = BTreeMap<Row, BTreeSet<String>>;

/// Enters the first row that is in a wrong file, if the rows of an output are otherwise right. `right`
/// is the run without faults that has explained them.
pub fn check(
    comparison: &RunComparison,
    number: usize,
    right: &Recorded,
    compared: &mut OutputDiff,
) {
    let output = &comparison.outputs()[number];
    if compared.view.left_out.contains(FILE) || compared.differences.violations(output) > 0 {
        return;
    }
    let files_of = |run: &Recorded| files(&compared.view, final_rows(run, number));
    let Some(text) = first_misplaced(&files_of(comparison.run), &files_of(right)) else { return };
    let plain = files_of(&comparison.expectation.plain);
    let reversed = || (comparison.references)(&ReferenceVariation::Reversed);
    if files_of(&comparison.expectation.shifted) == plain
        && reversed().ok().is_none_or(|run| files_of(&run) == plain)
    {
        let remedy = format!(
            "if a row of {} may be in any of its files, write `ignore = [\"{FILE}\"]`",
            output.name
        );
        compared.differences.misplaced = Some(MisplacedRow { text, remedy });
    }
}

fn files(view: &View, rows: &[Row]) -> Files {
    let mut files = Files::new();
    for row in rows.iter().filter(|row| !is_beside(row)) {
        let Some(file) = row.get(FILE) else { continue };
        for shown in view.reduce(std::slice::from_ref(row)) {
            files.entry(view.key_of(&shown)).or_default().insert(file.clone());
        }
    }
    files
}

fn first_misplaced(observed: &Files, expected: &Files) -> Option<String> {
    let usual: BTreeSet<&String> = expected.values().flatten().collect();
    observed.iter().find_map(|(key, files)| {
        let right = expected.get(key)?;
        let wrong = files.difference(right).find(|file| usual.contains(file))?;
        Some(format!("{} is in {wrong} instead of {}", wording::row(key), right.first()?))
    })
}
