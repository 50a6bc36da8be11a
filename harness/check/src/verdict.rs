//! The answer of a checker.

use crate::history::Operation;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A custom checker: one function from a history to a verdict.
pub type Checker = Arc<dyn Fn(&[Operation]) -> Verdict + Send + Sync>;

/// Whether a history satisfies its model.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Verdict {
    /// It does, and it has the operations that could have shown otherwise.
    Valid,
    /// It does not. The list is not empty, and has one entry for each kind of violation.
    Invalid(Vec<Anomaly>),
    /// The budget ended, or evidence such as the final read is missing. The text is the reason.
    Undecided(String),
}

impl Verdict {
    /// The verdict of a custom checker that found one violation. `witness` has the indices of the
    /// operations that prove it.
    pub fn invalid(text: impl Into<String>, witness: Vec<usize>) -> Verdict {
        let kind = AnomalyKind::Custom;
        Verdict::Invalid(vec![Anomaly { kind, count: 1, text: text.into(), witness }])
    }
}

/// The kinds of anomaly.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum AnomalyKind {
    /// An acknowledged write is missing at the end.
    Lost,
    /// A read missed a write that had been acknowledged before the read began.
    Stale,
    /// A value appeared that was never written, or whose write failed.
    Unexpected,
    /// A value or an id appeared more than once.
    Duplicated,
    /// A queue delivered a value after one that was enqueued later.
    Reordered,
    /// No order of the operations explains their results.
    NotLinearizable,
    /// Two nodes led at the same time.
    SplitBrain,
    /// The finding of a custom checker.
    Custom,
    /// Transactions overwrote each other in a cycle: a dirty write.
    #[serde(rename = "G0")]
    G0,
    /// A read saw a write of a transaction that failed.
    #[serde(rename = "G1a")]
    G1a,
    /// A read saw a transaction between two of its writes to one key.
    #[serde(rename = "G1b")]
    G1b,
    /// Transactions read and overwrote each other in a cycle.
    #[serde(rename = "G1c")]
    G1c,
    /// A cycle has one anti-dependency: read skew.
    #[serde(rename = "G-single")]
    GSingle,
    /// A cycle has several anti-dependencies, none of them in a row: a long fork.
    #[serde(rename = "G-nonadjacent")]
    GNonadjacent,
    /// A cycle has anti-dependencies in a row: write skew.
    #[serde(rename = "G2-item")]
    G2Item,
    /// Two transactions read the same version, and both overwrote it.
    LostUpdate,
    /// A transaction read two versions of one key.
    NonRepeatableRead,
    /// A read contradicts the writes of its own transaction.
    Internal,
    /// No single order of the appends to a list explains all reads of it.
    IncompatibleOrder,
    /// The balances of a bank do not add up.
    WrongTotal,
    /// A balance is negative.
    NegativeValue,
    /// An offset of a log had two values, or a record did not stay at its offset.
    OffsetConflict,
    /// A consumer that does not seek went past a record of a log between two polls.
    Skipped,
}

impl AnomalyKind {
    /// The name in records and reports, such as `not-linearizable`.
    pub fn name(self) -> &'static str {
        match self {
            AnomalyKind::Lost => "lost",
            AnomalyKind::Stale => "stale",
            AnomalyKind::Unexpected => "unexpected",
            AnomalyKind::Duplicated => "duplicated",
            AnomalyKind::Reordered => "reordered",
            AnomalyKind::NotLinearizable => "not-linearizable",
            AnomalyKind::SplitBrain => "split-brain",
            AnomalyKind::Custom => "custom",
            AnomalyKind::G0 => "G0",
            AnomalyKind::G1a => "G1a",
            AnomalyKind::G1b => "G1b",
            AnomalyKind::G1c => "G1c",
            AnomalyKind::GSingle => "G-single",
            AnomalyKind::GNonadjacent => "G-nonadjacent",
            AnomalyKind::G2Item => "G2-item",
            AnomalyKind::LostUpdate => "lost-update",
            AnomalyKind::NonRepeatableRead => "non-repeatable-read",
            AnomalyKind::Internal => "internal",
            AnomalyKind::IncompatibleOrder => "incompatible-order",
            AnomalyKind::WrongTotal => "wrong-total",
            AnomalyKind::NegativeValue => "negative-value",
            AnomalyKind::OffsetConflict => "offset-conflict",
            AnomalyKind::Skipped => "skipped",
        }
    }
}

/// All cases of one kind of anomaly, with a small witness.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Anomaly {
    /// The kind.
    pub kind: AnomalyKind,
    /// The number of cases.
    pub count: u64,
    /// One sentence: "162 acknowledged writes were lost: 17, 20, 23, …".
    pub text: String,
    /// The indices in the history of the few operations that prove one case. The last is the one
    /// whose result is impossible, unless they are a [cycle](Explained::cycles).
    pub witness: Vec<usize>,
}

/// The verdict on a history, with its counts.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The verdict.
    pub verdict: Verdict,
    /// The anomalies that the rules allow.
    pub allowed: Vec<Anomaly>,
    /// The number of acknowledged operations that change the state.
    pub acknowledged_writes: u64,
}

/// A report, with the reasons of its cycles and the values that its anomalies concern.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Explained {
    /// The report.
    pub report: Report,
    /// For each anomaly whose witness is a cycle: why each of its transactions comes before the next,
    /// and the last before the first.
    pub cycles: BTreeMap<AnomalyKind, Vec<Dependency>>,
    /// The first few values that were lost, and those that were duplicated, as text: "7", or
    /// "7 in partition 0". A counter has none, because its increments have no identity.
    pub values: BTreeMap<AnomalyKind, Vec<String>>,
}

impl From<Report> for Explained {
    fn from(report: Report) -> Explained {
        Explained { report, cycles: BTreeMap::new(), values: BTreeMap::new() }
    }
}

/// Why one transaction comes before another.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Dependency {
    /// The kind.
    pub kind: DependencyKind,
    /// One sentence, which calls the transactions of the witness T1, T2 and so on.
    pub text: String,
}

/// The kinds of dependency.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum DependencyKind {
    /// The second overwrote a write of the first.
    WriteWrite,
    /// The second read a write of the first.
    WriteRead,
    /// The second overwrote what the first read: an anti-dependency.
    ReadWrite,
    /// One client ran the first and then the second.
    Session,
    /// The first ended before the second began.
    RealTime,
}

impl DependencyKind {
    /// `ww`, `wr`, `rw`, `session` or `real time`.
    pub fn name(self) -> &'static str {
        match self {
            DependencyKind::WriteWrite => "ww",
            DependencyKind::WriteRead => "wr",
            DependencyKind::ReadWrite => "rw",
            DependencyKind::Session => "session",
            DependencyKind::RealTime => "real time",
        }
    }
}
