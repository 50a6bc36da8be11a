//! Blocking calls. A helper is suspended; the run's thread runs helpers and lets local time pass.

use super::Process;
use super::threads::{self, Blocked, Helper, Reason, choose, resume, table};
use crate::watch;
use aftermath_core::hosts::RunError;
use aftermath_interpose::threads::{Condition, Waited, is_helper};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// How long the runtime's thread may wait for another thread without a timeout, in virtual time.
const LONGEST_WAIT: Duration = Duration::from_secs(600);

/// How long a sleep of the runtime's thread may keep packets from the other threads.
const NETWORK_STALL: Duration = Duration::from_millis(100);

/// How long a process that exits waits for its blocking tasks, in virtual time.
const EXIT_WAIT: Duration = Duration::from_secs(10);

/// A dead process gets this many blocking calls to reach a place where it holds no lock.
const CALLS_WHEN_DEAD: u64 = 1000;

/// How far another process is run ahead to make it release a lock, in virtual time.
const LOCK_LEAD: Duration = Duration::from_secs(1);

/// How far it is run ahead if one of its threads spins.
const SPIN_LEAD: Duration = Duration::from_millis(2);

const BLOCKS_NETWORK: &str = "No packet arrives while the thread of a host's runtime is blocked. \
                              Use async sockets, or await `spawn_blocking`";

impl Process {
    /// A blocking call takes this long. The process may be dead afterwards, and other threads run
    /// meanwhile, so hold no lock.
    pub fn spend(&self, time: Duration) {
        self.halt_if_frozen();
        let is_free = if self.is_dead() { self.may_run_dead() } else { time.is_zero() };
        if self.is_here() && !is_free {
            self.block(Reason::Call, Some(self.now() + time), &|| false);
        }
    }

    pub(super) fn sleep(&self, time: Duration) {
        self.sleep_unless("std::thread::sleep", time, &|| false);
    }

    /// Blocks in `call` until `ready` holds or `time` has passed on the host's clock.
    ///
    /// On the thread of the runtime, no packet arrives meanwhile, so that must not go on for ever.
    pub fn sleep_unless(&self, call: &str, time: Duration, ready: Condition) {
        let end = self.after(time);
        let turn = Duration::from_millis(self.0.turn_ms.load(Relaxed));
        let longest = if is_helper() {
            Duration::MAX
        } else if self.awaits_network() && !self.is_dead() {
            NETWORK_STALL
        } else {
            LONGEST_WAIT
        };
        if end.saturating_sub(turn) > longest {
            let what = format!("used {call} on its runtime's thread for over {longest:?}");
            let hint = "No packet arrives meanwhile. Await `tokio::time::sleep`, or add the host \
                        with `system.program`";
            self.abort(&what, hint);
        }
        self.block(Reason::Sleep, Some(end), ready);
    }

    /// Blocks a helper until `ready` holds or the virtual time `deadline` has come, and returns
    /// `ready()`. The run's thread evaluates `ready`, which must not block.
    pub fn wait_until(&self, deadline: Option<Duration>, ready: impl Fn() -> bool + Sync) -> bool {
        if ready() {
            return true;
        }
        if deadline.is_some_and(|deadline| deadline <= self.now()) {
            return false;
        }
        if !is_helper() {
            if self.is_dead() && self.0.calls_when_dead.fetch_add(1, Relaxed) < CALLS_WHEN_DEAD {
                return false;
            }
            // The caller may repeat a call that fails, so the turn might never end.
            self.abort("used a blocking socket call on the thread of its runtime", BLOCKS_NETWORK);
        }
        self.block(Reason::Network, deadline, &ready) == Waited::Woken
    }

    pub(super) fn block(
        &self,
        reason: Reason,
        deadline: Option<Duration>,
        condition: Condition,
    ) -> Waited {
        let blocked = Blocked::new(reason, deadline);
        if is_helper() {
            return threads::block(blocked, condition);
        }
        let outer = table().run_thread.replace(blocked);
        let waited = self.block_run_thread(blocked, condition);
        table().run_thread = outer;
        waited
    }

    fn block_run_thread(&self, blocked: Blocked, condition: Condition) -> Waited {
        let give_up = self.now() + LONGEST_WAIT;
        let needs_thread = matches!(blocked.reason, Reason::Thread { .. });
        loop {
            if table().run_thread.is_some_and(|blocked| blocked.is_woken) || condition() {
                return Waited::Woken;
            }
            if let Some(deadline) = blocked.deadline
                && (deadline <= self.now() || self.is_dead() && blocked.reason == Reason::Call)
            {
                self.advance_to(deadline);
                return Waited::TimedOut;
            }
            if blocked.deadline.is_none() && self.now() > give_up {
                self.abort_deadlock();
            }
            // The helpers of a dead process run only here, when nothing else frees the run's thread.
            if self.run_ready() || needs_thread && self.run_foreign(blocked.is_lock()) {
                continue;
            }
            let next = self.next_deadline(|_| true).into_iter().chain(blocked.deadline).min();
            if needs_thread && self.awaits_network() {
                if self.is_dead() {
                    if blocked.deadline.is_none() && self.interrupt_network_wait() {
                        continue;
                    }
                } else if next.is_none() || next != self.next_deadline(is_local) {
                    // A timeout would expire only because the world cannot go on.
                    let what = "blocked its runtime on a thread that waits for the network";
                    self.abort(what, BLOCKS_NETWORK);
                }
            }
            match next {
                Some(next) => self.advance_to(next),
                None if self.run_foreign(true) => {}
                None => return Waited::Stuck,
            }
        }
    }

