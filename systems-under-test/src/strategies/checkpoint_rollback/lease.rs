//! A coordinator with a standby. The machine that holds a lease in the shared store coordinates.
//!
//! Both machines request the lease in every heartbeat interval, which renews it for the holder.
//! When the holder stops, the lease expires and the standby gets it, with a new term:
//!
//! ```text
//! standby                                 shared store
//!    |-- request the lease ------------------->|  the old lease has expired
//!    |<-- granted, in term 2 ------------------|
//!    |<-- the newest pointer ------------------|  read by restarting the process
//!    |-- save it again, numbered for term 2 -->|
//!    |   leads, and rolls the region back      |
//! ```
//!
//! The old coordinator is fenced in two ways. A pointer that it was still saving can never become
//! the newest, because each term of the lease has larger numbers. And if it was only paused, it
//! checks its lease before it handles any event, and restarts.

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

/// One of the two machines that can coordinate a region.
#[derive(Clone)]
pub(super) struct LeasedCoordinator {
    /// The coordinator proper, which gets events only while this machine leads.
    coordinator: Coordinator,
    state: State,
    /// When this machine's lease expires, ns. It is `Nanos::MAX` before the first grant.
    pub(super) until: Nanos,
    /// Whether the process has restarted, and has not become the standby since.
    is_recovering: bool,
}

#[derive(Clone)]
enum State {
    /// The process has started, and does not know who holds the lease.
    Joining,
    /// The other machine holds the lease, as far as this one knows.
    Standby,
    /// The process has read the newest pointer, and must save it again before it leads.
    TakingOver {
        /// What the process has read from the shared store.
        stored: Stored,
        /// The term of the lease while the pointer is being saved, and `None` before.
        term: Option<Term>,
    },
    /// This machine coordinates the region.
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
        let leads_from_the_start = incarnation == 1 && cx.plan.node(cx.me).replica == 0;
        if leads_from_the_start {
            self.state = State::Leading;
            self.coordinator.on(cx, Event::Started { incarnation, stored, from }, fx);
        } else if matches!(from, RestartFrom::Shared { .. }) {
            self.state = State::TakingOver { stored, term: None };
        }
        request_lease(cx, fx);
    }

    /// Takes the next step of a takeover. For a leader, the grant is only a renewal.
    fn on_lease_granted(&mut self, cx: &Cx, term: Term, fx: &mut Effects) {
        match &mut self.state {
            State::Leading => {}
            // A process can read the store only as it starts. It extends the lease to last through
            // the restart.
            State::Joining | State::Standby => {
                let slot = cx.instance().slot();
                fx.lease(slot, cx.plan.settings.join_after());
                fx.restart(RestartFrom::Shared { slot, number: None, attempt: term });
            }
            State::TakingOver { stored, term: saving_in @ None } => {
                *saving_in = Some(term);
                let key =
                    SaveKey { slot: cx.instance().slot(), number: Coordinator::first_number(term) };
                let newest = stored.newest(key.slot).map(|(_, blob)| blob.clone());
                let pointer = newest.unwrap_or_else(|| self.coordinator.pointer(0));
                fx.save(key, pointer, Scope::Shared, Positions::default());
            }
            // The pointer is already being saved.
            State::TakingOver { .. } => {}
        }
    }

    /// Starts to coordinate, now that the pointer is saved under a number of this term.
    fn lead(&mut self, cx: &Cx, fx: &mut Effects) {
        let State::TakingOver { stored, term: Some(term) } = &self.state else { return };
        let stored = stored.clone();
        // The coordinator starts as if it had restarted. The two machines count their incarnations
        // separately, so the term of the lease chooses its range of numbers.
        let incarnation = *term;
        let from = RestartFrom::Shared { slot: cx.instance().slot(), number: None, attempt: 0 };
        self.state = State::Leading;
        fx.mark("elected");
        self.coordinator.on(cx, Event::Started { incarnation, stored, from }, fx);
    }
}

/// The duration of a lease, which is the timeout of the failure detector.
fn lease_duration(cx: &Cx) -> Nanos {
    cx.plan.settings.suspect_after()
}

/// Requests or renews the lease, and sets the timer for the next request.
fn request_lease(cx: &Cx, fx: &mut Effects) {
    fx.lease(cx.instance().slot(), lease_duration(cx));
    fx.timer(LEASE, cx.now + cx.plan.settings.heartbeat_every);
}

impl Node for LeasedCoordinator {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        if cx.now >= self.until {
            fx.mark("deposed");
            fx.restart(RestartFrom::Nothing);
            return;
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
            // The other machine leads, so this one is its standby.
            Event::LeaseRefused => {
                self.state = State::Standby;
                if self.is_recovering {
                    self.is_recovering = false;
                    fx.mark("pair-complete");
                }
            }
            event if self.is_primary() => self.coordinator.on(cx, event, fx),
            Event::Saved(_) => self.lead(cx, fx),
            // The pointer is saved again at the next grant of the lease.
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
