//! Why a run shows no guarantee. The judge decides that; reports only read it.

use serde::{Deserialize, Serialize};

/// The evidence that a run lacks. A fault without effect is recorded with the fault instead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Unproven {
    /// The run could not be made or observed, or a process of the system failed.
    Failed,
    /// The system had work left when the run ended.
    Pending,
    /// The reference run does not say which outputs are right.
    Reference,
    /// The system had inputs after the faults had healed, and was not seen to serve them.
    NoRecovery,
    /// Nothing asked the system to serve after the faults had healed.
    RecoveryUntested,
    /// No input was accepted.
    NoInput,
    /// No output arrived.
    NoOutput,
    /// The checker of a history reached no verdict, or something that it needs was not observed.
    Undecided,
}

impl Unproven {
    /// Whether the run may hide a violation, so that other runs of its case cannot make up for it.
    /// Otherwise its schedule merely tested nothing.
    pub fn may_hide_a_violation(self) -> bool {
        !matches!(self, Unproven::RecoveryUntested | Unproven::NoInput | Unproven::NoOutput)
    }
}
