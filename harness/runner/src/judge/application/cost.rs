//! Counts what the inputs of an application cost without faults.

use super::expectation::Expectation;
use super::latency;
use aftermath_core::application::Source;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::points::{Action, FileChange};
use aftermath_core::servers::Protocol;
use aftermath_record::application::Cost;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeSet;

/// The work on an input may go on for this long after its last row, as with an acknowledgement, ns.
const TRAILING_NS: Nanos = 50 * MILLISECOND;

/// The cost from the first input to the last row before the probe; `None` if it cannot be counted.
pub fn of_inputs(spec: &ClusterSpec, expectation: &Expectation) -> Option<Cost> {
    let plain = &expectation.plain;
    let inputs = plain.history.iter().filter(|input| input.invoked_ns < plain.load_end_ns);
    let last_input_ns = inputs.clone().map(|input| input.completed_ns).max()?;
    // Polling an output through the application's own API makes it do work that no input causes.
    let mut outputs = spec.application.iter().flat_map(|application| &application.outputs);
    let is_polled = outputs.any(|output| matches!(output.source, Source::Http { .. }));
    if !spec.deterministic || plain.points.is_cut || is_polled {
        return None;
    }
    let own = spec.nodes().filter(|(_, role)| role.server.is_none());
    let own: BTreeSet<String> = own.map(|(node, _)| node).collect();
    let during =
        plain.history[0].invoked_ns..=last_input_ns.max(expectation.last_row_ns()) + TRAILING_NS;
    let mut cost = Cost { inputs: inputs.count() as u64, ..Cost::default() };
    for point in plain.points.list.iter().filter(|point| during.contains(&point.at_ns)) {
        if matches!(point.action, Action::File(FileChange::Sync, _)) {
            // The disk of a stand-in is aftermath's own.
            let protocol = spec.server_at(&point.node).and_then(|server| server.protocol);
            cost.syncs += u64::from(protocol != Some(Protocol::StandIn));
        }
        let to_node = point.peer.as_ref().filter(|peer| plain.nodes.contains(&peer.host));
        let Some(peer) = to_node.filter(|_| own.contains(&point.node)) else { continue };
        cost.calls += u64::from(matches!(point.action, Action::Send(_)));
        // What two of the application's own nodes exchange counts at its sender only.
        let is_sent = matches!(point.action, Action::Send(_) | Action::Answer(_));
        if is_sent || !own.contains(&peer.host) {
            cost.bytes += peer.bytes;
        }
    }
    let samples = plain.usage.during(*during.start()..*during.end());
    cost.saved_bytes = Some(samples.iter().map(|sample| sample.written_bytes).sum());
    if plain.usage.is_charged() {
        cost.cpu_ns = Some(samples.iter().map(|sample| sample.cpu_ns).sum());
    }
    cost.latency_p99_ns = latency::p99_ns(spec.application.as_ref()?, plain);
    Some(cost)
}
