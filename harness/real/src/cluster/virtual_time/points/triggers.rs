//! Decides which faults start at a point, and hands them to the controller.
//!
//! Most faults start at the point itself. A lost reply starts when the reply is received, which is
//! later than a point that is its request or its answer.
//!
//! An `overlap` at the receipt of an input halts the node only until the other input is there too.
//! Holding the first one up at that step would merely swap the two.

use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::hosts::{HostAt, HostFault};
use aftermath_core::log_lines;
use aftermath_core::points::{Action, LOG_PREFIX, Message, Point, Side, without_operation};
use aftermath_core::workload::LoadPlan;
use aftermath_lockstep::{Reaction, Transfer};
use std::cell::LazyCell;
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::ops::Range;

/// The faults of a run that wait for steps.
pub struct Triggers {
    /// By the number of the fault in the plan.
    all: BTreeMap<usize, Trigger>,
    /// The faults that have started, and of which the controller does not know yet.
    unreported: VecDeque<usize>,
    /// The host that each fault keeps halted, by the number of the fault.
    halts: BTreeMap<usize, usize>,
    /// The faults that have just started, and that delay a call instead of halting its node.
    on_call: Vec<usize>,
}

struct Trigger {
    /// The name of the step, as the scenario writes it.
    step: String,
    /// If that is a log line with its values, the name that such a line has.
    quoted_step: Option<String>,
    nodes: Vec<String>,
    nth: u64,
    /// The span of the load in which steps count, ns.
    window: Range<u64>,
    /// How often each node has made the step in the window.
    counts: BTreeMap<usize, u64>,
    effect: Effect,
    state: State,
}

enum State {
    Waiting,
    /// The step has come, and its reply has not been received yet.
    AwaitingReply(Passed, Reply),
    Started(Passed),
}

/// The point at which a fault's step came.
#[derive(Clone)]
pub struct Passed {
    point: Point,
    /// The node that made the step.
    pub node: usize,
    /// The host at the other end of its socket.
    pub peer: Option<usize>,
    /// The port of its own end; 0 if it has no socket.
    pub port: u16,
}

/// The socket of a point that is a send or a receipt.
#[derive(Clone, Copy)]
pub struct Socket<'a> {
    pub transfer: &'a Transfer,
    /// The host at the other end.
    pub peer: usize,
    pub peer_role: &'a str,
    /// Whether that host is a client of the run, and no node.
    pub is_of_client: bool,
}

/// A reply that is to be lost.
struct Reply {
    /// The address of the end that has opened its connection.
    client: SocketAddr,
    /// The name of its request, if other replies may come first.
    request: Option<String>,
}

impl Triggers {
    pub fn new(plan: &LoadPlan) -> Triggers {
        let faults = plan.faults.iter().enumerate();
        let all =
            faults.filter_map(|(number, fault)| Some((number, Trigger::of(fault)?))).collect();
        Triggers { all, unreported: VecDeque::new(), halts: BTreeMap::new(), on_call: Vec::new() }
    }

    /// Whether the step of any fault is a log line.
    pub fn has_log_step(&self) -> bool {
        self.all.values().any(|trigger| trigger.step.starts_with(LOG_PREFIX))
    }

    /// Takes a point of a node.
    pub fn pass_point(&mut self, node: usize, point: &Point, socket: Option<Socket>) -> Reaction {
        self.pass_point_with_alias(node, point, socket, None)
    }

