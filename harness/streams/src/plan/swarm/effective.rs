//! Predicts whether a fault is sure to have an effect, so that no run of a swarm tests nothing.
//!
//! A leader that dies while inputs still come is missed at once. A fault on links needs items while
//! it lasts, and enough of them if it hits each only with some probability. Storage may be idle, so
//! no fault of storage is sure. The judge decides after the run, by what the fault really touched.

use crate::plan::{PlannedFault, PlannedPlace, RunPlan};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_systems::protocol::{Nanos, NodeId};

/// A fault of chance must be expected to hit so many items. Then it misses all of them in one of
/// 150 runs.
const EXPECTED: u64 = 5;
/// A fault that hits everything needs so many: the first may still be under way to the place.
const CERTAIN: u64 = 2;
const MILLION: u64 = 1_000_000;

pub fn is_effective(plan: &RunPlan, fault: &PlannedFault) -> bool {
    let systems = &plan.systems;
    let length = fault.for_ns.unwrap_or(Nanos::MAX);
    let end = fault.at.saturating_add(length).min(systems.workload.end_at);
    let inputs = &systems.workload.inputs;
    let until = |instant| inputs.partition_point(|input| input.scheduled < instant) as u64;
    let during = until(end).saturating_sub(until(fault.at));
    let enough = |count: u64, millionths: Option<u32>| match millionths.map(u64::from) {
        Some(chance) if chance < MILLION => count * chance >= EXPECTED * MILLION,
        _ => count >= CERTAIN,
    };
    match (fault.effect, &fault.place) {
        (Effect::Crash { .. } | Effect::Pause { .. }, PlannedPlace::Node { replica, .. }) => {
            matches!(replica, None | Some(0)) && inputs.len() as u64 >= until(fault.at) + CERTAIN
        }
        (Effect::SlowServices { .. }, PlannedPlace::Node { instance, replica }) => {
            let operator = systems.operator(systems.instance(*instance).operator);
            let share = during / operator.instances.len() as u64;
            matches!(replica, None | Some(0)) && operator.service_ns > 0 && enough(share, None)
        }
        // Detectors tolerate some lost heartbeats, and a broken connection may be idle.
        (Effect::Link(LinkEffect::LoseHeartbeats { .. } | LinkEffect::Reset { .. }), _) => false,
        (
            Effect::Link(
                effect @ (LinkEffect::Cut
                | LinkEffect::Hold
                | LinkEffect::Slow { .. }
                | LinkEffect::Lose { .. }
                | LinkEffect::Copy { .. }
                | LinkEffect::Delay { .. }
                | LinkEffect::Again { .. }),
            ),
            PlannedPlace::Links { pairs, .. },
        ) => {
            let leads = |(from, to): &&(NodeId, NodeId)| {
                systems.node(*from).replica == 0 && systems.node(*to).replica == 0
            };
            let items = |(from, to): &(NodeId, NodeId)| {
                let ends = (systems.node(*from).instance, systems.node(*to).instance);
                let channel = systems.channels.iter().find(|c| (c.from, c.to) == ends);
                // The items of an edge are spread over its channels.
                let all = |edge| systems.channels.iter().filter(|c| c.edge == edge).count() as u64;
                channel.map_or(0, |channel| during / all(channel.edge))
            };
            enough(pairs.iter().filter(leads).map(items).sum(), effect.millionths())
        }
        (Effect::Storage(_), _) => false,
        // The reader rejects these faults for strategies, and these places for the others.
        (
            Effect::Terminate { .. }
            | Effect::Command
            | Effect::Preempt { .. }
            | Effect::Clock(_)
            | Effect::Cluster(_)
            | Effect::Link(LinkEffect::Vanish),
            _,
        )
        | (
            Effect::Crash { .. } | Effect::Pause { .. } | Effect::SlowServices { .. },
            PlannedPlace::Links { .. },
        )
        | (Effect::Link(_), PlannedPlace::Node { .. }) => false,
    }
}
