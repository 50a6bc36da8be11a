//! Connections to other machines: when a frame leaves, when it arrives, and in which order.
//!
//! Two machines talk over a session. The session numbers its frames, sends lost ones again and
//! delivers all of them in order, once each. So lost, doubled or reordered transmissions cost time,
//! and a strategy never sees them. Heartbeats have a connection of their own without
//! retransmission: behind a large state on a slow link they would arrive late, and a living primary
//! would seem dead.
//!
//! A frame that waits for an earlier frame to be sent again has not left its machine. If the
//! machine is lost, both are lost: otherwise the receiver would see the later frame without the
//! earlier one.

use super::{Body, Frame, Machine, MachineLog, Origin, SessionNumber};
use crate::dataflow::plan::{Fate, LinkFault, RunPlan, Transmission, transfer};
use aftermath_systems::planted_bugs::Bug;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::VecDeque;

/// A machine's side of the session with one other machine. Instants are in ns.
#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    /// When the link has sent all bytes so far.
    free_at: Nanos,
    /// When the last frame leaves for the last time.
    left: Nanos,
    /// The same of the last item.
    items_left: Nanos,
    /// When the last frame is due. Jitter lets no frame overtake another.
    due: Nanos,
    /// The same of the last item.
    item_due: Nanos,
    /// The same of the last heartbeat.
    heartbeat_due: Nanos,
    /// Transmissions over all incarnations, heartbeats included.
    transmissions: u64,
    /// The last frame sent.
    sent: SessionNumber,
    /// The last frame received.
    pub received: SessionNumber,
    /// Frames on the wire that no later one has overtaken: when each arrives, and the fault that
    /// delays it. Kept only if a fault of the schedule reorders frames.
    on_wire: VecDeque<(Nanos, Option<usize>)>,
}

/// The sessions of one machine, begun at the first frame.
#[derive(Clone, Debug, Default)]
pub(super) struct Sessions {
    /// In the order of nodes.
    list: Vec<(NodeId, Session)>,
    /// By node: the place in the list plus one, or 0 if there is no session.
    places: Vec<u16>,
}

impl Sessions {
    #[inline]
    pub fn with(&mut self, peer: NodeId) -> &mut Session {
        let known = self.places.get(peer.index()).copied().filter(|place| *place > 0);
        let place = known.unwrap_or_else(|| self.begin(peer));
        &mut self.list[usize::from(place) - 1].1
    }

    #[cold]
    fn begin(&mut self, peer: NodeId) -> u16 {
        let at = self.list.partition_point(|(node, _)| *node < peer);
        self.list.insert(at, (peer, Session::default()));
        let last = self.list.last().map_or(0, |(node, _)| node.index());
        self.places.resize(last + 1, 0);
        for (place, (node, _)) in (1..).zip(&self.list) {
            self.places[node.index()] = place;
        }
        self.places[peer.index()]
    }
}

#[derive(Clone, Default)]
pub(super) struct Connections {
    pub sessions: Sessions,
    /// Faults on links that waited for a machine and have begun. The plan has all others.
    pub begun_faults: Vec<LinkFault>,
}

impl Connections {
    fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.sessions.list.iter().map(|(_, session)| session)
    }

    /// When the last link has sent all its bytes, ns.
    pub fn free_at(&self) -> Nanos {
        self.sessions().map(|session| session.free_at).max().unwrap_or(0)
    }

    /// Whether a frame waits for its link, or to be sent again.
    pub fn has_unsent(&self, now: Nanos) -> bool {
        self.sessions().any(|session| session.left > now)
    }

    pub fn has_unsent_items(&self, now: Nanos) -> bool {
        self.sessions().any(|session| session.items_left > now)
    }

    /// When the last item would have left if links had no jitter, ns.
    pub fn items_leave_until(&self, plan: &RunPlan, me: NodeId) -> Nanos {
        let left = |(to, session): &(NodeId, Session)| {
            session.item_due.saturating_sub(plan.latency_ns(me, *to))
        };
        self.sessions.list.iter().map(left).max().unwrap_or(0)
    }
}

/// When a frame leaves for the last time and when it arrives, ns.
struct Arrival {
    left: Nanos,
    due: Nanos,
    /// When a fault delivers a second copy.
    copy_due: Option<Nanos>,
}

/// A session in one direction, with the faults that may affect its frames.
struct Route<'a> {
    plan: &'a RunPlan,
    begun_faults: &'a [LinkFault],
    from: NodeId,
    to: NodeId,
}

