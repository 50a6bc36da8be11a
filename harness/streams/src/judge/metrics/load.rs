//! Finds out whether a dataflow keeps up with its input.
//!
//! If it does not, its queues grow whatever the strategy does. Such a run says nothing about the
//! strategy's memory, or about how long a recovery takes.

use super::back_pressure::source_lag;
use crate::world::run::RunLog;
use aftermath_judge::lag::{lag, worst_lag};
use aftermath_judge::outputs::Delivery;
use aftermath_systems::protocol::{Nanos, NodeId};

/// A lag that grows by less than this does not count as growing, ns.
const MARGIN: Nanos = 1_000_000;

/// Whether more comes in than the operators and their links can work off, even without faults.
///
/// Any one of three signs is enough. Only the first shows in a dataflow with hardly any outputs.
///
/// - A machine needs more CPU time than the stream lasts.
/// - The lag of the outputs grows. With uneven inputs: a burst takes over an interval to work off.
/// - Back-pressure holds up a source for longer than an interval.
pub fn is_overloaded(reference: &RunLog) -> bool {
    let systems = &reference.plan.systems;
    let end = systems.workload.end_at;
    let lacks_cpu = busiest(reference).is_some_and(|(_, load)| load > end);
    let piles_up = if reference.plan.is_uneven {
        has_long_burst(reference)
    } else {
        lag_grows(&reference.deliveries, end)
    };
    let is_held_up = source_lag(reference) > systems.settings.interval;
    lacks_cpu || piles_up || is_held_up
}

/// Whether some burst of inputs takes longer than an interval to work off.
fn has_long_burst(reference: &RunLog) -> bool {
    let systems = &reference.plan.systems;
    let least_lag = reference.deliveries.iter().map(lag).min().unwrap_or(0);
    // Even without a burst, outputs that a sink commits wait for up to one more interval.
    let commits = systems.edges.iter().any(|edge| edge.contract.commits);
    let allowed = systems.settings.interval * (1 + Nanos::from(commits));
    worst_lag(&reference.deliveries) - least_lag > allowed
}

/// The machine that needs the most CPU time for the stream, and that time, ns.
pub fn busiest(reference: &RunLog) -> Option<(NodeId, Nanos)> {
    let end = reference.plan.systems.workload.end_at;
    // Copying the state stalls a machine for longer as the state grows. So the stalls of the last
    // quarter of the stream stand for all four.
    let loads = reference.nodes.iter().map(|node| {
        node.log.cpu_ns.saturating_add(4 * stalled_ns(&node.log.stalls, end - end / 4, end))
    });
    (0..).map(NodeId).zip(loads).max_by_key(|(_, load)| *load)
}

/// How much of these stalls lies between `from` and `to`, ns.
fn stalled_ns(stalls: &[(Nanos, Nanos)], from: Nanos, to: Nanos) -> Nanos {
    stalls.iter().map(|(at, until)| to.min(*until).saturating_sub(from.max(*at))).sum()
}

/// Whether both the largest and the median lag grow from the second to the last quarter of a stream
/// that ends at `end`.
fn lag_grows(outputs: &[Delivery], end: Nanos) -> bool {
    let mut quarters: [Vec<Nanos>; 4] = Default::default();
    for output in outputs.iter().filter(|output| output.scheduled < end) {
        let quarter = 4 * u128::from(output.scheduled) / u128::from(end);
        quarters[quarter as usize].push(lag(output));
    }
    let [_, second, _, last] = &mut quarters;
    if second.is_empty() || last.is_empty() {
        return false;
    }
    second.sort_unstable();
    last.sort_unstable();
    has_grown(second[second.len() - 1], last[last.len() - 1])
        && has_grown(second[second.len() / 2], last[last.len() / 2])
}

/// Whether a lag has grown by more than a quarter plus the margin.
fn has_grown(before: Nanos, after: Nanos) -> bool {
    after > before + before / 4 + MARGIN
}
