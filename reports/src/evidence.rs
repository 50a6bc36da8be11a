//! Why a run shows no guarantee. The judge decides that; reports only read it.

use crate::record::{Record, Status};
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
}

impl Unproven {
    /// Whether the run may hide a violation, so that other runs of its case cannot make up for it.
    /// Otherwise its schedule merely tested nothing.
    pub fn may_hide_a_violation(self) -> bool {
        !matches!(self, Unproven::RecoveryUntested | Unproven::NoInput | Unproven::NoOutput)
    }
}

impl Record {
    /// Whether reports must name no guarantee for this run. The counts are checked too, because
    /// older records have no `unproven`.
    pub fn is_unproven(&self) -> bool {
        let is_incomplete = self.counts.delivered == 0 || !self.observed.settles;
        self.unproven.is_some() || (is_incomplete && self.counts.lost == 0)
    }

    /// Whether this run keeps its case from showing a guarantee, whatever the other runs show.
    pub fn casts_doubt(&self) -> bool {
        self.unproven.is_some_and(Unproven::may_hide_a_violation)
            || (self.status == Status::Broken && self.is_unproven())
    }
}
