//! Finds the call or the message that `thread-stall`, `message-delay`, `overlap` and `error-reply`
//! hit, and starts `preemption`. This runs in the simulator, outside virtual time.
//!
//! The controller learns of a step too late to hit its call, and halting the node until then would
//! also stop the threads that are meant to go on. So a fault whose own target makes its step begins
//! here, and the controller only records it. All others begin when the controller says so.

use aftermath_core::cluster::{ClusterSpec, STEP_NODE};
use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::hosts::{HostFault, HostPlace};
use aftermath_core::points::Side;
use aftermath_core::seed::Seed;
use aftermath_core::workload::LoadPlan;
use aftermath_lockstep::{Answer, Delay, Event, Host, StallOrder, Unsent};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

const MILLISECOND: i64 = 1_000_000;

/// A fault waits at most this long for the next call or message, ns.
const WAITS_NS: i64 = 1_000 * MILLISECOND;

/// A call that is to get an error is kept back for this long, while its stand-in is told so, ns.
const ORDER_NS: u64 = 20_000_000;

/// These faults of a run, and how far they have got.
pub struct Delays {
    seed: Seed,
    planned: Vec<HostFault>,
    /// The names of the nodes.
    nodes: Vec<String>,
    /// The addresses of the nodes, and then of the clients.
    addresses: Vec<Ipv4Addr>,
    /// Whether `step-node` is no role of this cluster, and so stands for the node of a step.
    has_step_node: bool,
    has_message_delay: bool,
    /// The faults that began at their steps.
    begun_at_step: BTreeSet<usize>,
    /// By fault, the delays that wait for the next message of their node.
    waiting: BTreeMap<usize, Waiting>,
    /// By fault, the messages that were delayed.
    delayed: BTreeMap<usize, Delayed>,
    /// What is to happen to the call that is being answered.
    due: Vec<Delay>,
}

struct Waiting {
    node: usize,
    gives_up_ns: i64,
}

struct Delayed {
    receiver: usize,
    arrives_ns: i64,
}

/// A message that a host has just sent to another.
pub struct Sent {
    message: Unsent,
    receiver: usize,
}

impl Delays {
    /// `hosts` has the nodes of the cluster, and then its clients.
    pub fn new(spec: &ClusterSpec, plan: &LoadPlan, hosts: &[Host]) -> Delays {
        Delays {
            seed: Seed(plan.seed),
            planned: plan.faults.clone(),
            nodes: spec.nodes().map(|(node, _)| node).collect(),
            addresses: hosts.iter().map(|host| host.address).collect(),
            has_step_node: spec.is_relative_to_step(STEP_NODE),
            has_message_delay: plan.faults.iter().any(may_delay_message),
            begun_at_step: BTreeSet::new(),
            waiting: BTreeMap::new(),
            delayed: BTreeMap::new(),
            due: Vec::new(),
        }
    }

    /// Whether it must be shown what the nodes send.
    pub fn watches_messages(&self) -> bool {
        self.has_message_delay
    }

    /// The message of an event, if a fault could delay it.
    pub fn message_of(&self, host: usize, event: &Event) -> Option<Sent> {
        let Event::Transfer { transfer, .. } = event else { return None };
        if !self.has_message_delay || !transfer.is_sent {
            return None;
        }
        let receiver = self.addresses.iter().position(|address| transfer.peer.ip() == *address)?;
        let datagram = (transfer.side == Side::Datagrams).then(|| transfer.bytes.clone());
        let message = Unsent { host, port: transfer.local.port(), to: transfer.peer, datagram };
        (receiver != host).then_some(Sent { message, receiver })
    }

    /// Takes a point of a host, with its message and the faults whose step it was.
    pub fn pass_point(&mut self, host: usize, now_ns: i64, sent: Option<Sent>, started: &[usize]) {
        for fault in started {
            self.start_at_step(*fault, host, now_ns, sent.as_ref());
        }
        let Some(sent) = sent.filter(|sent| sent.receiver < self.nodes.len()) else { return };
        let is_due = |waiting: &Waiting| waiting.node == host && now_ns < waiting.gives_up_ns;
        while let Some((&fault, _)) = self.waiting.iter().find(|(_, waiting)| is_due(waiting)) {
            self.waiting.remove(&fault);
            self.delay(fault, now_ns, &sent);
        }
    }

