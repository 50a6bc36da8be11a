//! The control run, which loses every host with its disk and then looks for acknowledged data.
//!
//! Whatever survives that lives in the test, for example in an `Arc` that each start of a host gets
//! a clone of. Data that a client sends again must not be taken for it, so `inputs` and `workload`
//! each rule that out in their own way. A service that does not answer has shown nothing.

mod inputs;
mod workload;

use super::World;
use super::fault::Fault;
use super::machine::Role;
use super::targets::Targets;
use crate::System;
use crate::watch::Progress;
use aftermath_core::faults::FaultSettings;
use aftermath_core::hosts::{HostAt, HostFault, HostPlace, Packet, PacketKind, Request};
use aftermath_units::MILLISECOND;
use serde::{Deserialize, Serialize};

/// A loss is announced this early, because a process in a blocking call runs ahead of the world.
const LEAD_MS: u64 = 50;
/// How long the hosts are down.
const DOWN_MS: u64 = 10;
/// The least time that hosts get to start, before the first request and after the loss.
const START_MS: u64 = 500;
/// The length of a fault that outlasts the run.
const FOREVER_MS: u64 = 3_600_000;

/// How a control run is made.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct ControlPlan {
    pub forbids_duplicates: bool,
    /// Whether the clients of a workload write other data than usual.
    pub varies_data: bool,
    /// Whether hosts have fresh globals and share none, whatever the test says.
    pub ignores_sharing: bool,
}

/// A packet with bytes of an application.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Message {
    pub is_from_client: bool,
    hash: u64,
}

/// What has survived the loss of every host.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Survivor {
    /// Acknowledged writes, or accepted inputs that had no output yet.
    Data,
    /// The knowledge of which inputs were processed, by which duplicates are dropped.
    ProcessedIds,
}

/// The result of a control run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ControlResult {
    pub survivor: Option<Survivor>,
    /// The messages since the loss, if the data of a workload has survived it.
    pub messages: Vec<Message>,
    /// The hosts of the service that are not declared as mocks.
    pub hosts: Vec<String>,
    /// Whether the test shares globals on purpose.
    pub shares_on_purpose: bool,
}

/// Makes the control run.
///
/// # Errors
/// Returns why the system cannot be run.
pub(crate) fn control(
    mut system: System,
    (request, control): (Request, ControlPlan),
    progress: &Progress,
) -> Result<ControlResult, String> {
    let shares_on_purpose = system.shares_on_purpose();
    let mocks = std::mem::take(&mut system.durable_mocks);
    let names = system.hosts.iter().map(|(name, _)| name.clone());
    let hosts: Vec<String> = names.filter(|name| !mocks.contains(name)).collect();
    let (survivor, messages) = match request {
        _ if hosts.is_empty() => (None, Vec::new()),
        Request::Inputs(plan) => (
            inputs::survivor(system, plan, control.forbids_duplicates, &mocks, progress)?,
            Vec::new(),
        ),
        Request::Load(plan) => workload::survivor(system, &plan, control, &mocks, progress)?,
    };
    Ok(ControlResult { survivor, messages, hosts, shares_on_purpose })
}

/// Whether a packet carries bytes of an application.
fn has_payload(packet: &Packet) -> bool {
    matches!(packet.kind, PacketKind::Data | PacketKind::DataAndFin | PacketKind::Datagram)
}

impl World<'_> {
    /// The number of the service's own hosts, which come first.
    fn node_count(&self) -> usize {
        self.machines.iter().filter(|machine| machine.role == Role::Node).count()
    }

    fn run_until(&mut self, ms: u64) -> Result<(), String> {
        while self.now < ms {
            self.skip_idle_time(ms);
            self.step()?;
        }
        Ok(())
    }

    /// Loses every host of the service with its disk, `LEAD_MS` from now. All but the `mocks` start
    /// again. Their peers are told at once, so that they reconnect without a timeout.
    fn lose_every_host(&mut self, mocks: &[String]) -> Result<(), String> {
        let at = self.now + LEAD_MS;
        let names = self.names.clone();
        let (nodes, outside) = names.split_at(self.node_count());
        for node in nodes {
            let down_ms = if mocks.contains(node) { FOREVER_MS } else { DOWN_MS };
            let loss = FaultSettings::MachineLoss(Default::default());
            self.add_fault(loss, HostPlace::Host(node.clone()), at, down_ms)?;
        }
        let reset = FaultSettings::ConnectionReset(Default::default());
        self.add_fault(reset, between(nodes, outside), at + DOWN_MS / 2, 1)?;
        self.run_until(at + DOWN_MS)
    }

    fn add_fault(
        &mut self,
        settings: FaultSettings,
        place: HostPlace,
        at_ms: u64,
        for_ms: u64,
    ) -> Result<(), String> {
        let at = HostAt::Instant(at_ms * MILLISECOND);
        let fault = HostFault {
            settings,
            place,
            at,
            for_ns: Some(for_ms * MILLISECOND),
            is_optional: false,
            draws: None,
        };
        let targets = Targets { machines: &self.machines, marks: &[], leaders: &self.leaders };
        self.faults.push(Fault::new(&fault, &targets)?);
        Ok(())
    }
}

fn between(some: &[String], others: &[String]) -> HostPlace {
    HostPlace::Link { from: some.to_vec(), to: others.to_vec(), both_ways: true }
}
