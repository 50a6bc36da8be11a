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

use super::{Body, BoxedFrame, Frame, Machine, MachineLog, Origin, SessionNumber};
use crate::plan::{Fate, LinkFault, RunPlan, Transmission, transfer};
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
#[derive(Clone, Copy)]
struct Route<'a> {
    plan: &'a RunPlan,
    begun_faults: &'a [LinkFault],
    from: NodeId,
    to: NodeId,
}

impl Route<'_> {
    /// The time that the transmission with this number takes without faults, ns.
    #[inline(always)]
    fn travel_ns(self, number: u64) -> Nanos {
        self.plan.latency_ns(self.from, self.to) + self.plan.jitter_ns(self.from, self.to, number)
    }
}

impl Session {
    /// Works out when a frame arrives that is ready to leave at `left`: after latency and jitter,
    /// and not before the frame ahead of it. Returns `None` for a heartbeat that is lost.
    #[inline(always)]
    fn transmit(
        &mut self,
        route: Route,
        left: Nanos,
        body: &Body,
        log: &mut MachineLog,
    ) -> Option<Arrival> {
        let due = left + route.travel_ns(self.transmissions + 1);
        if route.plan.has_link_fault_within(left, due, route.begun_faults) {
            return self.transmit_under_faults(route, left, body, log);
        }
        self.transmissions += 1;
        if route.plan.reorders && !body.is_heartbeat() {
            self.overtake(left, due, None, log);
        }
        Some(self.keep_order(route.plan, left, due, body))
    }

    /// The same while a fault lasts on some link. A lost frame is sent again until it arrives, and
    /// a lost heartbeat is not.
    #[inline(never)]
    fn transmit_under_faults(
        &mut self,
        route: Route,
        mut left: Nanos,
        body: &Body,
        log: &mut MachineLog,
    ) -> Option<Arrival> {
        let Route { plan, begun_faults, from, to } = route;
        let heartbeat = body.is_heartbeat();
        loop {
            self.transmissions += 1;
            let number = self.transmissions;
            let due = left + route.travel_ns(number);
            let sent = Transmission { pair: (from, to), left, due, number, heartbeat };
            match plan.fate(sent, begun_faults, |fault, impact| log.note(fault, impact, body)) {
                Fate::Arrives { at, copy_at, delayed } => {
                    if plan.reorders && !heartbeat {
                        self.overtake(left, at, delayed, log);
                    }
                    let arrival = self.keep_order(plan, left, at, body);
                    let copy_due = copy_at.map(|at| at.max(arrival.due));
                    return Some(Arrival { copy_due, ..arrival });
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

    /// Holds a frame back so that it neither leaves nor arrives before the frame ahead of it on its
    /// connection.
    #[inline(always)]
    fn keep_order(&mut self, plan: &RunPlan, left: Nanos, arrives: Nanos, body: &Body) -> Arrival {
        let unordered = plan.systems.bug == Some(Bug::SessionUnordered);
        let due_after = |ahead: Nanos| if unordered { arrives } else { arrives.max(ahead) };
        if body.is_heartbeat() {
            self.heartbeat_due = due_after(self.heartbeat_due);
            return Arrival { left, due: self.heartbeat_due, copy_due: None };
        }
        self.due = due_after(self.due);
        self.left = left.max(self.left);
        Arrival { left: self.left, due: self.due, copy_due: None }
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
    pub(super) fn send(&mut self, now: Nanos, to: NodeId, body: Body, bytes: u64, origin: Origin) {
        self.send_frame(now, to, Frame::holding(|| body), bytes, origin);
    }

    /// The same for content that is in its box already: see [`Frame::holding`].
    pub(super) fn send_frame(
        &mut self,
        now: Nanos,
        to: NodeId,
        mut frame: BoxedFrame,
        bytes: u64,
        origin: Origin,
    ) {
        let body = &frame.body;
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
        let Some(Arrival { left, due, copy_due }) = session.transmit(route, ready, body, log)
        else {
            return Frame::keep(frame);
        };
        if body.is_data() {
            session.items_left = left.max(session.items_left);
            session.item_due = due;
            if plan.has_survivable_fault {
                log.note_late(now, due - plan.latency_ns(from, to));
            }
        }
        frame.from = from;
        frame.to = to;
        frame.sent = now;
        frame.left = left;
        frame.due = due;
        frame.count = self.count;
        frame.session = session.sent;
        frame.origin = origin;
        frame.is_copy = false;
        self.relevant_sent += u64::from(frame.may_cause_output());
        log.frames_sent += 1;
        self.outbox.push(frame);
        if let Some(due) = copy_due {
            self.send_copy(due);
        }
    }

    /// A fault delivers the frame that was sent last a second time, at `due`.
    #[cold]
    fn send_copy(&mut self, due: Nanos) {
        let original = self.outbox.last().expect("a frame has been sent");
        let copy = Frame { due, is_copy: true, ..Frame::clone(original) };
        self.log.frames_sent += 1;
        self.outbox.push(Box::new(copy));
    }
}
