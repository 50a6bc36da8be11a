//! The operators whose results depend on the order of their inputs.
//!
//! If the third click of a key overtakes the second, a running count gives it the value 2, where the
//! reference run has 3. Both are right. A window of event time has the same results in any order.

use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::Span;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::OperatorId;
use std::collections::BTreeSet;

/// The operators that depend on order and get reordered inputs. At first, `reordered` has the sources
/// whose own partitions are out of order.
pub(super) fn dependent_operators(
    systems: &Plan,
    mut reordered: BTreeSet<OperatorId>,
) -> BTreeSet<OperatorId> {
    let mut dependent = BTreeSet::new();
    let mut behind_join = BTreeSet::new();
    for (id, spec) in (0..).map(OperatorId).zip(&systems.graph.operators) {
        let planned = systems.operator(id);
        let Some(task) = planned.operator() else { continue };
        let reads = |senders: &BTreeSet<OperatorId>| {
            planned.inputs.iter().any(|edge| senders.contains(&systems.edge(*edge).from))
        };
        // A merge with a clock puts its channels in the order of delivery.
        let has_clock = systems.clocks.contains_key(&planned.instances[0]);
        let is_reordered = reads(&reordered) || has_clock;
        let is_dependent = match spec.kind.inputs {
            // The id of a match includes the streams of its inputs, and the stream of an earlier
            // match is that of the partner which came last.
            Inputs::Joined => reads(&behind_join),
            _ if spec.kind.reads_watermarks => false,
            _ => is_reordered && task.span() != Span::Stateless,
        };
        if is_dependent {
            dependent.insert(id);
        }
        if is_reordered && !(spec.is_window_of_pairs() && spec.kind.reads_watermarks) {
            reordered.insert(id);
        }
        if (reads(&behind_join) || task.fans_out()) && !systems.graph.is_behind_window(spec.name) {
            behind_join.insert(id);
        }
    }
    dependent
}
