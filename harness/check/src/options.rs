//! What a system claims about its data type, and the resources that a check may use.

use crate::isolation::Isolation;
use crate::value::Value;
use serde::{Deserialize, Serialize};

/// All that a history can be checked for. Start from the default or from [`Rules`], and set fields.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct CheckOptions {
    /// What a set, a queue or a counter may do.
    pub rules: Rules,
    /// Whether a set or a counter may be read stale.
    pub stale: StaleReads,
    /// The level of transactions.
    pub isolation: Isolation,
    /// What each register, string or counter holds at first, or all accounts of a bank together.
    /// Null: nothing; for a bank, what the first read has.
    pub initial: Value,
    /// Whether a balance may be negative.
    pub may_overdraw: bool,
    /// How the consumers of a log move between two polls.
    pub consumers: Consumers,
}

impl From<Rules> for CheckOptions {
    fn from(rules: Rules) -> CheckOptions {
        CheckOptions { rules, ..CheckOptions::default() }
    }
}

/// Which stale reads make a history invalid. The others are listed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum StaleReads {
    /// All but those of a whole set, unless its `read` lacks a value that the same client has read.
    #[default]
    Usual,
    /// None: the system is eventually consistent, and only its last reads must be complete.
    Allowed,
    /// All.
    Denied,
}

/// How the consumers of a log move between two polls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Consumers {
    /// A consumer may seek, so the records between two polls are not checked.
    #[default]
    MaySeek,
    /// Each client is one consumer, which never moves past a record that it has not returned.
    NoSeek,
    /// The same for all clients together, which may take partitions over from each other.
    NoSeekGroup,
}

impl Consumers {
    /// All kinds of consumers.
    pub const ALL: [Consumers; 3] = [Consumers::MaySeek, Consumers::NoSeek, Consumers::NoSeekGroup];

    /// The name in scenarios and on the command line, such as `no-seek`.
    pub fn name(self) -> &'static str {
        match self {
            Consumers::MaySeek => "may-seek",
            Consumers::NoSeek => "no-seek",
            Consumers::NoSeekGroup => "no-seek-group",
        }
    }
}

/// What a set, a queue or a counter may do. By default nothing is allowed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Rules {
    /// Whether acknowledged values may be lost, as under at-most-once delivery.
    pub may_lose: bool,
    /// Whether values may be duplicated, as under at-least-once delivery.
    pub may_duplicate: bool,
    /// Whether a queue may deliver values out of order.
    pub may_reorder: bool,
}

/// The resources of a search. They are counted, not timed, so a verdict is reproducible.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Budget {
    /// The most steps of the search.
    pub steps: u64,
    /// The most memory for visited states, bytes.
    pub memory_bytes: u64,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget { steps: 200_000_000, memory_bytes: 1 << 30 }
    }
}
