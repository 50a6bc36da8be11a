//! Which outputs a restarted source can affect. That rests on the simulator's own log, and not on
//! the marks of a node.

use super::bounds::fanning_out;
use crate::judge::checkers::Comparison;
use crate::judge::failovers::Failover;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::operator::Span;
use aftermath_systems::plan::{Partitioning, Plan};
use aftermath_systems::protocol::NodeId;
use std::collections::BTreeSet;

/// The keys of the inputs that a restarted source sends twice: those in the queue of a reader when
/// it says where it continues. `None`: the failover is of no replayable source, or a reader may
/// have been recovering itself.
pub fn resent_keys(case: &Comparison, failover: &Failover) -> Option<BTreeSet<u32>> {
    let run = case.run;
    let systems = &case.run.plan.systems;
    if !systems.is_source(failover.instance) || !systems.workload.replayable {
        return None;
    }
    let outage = case.outage(failover.at)?;
    let mut keys = BTreeSet::new();
    for (node, machine) in (0..).map(NodeId).zip(&run.nodes) {
        let restarted = machine.log.activations.iter().any(|at| outage.contains(*at));
        if restarted && systems.sends_items(failover.node, node) {
            return None;
        }
        let queued = machine.log.queued_at_hello.iter().filter(|(at, _)| outage.contains(*at));
        keys.extend(queued.map(|(_, key)| *key));
    }
    Some(keys)
}

/// Whether an input affects only outputs with its own key.
pub fn keys_are_independent(systems: &Plan) -> bool {
    let may_rekey = systems.pipeline == Graph::CUSTOM
        && systems.graph.operators.iter().any(|spec| !spec.kind.is_keyed);
    !may_rekey
        && fanning_out(systems).next().is_none()
        && systems.edges.iter().all(|edge| {
            let receiver = systems.operator(edge.to).operator();
            receiver.is_none_or(|operator| operator.span() == Span::Stateless)
                || edge.partitioning == Partitioning::Keyed { column: 0 }
        })
}
