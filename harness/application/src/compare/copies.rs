//! How often each input may have taken effect in a run.
//!
//! | what became of the message | copies |
//! |---|---|
//! | acknowledged, or rejected as it is without faults | 1, and one more for each other attempt |
//! | still refused long after the faults had healed | the same: its rows are owed |
//! | acknowledged only in a form that no reference run has | from none to one for each attempt |
//! | anything else | from none to one for each attempt |
//!
//! An attempt counts unless it certainly did not reach the application.

use aftermath_core::application::Sent;
use std::ops::RangeInclusive;

/// For each message, the numbers of copies that may have taken effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PossibleCopies(Vec<RangeInclusive<u32>>);

impl PossibleCopies {
    /// The copies of a run, given what became of each message in the plain reference run.
    pub fn of(run: &[Sent], plain: &[Sent], with_unknown_form: &[usize]) -> PossibleCopies {
        let mut ranges =
            Vec::from_iter(run.iter().zip(plain).map(|(sent, normal)| range_of(sent, normal)));
        for message in with_unknown_form {
            ranges[*message] = 0..=*ranges[*message].end();
        }
        PossibleCopies(ranges)
    }

    /// One copy of each message that can have one.
    pub fn once(&self) -> Vec<u32> {
        at_most_once(&self.most())
    }

    pub fn most(&self) -> Vec<u32> {
        self.0.iter().map(|range| *range.end()).collect()
    }

    pub fn fewest(&self) -> Vec<u32> {
        self.0.iter().map(|range| *range.start()).collect()
    }

    /// The messages whose number of copies is not known.
    pub fn doubtful(&self) -> Vec<usize> {
        (0..self.0.len()).filter(|message| self.0[*message].clone().count() > 1).collect()
    }
}

/// The same copies as if no message had taken effect twice.
pub fn at_most_once(copies: &[u32]) -> Vec<u32> {
    copies.iter().map(|count| 1.min(*count)).collect()
}

fn range_of(sent: &Sent, normal: &Sent) -> RangeInclusive<u32> {
    // A message that is always rejected is handled like any other, and may leave a row that says so.
    let is_answered_as_usual =
        sent.acknowledged_ns.is_some() || (sent.is_rejected && normal.is_rejected);
    let fewest = u32::from(is_answered_as_usual || sent.stays_refused);
    fewest..=sent.attempts().max(fewest)
}
