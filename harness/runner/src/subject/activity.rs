//! Looks at one run of a service in detail: its hosts, its packets and its points. Swarms take
//! their targets from that, sweeps their crash points, and diagrams their messages.

use super::recorded::RecordedSubject;
use super::references::ReferenceCache;
use super::service::ServiceSubject;
use aftermath_core::cluster::LEADER;
use aftermath_core::hosts::{HostPoint, Packet, PacketKind, PointKind, Request, RunError, Survey};
use aftermath_judge::plan::swarm::hosts::Topology;
use aftermath_judge::record::RunId;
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
        let backend = &case.config.service.hosts;
        let request = request(scenario, case, seed, references);
        let impossible = match &request {
            Request::Load(plan) => backend.record(plan)?.impossible,
            Request::Inputs(plan) if plan.faults.is_empty() => {
                let subject = ServiceSubject { scenario, case, references };
                subject.with_reference(seed, Clone::clone)?.impossible
            }
            Request::Inputs(plan) => backend.run(plan)?.impossible,
        };
        impossible.map_or(Ok(()), Err)?;
        Activity::surveyed(scenario, case, seed, references)
    }

    /// As [`Activity::of`], without the run that checks that the case can be judged.
    pub(crate) fn surveyed(
        scenario: &Scenario,
        case: &ServiceCase,
        seed: u64,
        references: &ReferenceCache,
    ) -> Result<Activity, RunError> {
        let request = request(scenario, case, seed, references);
        let Survey { hosts, nodes, packets, points, active_until } =
            case.config.service.hosts.survey(&request)?;
        let has_source = matches!(request, Request::Inputs(_));
        Ok(Activity { hosts, nodes, has_source, packets, points, active_until })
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

fn request(
    scenario: &Scenario,
    case: &ServiceCase,
    seed: u64,
    references: &ReferenceCache,
) -> Request {
    let id = RunId { seed, stratum: None };
    if let Some(subject) = RecordedSubject::of(scenario, case) {
        return Request::Load(subject.plan(id));
    }
    let subject = ServiceSubject { scenario, case, references };
    Request::Inputs(subject.with_reference(seed, |reference| subject.plan(id, reference)))
}