    /// Runs a helper of another process that the run's thread may be waiting for: one of a global
    /// pool, or one that may hold a global lock. Returns whether there was one.
    fn run_foreign(&self, wants_lock: bool) -> bool {
        let own_is_busy = self.next_deadline(|reason| reason == Reason::Call).is_some();
        let may_hold_lock = wants_lock && !own_is_busy;
        let found = choose(|helper| {
            let Helper { process, blocked, .. } = helper;
            let lead = process.now().saturating_sub(self.now());
            let is_awaited = if blocked.is_woken || blocked.reason == Reason::Call {
                helper.is_shared || may_hold_lock && lead < LOCK_LEAD
            } else {
                // The worker of a pool looks for work for a while before it sleeps.
                blocked.reason == Reason::Spin && lead < SPIN_LEAD
            };
            is_awaited && !self.owns(helper) && !process.is_dead()
        });
        found.map(resume).is_some()
    }

    /// Fails a socket call of a dead process, whose destructor may be joining that thread.
    fn interrupt_network_wait(&self) -> bool {
        let waits = |helper: &Helper| self.owns(helper) && helper.blocked.reason == Reason::Network;
        self.0.calls_when_dead.fetch_add(1, Relaxed) < CALLS_WHEN_DEAD
            && choose(waits).map(resume).is_some()
    }

    /// Whether a thread of this dead process may go on from a system call. It could change kept
    /// values, and these count as durable.
    fn may_run_dead(&self) -> bool {
        !self.is_frozen()
            && !self.0.host.uses_kept.load(Relaxed)
            && self.0.calls_when_dead.fetch_add(1, Relaxed) < CALLS_WHEN_DEAD
    }

    /// Lets the helpers of this dead process that are in a system call run on, without effect, to
    /// their next wait. They may hold a global lock, such as that of a logger, which a real crash
    /// would have destroyed.
    pub fn release_global_locks(&self) {
        let in_call = |helper: &Helper| {
            self.owns(helper) && matches!(helper.blocked.reason, Reason::Call | Reason::Spin)
        };
        while self.has_threads()
            && self.may_run_dead()
            && let Some(helper) = choose(in_call)
        {
            resume(helper);
        }
    }

    /// Runs its helpers while `is_busy` holds, as a tokio runtime that is dropped waits for its
    /// blocking tasks.
    pub fn finish_threads(&self, is_busy: impl Fn() -> bool) {
        let give_up = self.now() + EXIT_WAIT;
        // A new thread has not been counted as busy yet.
        let unstarted = |helper: &Helper| self.owns(helper) && helper.is_new;
        while !self.is_dead() && self.now() < give_up && (is_busy() || choose(unstarted).is_some())
        {
            if !self.run_ready() {
                let Some(next) = self.next_deadline(is_local) else { return };
                self.advance_to(next.min(give_up));
            }
        }
    }

    pub(super) fn abort_deadlock(&self) -> ! {
        let hint = "The thread of its runtime waits for a lock, channel or thread that no other \
                    thread will release. If the lock is in a `static` or in `Host::kept`, a thread \
                    of another host or of a crashed process may hold it";
        // The end of a real process takes its locks and its pools with it.
        if self.is_dead() || super::LOCKS_LEFT.load(Relaxed) || super::refusal().is_some() {
            self.abort("deadlocked", hint)
        }
        watch::abort(self.error("deadlocked", hint).into())
    }

    /// Ends the run from a call that cannot be simulated and cannot return.
    fn abort(&self, what: &str, hint: &str) -> ! {
        let error = super::refusal().map_or_else(|| self.error(what, hint), str::to_string);
        watch::abort(RunError::unsupported(error))
    }

    fn error(&self, what: &str, hint: &str) -> String {
        let host = self.name();
        let ms = self.0.turn_ms.load(Relaxed);
        let when = if self.is_dead() { ", after its crash" } else { "" };
        format!("host `{host}` {what} at {ms} ms of virtual time{when}. {hint}")
    }
}

/// Whether a wait can end while the world stands still, without a timeout that is a false alarm.
fn is_local(reason: Reason) -> bool {
    reason != Reason::Network
}
