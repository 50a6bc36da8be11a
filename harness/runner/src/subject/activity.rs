//! Looks at one run of a service in detail: its hosts, its packets and its points. Swarms take
//! their targets from that, sweeps their crash points, and diagrams their messages.

use super::references::ReferenceCache;
use super::service::ServiceSubject;
use super::workload::WorkloadSubject;
use crate::judge::record::RunId;
use crate::judge::service::over_at;
use crate::plan::swarm::hosts::Topology;
use aftermath_core::cluster::LEADER;
use aftermath_core::hosts::{
    HostPoint, OUTSIDE, Packet, PacketKind, PointKind, Request, RunError, Survey,
};
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_systems::protocol::Nanos;

pub struct Activity {
    /// The nodes, followed by the clients, or by the client and the sink.
    pub hosts: Vec<String>,
    /// The number of nodes.
    pub nodes: usize,
    /// Whether a client sends inputs, as opposed to a workload.
    pub has_source: bool,
    pub packets: Vec<Packet>,
    pub points: Vec<HostPoint>,
    /// The last output or answer, or the end of the load. A later fault tests nothing.
    pub active_until: Nanos,
}

impl Activity {
    /// Runs a case with its written faults, if it has any.
    ///
    /// # Errors
    /// Returns why the run has no result, or that the backend reports no points.
    pub fn of(
        scenario: &Scenario,
        case: &ServiceCase,
        seed: u64,
        references: &ReferenceCache,
    ) -> Result<Activity, RunError> {
        let (backend, id) = (&case.config.service.hosts, RunId { seed, stratum: None });
        if let Some(subject) = WorkloadSubject::of(scenario, case) {
            let plan = subject.plan(id);
            let run = backend.record(&plan)?;
            run.impossible.map_or(Ok(()), Err)?;
            let Survey { hosts, packets, points, .. } = backend.survey(&Request::Workload(plan))?;
            let (nodes, active_until) = (run.nodes.len(), run.load_end_ns);
            return Ok(Activity { hosts, nodes, has_source: false, packets, points, active_until });
        }
        let subject = ServiceSubject { scenario, case, references };
        let (plan, run) = subject.with_reference(seed, |reference| {
            let plan = subject.plan(id, reference);
            let run = if plan.faults.is_empty() { reference.clone() } else { backend.run(&plan) };
            (plan, run)
        });
        let run = run?;
        run.impossible.clone().map_or(Ok(()), Err)?;
        let Survey { hosts, packets, points, .. } = backend.survey(&Request::Inputs(plan))?;
        let (nodes, active_until) = (hosts.len().saturating_sub(OUTSIDE), over_at(&run));
        Ok(Activity { hosts, nodes, has_source: true, packets, points, active_until })
    }

    pub fn topology(&self) -> Topology {
        let of_kind = |kind| self.points.iter().filter(move |point| point.kind == kind);
        let mut topology = Topology {
            nodes: self.hosts[..self.nodes].to_vec(),
            disks: of_kind(PointKind::File).map(|point| point.host.clone()).collect(),
            source: self.hosts.get(self.nodes).filter(|_| self.has_source).cloned(),
            has_leader: of_kind(PointKind::Mark).any(|mark| mark.description == LEADER),
            ..Topology::default()
        };
        let name = |(host, _): (u16, u16)| self.hosts.get(usize::from(host)).cloned();
        for packet in self.packets.iter().filter(|packet| packet.from.0 != packet.to.0) {
            let Some(link) = name(packet.from).zip(name(packet.to)) else { continue };
            let traffic = topology.links.entry(link).or_default();
            traffic.times.push(packet.at);
            traffic.has_datagrams |= packet.kind == PacketKind::Datagram;
        }
        topology
    }
}
