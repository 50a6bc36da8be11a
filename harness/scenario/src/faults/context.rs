//! The dataflow, its coordinators and the points that the strategies can reach: faults are checked
//! against them.

use crate::config::{ANY, Mixed};
use crate::pipeline::Dataflow;
use crate::regions::{coordinator_name, regions};
use crate::sections::{Cluster, SinkKind};
use aftermath_core::Registry;
use aftermath_systems::endpoints::{Source, Transactional};
use aftermath_systems::options::Options;
use aftermath_systems::pipelines::VertexRole;
use aftermath_systems::points::{By, Point};
use aftermath_systems::protocol::Nanos;
use aftermath_systems::strategy::StrategyEntry;
use std::collections::BTreeMap;

pub struct FaultContext<'a> {
    pub registry: &'a Registry,
    pub flow: &'a Dataflow,
    /// Additional replicas of protected operators.
    pub spares: u16,
    pub cluster: &'a Cluster,
    /// The sinks with a process and a disk that can fail: those that commit with writers which roll
    /// back. The others can only be slow or out of reach.
    pub fallible_sinks: Vec<&'static str>,
    pub tick_ns: Nanos,
    /// How long the stream is, if that is known, ns.
    pub stream_ns: Option<Nanos>,
    /// How many regions have a coordinator.
    pub coordinators: usize,
    /// On how many machines each coordinator is.
    pub coordinator_replicas: u16,
    /// The points that operators and coordinators can reach, by name.
    pub points: Vec<(String, &'static Point)>,
}

impl FaultContext<'_> {
    /// Adds the coordinators and the points of these strategies; `own`: that of the case.
    #[must_use]
    pub fn with(
        mut self,
        own: Option<(StrategyEntry, &Options)>,
        mixture: &BTreeMap<String, Mixed>,
    ) -> Self {
        let flow = self.flow;
        let used = |name: &str| {
            let mixed = mixture.get(name).map(|mixed| (mixed.strategy, &mixed.options));
            mixed.or(own).filter(|_| flow.protect.iter().any(|protected| protected == name))
        };
        let coordinated = |name: &str| {
            let built = used(name).map(|(entry, options)| (entry.build)(options));
            built.is_some_and(|strategy| strategy.built_in().is_coordinated())
        };
        let vertices = &flow.topology.vertices;
        let region: Vec<bool> = vertices.iter().map(|v| coordinated(v.name)).collect();
        self.coordinators = regions(&flow.topology, &region).len();
        for operator in flow.tasks() {
            let unprotected = self.registry.find("amnesia").copied();
            let entry = used(operator).map(|(entry, _)| entry).or(unprotected);
            let points = entry.iter().flat_map(StrategyEntry::points);
            let own = points.filter(|point| point.by == By::Replicas);
            self.points.extend(own.map(|point| (operator.to_string(), point)));
        }
        for edge in &flow.topology.connections {
            let is_sink = matches!(flow.role(edge.to), Some(VertexRole::Sink));
            let writer = || used(edge.from).map(|(entry, options)| (entry.build)(options));
            if is_sink
                && self.cluster.sink_named(edge.to).kind == SinkKind::Transactional
                && writer().is_none_or(|strategy| !strategy.commits_positions())
            {
                self.fallible_sinks.push(edge.to);
            }
        }
        for vertex in &flow.topology.vertices {
            let own = match vertex.role {
                VertexRole::Source => Source::POINTS,
                _ if self.fallible_sinks.contains(&vertex.name) => Transactional::POINTS,
                _ => continue,
            };
            self.points.extend(own.iter().map(|point| (vertex.name.to_string(), point)));
        }
        let coordinating = flow.tasks().find(|operator| coordinated(operator)).and_then(used);
        let built = coordinating.map(|(entry, options)| (entry.build)(options));
        self.coordinator_replicas = built.map_or(1, |strategy| strategy.built_in().coordinators());
        for name in (0..self.coordinators).map(coordinator_name) {
            let points = coordinating.iter().flat_map(|(entry, _)| entry.points());
            let own = points.filter(|point| point.by == By::Coordinator);
            self.points.extend(own.map(|point| (name.clone(), point)));
        }
        self
    }

    /// Whether a name stands for each machine.
    pub fn is_any(&self, name: &str) -> bool {
        name == ANY && self.flow.role(name).is_none()
    }

    /// How many machines an instance of an operator has.
    pub fn replicas(&self, operator: &str) -> u16 {
        if self.flow.protect.iter().any(|name| name == operator) {
            1 + self.spares
        } else if (0..self.coordinators).any(|region| coordinator_name(region) == operator) {
            self.coordinator_replicas
        } else {
            1
        }
    }
}
