//! The replay command and the faults of the worst run of a row, for each quantity.

use crate::format::quantity::{Number, Quantity};
use crate::format::reading::Reading;
use crate::format::record::Record;
use crate::summary::tried::Tried;
use std::cmp::Reverse;
use std::sync::Arc;

/// How bad a run is for one quantity. Ranks compare by these fields in this order, and the greater
/// one is worse.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Rank {
    /// Whether the value is unknown or only a lower bound.
    in_doubt: bool,
    /// The value, negated if more is better.
    cost: i128,
    /// The lowest seed and stratum win a tie, so that the order of the records does not matter.
    run: Reverse<(u64, Option<u32>)>,
}

/// The worst run with its rank, by [`Quantity`]; `None` if no run has the
/// quantity.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct WorstRuns(Vec<Option<(Rank, Arc<WorstRun>)>>);

#[derive(PartialEq, Debug)]
pub(crate) struct WorstRun {
    pub replay: String,
    pub tried: Tried,
}

impl WorstRuns {
    pub fn new() -> WorstRuns {
        WorstRuns(vec![None; Quantity::ALL.len()])
    }

    /// `run` describes the record, and its quantities share it.
    pub fn add(
        &mut self,
        quantity: Quantity,
        reading: Reading,
        record: &Record,
        run: &Arc<WorstRun>,
    ) {
        let (in_doubt, value) = match reading {
            Reading::Measured(Number::Exactly(value)) => (false, i128::from(value)),
            Reading::Measured(Number::MoreThan(bound)) => (true, i128::from(bound)),
            Reading::Undisturbed => (false, 0),
            Reading::Unknown => (true, 0),
            Reading::Absent => return,
        };
        let cost = if quantity.is_benefit() { -value } else { value };
        let rank = Rank { in_doubt, cost, run: Reverse((record.run.seed, record.run.stratum)) };
        let worst = &mut self.0[quantity as usize];
        if worst.as_ref().is_none_or(|(earlier, _)| rank > *earlier) {
            *worst = Some((rank, Arc::clone(run)));
        }
    }

    pub fn get(&self, quantity: Quantity) -> Option<&WorstRun> {
        self.0[quantity as usize].as_ref().map(|(_, run)| &**run)
    }
}
