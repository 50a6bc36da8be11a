//! The outputs of a run: all that the ledger, recovery times and the series know of it. Outputs of
//! a system that ran elsewhere are judged through the same type.

use aftermath_systems::protocol::{Nanos, Payload, SemanticId};

/// One output of the dataflow.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Delivery {
    pub at: Nanos,
    pub semantic: SemanticId,
    /// When the source was to emit the latest input that contributes, ns.
    pub scheduled: Nanos,
    /// The latest activation or restart from which the output descends, ns.
    pub lineage: Nanos,
    pub payload: Payload,
    pub route: Route,
    /// For how long its transaction had been open when it was written, ms, rounded up and at least
    /// 1; 0 if readers do not wait for a commit.
    pub transaction_age_ms: u32,
}

#[cfg(test)]
impl Delivery {
    /// The output of the input with this index, for unit tests.
    pub(crate) fn example(index: u64, scheduled: Nanos, at: Nanos) -> Delivery {
        Delivery {
            at,
            semantic: SemanticId { kind: 0, key: 0, index },
            scheduled,
            lineage: 0,
            payload: Payload::Pair { key: 0, value: 0 },
            route: Route::default(),
            transaction_age_ms: 0,
        }
    }
}

/// The way of an output through a dataflow. The outputs of a service have the default.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Route {
    /// The number of the sink's instance.
    pub sink: u16,
    /// The number of the stream, which stands for a path of instances from a source.
    pub stream: u16,
}

#[derive(Clone, Copy)]
pub struct Outputs<'a> {
    /// In the order of arrival.
    pub list: &'a [Delivery],
    pub names: &'a dyn Names,
}

/// Writes outputs for people.
pub trait Names {
    fn output(&self, id: &SemanticId) -> String;

    fn value(&self, value: &Payload) -> String;
}
