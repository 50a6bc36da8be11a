//! What the claims of strategies need to know about a window beyond its operator: how long a
//! session lasts with this input, and whether receivers drop partial results.

use aftermath_systems::dataflow::{Graph, OperatorSpec, Topology, VertexRole};
use aftermath_systems::kinds;
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::operators::SessionWindow;
use aftermath_systems::plan::{Partitioning, Plan, Workload};
use aftermath_systems::protocol::{Nanos, OperatorId, Payload};
use std::collections::BTreeMap;

/// The operators of a graph, in which session windows know the longest session of this input.
///
/// A session lasts for as long as its key is active, so its operator alone knows no bound. Without
/// one, strategies would claim and the judge would report that a wrong session is wrong for ever.
///
/// Most built-in operators emit a pair only with the key and the time of one of their inputs. Whatever
/// they filter and whatever a fault loses, each session behind them therefore lies within a session
/// of the whole input. A window, a new key and an operator of the user's give no such promise.
pub(super) fn topology(graph: &Graph, workload: &Workload) -> Topology {
    let mut topology = graph.topology();
    for (spec, vertex) in graph.operators.iter().zip(&mut topology.vertices) {
        if is_session_window(spec)
            && keeps_keys_and_times(graph, spec)
            && let Some(gap) = spec.options.duration("gap")
        {
            let window = SessionWindow::with_longest_session(gap, longest_session(workload, gap));
            let window = window.with_result(kinds::window_result(&spec.options));
            vertex.role = VertexRole::Task(Box::new(window));
        }
    }
    topology
}

/// Whether an operator is of the kind `session-window`.
pub fn is_session_window(spec: &OperatorSpec) -> bool {
    spec.kind.name == "session-window"
}

/// Whether all tuples that reach an operator have the key and the time of an input.
fn keeps_keys_and_times(graph: &Graph, spec: &OperatorSpec) -> bool {
    spec.inputs.iter().filter_map(|(from, _)| graph.find(from)).all(|sender| {
        kinds::ALL.iter().any(|kind| kind.name == sender.kind.name)
            && sender.kind.name != "rekey"
            && !sender.is_window_of_pairs()
            && keeps_keys_and_times(graph, sender)
    })
}

/// The longest time between the first and the last pair of a session of the input, ns.
fn longest_session(workload: &Workload, gap: Nanos) -> Nanos {
    let mut longest = 0;
    let mut open: BTreeMap<u32, (Nanos, Nanos)> = BTreeMap::new();
    for input in &workload.inputs {
        let Payload::Pair { key, .. } = input.payload else { continue };
        let at = input.scheduled;
        let (first, last) = open.entry(key).or_insert((at, at));
        if at > *last + gap {
            *first = at;
        }
        *last = at;
        longest = longest.max(at - *first);
    }
    longest
}

/// Whether an operator is a window whose partial results may look new to a receiver that
/// deduplicates. It computes such results if it starts empty in the middle of its input.
///
/// With several channels or disorder, another input may close a partial window. With a shuffle
/// behind the window, a partial result may go to another instance, because records are partitioned
/// by their count. A tumbling window over one channel has no partial results.
pub(super) fn leaks_partial_results(systems: &Plan, id: OperatorId) -> bool {
    let kind = systems.graph.operators[id.index()].kind;
    let window = systems.operator(id);
    let merges = systems.instance(window.instances[0]).inputs.len() > 1;
    let overlaps = window.operator().is_some_and(|task| task.class() != OperatorClass::Repeatable);
    let is_shuffled = window.outputs.iter().map(|edge| systems.edge(*edge)).any(|edge| {
        matches!(edge.partitioning, Partitioning::Keyed { .. })
            && systems.operator(edge.to).instances.len() > 1
    });
    let is_out_of_order = systems.clocks.contains_key(&window.instances[0]);
    kind.reads_watermarks
        && kind.emits_records
        && (merges || is_out_of_order || (overlaps && is_shuffled))
}
