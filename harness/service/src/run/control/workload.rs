//! The control run of a service under a workload. The data type chooses the calls.
//!
//! Clients must reach the service after the loss in order to read, so they could also send their
//! writes again. To tell that apart, the run returns its messages since the loss, which are compared
//! with those of a run that has written other data.

use super::super::clients::Clients;
use super::super::workload::without_inputs;
use super::super::{World, ms, nodes};
use super::{ControlPlan, Message, START_MS, Survivor, has_payload};
use crate::System;
use crate::watch::Progress;
use aftermath_core::check::{Call, LosableStore, Operation, survives_total_loss};
use aftermath_core::workload::{LoadPlan, Workload};
use aftermath_units::MILLISECOND;
use std::mem::ManuallyDrop;
use std::time::Duration;

/// How long a call is repeated.
const RETRY_MS: u64 = 5000;
/// The pause before a call is repeated.
const PAUSE_MS: u64 = 100;
/// How long the service gets for the work that follows its acknowledgements.
const SETTLE_MS: u64 = 200;

/// Returns what has survived, and the messages since the loss.
pub(super) fn survivor(
    system: System,
    plan: &LoadPlan,
    control: ControlPlan,
    mocks: &[String],
    progress: &Progress,
) -> Result<(Option<Survivor>, Vec<Message>), String> {
    let mut hosts = nodes(system.hosts);
    let mut clients = Clients::default();
    for group in &system.clients {
        hosts.extend(clients.add(group, Duration::from_nanos(plan.timeout_ns)));
    }
    // The process ends with the run, so nothing has to be taken down.
    let mut store = ManuallyDrop::new(Store {
        world: World::new(hosts, without_inputs(plan, Vec::new()), progress, None)?,
        clients,
        mocks,
        start_ms: ms(plan.start_ns).max(START_MS),
        packets_before_restart: 0,
        error: None,
    });
    let start_ms = store.start_ms;
    store.world.run_until(start_ms)?;
    let Workload { model, keys, .. } = *plan.workload();
    let survives = survives_total_loss(model, keys, control.varies_data, &mut *store);
    match store.error.take() {
        Some(error) => Err(error),
        None if survives => Ok((Some(Survivor::Data), store.messages_since_restart())),
        None => Ok((None, Vec::new())),
    }
}

struct Store<'a> {
    world: World<'a>,
    clients: Clients,
    mocks: &'a [String],
    /// The time that the hosts need to start.
    start_ms: u64,
    packets_before_restart: usize,
    /// Why the simulation could not go on.
    error: Option<String>,
}

impl LosableStore for Store<'_> {
    fn perform(&mut self, client: usize, call: &Call) -> Option<Operation> {
        if self.error.is_some() {
            return None;
        }
        match self.repeat(client, call) {
            Ok(operation) => Some(operation),
            Err(error) => {
                self.error = Some(error);
                None
            }
        }
    }

    fn lose_everything(&mut self) {
        if self.error.is_none() {
            self.error = self.lose_and_restart().err();
        }
    }
}

impl Store<'_> {
    fn repeat(&mut self, first: usize, call: &Call) -> Result<Operation, String> {
        let deadline = self.world.now + RETRY_MS;
        let mut client = first % self.clients.count();
        loop {
            let operation = self.attempt(client, call)?;
            if operation.is_ok() || self.world.now >= deadline {
                return Ok(operation);
            }
            // The node of this client may be a follower that rejects the call.
            client = (client + 1) % self.clients.count();
            if client == first % self.clients.count() {
                self.run_for(PAUSE_MS)?;
            }
        }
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
        Ok(self.clients.history.last().expect("it was just invoked").clone())
    }

    fn lose_and_restart(&mut self) -> Result<(), String> {
        self.run_for(SETTLE_MS)?;
        self.world.lose_every_host(self.mocks)?;
        self.packets_before_restart = self.world.packets.len();
        self.run_for(self.start_ms)
    }

    fn messages_since_restart(&self) -> Vec<Message> {
        let nodes = self.world.node_count();
        let packets = self.world.packets[self.packets_before_restart..].iter();
        let messages = packets.filter(|packet| has_payload(packet)).map(|packet| Message {
            is_from_client: usize::from(packet.from.0) >= nodes,
            hash: packet.hash,
        });
        messages.collect()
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