    /// What is to happen to the call whose points were passed last.
    pub fn take_due(&mut self) -> Vec<Delay> {
        std::mem::take(&mut self.due)
    }

    /// Starts a fault on a node, unless it began at its step.
    pub fn start(&mut self, fault: usize, node: usize, now_ns: i64) -> Answer {
        let planned = &self.planned[fault];
        if self.begun_at_step.contains(&fault) {
            return Answer::Number(0);
        }
        let gives_up_ns = now_ns + WAITS_NS;
        if delays_message(planned) {
            self.waiting.insert(fault, Waiting { node, gives_up_ns });
            return Answer::Number(0);
        }
        let stream = format!("{}/threads of {}", planned.stream(fault), self.nodes[node]);
        let draw = Box::new(self.seed.stream(&stream));
        Answer::Stall(if let Effect::Preempt { millionths, up_to_ns } = planned.settings.effect() {
            StallOrder::Preempt { fault, host: node, millionths, up_to_ns, draw }
        } else {
            let for_ns = length_ns(planned);
            StallOrder::DrawThread { fault, host: node, for_ns, gives_up_ns, draw }
        })
    }

    /// Ends a fault and answers 0, or else answers with the ns after which to try again.
    pub fn end(&mut self, fault: usize, now_ns: i64) -> Answer {
        let planned = &self.planned[fault];
        if !delays_message(planned) && !self.delayed.contains_key(&fault) {
            return Answer::Stall(StallOrder::End { fault });
        }
        let wait_ns = if let Some(waiting) = self.waiting.get(&fault) {
            // A delay that has yet to begin cannot end before its length has passed.
            length_ns(planned).unwrap_or(0).max(MILLISECOND).min(waiting.gives_up_ns - now_ns)
        } else {
            self.delayed.get(&fault).map_or(0, |delayed| delayed.arrives_ns - now_ns)
        };
        Answer::Number(wait_ns.max(0) as u64)
    }

    /// The host whose message a fault has delayed, if there was one.
    pub fn receiver(&self, fault: usize) -> Option<usize> {
        self.delayed.get(&fault).map(|delayed| delayed.receiver)
    }

    fn start_at_step(&mut self, fault: usize, node: usize, now_ns: i64, sent: Option<&Sent>) {
        let planned = &self.planned[fault];
        if !self.is_target(&planned.place, node) {
            return self.due.push(Delay::Later);
        }
        self.begun_at_step.insert(fault);
        if let Some(sent) = sent.filter(|_| planned.settings.effect().fails_request()) {
            self.due.push(Delay::Message { message: sent.message.clone(), by_ns: ORDER_NS });
        } else if let Some(sent) = sent.filter(|_| may_delay_message(planned)) {
            self.delay(fault, now_ns, sent);
        } else if !delays_message(planned) {
            self.due.push(Delay::Thread { fault, for_ns: length_ns(planned) });
        } else {
            self.waiting.insert(fault, Waiting { node, gives_up_ns: now_ns + WAITS_NS });
            self.due.push(Delay::Later);
        }
    }

    /// Whether the place of a fault is the node that has made its step.
    fn is_target(&self, place: &HostPlace, node: usize) -> bool {
        match place {
            HostPlace::Host(name) | HostPlace::Marked(name) => {
                *name == self.nodes[node] || self.has_step_node && name == STEP_NODE
            }
            HostPlace::Link { .. } => false,
        }
    }

    fn delay(&mut self, fault: usize, now_ns: i64, sent: &Sent) {
        // A scenario cannot leave the length out, and a plan that does has no effect.
        let Some(by_ns) = length_ns(&self.planned[fault]) else {
            return self.due.push(Delay::Later);
        };
        let arrives_ns = now_ns.saturating_add(by_ns);
        self.delayed.insert(fault, Delayed { receiver: sent.receiver, arrives_ns });
        self.due.push(Delay::Message { message: sent.message.clone(), by_ns: by_ns as u64 });
    }
}

fn delays_message(fault: &HostFault) -> bool {
    fault.settings.effect() == Effect::Cluster(ClusterEffect::DelayMessage)
}

fn may_delay_message(fault: &HostFault) -> bool {
    let effect = fault.settings.effect();
    effect.acts_on_call() && effect != Effect::Cluster(ClusterEffect::StallThread)
}

fn length_ns(fault: &HostFault) -> Option<i64> {
    fault.for_ns.map(|ns| i64::try_from(ns).unwrap_or(i64::MAX))
}
