//! Recorded input: rows of a file of which a scenario names the columns.

use aftermath_systems::protocol::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Malformed {
    #[default]
    Refuse,
    Skip,
}

/// The columns that a scenario names, and what it does with malformed rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Columns {
    pub key: String,
    /// Without such a column each value is 1.
    pub value: Option<String>,
    /// Without such a column the events have the order of the file.
    pub time: Option<String>,
    pub malformed: Malformed,
    /// The names of all columns, if the file has no header.
    pub all: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Event {
    /// The number of the key's text.
    pub key: u32,
    /// In units of the last decimal that the column has.
    pub value: i64,
    /// Since the first event, ns; 0 if no column has times.
    pub at: Nanos,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Events {
    /// The file they were read from.
    pub file: PathBuf,
    pub columns: Columns,
    /// In the order of time; those of one instant in the order of the file.
    pub list: Vec<Event>,
    /// The texts of the keys, by number.
    pub keys: Vec<String>,
    /// Malformed rows that were left out.
    pub left_out: u64,
    /// What may not be read as the user means it.
    pub warnings: Vec<String>,
}

impl Events {
    /// The instants at which they are due so many times faster than recorded, ns. No two are the
    /// same: operators tell by them which event came first.
    pub fn instants(&self, speed: u64) -> impl Iterator<Item = Nanos> + '_ {
        let mut next = 0;
        self.list.iter().map(move |event| {
            let at = next.max(event.at / speed);
            next = at.saturating_add(1);
            at
        })
    }

    /// From the first event to behind the last one, ns.
    pub fn length_ns(&self, speed: u64) -> Nanos {
        self.instants(speed).last().map_or(0, |at| at.saturating_add(1))
    }
}
