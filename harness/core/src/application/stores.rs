//! The places in which an application keeps data, whether or not an output reads them.

use super::cells::DIGEST;
use super::masks::{Mask, Masked};
use super::{Row, Source, Table};
use crate::hash::TraceHash;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

/// A text of at most this length has no id, and no time that a heartbeat changes within a day.
const DATE_LENGTH: usize = 10;

/// A table, a stream, a group of keys, a kind of call or a file, as it is at one time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Store {
    /// The role or the server that has it, and its nodes.
    pub on: String,
    pub nodes: Vec<String>,
    /// Its name there, such as `orders` or `POST /charges`.
    pub name: String,
    /// What an output would read it with.
    pub source: Source,
    /// The number of its rows or files.
    pub size: u64,
    /// A hash of the values of each column. There are none if its rows never change.
    pub digests: BTreeMap<String, u64>,
    /// A hash of its rows in which times count only by their hours, and the same without ids.
    pub rough_digests: [u64; 2],
    /// Why it cannot be read, if it cannot.
    pub error: Option<String>,
    /// Whether it only carries work: the application consumes it, or it is the channel of an input.
    pub is_transit: bool,
    /// Whether a known library keeps its own state in it.
    pub is_exempt: bool,
    /// Whether an input writes it directly, so that it changes even if the application does nothing.
    pub is_input: bool,
    /// The indices of the outputs that name it.
    pub readers: Vec<usize>,
}

/// The stores of an application at one time.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Inventory {
    pub stores: Vec<Store>,
    /// The places whose stores could not be listed, each with its error.
    pub failures: Vec<String>,
}

impl Store {
    /// A store that only its size tells from another state. Its place is still to be filled in.
    pub fn of_size(name: &str, source: Source, size: u64) -> Store {
        Store {
            on: String::new(),
            nodes: Vec::new(),
            name: name.to_string(),
            source,
            size,
            digests: BTreeMap::new(),
            rough_digests: [0; 2],
            error: None,
            is_transit: false,
            is_exempt: false,
            is_input: false,
            readers: Vec::new(),
        }
    }

    /// A store with these rows, in any order.
    pub fn of_rows(name: &str, source: Source, rows: &[Row]) -> Store {
        let mut store = Store::of_size(name, source, 0);
        rows.iter().for_each(|row| store.add_row(row));
        store
    }

    /// The same for the result of a query.
    pub fn of_table(name: &str, source: Source, table: Table) -> Store {
        let mut store = Store::of_size(name, source, 0);
        table.into_rows().for_each(|row| store.add_row(&row));
        store
    }

    pub fn add_row(&mut self, row: &Row) {
        let mut rough = [TraceHash::default(), TraceHash::default()];
        for (column, text) in row {
            let mut hasher = TraceHash::default();
            text.hash(&mut hasher);
            self.add_digest(column, hasher.finish());
            // The digest of a file looks like an id, and stands for all of its content.
            let is_short = text.len() <= DATE_LENGTH && !text.contains(':') && !is_unix_time(text);
            if column == DIGEST || is_short {
                rough.iter_mut().for_each(|hasher| (column, text).hash(hasher));
                continue;
            }
            let Masked { text, values, times } = Mask::Ids.apply(text);
            let hours = Vec::from_iter(times.iter().map(|seconds| seconds / 3_600));
            rough.iter_mut().for_each(|hasher| (column, &text, &hours).hash(hasher));
            values.hash(&mut rough[0]);
        }
        self.add_rough_digests(rough.map(|hasher| hasher.finish()));
        self.size += 1;
    }

    /// Adds the rows of another store.
    pub fn add(&mut self, other: &Store) {
        self.size += other.size;
        self.add_rough_digests(other.rough_digests);
        for (column, digest) in &other.digests {
            self.add_digest(column, *digest);
        }
    }

    fn add_rough_digests(&mut self, digests: [u64; 2]) {
        for (sum, digest) in self.rough_digests.iter_mut().zip(digests) {
            *sum = sum.wrapping_add(digest);
        }
    }

    fn add_digest(&mut self, column: &str, digest: u64) {
        match self.digests.get_mut(column) {
            Some(sum) => *sum = sum.wrapping_add(digest),
            None => _ = self.digests.insert(column.to_string(), digest),
        }
    }

    /// The same store in a list from another time or run; `None` if it did not exist then.
    pub fn among<'a>(&self, others: &'a [Store]) -> Option<&'a Store> {
        others.iter().find(|other| other.on == self.on && other.source == self.source)
    }
}

fn is_unix_time(text: &str) -> bool {
    text.len() == DATE_LENGTH && text.bytes().all(|byte| byte.is_ascii_digit())
}
