//! Counts what the inputs of an application cost without faults.

use super::latency;
use crate::expect::expectation::ExpectedOutputs;
use aftermath_core::application::{Application, Message, Source};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::Sample;
use aftermath_core::points::{Action, FileChange};
use aftermath_core::servers::Protocol;
use aftermath_record::application::Cost;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeSet;

/// The work on an input may go on for this long after its last row, as with an acknowledgement, ns.
const TRAILING_NS: Nanos = 50 * MILLISECOND;

/// The cost from the first input to the last row before the probe; `None` if it cannot be counted.
pub fn of_inputs(spec: &ClusterSpec, expectation: &ExpectedOutputs) -> Option<Cost> {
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
    // A flow counts as one input.
    let later_requests = later_requests(spec.application.as_ref()?);
    let first_requests =
        inputs.clone().filter(|it| !later_requests.contains(&it.call.value.as_text()));
    let mut cost = Cost { inputs: first_requests.count() as u64, ..Cost::default() };
    for point in plain.points.list.iter().filter(|point| during.contains(&point.at_ns)) {
        if matches!(point.action, Action::File(FileChange::Sync, _)) {
            // The disk of a stand-in is aftermath's own.
            let protocol = spec.server_at(&point.node).and_then(|server| server.protocol);
            cost.syncs += u64::from(!protocol.is_some_and(Protocol::is_stand_in));
        }
        let to_node = point.peer.as_ref().filter(|peer| plain.nodes.contains(&peer.host));
        let Some(peer) = to_node else { continue };
        if !own.contains(&point.node) {
            continue;
        }
        cost.calls += u64::from(matches!(point.action, Action::Send(_)));
        // What two of the application's own nodes exchange counts at its sender only.
        let is_sent = matches!(point.action, Action::Send(_) | Action::Answer(_));
        if is_sent || !own.contains(&peer.host) {
            cost.bytes += peer.bytes;
        }
    }
    let samples = plain.usage.during(*during.start()..*during.end());
    let mut starts = Vec::from_iter(inputs.map(|input| input.invoked_ns));
    starts.sort_unstable();
    let mut written = vec![0; starts.len()];
    for sample in samples {
        let begun = starts.partition_point(|start| *start < sample.at_ns + Sample::PERIOD_NS);
        written[begun.saturating_sub(1)] += sample.written_bytes;
    }
    cost.saved_bytes = Some(at_rate_of_whole_cycles(&written));
    if plain.usage.is_charged() {
        cost.cpu_ns = Some(samples.iter().map(|sample| sample.cpu_ns).sum());
    }
    cost.latency_p99_ns = latency::p99_ns(spec.application.as_ref()?, plain);
    Some(cost)
}

/// The ids of the requests of flows, except for the first of each.
fn later_requests(application: &Application) -> BTreeSet<Option<&str>> {
    let is_later = |message: &&Message| message.flow.as_ref().is_some_and(|it| it.position > 0);
    application.messages.iter().filter(is_later).map(|message| Some(&*message.id)).collect()
}

/// The sum of the bytes that were written after each input, at their rate between the first and the last
/// checkpoint. The plain sum would depend on whether the input ends just before or just after one.
fn at_rate_of_whole_cycles(written: &[u64]) -> u64 {
    let mut sorted = written.to_vec();
    sorted.sort_unstable();
    let (usual, most) = (sorted[sorted.len() / 2], sorted[sorted.len() - 1]);
    let large = usual.midpoint(most).max(2 * usual);
    // Of a state that grows, only the last checkpoints are large, and they alone would give too much.
    let largest = Vec::from_iter(written.iter().filter(|bytes| **bytes > large));
    let is_steady = largest.len() > 1 && 4 * largest[0] >= 3 * most;
    let least = if is_steady { large } else { (most / 16).max(2 * usual) };
    let is_checkpoint = |bytes: &u64| *bytes > least;
    let first = written.iter().position(is_checkpoint).unwrap_or(0);
    // A checkpoint may go on while further inputs come.
    let start = first + written[first..].iter().take_while(|bytes| is_checkpoint(bytes)).count();
    let end = written.iter().rposition(is_checkpoint).map_or(0, |last| last + 1);
    // Whole cycles fill at least a third of any input that has two checkpoints.
    match written.get(start..end).filter(|cycles| 3 * cycles.len() >= written.len()) {
        Some(cycles) => cycles.iter().sum::<u64>() * written.len() as u64 / cycles.len() as u64,
        None => written.iter().sum(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The bytes per input of a job that writes 64 for each, and 4,080 more for every 30th.
    fn per_input(inputs: u64) -> u64 {
        let written = (1..=inputs).map(|input| if input.is_multiple_of(30) { 4_144 } else { 64 });
        at_rate_of_whole_cycles(&Vec::from_iter(written)) / inputs
    }

    #[test]
    fn the_bytes_per_input_do_not_depend_on_where_the_input_ends() {
        assert_eq!([60, 70, 89, 90, 119].map(per_input), [200; 5]);
    }

    #[test]
    fn the_early_checkpoints_of_a_growing_state_count_too() {
        let per_input = |inputs: u64, every: u64| {
            let size =
                |input: u64| if input.is_multiple_of(every) { input / every * 1_000 } else { 0 };
            at_rate_of_whole_cycles(&Vec::from_iter((1..=inputs).map(size))) / inputs
        };
        assert_eq!(per_input(200, 20), 300);
        assert_eq!(per_input(90, 30), per_input(91, 30));
    }

    #[test]
    fn without_two_checkpoints_all_bytes_count() {
        assert_eq!([1, 29, 40].map(per_input), [64, 64, 166]);
    }
}