impl Session {
    /// Works out when a frame arrives that is ready to leave at `left`: after latency and jitter,
    /// and not before the frame ahead of it. A lost frame is sent again until it arrives, and a
    /// lost heartbeat is not.
    #[inline]
    fn transmit(
        &mut self,
        route: &Route,
        mut left: Nanos,
        body: &Body,
        log: &mut MachineLog,
    ) -> Option<Arrival> {
        let Route { plan, begun_faults, from, to } = *route;
        let heartbeat = body.is_heartbeat();
        loop {
            self.transmissions += 1;
            let number = self.transmissions;
            let due = left + plan.latency_ns(from, to) + plan.jitter_ns(from, to, number);
            let sent = Transmission { pair: (from, to), left, due, number, heartbeat };
            match plan.fate(sent, begun_faults, |fault, impact| log.note(fault, impact, body)) {
                Fate::Arrives { at, copy_at, delayed } => {
                    let last = if heartbeat { &mut self.heartbeat_due } else { &mut self.due };
                    let unordered = plan.systems.bug == Some(Bug::SessionUnordered);
                    *last = if unordered { at } else { at.max(*last) };
                    let due = *last;
                    if !heartbeat {
                        if plan.reorders {
                            self.overtake(left, at, delayed, log);
                        }
                        self.left = left.max(self.left);
                        left = self.left;
                    }
                    return Some(Arrival { left, due, copy_due: copy_at.map(|at| at.max(due)) });
                }
                Fate::Lost if heartbeat => {
                    log.frames_lost += 1;
                    return None;
                }
                Fate::Lost => {
                    log.retransmissions += 1;
                    left += plan.retransmit_ns;
                }
            }
        }
    }

    /// Puts a frame on the wire and counts each earlier frame that arrives after it. A frame is
    /// reordered if one that was sent later arrives before it (RFC 4737, section 3).
    fn overtake(
        &mut self,
        leaves: Nanos,
        arrives: Nanos,
        delayed: Option<usize>,
        log: &mut MachineLog,
    ) {
        // Sorted by arrival, because overtaken frames are taken out.
        while self.on_wire.front().is_some_and(|(at, _)| *at <= leaves) {
            self.on_wire.pop_front();
        }
        while let Some((_, fault)) = self.on_wire.back().filter(|(at, _)| *at > arrives) {
            if let Some(fault) = fault {
                log.touched.entry(*fault).or_default().overtaken += 1;
            }
            self.on_wire.pop_back();
        }
        self.on_wire.push_back((arrives, delayed));
    }
}

impl Machine {
    /// Sends a frame. It waits until the link is free, and then takes the time of its bytes and the
    /// latency.
    #[inline]
    pub(super) fn send(&mut self, now: Nanos, to: NodeId, body: Body, bytes: u64, origin: Origin) {
        self.count += 1;
        let from = self.id;
        let incarnation = self.process.incarnation;
        let plan = &*self.plan;
        let log = &mut self.log;
        let Connections { sessions, begun_faults } = &mut self.connections;
        let session = sessions.with(to);
        let takes = transfer(bytes, plan.bandwidth_bytes_per_s);
        let ready = if body.is_heartbeat() {
            now + takes
        } else {
            session.free_at = now.max(session.free_at) + takes;
            let is_first = session.sent.incarnation != incarnation;
            let number = if is_first { 1 } else { session.sent.number + 1 };
            session.sent = SessionNumber { incarnation, number };
            session.free_at
        };
        log.largest_bytes = log.largest_bytes.max(bytes);
        let route = Route { plan, begun_faults, from, to };
        let Some(Arrival { left, due, copy_due }) = session.transmit(&route, ready, &body, log)
        else {
            return;
        };
        if body.is_data() {
            session.items_left = left.max(session.items_left);
            session.item_due = due;
            if plan.has_survivable_fault {
                log.note_late(now, due - plan.latency_ns(from, to));
            }
        }
        // Field by field in the box: a whole frame would be copied twice on its way there.
        let mut frame = Frame::blank();
        frame.from = from;
        frame.to = to;
        frame.sent = now;
        frame.left = left;
        frame.due = due;
        frame.count = self.count;
        frame.session = session.sent;
        frame.origin = origin;
        frame.is_copy = false;
        frame.body = body;
        self.relevant_sent += u64::from(frame.may_cause_output());
        let copy = copy_due.map(|due| Box::new(Frame { due, is_copy: true, ..(*frame).clone() }));
        log.frames_sent += 1 + u64::from(copy.is_some());
        self.outbox.push(frame);
        if let Some(copy) = copy {
            self.outbox.push(copy);
        }
    }
}
