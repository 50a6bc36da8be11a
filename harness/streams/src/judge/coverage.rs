//! The pairs of protocol point and fault kind that a run of an aimed swarm has covered.
//!
//! A pair counts if the fault began at the point and had an effect. Points of other strategies of a
//! mixture, and of sources, do not count for the strategy of the case.

use super::checkers::Comparison;
use super::impact::FaultFacts;
use crate::plan::Awaited;
use crate::plan::swarm::points::{MachinePoints, Pairs};
use aftermath_record::coverage::{Covered, RunCoverage};
use aftermath_scenario::config::RunConfig;
use aftermath_systems::protocol::NodeId;
use std::collections::BTreeSet;

/// `None` unless the faults are those of an aimed swarm.
pub fn coverage(config: &RunConfig, case: &Comparison) -> Option<RunCoverage> {
    let Pairs { points, kinds } = Pairs::of(config, config.aimed_swarm()?);
    let run = case.run;
    let plan = &case.run.plan;
    let is_own = |node: &NodeId| MachinePoints::of(config, plan, *node).is_own;
    let own = (0..).map(NodeId).zip(&run.nodes).filter(|(node, _)| is_own(node));
    let marks = own.flat_map(|(_, node)| &node.log.marks);
    let marked: BTreeSet<&str> = marks.map(|mark| mark.name).collect();
    let covered = |facts: &FaultFacts| {
        let trigger = plan.faults[facts.hit.fault].trigger.as_ref()?;
        let Awaited::Point { name, .. } = &trigger.awaited else { return None };
        let kind = kinds.iter().find(|entry| entry.kind == facts.kind)?;
        let counts = !facts.reported().is_empty() && trigger.nodes.iter().all(is_own);
        counts.then(|| Covered { point: name.clone(), kind: kind.name.into() })
    };
    let pairs: BTreeSet<Covered> = case.faults.iter().filter_map(covered).collect();
    let reached = points.iter().filter(|point| marked.contains(*point));
    Some(RunCoverage {
        strategy: config.strategy.name.into(),
        points: points.iter().map(ToString::to_string).collect(),
        kinds: kinds.iter().map(|entry| entry.name.into()).collect(),
        reached: reached.map(ToString::to_string).collect(),
        pairs: Vec::from_iter(pairs),
    })
}
