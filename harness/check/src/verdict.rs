//! The answer of a checker.

use crate::history::Operation;
use serde::{Deserialize, Serialize};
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
    /// whose result is impossible.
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
