//! The places in which an application keeps data, whether or not an output reads them.

use super::{Row, Source};
use crate::hash::TraceHash;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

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
    /// Its rows, or the bytes of a file.
    pub size: u64,
    /// A hash of the values of each column. There are none if its rows never change, or are too many.
    pub digests: BTreeMap<String, u64>,
    /// Whether it only carries work: the application consumes it, or it is the channel of an input.
    pub is_transit: bool,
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
            is_transit: false,
            is_input: false,
            readers: Vec::new(),
        }
    }

    /// A store with these rows, in any order.
    pub fn of_rows(name: &str, source: Source, rows: &[Row]) -> Store {
        let mut store = Store::of_size(name, source, rows.len() as u64);
        for (column, text) in rows.iter().flatten() {
            let mut hasher = TraceHash::default();
            text.hash(&mut hasher);
            let digest = store.digests.entry(column.clone()).or_default();
            *digest = digest.wrapping_add(hasher.finish());
        }
        store
    }

    /// The same store in a list from another time or run; `None` if it did not exist then.
    pub fn among<'a>(&self, others: &'a [Store]) -> Option<&'a Store> {
        others.iter().find(|other| other.on == self.on && other.source == self.source)
    }
}
