//! The result of a query, and the seeded rows in it that a run has left alone.
//!
//! A table may have a million rows before the load, and the inputs change three. The reader of such an
//! output keeps that *seed*, and hides each of its rows for as long as that is unchanged:
//!
//! | a row | is reported |
//! |---|---|
//! | is new, or has other values than in the seed | as it is |
//! | is one that the inputs change, delete or point at without faults | as it is, from the start |
//! | is any other of the seed | not at all |
//! | is such a hidden one, and has been changed or deleted | with the column [`REMOVED`] |
//!
//! So no change is lost, and all that follows the reader costs as much as it does for a small table.

use super::cells::{REMOVED, Row, add_cell, free_name};
use super::masks::Mask;
use crate::hash::TraceHash;
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

/// A smaller table is reported whole.
const SEED_ROWS_MIN: usize = 500;

/// The cells of a row in the order of their columns. `None` is NULL.
pub type Record = Vec<Option<String>>;

/// The result of one statement that returns rows.
#[derive(Default)]
pub struct Table {
    pub columns: Vec<String>,
    pub records: Vec<Record>,
}

impl Table {
    /// Its rows, one after the other.
    pub fn into_rows(self) -> impl Iterator<Item = Row> {
        let names = distinct_names(&self.columns);
        self.records.into_iter().map(move |record| row_of(&names, record))
    }
}

/// The names are made distinct first, so that a NULL does not move a later cell to another name.
fn distinct_names(columns: &[String]) -> Vec<String> {
    let mut taken = Row::new();
    let mut names = Vec::new();
    for column in columns {
        let name = free_name(&taken, column);
        taken.insert(name.clone(), String::new());
        names.push(name);
    }
    names
}

fn row_of(names: &[String], record: Record) -> Row {
    let mut row = Row::new();
    for (name, cell) in names.iter().zip(record) {
        if let Some(text) = cell {
            add_cell(&mut row, name, text);
        }
    }
    row
}

/// The hidden rows of a large output.
pub struct Seed {
    names: Vec<String>,
    /// Each with its hash, by which they are sorted.
    records: Vec<(u64, Record)>,
}

impl Seed {
    /// The seed of a table before the load, and the rows to report then; `None` if it is small. `touched`
    /// are the rows that the inputs have changed or deleted in the seed of a run without faults.
    pub fn of(table: Table, touched: &[Row]) -> Option<(Seed, Vec<Row>)> {
        if table.records.len() < SEED_ROWS_MIN {
            return None;
        }
        let names = distinct_names(&table.columns);
        let mut records = table.records;
        let mut shown = Vec::new();
        if !touched.is_empty() {
            let (place, values) = identifying_column(&names, &records, touched)?;
            let is_shown =
                |record: &mut Record| record[place].as_ref().is_some_and(|it| values.contains(it));
            shown.extend(records.extract_if(.., is_shown).map(|record| row_of(&names, record)));
        }
        let mut records = Vec::from_iter(records.into_iter().map(|it| (hash_of(&it), it)));
        records.sort_unstable_by_key(|(hash, _)| *hash);
        Some((Seed { names, records }, shown))
    }

    /// The hidden rows that have one of these values in a cell.
    pub fn rows_with(&self, values: &BTreeSet<String>) -> Vec<Row> {
        let records = self.records.iter().map(|(_, record)| record);
        let having =
            records.filter(|record| record.iter().flatten().any(|cell| values.contains(cell)));
        having.map(|record| row_of(&self.names, record.clone())).collect()
    }

    /// The rows to report of a later state of the table.
    pub fn reported(&self, table: Table) -> Vec<Row> {
        let Table { columns, records } = table;
        let mut present =
            Vec::from_iter(records.iter().zip(0..).map(|(it, place)| (hash_of(it), it, place)));
        present.sort_unstable_by_key(|(hash, _, place): &(u64, _, usize)| (*hash, *place));
        let mut is_hidden = vec![false; records.len()];
        let mut removed = Vec::new();
        let mut rest = present.into_iter().peekable();
        for (hash, record) in &self.records {
            while rest.next_if(|other| other.0 < *hash).is_some() {}
            match rest.next_if(|other| (other.0, other.1) == (*hash, record)) {
                Some((.., place)) => is_hidden[place] = true,
                None => removed.push(row_of(&self.names, record.clone())),
            }
        }
        removed.sort();
        removed.iter_mut().for_each(|row| _ = row.insert(REMOVED.to_string(), "true".to_string()));
        let shown = records.into_iter().zip(is_hidden).filter(|(_, is_hidden)| !is_hidden);
        let shown = Table { columns, records: shown.map(|(record, _)| record).collect() };
        shown.into_rows().chain(removed).collect()
    }
}

fn hash_of(record: &Record) -> u64 {
    let mut hasher = TraceHash::default();
    record.hash(&mut hasher);
    hasher.finish()
}

/// The index of the column that tells the touched rows from most others, with their values in it. A seed
/// may have other times and random values in each run, so whole rows would not be found again.
fn identifying_column<'a>(
    names: &[String],
    records: &[Record],
    touched: &'a [Row],
) -> Option<(usize, BTreeSet<&'a String>)> {
    let candidate = |(place, name): (usize, &String)| {
        let values: BTreeSet<&String> =
            touched.iter().map(|row| row.get(name)).collect::<Option<_>>()?;
        if values.iter().any(|value| Mask::Ids.apply(value).text != **value) {
            return None;
        }
        let cells = records.iter().filter_map(|record| record[place].as_ref());
        let matches = Vec::from_iter(cells.filter(|cell| values.contains(cell)));
        let has_all = BTreeSet::from_iter(&matches).len() == values.len();
        has_all.then_some((matches.len(), place, values))
    };
    let (_, place, values) = names.iter().enumerate().filter_map(candidate).min()?;
    Some((place, values))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A thousand products, each with a time of this run and a stock of 10, changed by a function.
    fn products(second: u32, change: impl FnOnce(&mut Vec<Record>)) -> Table {
        let time = format!("2027-01-01 10:00:{second}");
        let record = |sku: u32| [time.clone(), "10".into(), sku.to_string()].map(Some).to_vec();
        let mut records = (0..1_000).map(record).collect();
        change(&mut records);
        Table { columns: ["made", "stock", "sku"].map(String::from).to_vec(), records }
    }

    fn summary(rows: &[Row]) -> Vec<String> {
        let sign = |row: &Row| if row.contains_key(REMOVED) { "-" } else { "" };
        rows.iter().map(|row| format!("{}{}: {}", sign(row), row["sku"], row["stock"])).collect()
    }

    #[test]
    fn only_the_rows_that_change_in_some_run_are_reported() {
        let sells_7 = |records: &mut Vec<Record>| records[7][1] = Some("9".into());
        let (first, _) = Seed::of(products(10, |_| {}), &[]).unwrap();
        assert_eq!(first.reported(products(10, |_| {})), []);
        let changed = first.reported(products(10, sells_7));
        assert_eq!(summary(&changed), ["7: 9", "-7: 10"]);

        let (later, shown) = Seed::of(products(20, |_| {}), &changed[1..]).unwrap();
        assert_eq!(summary(&shown), ["7: 10"]);
        assert_eq!(summary(&later.reported(products(20, sells_7))), ["7: 9"]);
        let loses_8 = products(20, |records| _ = records.remove(8));
        assert_eq!(summary(&later.reported(loses_8)), ["7: 10", "-8: 10"]);
        let repeats_8 = products(20, |records| records.push(records[8].clone()));
        assert_eq!(summary(&later.reported(repeats_8)), ["7: 10", "8: 10"]);
    }
}
