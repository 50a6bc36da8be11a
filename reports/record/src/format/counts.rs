//! The outputs of a run in numbers, and the guarantee that such numbers amount to.

use serde::{Deserialize, Serialize};

/// A guarantee, claimed or observed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Guarantee {
    /// Whether outputs may be lost (claimed), or were lost (observed).
    pub gap: bool,
    /// Whether outputs may be duplicated (claimed), or were duplicated (observed).
    pub duplicates: bool,
    /// How output values compare with the reference run.
    pub value: ValueClass,
    /// Whether the operator state ends as in the reference run.
    pub state_same: bool,
    /// Whether the number of retained tuples stays bounded; `None` if that was not judged.
    pub memory_bounded: Option<bool>,
    /// Whether the stream drained after the faults had healed.
    pub settles: bool,
}

impl Guarantee {
    /// The weaker of two guarantees, component by component. Memory that was not judged says
    /// nothing.
    #[must_use]
    pub fn weaker(self, other: Guarantee) -> Guarantee {
        Guarantee {
            gap: self.gap || other.gap,
            duplicates: self.duplicates || other.duplicates,
            value: self.value.max(other.value),
            state_same: self.state_same && other.state_same,
            memory_bounded: match (self.memory_bounded, other.memory_bounded) {
                (Some(a), Some(b)) => Some(a && b),
                (a, b) => a.or(b),
            },
            settles: self.settles && other.settles,
        }
    }
}

/// How output values compare with the reference run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueClass {
    /// Values always equal those of the reference run.
    Same,
    /// Values are wrong for a bounded time, then correct.
    Converges,
    /// Values stay wrong.
    Diverges,
}

/// Numbers of outputs, compared with the reference run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Counts {
    /// Outputs of the reference run.
    pub expected: u64,
    /// Outputs that arrived, including duplicates.
    pub delivered: u64,
    /// Distinct expected outputs that arrived.
    pub unique: u64,
    /// Expected outputs that never arrived.
    pub lost: u64,
    /// Expected outputs that the system still had when the run ended. They are not in `lost`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub pending: u64,
    /// Copies of outputs beyond the first.
    pub duplicates: u64,
    /// Outputs with a copy whose value differs from the reference run.
    pub wrong: u64,
    /// Outputs that the reference run does not have.
    pub unexpected: u64,
    /// Outputs whose first copy arrived after a later output of the same key.
    pub reordered: u64,
    /// The longest time for which a table row showed an older value than before; `None` unless
    /// `sink.reads` is `"upsert"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outdated_ns: Option<u64>,
    /// What became of the inputs of a stream job with counts, sums or windows. `None` in all other
    /// runs, if the run did not drain, and in records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<InputCounts>,
}

impl Counts {
    /// The guarantee of the account of inputs, or else the one that was `observed` in the outputs.
    pub fn shown_guarantee(&self, observed: Guarantee) -> Guarantee {
        self.inputs.and_then(|inputs| inputs.guarantee).unwrap_or(observed)
    }

    /// The lost outputs, without those that only have other ids because they depend on time.
    #[doc(hidden)]
    pub fn shown_lost(&self, observed: Guarantee) -> u64 {
        let have_outputs_moved = |account: &InputCounts| {
            account.depends_on_time && (account.missing > 0 || !self.shown_guarantee(observed).gap)
        };
        self.inputs.filter(have_outputs_moved).map_or(self.lost, |account| account.lost_outputs)
    }

    /// Whether outputs may differ from the reference run without being lost or wrong.
    pub fn depends_on_time(&self) -> bool {
        self.inputs.is_some_and(|inputs| inputs.depends_on_time)
    }
}

/// Numbers of inputs, by how often the results of a stream job contain them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct InputCounts {
    /// Inputs that a count, sum or window should contain and does not.
    pub missing: u64,
    /// Inputs that a count, sum or window contains more than once.
    pub repeated: u64,
    /// Wrong or unexpected outputs that missing and repeated inputs do not explain.
    pub unexplained: u64,
    /// Whether the content of some results is unknown, so that more inputs may be missing or
    /// repeated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
    /// Whether an operator depends on time or arrival order. Its outputs are then judged by their
    /// inputs, and it is no error if `lost`, `wrong` or `unexpected` count them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub depends_on_time: bool,
    /// If `depends_on_time` is set: the lost outputs among those that every run has, whatever its
    /// times and its order are.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub lost_outputs: u64,
    /// The guarantee that the run showed, if missing inputs count as a gap and repeated ones as
    /// duplicates, and the values that they explain as right. `None` if it equals `observed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guarantee: Option<Guarantee>,
}

pub(super) fn is_zero(number: &u64) -> bool {
    *number == 0
}
