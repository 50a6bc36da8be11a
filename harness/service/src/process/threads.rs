//! The helper threads of a run: what each waits for, and which runs next.
//!
//! Helpers execute only while the run's thread waits for them: when a host's runtime is idle, or
//! when it blocks. The seed chooses among those that are ready.

use super::{Process, lock, set_here};
use crate::clock::Clock;
use aftermath_core::seed::{Draw, Seed};
use aftermath_interpose::threads::{Condition, Thread, Waited, is_helper, suspend};
use std::cell::Cell;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// The virtual time of a switch to a helper and back. Without it, threads that keep waking each
/// other would stop the clock.
const SWITCH: Duration = Duration::from_micros(5);

static TABLE: Mutex<Table> =
    Mutex::new(Table { helpers: Vec::new(), running: 0, run_thread: None, draw: None });

thread_local! {
    /// [`Helper::is_shared`] of the current thread.
    static IS_SHARED: Cell<bool> = const { Cell::new(false) };
}

/// Why a thread is blocked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reason {
    /// A system call that ends by itself, such as an fsync.
    Call,
    Sleep,
    /// It yields, probably until another thread has done something.
    Spin,
    /// It waits for another thread.
    Thread {
        key: usize,
        is_lock: bool,
    },
    Network,
}

#[derive(Clone, Copy)]
pub(super) struct Blocked {
    pub reason: Reason,
    /// In virtual time.
    pub deadline: Option<Duration>,
    pub is_woken: bool,
    /// Whether its condition is evaluated. Once a simulated thread has passed it over in a wake, a
    /// changed futex word no longer shows a wake from outside the run.
    is_polled: bool,
}

impl Blocked {
    pub fn new(reason: Reason, deadline: Option<Duration>) -> Blocked {
        Blocked { reason, deadline, is_woken: false, is_polled: true }
    }

    fn woken() -> Blocked {
        Blocked { is_woken: true, ..Blocked::new(Reason::Sleep, None) }
    }

    fn waits_for(&self, awaited: usize) -> bool {
        !self.is_woken && matches!(self.reason, Reason::Thread { key, .. } if key == awaited)
    }

    pub fn is_lock(&self) -> bool {
        matches!(self.reason, Reason::Thread { is_lock: true, .. })
    }
}

#[derive(Clone)]
pub(super) struct Helper {
    thread: Thread,
    pub process: Process,
    pub blocked: Blocked,
    /// Whether it works for a process that did not start it, as the threads of a global pool do.
    pub is_shared: bool,
    /// Whether it has outlived the process that started it.
    is_adopted: bool,
    /// Whether it has not run yet.
    pub is_new: bool,
}

impl Helper {
    /// Whether it can run at the local time of its process, which must be the current one.
    fn is_ready(&self) -> bool {
        let blocked = &self.blocked;
        blocked.is_woken
            || blocked.deadline.is_some_and(|deadline| deadline <= self.process.now())
            || blocked.is_polled && self.thread.is_ready()
    }
}

/// Only one thread executes, so the lock is never contended.
pub(super) struct Table {
    /// In the order in which they began to wait.
    helpers: Vec<Helper>,
    /// The index of the helper that executes.
    running: usize,
    /// Set while the run's thread is blocked.
    pub run_thread: Option<Blocked>,
    draw: Option<Draw>,
}

pub(super) fn table() -> MutexGuard<'static, Table> {
    lock(&TABLE)
}

pub(super) fn seed(seed: u64) {
    table().draw = Some(Seed(seed).stream("threads"));
}

/// A thread of a global pool has no host of its own, so it may only compute.
pub(super) fn refuse_if_shared() {
    if IS_SHARED.get()
        && let Some(process) = Process::here()
    {
        process.refuse(
            "a file or socket on a thread that several processes share",
            "All hosts run in one program, so a pool in a `static` serves all of them and outlives \
             a crash. Call `system.fresh_globals()`, and do not share the pool",
        );
    }
}

