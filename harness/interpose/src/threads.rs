//! Cooperative threads: exactly one thread of a run executes at a time.
//!
//! A thread that simulated code starts is a *helper*. It is a real thread, but it executes only
//! between a call of [`Thread::resume`] on the run's thread and its own next call of [`suspend`].
//! Every call that would block goes to the [`Scheduler`], which decides who runs next.

use std::sync::OnceLock;
use std::time::Duration;

pub use crate::system::{
    MainThread, Thread, are_locks_watched, halt, is_helper, run_exit_handlers, spawn_local,
    suspend, watch_locks,
};

/// A condition that a suspended thread waits for. Another thread evaluates it.
pub type Condition<'a> = &'a (dyn Fn() -> bool + Sync);

/// A wait for another thread: on a futex, a mutex, a condition variable or a join.
#[derive(Clone, Copy)]
pub struct Wait<'a> {
    /// What [`Scheduler::wake`] is called with.
    pub key: usize,
    /// On the monotonic clock.
    pub timeout: Option<Duration>,
    /// Whether it looks like a wait for a mutex, which its holder will release soon.
    pub is_lock: bool,
    /// Whether the awaited memory has changed. Threads outside the run do not call `wake`.
    pub has_changed: Condition<'a>,
}

/// How a wait ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Waited {
    /// Possibly spuriously.
    Woken,
    /// The deadline passed.
    TimedOut,
    /// No thread of the run can end the wait.
    Stuck,
}

/// Schedules the threads of simulated processes and keeps their time.
pub trait Scheduler: Sync {
    /// Whether the current thread runs code of a simulated process. If not, it starts real threads
    /// and blocks in the kernel, and only `wake` and the clocks are called.
    fn is_in_process(&self) -> bool;

    /// The current process's monotonic clock, since the start of the run.
    fn monotonic(&self) -> Option<Duration>;

    /// The current process's wall clock, since the Unix epoch.
    fn wall(&self) -> Option<Duration>;

    /// Takes a new, suspended thread. Returns the function that this thread calls first.
    fn spawned(&self, thread: Thread) -> fn();

    /// Blocks the current thread.
    fn wait(&self, wait: Wait) -> Waited;

    /// Wakes at most `count` threads that wait for `key`, and returns their number. `is_release`
    /// says that a lock has become free or a thread has ended, as opposed to a notification.
    fn wake(&self, key: usize, count: usize, is_release: bool) -> usize;

    /// Called when a wait was [`Waited::Stuck`] and no thread outside the run has ended it either.
    /// The thread goes on waiting if this returns.
    fn deadlocked(&self);

    /// Sleeps for a time on the monotonic clock.
    fn sleep(&self, time: Duration);

    /// Lets a little time pass, because the current thread reads the clock in a loop.
    fn spin(&self, time: Duration);

    /// Lets other threads run.
    fn yield_now(&self);

    /// Whether [`preempt`](Self::preempt) can apply to the current thread. This is asked at any lock,
    /// also within the scheduler and the allocator, so it must neither lock nor allocate.
    fn may_preempt(&self) -> bool;

    /// May block the current thread, which is about to take a lock for the service. It is called only
    /// after [`watch_locks`].
    fn preempt(&self);

    /// The current thread begins to unwind, after a panic or `resume_unwind`.
    fn unwinds(&self);

    /// Ends the current process with a status, or by `abort`. If it returns, the real process ends.
    fn exit(&self, status: Option<u8>);
}

pub(crate) static SCHEDULER: OnceLock<&'static dyn Scheduler> = OnceLock::new();

/// Sets the scheduler of this program. Later calls have no effect.
pub fn install(scheduler: &'static dyn Scheduler) {
    SCHEDULER.get_or_init(|| scheduler);
}
