//! The run's side of the clients of a workload: hands them calls, and records the history.

use super::machine::Role;
use super::{HostSpec, once};
use crate::client::{Calls, Command, Group};
use aftermath_core::check::{Call, Operation, Outcome};
use aftermath_units::Nanos;
use std::rc::Rc;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

#[derive(Default)]
pub(super) struct Clients {
    clients: Vec<Client>,
    /// In the order of invocation. An operation in flight has an unknown outcome.
    pub history: Vec<Operation>,
}

struct Client {
    calls: UnboundedSender<Command>,
    outcomes: Receiver<Outcome>,
    /// The index in the history of its operation in flight.
    in_flight: Option<usize>,
}

impl Client {
    fn send(&self, command: Command) {
        self.calls.send(command).expect("a run ends when one of its clients does");
    }
}

impl Clients {
    /// Adds a group of clients, and returns their hosts.
    pub fn add(&mut self, group: &Group, timeout: Duration) -> Vec<HostSpec> {
        let hosts = group.hosts().into_iter().enumerate().map(|(number, name)| {
            let (send_call, calls) = unbounded_channel();
            let (outcomes, receive_outcome) = channel();
            self.clients.push(Client {
                calls: send_call,
                outcomes: receive_outcome,
                in_flight: None,
            });
            let main = Rc::clone(&group.main);
            let main = once(move |_| main(Calls { number, timeout, calls, outcomes }));
            (name, Role::Client(group.name.clone()), main)
        });
        hosts.collect()
    }

    pub fn count(&self) -> usize {
        self.clients.len()
    }

    pub fn is_idle(&self, client: usize) -> bool {
        self.clients[client].in_flight.is_none()
    }

    pub fn are_idle(&self) -> bool {
        (0..self.count()).all(|client| self.is_idle(client))
    }

    /// Replaces every client by a new one, which has no connection yet.
    pub fn replace_all(&self) {
        for client in &self.clients {
            client.send(Command::Replace);
        }
    }

    /// Starts an operation of an idle client.
    pub fn invoke(&mut self, client: usize, call: Call, now_ns: Nanos) {
        let own = &mut self.clients[client];
        own.in_flight = Some(self.history.len());
        own.send(Command::Perform(call.clone()));
        self.history.push(Operation {
            client: client as u64,
            call,
            invoked_ns: now_ns,
            completed_ns: now_ns,
            outcome: Outcome::Unknown("the run ended first".to_string()),
        });
    }

    /// Records the outcomes that have arrived, and passes their operations to `each`.
    pub fn complete(&mut self, now_ns: Nanos, mut each: impl FnMut(&Operation)) {
        for client in &mut self.clients {
            let Some(index) = client.in_flight else { continue };
            let operation = &mut self.history[index];
            operation.completed_ns = now_ns;
            if let Ok(outcome) = client.outcomes.try_recv() {
                operation.outcome = outcome;
                client.in_flight = None;
                each(operation);
            }
        }
    }
}
