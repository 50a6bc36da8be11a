//! Draws timings relative to each other: delays are fractions or multiples of the checkpoint
//! interval and the detection timeout, and capacities are multiples of the traffic.

use super::dice::Dice;
use super::gaps::{Gaps, time};
use super::graph;
use super::stream::{HEARTBEAT, INTERVAL, Stream};
use crate::pipeline::Dataflow;
use crate::sections::{Network, Sizes};
use aftermath_systems::dataflow::{OperatorSpec, Partitioning};
use aftermath_systems::protocol::{Nanos, SECOND};
use serde_json::{Map, Value};

/// A delay in percent of the interval or of the timeout, below and beyond it.
const DELAYS: &[u64] = &[10, 25, 25, 50, 80, 120, 220];

/// The periods that other settings are drawn against, ns.
pub struct Periods {
    pub interval: Nanos,
    /// The failure detection timeout.
    timeout: Nanos,
    /// A generous bound on the time from an output to the commit of its transaction.
    pub commit: Nanos,
    /// The longest that a barrier waits behind the tuples which credits allow on the links.
    pub queueing: Nanos,
}

impl Periods {
    fn delay(&self, dice: &mut Dice) -> Nanos {
        let period = dice.pick(&[self.interval, self.timeout]);
        dice.percent(period, DELAYS)
    }
}

pub fn fill(gaps: &mut Gaps, dice: &mut Dice, flow: &Dataflow, stream: &Stream) -> Periods {
    let mut period = |path: &str, units: u64, percentages: &[u64]| {
        let ns = dice.percent(stream.unit_ns.saturating_mul(units), percentages);
        gaps.fill_time(path, gaps.ticks(ns))
    };
    let interval = period("timing.interval", INTERVAL, &[100, 100, 100, 50, 200, 200, 350]);
    let heartbeat = period("timing.heartbeat", HEARTBEAT, &[100, 100, 100, 200]);
    gaps.fill("timing.misses", dice.pick(&[3, 3, 2, 4]));
    let timeout = heartbeat.saturating_mul(gaps.number("timing.misses").unwrap_or(3));
    let mut periods = Periods { interval, timeout, commit: 0, queueing: 0 };
    gaps.fill_time("timing.redirect", dice.percent(timeout, &[20, 20, 5, 60, 150]));
    let save = if dice.one_in(2) { periods.delay(dice) } else { interval / 10 };
    let save = gaps.fill_time("storage.latency", save);

    let copies = |spec: &OperatorSpec| {
        let is_copied = spec.inputs.iter().any(|(_, edge)| *edge == Partitioning::Broadcast);
        if is_copied { flow.instances(spec.name).into() } else { 1 }
    };
    let traffic = graph::traffic(&flow.graph, stream, copies);
    let spacing = |percent: u64| (stream.spacing_ns.saturating_mul(100) / percent).max(1);
    let service = flow.tasks().filter_map(|name| {
        let ns = dice.percent(spacing(traffic[name]), &[30, 30, 0, 10, 50, 50, 80]);
        (ns > 0).then_some((name, ns))
    });
    let service = Vec::from_iter(service);
    if gaps.is_open("pipeline.capacity_per_s") {
        let times = service.iter().map(|(name, ns)| (name.to_string(), time(*ns)));
        gaps.fill("pipeline.service", Map::from_iter(times));
    }
    let busiest = spacing(traffic.values().copied().max().unwrap_or(100));
    let hop = delays(gaps, dice, flow, &periods);
    capacities(gaps, dice, flow, stream, (&periods, busiest, hop));
    let way = hop.saturating_mul(flow.graph.operators.len() as u64 + 4);
    periods.commit = interval.saturating_add(save.saturating_mul(2)).saturating_add(way);
    let credits = gaps.number("network.credits").unwrap_or(0);
    periods.queueing = service.iter().map(|(_, ns)| ns).sum::<Nanos>().saturating_mul(credits);
    periods
}

/// Draws the delays of links, and returns the longest.
fn delays(gaps: &mut Gaps, dice: &mut Dice, flow: &Dataflow, periods: &Periods) -> Nanos {
    let Periods { interval, timeout, .. } = *periods;
    // Heartbeats take these links too: longer delays would cause failovers without a fault.
    let latency = if dice.one_in(5) { dice.percent(timeout, &[10, 20, 30]) } else { 0 };
    let latency = gaps.fill_time("network.latency", gaps.ticks(latency));
    if dice.one_in(3) {
        gaps.fill_time("network.jitter", dice.percent(timeout, &[1, 1, 5, 15]));
    }
    if dice.one_in(4) {
        gaps.fill_time("network.buffer", dice.percent(interval, &[10, 25, 25, 120]));
    }
    if dice.one_in(2) {
        gaps.fill_time("network.retransmit", gaps.ticks(periods.delay(dice)));
    }
    // Skew matters most where paths meet.
    let edges = &flow.topology.connections;
    let meets = |to: &str| edges.iter().filter(|edge| edge.to == to).count() > 1;
    let mut skewed = Map::new();
    for edge in edges {
        if dice.one_in(if meets(edge.to) { 3 } else { 12 }) {
            let latency = time(gaps.ticks(periods.delay(dice)));
            skewed.insert(format!("{} -> {}", edge.from, edge.to), latency);
        }
    }
    gaps.fill("network.edges", skewed);
    let network = gaps.section::<Network>("network");
    let longest = network.latencies().into_values().fold(latency, Nanos::max);
    longest.saturating_add(network.jitter.ns()).saturating_add(network.buffer.ns())
}

/// Draws bandwidths and credits that a run without faults does not exhaust. `busiest`: the time
/// between tuples on the busiest edge. `hop`: the longest delay of a link.
fn capacities(
    gaps: &mut Gaps,
    dice: &mut Dice,
    flow: &Dataflow,
    stream: &Stream,
    (periods, busiest, hop): (&Periods, Nanos, Nanos),
) {
    let sizes: Sizes = gaps.section("sizes");
    let per_s =
        |bytes: u64, ns: Nanos| (bytes.saturating_mul(SECOND) / ns.max(1)).clamp(1, 1 << 39);
    let entries = stream.keys.min(stream.length_ns / stream.spacing_ns).max(20);
    let state = sizes.entry.saturating_mul(entries);
    if dice.one_in(8) && sizes.entry > 0 {
        let name = dice.pick(&flow.tasks().collect::<Vec<_>>());
        gaps.fill("pipeline.state_bytes", Map::from_iter([(name.into(), Value::from(state))]));
    }
    if dice.one_in(4) {
        // A copy of the state must not hold heartbeats up until their sender is suspected.
        let needed = per_s(sizes.tuple, busiest).max(per_s(state, periods.timeout));
        gaps.fill("network.bandwidth_bytes_per_s", needed * dice.pick(&[2, 3, 10]));
    }
    for path in ["storage.bandwidth_bytes_per_s", "storage.restore_bytes_per_s"] {
        if dice.one_in(6) {
            gaps.fill(path, per_s(state, periods.delay(dice) / 2));
        }
    }
    if dice.one_in(4) {
        let in_flight = (hop.saturating_mul(2) / busiest).clamp(2, 100_000);
        gaps.fill("network.credits", in_flight * dice.pick(&[2, 4, 8]));
    }
}
