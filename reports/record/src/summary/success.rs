//! The one rule for success. The exit code of every command that judges, JUnit and `assert_held` all
//! come from [`decide`].
//!
//! A command says how each part of its result stands, and whether the result is whole. It cannot
//! make a [`Pass`] itself, and gets one only for a part that has held. So a result does not pass
//! merely because nothing was found in it, as when nothing ran.

use crate::format::record::Status;
use std::num::NonZeroUsize;

/// How one part of a result stands: a case, a single run, or a file that was checked.
///
/// The order is from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Standing {
    /// A guarantee or an expectation was put to the test, and kept.
    Held,
    /// It shows nothing, and other parts may make up for that. An example is a run for whose faults
    /// nothing is claimed.
    Neutral,
    /// It had nothing to try.
    Untested,
    Inconclusive,
    /// It broke no claim, but lost data, and the user has not accepted that.
    UnacceptedLoss,
    Broken,
}

impl From<Status> for Standing {
    fn from(status: Status) -> Standing {
        match status {
            Status::Held => Standing::Held,
            Status::NotCovered => Standing::Neutral,
            Status::Inconclusive => Standing::Inconclusive,
            Status::Broken => Standing::Broken,
        }
    }
}

/// How much of what the user has asked for a result covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Completeness {
    /// All of it. Options such as `--limit` and `--shard` ask for less, so their results are whole.
    Whole,
    /// Runs are missing, as after `--time-limit` of a sweep.
    Cut,
    /// Its command never finished, so its runs may be outdated.
    Unfinished,
}

/// The witness that a result passes. Only [`decide`] makes one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Pass {
    held: NonZeroUsize,
}

impl Pass {
    /// The number of parts that have held.
    pub fn held(self) -> NonZeroUsize {
        self.held
    }
}

/// Why a result does not pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NoPass {
    #[error("a guarantee or an expectation is broken")]
    Broken,
    #[error("data was lost, and that loss is not accepted")]
    UnacceptedLoss,
    #[error("the command that made these runs did not finish")]
    Unfinished,
    #[error("runs are missing")]
    Cut,
    #[error("a case is inconclusive")]
    Inconclusive,
    #[error("a case had nothing to try")]
    Untested,
    #[error("no guarantee and no expectation was put to the test")]
    NothingHeld,
}

impl NoPass {
    /// The failures that no records of another folder can make up for, and that a folder therefore keeps.
    pub const LASTING: [NoPass; 4] =
        [NoPass::Broken, NoPass::UnacceptedLoss, NoPass::Unfinished, NoPass::Cut];
}

/// Whether a result passes, or why it does not.
pub type PassDecision = Result<Pass, NoPass>;

/// Decides whether a result passes. The first row that applies counts:
///
/// | the result | decision |
/// |---|---|
/// | has a broken part, or a loss that is not accepted | that failure, which no missing run undoes |
/// | is not whole | no pass |
/// | has a part that is inconclusive or untested, or has no part | no pass |
/// | has a part that held | pass |
/// | has only neutral parts | no pass |
///
/// # Errors
/// Why it does not pass.
pub fn decide(
    completeness: Completeness,
    parts: impl IntoIterator<Item = Standing>,
) -> PassDecision {
    let mut worst = None;
    let mut held = 0;
    for part in parts {
        worst = worst.max(Some(part));
        held += usize::from(part == Standing::Held);
    }
    match (worst, completeness) {
        (Some(Standing::Broken), _) => Err(NoPass::Broken),
        (Some(Standing::UnacceptedLoss), _) => Err(NoPass::UnacceptedLoss),
        (_, Completeness::Unfinished) => Err(NoPass::Unfinished),
        (_, Completeness::Cut) => Err(NoPass::Cut),
        (Some(Standing::Inconclusive), Completeness::Whole) => Err(NoPass::Inconclusive),
        (Some(Standing::Untested) | None, Completeness::Whole) => Err(NoPass::Untested),
        (Some(Standing::Held | Standing::Neutral), Completeness::Whole) => {
            NonZeroUsize::new(held).map(|held| Pass { held }).ok_or(NoPass::NothingHeld)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Completeness::{Cut, Unfinished, Whole};
    use Standing::{Broken, Held, Inconclusive, Neutral, UnacceptedLoss, Untested};

    #[test]
    fn only_a_whole_result_with_a_held_part_and_no_worse_one_than_neutral_passes() {
        let all = [Held, Neutral, Untested, Inconclusive, UnacceptedLoss, Broken];
        for completeness in [Whole, Cut, Unfinished] {
            for set in 0..1 << all.len() {
                let parts = (0..all.len()).filter(|nth| (set >> nth) & 1 == 1).map(|nth| all[nth]);
                let parts = Vec::from_iter(parts);
                let passes = completeness == Whole && matches!(parts[..], [Held] | [Held, Neutral]);
                let decision = decide(completeness, parts.clone());
                assert_eq!(decision.is_ok(), passes, "{completeness:?} {parts:?}");
            }
        }
        assert_eq!(decide(Whole, [Held, Neutral, Held]).unwrap().held().get(), 2);
    }

    #[test]
    fn a_failure_stands_although_runs_are_missing() {
        assert_eq!(decide(Cut, [Held, Broken]), Err(NoPass::Broken));
        assert_eq!(decide(Unfinished, [UnacceptedLoss]), Err(NoPass::UnacceptedLoss));
        assert_eq!(decide(Cut, [Untested]), Err(NoPass::Cut));
    }
}
