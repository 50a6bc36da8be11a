//! Decides which faults start at a point, and hands them to the controller.
//!
//! Most faults start at the point itself. A lost reply starts when the reply is received, which is
//! later than a point that is its request or its answer.

use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::hosts::HostAt;
use aftermath_core::points::{Action, Message, Point, Side};
use aftermath_core::workload::WorkloadPlan;
use aftermath_lockstep::{Reaction, Transfer};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// The faults of a run that wait for steps.
pub struct Triggers {
    /// By the number of the fault in the plan.
    all: BTreeMap<usize, Trigger>,
    /// The faults that have started, and of which the controller does not know yet.
    unreported: VecDeque<usize>,
}

struct Trigger {
    step: String,
    nodes: Vec<String>,
    nth: u64,
    loses_reply: bool,
    state: State,
}

enum State {
    Waiting,
    /// The step has come, and its reply has not been received yet.
    AwaitingReply(Passed, Reply),
    /// The program of this host is halted, or was.
    Started(Passed, usize),
}

/// The point at which a fault's step came.
#[derive(Clone)]
struct Passed {
    point: Point,
    /// The host at the other end of its socket.
    peer: Option<usize>,
}

/// A reply that is to be lost.
struct Reply {
    /// The address of the end that has opened its connection.
    client: SocketAddr,
    /// The name of its request, if other replies may come first.
    request: Option<String>,
}

impl Triggers {
    pub fn new(plan: &WorkloadPlan) -> Triggers {
        let mut all = BTreeMap::new();
        for (number, fault) in plan.faults.iter().enumerate() {
            if let HostAt::Step { name, nodes, nth } = fault.at.clone() {
                let loses_reply =
                    fault.settings.effect() == Effect::Cluster(ClusterEffect::LoseReply);
                let state = State::Waiting;
                all.insert(number, Trigger { step: name, nodes, nth, loses_reply, state });
            }
        }
        Triggers { all, unreported: VecDeque::new() }
    }

    /// Takes a point of a host. `socket` has its transfer and the host at the other end.
    pub fn pass_point(
        &mut self,
        host: usize,
        point: &Point,
        socket: Option<(&Transfer, usize)>,
    ) -> Reaction {
        let mut reaction = Reaction::GoOn;
        for (number, trigger) in &mut self.all {
            if !trigger.waits_for(point) {
                continue;
            }
            let passed = Passed { point: point.clone(), peer: socket.map(|(_, peer)| peer) };
            if !trigger.loses_reply {
                trigger.state = State::Started(passed, host);
                self.unreported.push_back(*number);
                reaction = Reaction::Halt;
            } else if let Some(reply) = socket.and_then(|(transfer, _)| reply_of(point, transfer)) {
                trigger.state = State::AwaitingReply(passed, reply);
            }
        }
        reaction
    }

    /// Whether what a host has just received is a reply that a fault loses. That fault then starts.
    /// `action` is `None` for a part of a message, and for all that a client of the workload does.
    pub fn loses(&mut self, host: usize, transfer: &Transfer, action: Option<&Action>) -> bool {
        for (number, trigger) in &mut self.all {
            if let State::AwaitingReply(passed, reply) = &trigger.state
                && reply.is(transfer, action)
            {
                trigger.state = State::Started(passed.clone(), host);
                self.unreported.push_back(*number);
                return true;
            }
        }
        false
    }

    /// The number of the next fault that has started and was not reported yet.
    pub fn take_started(&mut self) -> Option<usize> {
        self.unreported.pop_front()
    }

    /// The number of faults that have started.
    pub fn started(&self) -> usize {
        self.all.values().filter(|trigger| matches!(trigger.state, State::Started(..))).count()
    }

    /// The host that was halted for a fault.
    pub fn halted_host(&self, fault: usize) -> Option<usize> {
        let State::Started(_, host) = self.all.get(&fault)?.state else { return None };
        Some(host)
    }

    /// The host at the other end of the socket of a fault's step.
    pub fn peer(&self, fault: usize) -> Option<usize> {
        let State::Started(passed, _) = &self.all.get(&fault)?.state else { return None };
        passed.peer
    }

    /// The point of each fault that has started.
    pub fn points(&self) -> BTreeMap<usize, Point> {
        let mut points = BTreeMap::new();
        for (number, trigger) in &self.all {
            if let State::Started(passed, _) = &trigger.state {
                points.insert(*number, passed.point.clone());
            }
        }
        points
    }
}

impl Trigger {
    fn waits_for(&self, point: &Point) -> bool {
        matches!(self.state, State::Waiting)
            && point.nth == self.nth
            && self.nodes.contains(&point.node)
            && point.name() == self.step
    }
}

impl Reply {
    fn is(&self, transfer: &Transfer, action: Option<&Action>) -> bool {
        let answers_request = match (&self.request, action) {
            (None, _) => true,
            (Some(awaited), Some(Action::Reply(Message::Named(request), _))) => request == awaited,
            (Some(_), _) => false,
        };
        transfer.side == Side::Client && transfer.local == self.client && answers_request
    }
}

/// The reply that belongs to a point. Replies go from a server to its client, so a request that a
/// server receives has none of its own: its answer is the point to name.
fn reply_of(point: &Point, transfer: &Transfer) -> Option<Reply> {
    match (transfer.side, &point.action) {
        (Side::Client, Action::Send(Message::Named(request))) => {
            Some(Reply { client: transfer.local, request: Some(request.clone()) })
        }
        (Side::Client, _) => Some(Reply { client: transfer.local, request: None }),
        (Side::Server, _) if transfer.is_sent => {
            Some(Reply { client: transfer.peer, request: None })
        }
        (Side::Server | Side::Datagrams, _) => None,
    }
}
