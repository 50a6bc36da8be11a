//! Leaves out the discovered files that an interrupted attempt has left behind.
//!
//! A careful program stores an upload under a random name first, and then the row that points at it. A
//! crash in between leaves a file that nothing points at. It is *spare* if it is new, and is empty or
//! equals a file with a pointer. Any other file counts: it may be one that should have been deleted. With
//! a stated guarantee, all files count.

use crate::plan::references::final_rows;
use aftermath_core::application::cells::PATH;
use aftermath_core::application::masks::Mask;
use aftermath_core::application::{Row, View};
use aftermath_core::workload::Recorded;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The rows of an output at the end of a run, without those of spare files.
pub fn without_spare_files<'a>(run: &'a Recorded, output: usize, view: &View) -> Cow<'a, [Row]> {
    let rows = final_rows(run, output);
    if !view.masks.contains_key(PATH) || !rows.iter().all(|row| row.contains_key(PATH)) {
        return Cow::Borrowed(rows);
    }
    let others = run.application.outputs.iter().enumerate().filter(|(other, _)| *other != output);
    let cells = others.flat_map(|(_, log)| &log.rows).flatten();
    let pointers = cells.filter(|(column, _)| *column != PATH).flat_map(|(_, cell)| ids_in(cell));
    let pointers = BTreeSet::from_iter(pointers);
    let has_pointer = |path: &str| {
        let ids = ids_in(path);
        !ids.is_empty() && ids.iter().all(|id| pointers.contains(id))
    };
    let mut files: BTreeMap<&String, Vec<Row>> = BTreeMap::new();
    for row in rows {
        files.entry(&row[PATH]).or_default().push(view.project(row));
    }
    let wanted = files.iter().filter(|(path, _)| has_pointer(path)).map(|(_, content)| content);
    let wanted = BTreeSet::from_iter(wanted);
    let initial = run.application.outputs[output].initial_rows();
    let initial = BTreeSet::from_iter(initial.iter().filter_map(|row| row.get(PATH)));
    // For each file that is new and that no row points at, whether it is a copy of a wanted one.
    let unwanted = files.iter().filter(|(path, _)| !has_pointer(path) && !initial.contains(*path));
    let is_copy = BTreeMap::from_iter(unwanted.map(|(path, rows)| (*path, wanted.contains(rows))));
    let is_spare = |row: &Row| {
        let is_empty = row.len() == 1 && !wanted.is_empty();
        is_copy.get(&row[PATH]).is_some_and(|is_copy| is_empty || *is_copy)
    };
    rows.iter().filter(|row| !is_spare(row)).cloned().collect()
}

fn ids_in(cell: &str) -> Vec<String> {
    Mask::Ids.apply(cell).values
}
