//! The control run of a service under a workload. The data type chooses the calls.
//!
//! Clients must reach the service after the loss in order to read, so they could also send their
//! writes again. That shows in the bytes that they send: a call then takes more of them than the
//! first calls did, when the clients had nothing to repeat.

use super::super::clients::Clients;
use super::super::{World, ms, nodes};
use super::{START_MS, Survivor, has_payload};
use crate::System;
use crate::watch::Progress;
use aftermath_core::check::{Call, LosableStore, Model, Operation, survives_total_loss};
use aftermath_core::hosts::{HostsPlan, Packet, PacketKind};
use aftermath_core::workload::WorkloadPlan;
use aftermath_units::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeSet;
use std::mem::ManuallyDrop;
use std::time::Duration;

/// How long a call is repeated.
const RETRY_MS: u64 = 5000;
/// The pause before a call is repeated.
const PAUSE_MS: u64 = 100;
/// How long the service gets for the work that follows its acknowledgements.
const SETTLE_MS: u64 = 200;
/// A call may grow by so many bytes without repeating a write, as its sequence number does.
const GROWTH_BYTES: u64 = 6;

pub(super) fn survivor(
    system: System,
    plan: &WorkloadPlan,
    mocks: &[String],
    progress: &Progress,
) -> Result<Option<Survivor>, String> {
    let mut hosts = nodes(system.hosts);
    let mut clients = Clients::default();
    for group in &system.clients {
        hosts.extend(clients.add(group, Duration::from_nanos(plan.timeout_ns)));
    }
    let without_inputs = HostsPlan {
        variant: plan.variant.clone(),
        seed: plan.seed,
        inputs: Vec::new(),
        latency_ns: plan.latency_ns,
        faults: Vec::new(),
        patience_ns: plan.timeout_ns,
        quiet_ns: SECOND,
        default_drain: true,
        longest_ns: Nanos::MAX,
    };
    // The process ends with the run, so nothing has to be taken down.
    let mut store = ManuallyDrop::new(Store {
        world: World::new(hosts, without_inputs, progress, None)?,
        clients,
        model: plan.workload.model,
        mocks,
        start_ms: ms(plan.start_ns).max(START_MS),
        stage: Stage::Empty,
        traffic: Traffic::default(),
        bytes_when_empty: 0,
        bytes_after_loss: 0,
        error: None,
    });
    let start_ms = store.start_ms;
    store.world.run_until(start_ms)?;
    let survives = survives_total_loss(plan.workload.model, plan.workload.keys, &mut *store);
    if let Some(error) = store.error.take() {
        return Err(error);
    }
    let was_sent_again = store.bytes_after_loss > store.bytes_when_empty + GROWTH_BYTES;
    Ok((survives && !was_sent_again).then_some(Survivor::Data))
}

#[derive(Clone, Copy)]
enum Stage {
    /// No write has been acknowledged.
    Empty,
    Written,
    Lost,
}

struct Store<'a> {
    world: World<'a>,
    clients: Clients,
    model: Model,
    mocks: &'a [String],
    /// The time that the hosts need to start.
    start_ms: u64,
    stage: Stage,
    traffic: Traffic,
    /// The most bytes that the clients have sent for one attempt, up to the first write.
    bytes_when_empty: u64,
    /// The same after the loss.
    bytes_after_loss: u64,
    /// Why the simulation could not go on.
    error: Option<String>,
}

impl LosableStore for Store<'_> {
    fn perform(&mut self, client: usize, call: &Call) -> Option<Operation> {
        if self.error.is_some() {
            return None;
        }
        self.repeat(client, call).unwrap_or_else(|error| {
            self.error = Some(error);
            None
        })
    }

    fn lose_everything(&mut self) {
        if self.error.is_none() {
            self.error = self.lose_and_restart().err();
        }
    }
}

impl Store<'_> {
    fn repeat(&mut self, first: usize, call: &Call) -> Result<Option<Operation>, String> {
        let deadline = self.world.now + RETRY_MS;
        let mut client = first % self.clients.count();
        while self.world.now < deadline {
            let operation = self.attempt(client, call)?;
            if operation.is_ok() {
                return Ok(Some(operation));
            }
            // The node of this client may be a follower that rejects the call.
            client = (client + 1) % self.clients.count();
            if client == first % self.clients.count() {
                self.run_for(PAUSE_MS)?;
            }
        }
        Ok(None)
    }

    fn attempt(&mut self, client: usize, call: &Call) -> Result<Operation, String> {
        self.check_clients()?;
        self.clients.invoke(client, call.clone(), self.world.now * MILLISECOND);
        while !self.clients.are_idle() {
            let now_ns = self.world.now * MILLISECOND;
            self.world.step()?;
            self.clients.complete(now_ns, |_| ());
            self.check_clients()?;
        }
        let operation = self.clients.history.last().expect("it was just invoked").clone();
        let bytes = self.traffic.new_bytes(&self.world.packets, self.world.node_count());
        match self.stage {
            Stage::Empty => {
                self.bytes_when_empty = self.bytes_when_empty.max(bytes);
                if self.model.is_acknowledged_write(&operation) {
                    self.stage = Stage::Written;
                }
            }
            Stage::Written => {}
            Stage::Lost => self.bytes_after_loss = self.bytes_after_loss.max(bytes),
        }
        Ok(operation)
    }

    fn lose_and_restart(&mut self) -> Result<(), String> {
        self.run_for(SETTLE_MS)?;
        self.world.lose_every_host(self.mocks)?;
        self.stage = Stage::Lost;
        self.traffic = Traffic { counted: self.world.packets.len(), ..Traffic::default() };
        self.run_for(self.start_ms)
    }

    fn run_for(&mut self, ms: u64) -> Result<(), String> {
        self.world.run_until(self.world.now + ms)
    }

    /// A client that has ended can perform no more calls.
    fn check_clients(&self) -> Result<(), String> {
        let clients = &self.world.names[self.world.node_count()..];
        match self.world.ended.iter().find(|end| clients.contains(&end.host)) {
            Some(end) => Err(format!("the client `{}` ended: {}", end.host, end.why)),
            None => Ok(()),
        }
    }
}

/// Counts the bytes that clients send to the hosts of the service since those have started.
#[derive(Default)]
struct Traffic {
    /// The number of packets that have been looked at.
    counted: usize,
    /// The client's end of each connection. Bytes on an older one never reach a process.
    connections: BTreeSet<(u16, u16)>,
}

impl Traffic {
    /// The bytes since the last question.
    fn new_bytes(&mut self, packets: &[Packet], nodes: usize) -> u64 {
        let is_node = |(host, _): (u16, u16)| usize::from(host) < nodes;
        let mut bytes = 0;
        for packet in &packets[self.counted..] {
            if is_node(packet.from) || !is_node(packet.to) {
                continue;
            }
            if matches!(packet.kind, PacketKind::Syn | PacketKind::SynAck | PacketKind::Datagram) {
                self.connections.insert(packet.from);
            }
            if has_payload(packet) && self.connections.contains(&packet.from) {
                bytes += u64::from(packet.bytes);
            }
        }
        self.counted = packets.len();
        bytes
    }
}
