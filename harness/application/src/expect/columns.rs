//! Decides how each column of an output is compared, from runs without faults that differ in their
//! seed, their times and their sequences.
//!
//! | in those runs, a column has | it is |
//! |---|---|
//! | the same values in the same rows | compared as it is |
//! | another id or number in its name | unfolded into a row for each entry of that object, whose columns follow these rules |
//! | lists that differ, with equally many elements | unfolded into rows, whose columns follow these rules |
//! | other times, ids or numbers, and is otherwise the same | compared under a mask that hides only those |
//! | the same words in another order | compared by its words |
//! | other values, but is NULL in the same rows | compared only for being NULL |
//! | anything else | left out |

use crate::rows::wording;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::lists::{INHERITED, elements, is_within};
use aftermath_core::application::masks::{ANY, Mask, is_base64};
use aftermath_core::application::{Compare, Output, Row, View, counted, sum};
use aftermath_core::claims::Claims;
use std::collections::BTreeSet;

pub type ColumnNames = BTreeSet<String>;

/// A mask can keep only the first so many numbers of a cell.
const NUMBERS_MAX: usize = 8;

/// The view under which several runs have the same rows.
///
/// # Errors
/// Returns why the output cannot be compared, and what to write. The text follows its name.
pub fn stable_view(written: &View, runs: &[&[Row]]) -> Result<View, String> {
    let all = columns_of(runs.iter().copied().flatten());
    if let Some(missing) = written.key.iter().find(|column| !all.contains(*column)) {
        return Err(format!(
            "has no column `{missing}` for its `key`; its columns are {}",
            wording::columns(all.iter().filter(|column| written.shows(column)))
        ));
    }
    let mut view = with_lists(&with_entries(written, runs), runs);
    // The elements of a list may have entries too.
    view = with_entries(&view, runs);
    let mut tables = tables_of(&view, runs);
    if let Some(other) = tables.iter().find(|table| table.len() != tables[0].len()) {
        return Err(format!(
            "has {} rows in one run without faults and {} in another with other delays, so its rows \
             depend on timing; read rows that do not, or write `key` and compare = \"last\" if \
             each row is an update",
            tables[0].len(),
            other.len()
        ));
    }
    let shown = columns_of(tables.iter().flatten());
    let key: ColumnNames = view.key.iter().cloned().collect();
    let mut kept = if !key.is_empty() && agree(&tables, &key) {
        grown(key, &tables, &shown)
    } else {
        largest_consistent_set(&tables, &shown)?
    };
    for column in shown.difference(&kept.clone()) {
        let Some(mask) = least_mask(&tables, &kept, column) else {
            view.left_out.insert(column.clone());
            continue;
        };
        for cell in tables.iter_mut().flatten().filter_map(|row| row.get_mut(column)) {
            *cell = mask.apply(cell).text;
        }
        kept.insert(column.clone());
        view.masks.insert(column.clone(), mask);
    }
    check_key(&view, &view.reduce(runs[0]))?;
    Ok(view)
}

/// Unfolds the objects with generated keys, as long as all runs then have equally many rows.
fn with_entries(written: &View, runs: &[&[Row]]) -> View {
    let mut view = written.clone();
    loop {
        let mut wider = view.clone();
        let tables = tables_of(&view, runs);
        wider.entries.learn(&Vec::from_iter(tables.iter().map(|it| columns_of(it.iter()))));
        if wider == view || !has_equal_sizes(&wider, runs) {
            return view;
        }
        view = wider;
    }
}

fn has_equal_sizes(view: &View, runs: &[&[Row]]) -> bool {
    let sizes: BTreeSet<usize> = runs.iter().map(|rows| view.unfold(rows).len()).collect();
    sizes.len() == 1
}

/// For each run, the compared columns that some other run lacks.
fn own_columns(view: &View, runs: &[&[Row]]) -> Vec<ColumnNames> {
    let each = Vec::from_iter(runs.iter().map(|rows| columns_of(view.reduce(rows).iter())));
    let is_own = |column: &&String| each.iter().any(|other| !other.contains(*column));
    each.iter().map(|columns| columns.iter().filter(is_own).cloned().collect()).collect()
}

/// Checks that no data lies under names that differ from run to run, and that `view` could not unfold.
///
/// # Errors
/// Returns those names, and what to write. The text follows the output's name.
pub fn check_names(written: &View, view: &View, runs: &[&[Row]]) -> Result<(), String> {
    let unmasked = View { left_out: written.left_out.clone(), ..view.clone() };
    let own = own_columns(&unmasked, runs);
    if own.iter().any(ColumnNames::is_empty) {
        return Ok(());
    }
    Err(format!(
        "has fields with other names in each run without faults, such as {}, so their loss could not \
         be detected; `ignore` the field that contains them, or read them as rows",
        wording::columns(own[0].iter().take(1))
    ))
}

