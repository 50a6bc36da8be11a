//! What a run of a sweep shows.

use serde::{Deserialize, Serialize};

/// The visible results of a failure, from harmless to bad.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SweptOutcome {
    /// The outputs equal those of the reference run.
    Nothing,
    Duplicated,
    Lost,
    /// A value or a final state is wrong.
    Wrong,
    /// The stream did not drain.
    Stuck,
}

impl SweptOutcome {
    pub const ALL: [SweptOutcome; 5] = [
        SweptOutcome::Nothing,
        SweptOutcome::Duplicated,
        SweptOutcome::Lost,
        SweptOutcome::Wrong,
        SweptOutcome::Stuck,
    ];

    pub fn name(self) -> &'static str {
        match self {
            SweptOutcome::Nothing => "held",
            SweptOutcome::Duplicated => "duplicated",
            SweptOutcome::Lost => "lost",
            SweptOutcome::Wrong => "wrong",
            SweptOutcome::Stuck => "stuck",
        }
    }
}
