//! The protocol points of a run, and the pairs of point and fault kind that seeds aim at.

use super::place::Places;
use crate::plan::RunPlan;
use aftermath_core::faults::FaultEntry;
use aftermath_core::seed::Seed;
use aftermath_scenario::config::{RunConfig, Swarm};
use aftermath_systems::endpoints::{Source, Transactional};
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::points::By;
use aftermath_systems::protocol::NodeId;
use aftermath_systems::strategies::{StrategyEntry, amnesia};
use std::collections::BTreeSet;

/// A protocol point and a kind of fault that begins there.
#[derive(Clone, Copy)]
pub struct Pair {
    pub point: &'static str,
    pub kind: &'static FaultEntry,
}

/// The points that a scenario can name at one machine.
pub struct MachinePoints {
    pub names: Vec<&'static str>,
    /// Whether the machine runs the strategy of the case, or commits its outputs.
    pub is_own: bool,
}

impl MachinePoints {
    pub fn of(config: &RunConfig, plan: &RunPlan, node: NodeId) -> MachinePoints {
        let operator = plan.systems.operator_of(node);
        let listed = |entry: StrategyEntry, by: By| MachinePoints {
            names: entry.points().filter(|point| point.by == by).map(|point| point.name).collect(),
            is_own: entry.name == config.strategy.name,
        };
        let coordinated = || {
            let mut used = config.protect.iter().map(|name| config.strategy_of(name));
            used.find(|(entry, options)| (entry.build)(options).built_in().is_coordinated())
                .map(|it| it.0)
        };
        let none = MachinePoints { names: Vec::new(), is_own: false };
        match operator.role {
            OperatorRole::Task(_) if config.protect.contains(&operator.name) => {
                listed(config.strategy_of(&operator.name).0, By::Replicas)
            }
            OperatorRole::Task(_) => listed(amnesia::ENTRY, By::Replicas),
            OperatorRole::Coordinator => {
                coordinated().map_or(none, |entry| listed(entry, By::Coordinator))
            }
            OperatorRole::Source => {
                MachinePoints { names: Source::POINTS.iter().map(|it| it.name).collect(), ..none }
            }
            OperatorRole::Sink if plan.systems.is_fallible_sink(node) => MachinePoints {
                names: Transactional::POINTS.iter().map(|point| point.name).collect(),
                is_own: coordinated().is_some_and(|entry| entry.name == config.strategy.name),
            },
            OperatorRole::Sink => none,
        }
    }
}

/// The points of a case's strategy, and the kinds of fault that can affect it.
pub struct Pairs {
    pub points: Vec<&'static str>,
    pub kinds: Vec<&'static FaultEntry>,
}

impl Pairs {
    pub fn of(config: &RunConfig, swarm: &Swarm) -> Pairs {
        let strategy = (config.strategy.build)(&config.strategy_options);
        let sinks_fail = strategy.commits_outputs() && !strategy.commits_positions();
        let of_sinks = if sinks_fail { Transactional::POINTS } else { &[] };
        let mut listed = BTreeSet::new();
        let points = config.strategy.points().chain(of_sinks).map(|point| point.name);
        let mut kinds = swarm.kinds();
        kinds.retain(|entry| !entry.kind.is_of_storage() || Places::has_storage(&*strategy));
        Pairs { points: points.filter(|name| listed.insert(*name)).collect(), kinds }
    }

    /// The pair at which a seed aims. Each round of consecutive seeds takes every pair once, in an
    /// order of its own.
    pub fn of_seed(&self, seed: Seed) -> Option<Pair> {
        let count = self.points.len() * self.kinds.len();
        let round = seed.0.checked_div(count as u64)?;
        let nth = (seed.0 % count as u64) as usize;
        let mut draw = Seed(round).stream("swarm/pairs");
        let mut order: Vec<usize> = (0..count).collect();
        for place in 0..=nth {
            order.swap(place, place + draw.below((count - place) as u64) as usize);
        }
        let point = order[nth] / self.kinds.len();
        let kind = order[nth] % self.kinds.len();
        Some(Pair { point: self.points[point], kind: self.kinds[kind] })
    }
}