pub fn columns_of<'a>(rows: impl Iterator<Item = &'a Row>) -> ColumnNames {
    let names: BTreeSet<&String> = rows.flat_map(Row::keys).collect();
    names.into_iter().cloned().collect()
}

fn tables_of(view: &View, runs: &[&[Row]]) -> Vec<Vec<Row>> {
    runs.iter().map(|rows| view.reduce(rows)).collect()
}

/// Whether all tables have the same rows, if only these columns are looked at.
pub fn agree(tables: &[Vec<Row>], columns: &ColumnNames) -> bool {
    agree_with(tables, columns, |_| None)
}

/// The same with one further cell, which is computed from each row.
fn agree_with(
    tables: &[Vec<Row>],
    columns: &ColumnNames,
    further: impl Fn(&Row) -> Option<String>,
) -> bool {
    let mut counts = tables.iter().map(|table| {
        counted(table.iter().map(|row| {
            (columns.iter().map(|column| row.get(column)).collect::<Vec<_>>(), further(row))
        }))
    });
    let first = counts.next();
    counts.all(|other| Some(other) == first)
}

/// The columns that have a JSON array in some row.
pub fn list_columns(view: &View, rows: &[Row]) -> ColumnNames {
    let mut lists = ColumnNames::new();
    for row in rows.iter().filter(|row| !is_beside(row)) {
        lists.extend(row.keys().filter(|column| elements(row, column).is_some()).cloned());
    }
    lists.retain(|column| !view.key.contains(column) && !view.lists.contains(column));
    lists
}

/// The view that compares only the elements of an output's lists; `None` if it has a key, or no element.
pub fn as_batches(view: &View, rows: &[Row]) -> Option<View> {
    let mut batched = View { is_batched: true, ..view.clone() };
    batched.lists.extend(list_columns(view, &view.reduce(rows)));
    let has_elements = !batched.lists.is_empty() && !batched.unfold(rows).is_empty();
    (view.compare == Compare::Multiset && has_elements).then_some(batched)
}

/// Adds the columns beside a list whose values depend on the batches, and whose sum does not, such as
/// the total of a payout. An output that may lose or repeat a batch has no such sum.
pub fn with_sums(mut view: View, output: &Output, runs: &[&[Row]]) -> View {
    if view.lists.is_empty() || output.claims != Claims::ExactlyOnce {
        return view;
    }
    let written = View::of(output);
    let tables = tables_of(&written, runs);
    let is_conserved = |column: &String| {
        let sums: BTreeSet<String> = tables.iter().map(|table| sum(table, column)).collect();
        sums.len() == 1
            && !sums.contains("0")
            && !agree(&tables, &ColumnNames::from([column.clone()]))
    };
    let hidden = |column: &String| {
        [column.clone(), format!("{INHERITED}{column}")]
            .iter()
            .any(|it| view.masks.contains_key(it))
    };
    let summed = columns_of(tables[0].iter()).into_iter().filter(hidden).filter(is_conserved);
    view.summed = summed.collect();
    view
}

/// Unfolds the lists that differ between the runs, or within which the scenario ignores a field.
fn with_lists(written: &View, runs: &[&[Row]]) -> View {
    let has_equal_sizes = |view: &View| has_equal_sizes(view, runs);
    let mut view = written.clone();
    if !has_equal_sizes(&view) {
        view = as_batches(&view, runs[0]).filter(has_equal_sizes).unwrap_or(view);
    }
    // The elements of a list may have lists of their own.
    loop {
        let tables = tables_of(&view, runs);
        let varies = |column: &String| {
            written.left_out.iter().any(|ignored| is_within(ignored, column))
                || !agree(&tables, &ColumnNames::from([column.clone()]))
        };
        let mut wider = list_columns(&view, &tables[0]).into_iter().filter(varies).map(|column| {
            let mut wider = view.clone();
            wider.lists.insert(column);
            wider
        });
        match wider.find(has_equal_sizes) {
            Some(wider) => view = wider,
            None => return view,
        }
    }
}

/// Adds each column that keeps the runs in agreement.
fn grown(mut kept: ColumnNames, tables: &[Vec<Row>], shown: &ColumnNames) -> ColumnNames {
    for column in shown {
        if kept.insert(column.clone()) && !agree(tables, &kept) {
            kept.remove(column);
        }
    }
    kept
}

/// Without a key, nothing says which of two columns that disagree with each other is the stable one.
/// It is taken to be the one that agrees with more of the rest.
fn largest_consistent_set(tables: &[Vec<Row>], shown: &ColumnNames) -> Result<ColumnNames, String> {
    let alone = shown.iter().map(|column| ColumnNames::from([column.clone()]));
    let alone: Vec<ColumnNames> = alone.filter(|column| agree(tables, column)).collect();
    let stable: ColumnNames = alone.iter().flatten().cloned().collect();
    if agree(tables, &stable) {
        return Ok(stable);
    }
    let sets: BTreeSet<ColumnNames> =
        alone.into_iter().map(|seed| grown(seed, tables, &stable)).collect();
    let size = sets.iter().map(ColumnNames::len).max().unwrap_or(0);
    let largest: Vec<ColumnNames> = sets.into_iter().filter(|set| set.len() == size).collect();
    match &largest[..] {
        [only] => Ok(only.clone()),
        _ => Err(format!(
            "pairs the values of {} differently in each run without faults, so its rows depend on \
             the order of the inputs; write the columns that come from the inputs as its `key`",
            wording::columns(&stable)
        )),
    }
}