    /// The same for a point whose step has a further name.
    pub fn pass_point_with_alias(
        &mut self,
        node: usize,
        point: &Point,
        socket: Option<Socket>,
        alias: Option<String>,
    ) -> Reaction {
        // Most points come while no fault waits, and need no names.
        let names =
            LazyCell::new(|| Vec::from_iter(names_of(point, socket).into_iter().chain(alias)));
        let mut reaction = Reaction::GoOn;
        for (number, trigger) in &mut self.all {
            if !trigger.is_open_to(point) || !names.iter().any(|name| trigger.has_name(name)) {
                continue;
            }
            let count = trigger.counts.entry(node).or_default();
            *count += 1;
            if *count != trigger.nth {
                continue;
            }
            let peer = socket.map(|socket| socket.peer);
            let port = socket.map_or(0, |socket| socket.transfer.local.port());
            let passed = Passed { point: point.clone(), node, peer, port };
            let is_input = socket.is_some_and(|it| it.is_of_client && !it.transfer.is_sent);
            let is_request =
                socket.is_some_and(|it| it.transfer.side == Side::Client && it.transfer.is_sent);
            let halt = match trigger.effect {
                Effect::Cluster(ClusterEffect::LoseReply) => {
                    if let Some(reply) = socket.and_then(|it| reply_of(point, it.transfer)) {
                        trigger.state = State::AwaitingReply(passed, reply);
                    }
                    continue;
                }
                effect if effect.fails_request() && !is_request => continue,
                Effect::Cluster(ClusterEffect::LoseRequest) => Some(Reaction::DropAndHalt),
                Effect::Cluster(ClusterEffect::Overlap) if is_input => Some(Reaction::Halt),
                effect if effect.acts_on_call() => None,
                _ => Some(Reaction::Halt),
            };
            trigger.state = State::Started(passed);
            self.unreported.push_back(*number);
            let Some(halt) = halt else {
                self.on_call.push(*number);
                continue;
            };
            self.halts.insert(*number, node);
            if reaction != Reaction::DropAndHalt {
                reaction = halt;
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
                trigger.state = State::Started(passed.clone());
                self.unreported.push_back(*number);
                self.halts.insert(*number, host);
                return true;
            }
        }
        false
    }

    /// The number of the next fault that has started and was not reported yet.
    pub fn take_started(&mut self) -> Option<usize> {
        self.unreported.pop_front()
    }

    /// The faults that delay a call, and have started since this was last asked.
    pub fn take_started_on_call(&mut self) -> Vec<usize> {
        std::mem::take(&mut self.on_call)
    }

    /// The number of faults that have started.
    pub fn started(&self) -> usize {
        self.all.values().filter(|trigger| matches!(trigger.state, State::Started(..))).count()
    }

    /// Ends the halt of a fault. Returns its host, unless another fault still keeps that halted.
    pub fn end_halt(&mut self, fault: usize) -> Option<usize> {
        let host = self.halts.remove(&fault)?;
        self.halts.values().all(|other| *other != host).then_some(host)
    }

    /// Where the step of a fault came, if the fault has started.
    pub fn passed(&self, fault: usize) -> Option<&Passed> {
        let State::Started(passed) = &self.all.get(&fault)?.state else { return None };
        Some(passed)
    }

    /// The point of each fault that has started.
    pub fn points(&self) -> BTreeMap<usize, Point> {
        let faults = self.all.keys();
        faults.filter_map(|fault| Some((*fault, self.passed(*fault)?.point.clone()))).collect()
    }

    /// For each log line that a fault quotes with its values, the name of its step.
    pub fn names_of_quoted_lines(&self) -> BTreeMap<String, String> {
        (self.all.values())
            .filter_map(|trigger| Some((trigger.step.clone(), trigger.quoted_step.clone()?)))
            .collect()
    }
}

/// The names under which a fault can wait for a point: with its peer, and with that peer's role.
/// A request that names an operation also counts for the step of all requests to its path.
fn names_of(point: &Point, socket: Option<Socket>) -> Vec<String> {
    let with_role = socket.map(|socket| point.action.name(Some(socket.peer_role)));
    let names = [point.name()].into_iter().chain(with_role);
    names.flat_map(|name| [without_operation(&name), Some(name)]).flatten().collect()
}

impl Trigger {
    /// The trigger of a fault; `None` if it waits for no step.
    fn of(fault: &HostFault) -> Option<Trigger> {
        let HostAt::Step { name, nodes, nth, during } = fault.at.clone() else { return None };
        let kind = name.strip_prefix(LOG_PREFIX).and_then(log_lines::kind_of);
        Some(Trigger {
            quoted_step: kind
                .map(|kind| Action::Log(kind).to_string())
                .filter(|step| *step != name),
            step: name,
            nodes,
            nth,
            window: during.unwrap_or(0..u64::MAX),
            counts: BTreeMap::new(),
            effect: fault.settings.effect(),
            state: State::Waiting,
        })
    }

    /// Whether a point counts if it has the name of the step.
    fn is_open_to(&self, point: &Point) -> bool {
        matches!(self.state, State::Waiting)
            && self.window.contains(&point.at_ns)
            && self.nodes.contains(&point.node)
    }

    fn has_name(&self, name: &str) -> bool {
        self.step == name || self.quoted_step.as_deref() == Some(name)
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
