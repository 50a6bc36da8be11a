//! The tokio runtime of a process, which runs one turn at a time.
//!
//! A turn ends when all tasks and threads wait. Normally tokio shows that by advancing its paused
//! clock to a timer at the end of the ms. It does not while a blocking task is outstanding, so for
//! a process with threads the park hook runs those, and ends the turn itself.
//!
//! Most turns would find nothing to do. They are left out while the process is known to be idle.

use crate::process::{Idle, Process};
use crate::task::{Task, outcome};
use crate::{panics, test_runtime, tokio_panics};
use aftermath_core::hosts::Exit;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinHandle, LocalSet};
use tokio::time::{Instant, advance, sleep, sleep_until};

/// The first idle park polls the I/O and timer drivers, which may wake tasks.
const IDLE_PARKS: usize = 2;

/// How a process has ended by itself.
pub(crate) enum End {
    Exited((Exit, String)),
    /// Its `main` has panicked.
    Panicked,
}

pub(super) struct Executor {
    pub process: Process,
    runtime: Runtime,
    local: LocalSet,
    main: Option<JoinHandle<Result<(), String>>>,
    /// tokio's clock at the start, and the ticks of the host's clock then.
    start: (Instant, u64),
    hooks: Arc<Hooks>,
    local_waker: Arc<LocalWaker>,
    /// While it is idle: the tick of the host's clock at which a timer may fire.
    idle: Option<(u64, Idle)>,
}

/// Wakes the turn for a local task, and remembers it.
struct LocalWaker {
    turn: Waker,
    is_woken: AtomicBool,
}

impl Wake for LocalWaker {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Relaxed);
        self.turn.wake_by_ref();
    }
}

/// The state that the runtime's hooks share with the turn.
#[derive(Default)]
struct Hooks {
    /// Whether the host's clock is so slow that tokio's does not move in this turn.
    is_timeless: AtomicBool,
    /// Whether this turn probes how long the process is idle.
    probes: AtomicBool,
    /// The parks of this turn since a thread last ran.
    idle_parks: AtomicUsize,
    /// The threads of the blocking pool.
    pool: AtomicUsize,
}

impl Hooks {
    fn park(&self, process: &Process) {
        if self.probes.load(Relaxed) {
            process.before_park();
        }
        if process.has_threads() || self.is_timeless.load(Relaxed) {
            let parks = if process.run_thread() { 0 } else { self.idle_parks.load(Relaxed) + 1 };
            self.idle_parks.store(parks, Relaxed);
            // This also keeps the runtime from blocking and from advancing its clock.
            process.wake_turn();
        }
    }
}

impl Executor {
    /// Starts `main` for the current process.
    pub fn start(process: Process, main: impl FnOnce() -> Task) -> Executor {
        let hooks = Arc::new(Hooks::default());
        let parked = hooks.clone();
        let started = hooks.clone();
        let stopped = hooks.clone();
        let mut builder = Builder::new_current_thread();
        let own = process.clone();
        builder.enable_time().start_paused(true);
        builder.on_thread_park(move || parked.park(&own));
        let own = process.clone();
        let unparked = hooks.clone();
        builder.on_thread_unpark(move || {
            if unparked.probes.load(Relaxed) {
                own.after_park();
            }
        });
        builder.on_thread_start(move || _ = started.pool.fetch_add(1, Relaxed));
        builder.on_thread_stop(move || _ = stopped.pool.fetch_sub(1, Relaxed));
        if aftermath_interpose::REPLACES {
            builder.enable_io();
        }
        let runtime = builder.build().unwrap_or_else(|error| test_runtime::recover(&error));
        let (start, turn) = runtime.block_on(async {
            // Timers count whole milliseconds from here.
            sleep(Duration::from_millis(1)).await;
            poll_fn(|cx| Poll::Ready((process.attach_runtime(cx.waker()), cx.waker().clone())))
                .await
        });
        let local = LocalSet::new();
        let main = {
            let _within = runtime.enter();
            local.spawn_local(main())
        };
        let local_waker = Arc::new(LocalWaker { turn, is_woken: false.into() });
        Executor {
            process,
            runtime,
            local,
            main: Some(main),
            start,
            hooks,
            local_waker,
            idle: None,
        }
    }

