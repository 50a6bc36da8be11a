//! Two machines for one coordinator. The one that holds the lease coordinates, and renews it with
//! every heartbeat. When it does not, the lease runs out, and the other one takes over: it reads
//! which checkpoint is complete, saves that again under its own number, and sets the region back.
//!
//! A coordinator that was replaced may have a pointer under way to the store. Numbers grow with
//! each grant of the lease, so that pointer is never the newest. It may also wake up and go on. It
//! looks at the lease first, and then starts again.

use super::coordinator::Coordinator;
use super::region::LEASE;
use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::{Effects, Event, SaveKey};

/// The points that coordinators mark if there are two.
pub(super) const POINTS: &[Point] = &[
    Point::of_coordinators("elected", "the standby coordinator has acquired the lease and leads"),
    Point::of_coordinators("deposed", "a coordinator's lease has expired, and it restarts"),
];

/// One of the machines.
#[derive(Clone)]
pub(super) struct LeasedCoordinator {
    pub(super) coordinator: Coordinator,
    state: State,
    /// When the lease runs out, ns.
    pub(super) until: Nanos,
    /// It has restarted, and neither leads nor stands by since.
    is_recovering: bool,
}

#[derive(Clone)]
enum State {
    /// It has started, and does not know who has the lease.
    Joining,
    /// The other machine has the lease, as far as this one knows.
    Standby,
    /// It has read the newest pointer, and saves that under the number of this term.
    TakingOver {
        stored: Stored,
        term: Option<Term>,
    },
    Leading,
}

impl LeasedCoordinator {
    pub(super) fn new(coordinator: Coordinator) -> LeasedCoordinator {
        LeasedCoordinator {
            coordinator,
            state: State::Joining,
            until: Nanos::MAX,
            is_recovering: false,
        }
    }

    fn start(
        &mut self,
        cx: &Cx,
        incarnation: u32,
        stored: Stored,
        from: RestartFrom,
        fx: &mut Effects,
    ) {
        self.is_recovering = incarnation > 1;
        if incarnation == 1 && cx.plan.node(cx.me).replica == 0 {
            self.state = State::Leading;
            self.coordinator.on(cx, Event::Started { incarnation, stored, from }, fx);
        } else if matches!(from, RestartFrom::Shared { .. }) {
            self.state = State::TakingOver { stored, term: None };
        }
        request_lease(cx, fx);
    }

    fn on_lease_granted(&mut self, cx: &Cx, term: Term, fx: &mut Effects) {
        match &mut self.state {
            State::Leading => {}
            // Only a process that starts can read the store. It keeps the lease meanwhile.
            State::Joining | State::Standby => {
                let slot = cx.instance().slot();
                fx.lease(slot, cx.plan.settings.join_after());
                fx.restart(RestartFrom::Shared { slot, number: None, attempt: term });
            }
            State::TakingOver { stored, term: own @ None } => {
                *own = Some(term);
                let key =
                    SaveKey { slot: cx.instance().slot(), number: Coordinator::first_number(term) };
                let newest = stored.newest(key.slot).map(|(_, blob)| blob.clone());
                let pointer = newest.unwrap_or_else(|| self.coordinator.pointer(0));
                fx.save(key, pointer, Scope::Shared, Positions::default());
            }
            State::TakingOver { .. } => {}
        }
    }

    /// The pointer is saved under the number of this term: no older one can become the newest.
    fn lead(&mut self, cx: &Cx, fx: &mut Effects) {
        let State::TakingOver { stored, term: Some(incarnation) } = &self.state else { return };
        let stored = stored.clone();
        let incarnation = *incarnation;
        let from = RestartFrom::Shared { slot: cx.instance().slot(), number: None, attempt: 0 };
        self.state = State::Leading;
        fx.mark("elected");
        self.coordinator.on(cx, Event::Started { incarnation, stored, from }, fx);
    }
}

/// The lease lasts as long as a silent machine is not suspected.
fn lease_duration(cx: &Cx) -> Nanos {
    cx.plan.settings.suspect_after()
}

/// Asks for the lease, or to have it for longer.
fn request_lease(cx: &Cx, fx: &mut Effects) {
    fx.lease(cx.instance().slot(), lease_duration(cx));
    fx.timer(LEASE, cx.now + cx.plan.settings.heartbeat_every);
}

impl Node for LeasedCoordinator {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        if cx.now >= self.until {
            fx.mark("deposed");
            return fx.restart(RestartFrom::Nothing);
        }
        match event {
            Event::Started { incarnation, stored, from } => {
                self.start(cx, incarnation, stored, from, fx);
            }
            Event::Timer(LEASE) => request_lease(cx, fx),
            Event::Leased { term, until } => {
                self.until = until;
                self.on_lease_granted(cx, term, fx);
            }
            // The other machine leads, and this one protects it.
            Event::LeaseRefused => {
                self.state = State::Standby;
                if std::mem::take(&mut self.is_recovering) {
                    fx.mark("pair-complete");
                }
            }
            event if self.is_primary() => self.coordinator.on(cx, event, fx),
            Event::Saved(_) => self.lead(cx, fx),
            // The next grant tries again.
            Event::SaveRefused(_) => {
                if let State::TakingOver { term, .. } = &mut self.state {
                    *term = None;
                }
            }
            _ => {}
        }
    }

    fn is_primary(&self) -> bool {
        matches!(self.state, State::Leading)
    }

    fn settled(&self) -> bool {
        match self.state {
            State::Standby => true,
            State::Joining | State::TakingOver { .. } => false,
            State::Leading => self.coordinator.settled(),
        }
    }
}