/// The mask that hides the least of a column, and still lets the runs agree.
fn least_mask(tables: &[Vec<Row>], kept: &ColumnNames, column: &str) -> Option<Mask> {
    let fits =
        |mask: &Mask| agree_with(tables, kept, |row| Some(mask.apply(row.get(column)?).text));
    if let Some(mask) = [Mask::Ids, Mask::Order].into_iter().find(fits) {
        // A random token has a `+` or a `/` only by chance, and these masks would cut it there.
        let is_token =
            |cell: &String| is_base64(cell) && mask.apply(cell).text.trim_end_matches('=') == ANY;
        let are_tokens = tables.iter().flatten().filter_map(|row| row.get(column)).all(is_token);
        return Some(if are_tokens { Mask::Token } else { mask });
    }
    // A sequence never gives 0, which therefore stands for no value. A duration may well be 0.
    let is_sequence = tables.iter().all(|table| {
        let cells: Vec<&String> = table.iter().filter_map(|row| row.get(column)).collect();
        cells.iter().all(|cell| cell.parse::<u64>().is_ok() && !cell.starts_with('0'))
            && counted(&cells).len() == cells.len()
    });
    if is_sequence {
        return Some(Mask::Whole).filter(fits);
    }
    let mut places = BTreeSet::new();
    if !fits(&Mask::Numbers { kept: places.clone() }) {
        return Some(Mask::Whole).filter(fits);
    }
    let hidden = |cell: &String| Mask::Numbers { kept: BTreeSet::new() }.apply(cell).text;
    let cells = tables[0].iter().filter_map(|row| row.get(column));
    let most = cells.map(|cell| hidden(cell).matches(ANY).count()).max().unwrap_or(0);
    for place in 0..most.min(NUMBERS_MAX) {
        places.insert(place);
        if !fits(&Mask::Numbers { kept: places.clone() }) {
            places.remove(&place);
        }
    }
    Some(Mask::Numbers { kept: places })
}

fn check_key(view: &View, rows: &[Row]) -> Result<(), String> {
    if view.key.iter().any(|column| !view.shows(column)) {
        return Err(generated_key(view));
    }
    let keyed = rows.iter().filter(|row| !view.is_keyless(row));
    let keys = counted(keyed.map(|row| view.key_of(row)));
    match keys.iter().find(|(_, count)| **count > 1) {
        Some((key, count)) => Err(format!(
            "has {count} rows with {} without any fault; if that is right, add a column to its \
             `key`, or write compare = \"last\" or \"multiset\"",
            wording::row(key)
        )),
        None => Ok(()),
    }
}

fn generated_key(view: &View) -> String {
    format!(
        "has different values of {} in each run without faults, like a sequence, a timestamp or a \
         random id; write a `key` that comes from the inputs",
        wording::columns(&view.key)
    )
}

/// Checks that what is compared still tells the rows apart. A column that `is_linked` does, through
/// the rows that it points at.
///
/// # Errors
/// Returns why it does not, and what to write. The text follows the output's name.
pub fn check_what_is_left(
    written: &View,
    view: &View,
    rows: &[Row],
    is_linked: impl Fn(&str) -> bool,
) -> Result<(), String> {
    let hidden: ColumnNames =
        view.masks.keys().chain(view.left_out.difference(&written.left_out)).cloned().collect();
    if hidden.is_empty() || hidden.iter().any(|column| is_linked(column)) {
        return Ok(());
    }
    let mut rows = view.reduce(rows);
    rows.retain(|row| !is_beside(row));
    let has_content =
        |column: &&String| rows.iter().any(|row| row.get(*column).is_some_and(|text| text != ANY));
    let all = columns_of(rows.iter());
    let telling: Vec<&String> = all.iter().filter(has_content).collect();
    let has_generated_key = view.key.iter().any(|column| view.masks.contains_key(column));
    let is_blind = match view.compare {
        Compare::Key if !has_generated_key => false,
        Compare::Last if !has_generated_key => {
            telling.iter().all(|column| view.key.contains(column))
        }
        _ => telling.is_empty() || (rows.len() > 1 && counted(&rows).len() == 1),
    };
    if !is_blind {
        return Ok(());
    }
    if has_generated_key {
        return Err(generated_key(view));
    }
    Err(format!(
        "has nothing left to compare, because two runs without faults differ in {}; include a \
         column that comes from the inputs, if necessary with a `command` that removes the rest",
        wording::columns(&hidden)
    ))
}