/// Adds a new thread to the current process.
pub(super) fn add(thread: Thread, process: Process) {
    process.0.threads.fetch_add(1, Relaxed);
    let blocked = Blocked::woken();
    let is_shared = IS_SHARED.get();
    let helper = Helper { thread, process, blocked, is_shared, is_adopted: false, is_new: true };
    table().helpers.push(helper);
}

/// Called by a helper when it starts.
pub(super) fn started() {
    resumed();
    if let Some(process) = Process::here().filter(|_| !IS_SHARED.get()) {
        process.0.span.enter_until_exit(process.name());
    }
}

/// Called by a helper whenever it is resumed.
fn resumed() {
    let Helper { process, is_shared, .. } = {
        let table = table();
        table.helpers[table.running].clone()
    };
    IS_SHARED.set(is_shared);
    set_here(Some(process));
}

/// Suspends the current helper.
pub(super) fn block(blocked: Blocked, condition: Condition) -> Waited {
    {
        let table = &mut *table();
        table.helpers[table.running].blocked = blocked;
    }
    suspend(condition);
    resumed();
    let is_woken = {
        let table = &mut *table();
        // While it runs, it waits for nothing.
        std::mem::replace(&mut table.helpers[table.running].blocked, Blocked::woken()).is_woken
    };
    if is_woken || condition() { Waited::Woken } else { Waited::TimedOut }
}

/// Wakes at most `count` threads that wait for `key`, longest waiting first.
pub(super) fn wake(key: usize, count: usize, is_release: bool) -> usize {
    // It is locked if the call comes from an allocator that the scheduler itself has called.
    let Ok(mut table) = TABLE.try_lock() else { return 0 };
    let mut woken = 0;
    let mut frees_lock = false;
    let mut wake = |blocked: &mut Blocked| {
        blocked.is_polled = false;
        if woken < count {
            blocked.is_woken = true;
            woken += 1;
            frees_lock |= is_release && blocked.is_lock();
        }
        blocked.is_woken
    };
    if let Some(blocked) = table.run_thread.as_mut().filter(|blocked| blocked.waits_for(key)) {
        wake(blocked);
    }
    let mut waiting: Vec<&mut Helper> =
        table.helpers.iter_mut().filter(|helper| helper.blocked.waits_for(key)).collect();
    let waker = waiting.first().and_then(|_| Process::here());
    // Only a notification hands over work.
    let employer = waker.as_ref().filter(|waker| !waker.is_dead() && !is_release);
    for helper in &mut waiting {
        let is_own = waker.as_ref().is_some_and(|waker| waker.id() == helper.process.id());
        if (is_own || !helper.process.is_dead()) && wake(&mut helper.blocked) && employer.is_some()
        {
            helper.is_shared = !is_own || helper.is_adopted || IS_SHARED.get();
        }
    }
    if let Some(employer) = employer.filter(|_| woken == 0) {
        // Nobody but the threads of a dead process waits for this work, so they are a global pool.
        // A real process would have started its own.
        for helper in waiting.into_iter().take(count) {
            if helper.process.is_isolated() {
                let what = "a shared pool or channel on which only a crashed process waits";
                employer.refuse(what, "Create it in the host's `main`");
                break;
            }
            helper.process.0.threads.fetch_sub(1, Relaxed);
            employer.0.threads.fetch_add(1, Relaxed);
            helper.process = employer.clone();
            helper.is_shared = true;
            helper.is_adopted = true;
            helper.blocked.is_woken = true;
            woken += 1;
        }
    }
    drop(table);
    if frees_lock && is_helper() {
        // Otherwise a thread that locks in a loop would starve the others.
        block(Blocked::woken(), &|| false);
    }
    woken
}

/// Chooses one of the helpers that match. `matches` must not block.
pub(super) fn choose(matches: impl Fn(&Helper) -> bool) -> Option<usize> {
    let table = &mut *table();
    let indices = 0..table.helpers.len();
    let found: Vec<usize> = indices.filter(|index| matches(&table.helpers[*index])).collect();
    match (&found[..], &mut table.draw) {
        ([_, _, ..], Some(draw)) => Some(found[draw.below(found.len() as u64) as usize]),
        _ => found.first().copied(),
    }
}

