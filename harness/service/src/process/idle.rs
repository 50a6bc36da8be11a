//! Finds out how long a process has nothing to do, so that its turns can be left out.
//!
//! tokio does not tell when its next timer is due, but a runtime whose clock runs passes that time to
//! `epoll_wait`. So the paused clock is resumed for one park, in which no virtual time passes, and
//! the simulated `epoll_wait` notes the timeout and returns.

use super::{Process, lock};
use std::time::Duration;

/// The progress of one such probe.
#[derive(Default)]
pub(super) enum Probe {
    #[default]
    Off,
    /// It waits for the runtime to park.
    Wanted,
    /// The runtime parks with a running clock.
    Parking(Option<Idle>),
    Done(Option<Idle>),
}

/// What a parked runtime waits for.
pub(crate) struct Idle {
    /// The time until its next timer, at the earliest; `None` if it has none.
    pub timeout: Option<Duration>,
    /// Whether one of its descriptors may be ready.
    pub has_events: Box<dyn Fn() -> bool + Send>,
}

impl Process {
    /// Probes the next park of the runtime. The turn is woken when that is over or given up.
    pub fn begin_probe(&self) {
        *lock(&self.0.probe) = Probe::Wanted;
    }

    pub fn is_probing(&self) -> bool {
        matches!(*lock(&self.0.probe), Probe::Wanted | Probe::Parking(_))
    }

    /// Whether the runtime's own code executes for a probe, during which no time may pass.
    pub(super) fn is_parking_for_probe(&self) -> bool {
        self.0.probe.try_lock().map_or(true, |probe| matches!(*probe, Probe::Parking(_)))
    }

    /// The result of the probe; `None` if the process was not idle.
    pub fn end_probe(&self) -> Option<Idle> {
        match std::mem::take(&mut *lock(&self.0.probe)) {
            Probe::Done(idle) => idle,
            _ => None,
        }
    }

    /// Gives up a probe that still waits, because the process may never park in this turn.
    pub(super) fn cancel_probe(&self) {
        let mut probe = lock(&self.0.probe);
        if matches!(*probe, Probe::Wanted) {
            *probe = Probe::Off;
            self.wake_turn();
        }
    }

    /// The runtime's hook before a park.
    pub fn before_park(&self) {
        if self.has_threads() {
            return self.cancel_probe();
        }
        let mut probe = lock(&self.0.probe);
        if matches!(*probe, Probe::Wanted) {
            *probe = Probe::Parking(None);
            tokio::time::resume();
        }
    }

    /// Call it instead of blocking in `epoll_wait`. Returns false if this is no probe.
    pub fn answer_probe(&self, idle: impl FnOnce() -> Idle) -> bool {
        let Probe::Parking(answer) = &mut *lock(&self.0.probe) else { return false };
        *answer = Some(idle());
        true
    }

    /// The runtime's hook after a park.
    pub fn after_park(&self) {
        let mut probe = lock(&self.0.probe);
        if let Probe::Parking(idle) = &mut *probe {
            *probe = Probe::Done(idle.take());
            tokio::time::pause();
            self.wake_turn();
        }
    }
}