    /// Whether a turn in this ms would do nothing.
    fn is_idle(&self, ms: u64) -> bool {
        self.idle.as_ref().is_some_and(|(until, idle)| {
            self.process.ticks_at(ms + 1) < *until
                && !self.local_waker.is_woken.load(Relaxed)
                && !(idle.has_events)()
                && !self.process.has_threads()
                && self.runtime.metrics().global_queue_depth() == 0
        })
    }

    /// The tick of the host's clock until which it is idle, if it is in this ms.
    pub fn idle_until(&self, ms: u64) -> Option<u64> {
        self.idle.as_ref().filter(|_| self.is_idle(ms)).map(|(until, _)| *until)
    }

    /// Runs the process in this ms. Returns the result of its `main` if that has ended. A process
    /// that has packets is likely to stay busy, so it is not probed.
    pub fn turn(&mut self, ms: u64, has_packets: bool) -> Option<End> {
        let process = &self.process;
        let hooks = &*self.hooks;
        let from = process.ticks_at(ms);
        let length = Duration::from_millis(process.ticks_at(ms + 1) - from);
        let due = self.start.0 + Duration::from_millis(from.saturating_sub(self.start.1));
        hooks.is_timeless.store(length.is_zero(), Relaxed);
        hooks.idle_parks.store(0, Relaxed);
        let probes = aftermath_interpose::REPLACES
            && !(has_packets || length.is_zero() || process.has_threads());
        let idle = &mut self.idle;
        let local_waker = &self.local_waker;
        *idle = None;
        hooks.probes.store(probes, Relaxed);
        let turn = self.local.run_until(async {
            let now = Instant::now();
            if now < due {
                advance(due - now).await;
            }
            if probes && !process.is_ahead_of(ms) {
                process.begin_probe();
                poll_fn(|_| if process.is_probing() { Poll::Pending } else { Poll::Ready(()) })
                    .await;
                let timeout = |idle: &Idle| idle.timeout.unwrap_or(Duration::MAX);
                if let Some(found) = process.end_probe().filter(|found| timeout(found) > length) {
                    let ticks = timeout(&found).as_millis().try_into().unwrap_or(u64::MAX);
                    *idle = Some((from.saturating_add(ticks), found));
                    return local_waker.is_woken.store(false, Relaxed);
                }
            }
            let mut end = pin!(sleep_until(now.max(due) + length));
            poll_fn(|cx| {
                let is_over = process.is_dead()
                    || hooks.idle_parks.load(Relaxed) >= IDLE_PARKS
                    || !length.is_zero() && end.as_mut().poll(cx).is_ready();
                if is_over { Poll::Ready(()) } else { Poll::Pending }
            })
            .await;
        });
        self.runtime.block_on(async {
            let mut turn = pin!(turn);
            let waker = Waker::from(Arc::clone(local_waker));
            // If a local task has died, the runtime must not go on to the spawned ones.
            poll_fn(|_| match turn.as_mut().poll(&mut Context::from_waker(&waker)) {
                Poll::Pending if !process.is_dead() => Poll::Pending,
                _ => Poll::Ready(()),
            })
            .await;
        });
        let main = self.main.take_if(|main| main.is_finished() && !process.is_dead())?;
        match self.runtime.block_on(main) {
            Ok(result) => Some(End::Exited(outcome(result))),
            Err(error) => {
                // A panic hook of the service may have hidden it.
                if let Ok(payload) = error.try_into_panic()
                    && let Some(message) = tokio_panics::message(&*payload)
                {
                    panics::check_runtime(process, message);
                }
                Some(End::Panicked)
            }
        }
    }

    /// Whether `work`, which runs on another thread, wakes one of its tasks.
    pub fn is_woken_by(&self, work: impl FnOnce()) -> bool {
        let queued = || self.runtime.metrics().global_queue_depth();
        let before = queued();
        self.local_waker.is_woken.store(false, Relaxed);
        work();
        self.local_waker.is_woken.load(Relaxed) || queued() > before
    }

    /// Drops the tasks of the current process. If it is alive, its blocking tasks finish too.
    pub fn stop(self) {
        let Executor { process, runtime, local, main, hooks, .. } = self;
        process.detach_runtime();
        {
            // Destructors of the service may use tokio.
            let _within = runtime.enter();
            drop((local, main));
        }
        // A blocking task may never end.
        runtime.shutdown_background();
        if process.has_threads() {
            process.finish_threads(|| hooks.pool.load(Relaxed) > 0);
        }
    }
}
