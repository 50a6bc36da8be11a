//! The state that the threads of the controller share.
//!
//! Hosts are numbered from 0, first the nodes and then the clients. Where only clients are meant,
//! they are numbered from 0 as well. Faults have the numbers of their positions in the plan.

use super::client::{Client, Handle};
use super::host::log::Log;
use super::network::Network;
use super::node::Node;
use super::node::instance::PROBE_TIMEOUT;
use super::node::leaders::{Interest, Leaders};
use super::threads::{Lock, poll_until};
use super::tokens::Tokens;
use crate::error::{Error, Result};
use aftermath_core::check::{Generator, Operation};
use aftermath_core::cluster::{ClusterSpec, Control};
use aftermath_core::workload::{Event, LoadPlan, Recorded};
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

pub struct Run {
    pub spec: ClusterSpec,
    pub plan: LoadPlan,
    pub network: Arc<Network>,
    pub nodes: Vec<Node>,
    pub clients: Vec<ClientSlot>,
    /// For each output of an application, the client that reads it.
    pub readers: Vec<usize>,
    pub leaders: Leaders,
    pub workload: Lock<Progress>,
    /// The result so far, without the history and the leaders.
    pub recorded: Lock<Recorded>,
    /// Time 0, once the load has started.
    pub load_start: OnceLock<Instant>,
    /// For each client that made a final read before the load, whether it was served.
    pub first_reads: Lock<BTreeMap<usize, bool>>,
    /// The results of a self-test so far.
    pub controls: Lock<Vec<Control>>,
    pub is_load_over: AtomicBool,
    /// Set while the run waits out a long outage, in which threads should poll less.
    pub is_waiting_out: AtomicBool,
    pub cpu_before_load_ns: OnceLock<u64>,
    /// Set in an application. It sends the other input of the `overlap` with this number.
    pub send_rival: OnceLock<SendRival>,
    pub tokens: Tokens,
    /// Set when the run has finished, or at the first error in any thread.
    pub ending: OnceLock<Result<()>>,
}

type SendRival = Box<dyn Fn(usize) -> Result<()> + Send + Sync>;

/// A client, with the parts that other threads need while its lock is held for a call.
pub struct ClientSlot {
    pub client: Lock<Client>,
    /// A second program on the same host, for a request beside that call. It starts when it is used.
    pub spare: Lock<Client>,
    pub handle: Arc<Handle>,
    /// The number of its node.
    pub node: usize,
    pub log: Log,
}

/// The workload so far.
pub struct Progress {
    /// An application has none.
    pub generator: Option<Generator>,
    /// In the order of invocation.
    pub history: Vec<Operation>,
}

impl Progress {
    pub fn generator(&mut self) -> &mut Generator {
        self.generator.as_mut().expect("only a workload generates calls")
    }
}

impl Run {
    /// A time on the clock of the plan, which stands at 0 until the load starts.
    pub fn ns(&self, time: Instant) -> u64 {
        self.load_start.get().map_or(0, |start| time.duration_since(*start).as_nanos() as u64)
    }

    pub fn now_ns(&self) -> u64 {
        self.ns(Instant::now())
    }

    /// The inverse of [`Run::ns`].
    pub fn instant(&self, ns: u64) -> Instant {
        *self.load_start.wait() + Duration::from_nanos(ns)
    }

    /// The name of the random stream of a fault.
    pub fn stream_of(&self, fault: usize) -> String {
        self.plan.faults[fault].stream(fault)
    }

    /// Records something that has just happened to a node.
    pub fn report(&self, node: &Node, what: &str) {
        let mut recorded = self.recorded.lock();
        let node = node.name().to_string();
        let what = what.to_string();
        recorded.events.push(Event { at_ns: self.now_ns(), node, what });
    }

    /// Records something that a reader of the result should know, once.
    pub fn note(&self, text: String) {
        let notes = &mut self.recorded.lock().notes;
        if !notes.contains(&text) {
            notes.push(text);
        }
    }

    /// Records why the run cannot hold, once.
    pub fn doubt(&self, why: String) {
        let doubts = &mut self.recorded.lock().doubts;
        if !doubts.contains(&why) {
            doubts.push(why);
        }
    }

    /// `what` has happened so often in an outage that it was slowed down.
    pub fn doubt_slowed_retries(&self, what: &str) {
        self.doubt(format!(
            "{what} thousands of times without a pause, which aftermath slowed down, so a limit on \
             those attempts would not have shown; let the program wait 10 ms or more between them"
        ));
    }

    /// "c2, the client of n2".
    pub fn describe_client(&self, client: usize) -> String {
        format!("c{}, the client of {}", client + 1, self.nodes[self.clients[client].node].name())
    }

    /// A message with `$HERE` for the folder of the scenario. Records name no path of the machine.
    pub fn without_folder(&self, message: &str) -> String {
        message.replace(&format!("{}/", self.spec.folder.display()), "$HERE/")
    }

    /// The clients whose nodes are running.
    pub fn clients_up(&self) -> impl Iterator<Item = usize> {
        (0..self.clients.len())
            .filter(|client| self.nodes[self.clients[*client].node].running().is_some())
    }

    /// Ends the run without a verdict.
    pub fn abort(&self, error: Error) {
        let _ = self.ending.set(Err(error));
    }

    /// The longest time that a node may take to get ready.
    pub fn ready_within(&self) -> Duration {
        self.nodes.iter().map(Node::ready_within).max().unwrap_or_default()
    }

    /// The CPU time that all nodes have used so far, ns.
    pub fn cpu_ns(&self) -> u64 {
        self.nodes.iter().map(Node::cpu_ns).sum()
    }

    /// The nodes that have a leader probe.
    pub fn candidates(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.role.leads.is_some())
    }

    /// Has the leader probes run for as long as the result is kept.
    pub fn watch_leaders(&self) -> Interest<'_> {
        let candidates: Vec<&Node> = self.candidates().collect();
        self.leaders.demand(&candidates)
    }

    /// The node that began to lead last, of those that lead now.
    pub fn leader(&self) -> Option<usize> {
        let _interest = self.watch_leaders();
        poll_until(Instant::now() + 2 * PROBE_TIMEOUT, || {
            let mut up = self.candidates().filter(|node| node.running().is_some());
            let is_known = up.all(|node| self.leaders.is_known(node.host.number));
            let leader = self.leaders.current().pop();
            (is_known || leader.is_some()).then_some(leader)
        })?
    }

    /// Records how many bytes the nodes have sent to each other until now.
    pub fn sample_peer_bytes(&self) {
        let mut recorded = self.recorded.lock();
        let bytes = self.network.peer_bytes();
        recorded.peer_bytes.push((self.now_ns(), bytes));
    }
}