/// Runs a helper until it blocks or exits. One that is in a system call finishes it first.
pub(super) fn resume(index: usize) {
    let helper = table().helpers[index].clone();
    let was_dead = helper.process.is_dead();
    if let (Reason::Call | Reason::Spin, Some(end)) =
        (helper.blocked.reason, helper.blocked.deadline)
    {
        helper.process.advance_to(end);
    }
    if helper.process.is_dead() && !was_dead || helper.process.is_frozen() {
        return;
    }
    {
        let mut table = table();
        table.helpers[index].is_new = false;
        table.helpers[index..].rotate_left(1);
        table.running = table.helpers.len() - 1;
    }
    if crate::globals::are_fresh() {
        helper.process.owner().with(|| helper.thread.resume());
    } else {
        helper.thread.resume();
    }
    if helper.thread.has_exited() {
        let table = &mut *table();
        table.helpers.remove(table.running);
        helper.process.0.threads.fetch_sub(1, Relaxed);
    }
    helper.process.advance_to(helper.process.now() + SWITCH);
}

impl Process {
    pub fn has_threads(&self) -> bool {
        self.0.threads.load(Relaxed) > 0
    }

    pub(super) fn owns(&self, helper: &Helper) -> bool {
        helper.process.id() == self.id()
    }

    /// Runs one of its helpers that is ready now. Returns whether there was one.
    pub(super) fn run_ready(&self) -> bool {
        self.has_threads()
            && choose(|helper| self.owns(helper) && helper.is_ready()).map(resume).is_some()
    }

    /// The earliest deadline of those of its helpers whose reason matches.
    pub(super) fn next_deadline(&self, matches: impl Fn(Reason) -> bool) -> Option<Duration> {
        let table = table();
        let own = table.helpers.iter().filter(|helper| self.owns(helper));
        let waits = own.map(|helper| helper.blocked).filter(|blocked| matches(blocked.reason));
        waits.filter_map(|blocked| blocked.deadline).min()
    }

    /// Changes its host's clock, not before the time that the process has already seen. Its helpers
    /// keep waiting for the same reading of that clock.
    pub fn change_clock(&self, now: Duration, change: impl FnOnce(&Clock, Duration)) {
        let clock = &self.0.host.clock;
        let now = now.max(self.now());
        let mut table = table();
        let own = table.helpers.iter_mut().filter(|helper| self.owns(helper));
        let timed = own.filter_map(|Helper { blocked, .. }| match blocked.reason {
            Reason::Call | Reason::Spin => None,
            Reason::Sleep | Reason::Thread { .. } | Reason::Network => blocked.deadline.as_mut(),
        });
        let pending = timed.filter(|deadline| **deadline > now);
        let readings =
            Vec::from_iter(pending.map(|deadline| (clock.monotonic(*deadline), deadline)));
        change(clock, now);
        for (reading, deadline) in readings {
            *deadline = clock.virtual_time(reading);
        }
    }

    /// Whether one of its helpers waits for the network.
    pub(super) fn awaits_network(&self) -> bool {
        let awaits =
            |helper: &Helper| self.owns(helper) && helper.blocked.reason == Reason::Network;
        table().helpers.iter().any(awaits)
    }

    /// Runs one of its helpers that is ready within the current turn. Returns whether there was one.
    pub fn run_thread(&self) -> bool {
        let turn_ms = self.0.turn_ms.load(Relaxed);
        if self.is_dead() || self.is_ahead_of(turn_ms) {
            return false;
        }
        if self.run_ready() {
            return true;
        }
        let next = self.next_deadline(|_| true);
        next.filter(|next| next.as_millis() as u64 <= turn_ms).is_some_and(|next| {
            self.advance_to(next);
            self.run_ready()
        })
    }
}

/// Whether the run has any helper, alive or dead.
pub(super) fn any() -> bool {
    !table().helpers.is_empty()
}
