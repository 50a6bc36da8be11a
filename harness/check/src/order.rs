//! The real-time order of operations.

use crate::history::Operation;
use std::collections::BTreeMap;

/// The place of an invocation or a completion among all others: its time, and a tie-breaker.
///
/// Lists are sorted by it with `sort_by_cached_key`, because all such calls share one compiled sort.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Moment(u64, usize);

impl Moment {
    pub const NEVER: Moment = Moment(u64::MAX, usize::MAX);
}

/// Says which operations ended before others began.
///
/// Equal times prove nothing, with one exception that is common in simulations: an operation ends
/// before the next one of its client begins, and so before all that follow that one in the history.
pub(crate) struct Order {
    spans: Vec<(Moment, Moment)>,
}

impl Order {
    pub fn new(history: &[Operation]) -> Order {
        let mut spans: Vec<(Moment, Moment)> = Vec::with_capacity(history.len());
        let mut latest = BTreeMap::new();
        for (index, operation) in history.iter().enumerate() {
            if let Some(previous) = latest.insert(operation.client, index) {
                let Moment(completed_ns, tie) = &mut spans[previous].1;
                if *completed_ns == operation.invoked_ns {
                    *tie = 2 * index;
                }
            }
            let completed_ns = operation.completed_ns.max(operation.invoked_ns);
            let invoked = Moment(operation.invoked_ns, 2 * index + 1);
            spans.push((invoked, Moment(completed_ns, 2 * history.len() + index)));
        }
        Order { spans }
    }

    pub fn invoked(&self, index: usize) -> Moment {
        self.spans[index].0
    }

    /// When the client stopped waiting. An operation of unknown outcome may take effect later.
    pub fn completed(&self, index: usize) -> Moment {
        self.spans[index].1
    }

    /// Whether `first` completed before `second` was invoked.
    pub fn precedes(&self, first: usize, second: usize) -> bool {
        self.completed(first) < self.invoked(second)
    }
}
