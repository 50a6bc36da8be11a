//! Provenance: which inputs each result of an operator contains.
//!
//! A total of 12 where 10 is right does not say what happened. Two inputs may have counted twice,
//! or five, with three others lost. So when values differ, the judge repeats the run with a
//! [`Journal`]. An operator then notes each input that it adds to an [`Aggregate`], and each output
//! that reports one. The notes travel in its snapshots, at no modelled cost, so they are forgotten
//! and rolled back exactly as its state is.
//!
//! In all other runs nothing is noted, and snapshots are as they would be without this module.

mod journal;
mod tracker;

pub(crate) use journal::Producer;
pub use journal::{Addition, AdditionId, Content, Emission, EmissionId, Journal, Reading};
pub(crate) use tracker::Tracker;

use serde::{Deserialize, Serialize};

/// Names a value that an operator computes from several inputs, such as the count of one key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Aggregate {
    key: u32,
    is_window: bool,
    number: u64,
    /// The index of a closed window that late events have opened again, beside the open one.
    reopened: Option<u64>,
}

impl Aggregate {
    /// The running total of a key. It keeps its inputs when it is reported.
    pub const fn total(key: u32) -> Aggregate {
        Aggregate { key, is_window: false, number: 0, reopened: None }
    }

    /// The open window of a key. It is empty again once it is reported, and each input belongs into
    /// one of the key's consecutive windows.
    pub const fn window(key: u32) -> Aggregate {
        Aggregate { key, is_window: true, number: 0, reopened: None }
    }

    /// Tells apart the aggregates of a key that contain the same input, such as overlapping
    /// windows. An input must belong to the same numbers in every run.
    #[must_use]
    pub fn numbered(self, number: u64) -> Aggregate {
        Aggregate { number, ..self }
    }

    /// Stands for this aggregate in a closed window with this index, until that is reported.
    pub(crate) fn reopened(self, index: u64) -> Aggregate {
        Aggregate { reopened: Some(index), ..self }
    }

    /// The key whose inputs the aggregate contains.
    pub fn key(self) -> u32 {
        self.key
    }

    /// See [`Aggregate::numbered`].
    #[doc(hidden)]
    pub fn number(self) -> u64 {
        self.number
    }

    /// Whether the aggregate is a window, and not a running total.
    pub fn is_window(self) -> bool {
        self.is_window
    }
}
