//! The tokio runtime of a process, which runs one turn at a time.
//!
//! A turn ends when all tasks and threads wait. Normally tokio shows that by advancing its paused
//! clock to a timer at the end of the ms. It does not while a blocking task is outstanding, so for
//! a process with threads the park hook runs those, and ends the turn itself.

use crate::process::Process;
use crate::task::Task;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinError, JoinHandle, LocalSet};
use tokio::time::{Instant, advance, sleep, sleep_until};

/// The first idle park polls the I/O and timer drivers, which may wake tasks.
const IDLE_PARKS: usize = 2;

/// The result of `main`, or its panic.
pub(crate) type End = Result<Result<(), String>, JoinError>;

pub(super) struct Executor {
    pub process: Process,
    runtime: Runtime,
    local: LocalSet,
    main: Option<JoinHandle<Result<(), String>>>,
    /// tokio's clock at the start, and the ticks of the host's clock then.
    start: (Instant, u64),
    hooks: Arc<Hooks>,
}

/// The state that the runtime's hooks share with the turn.
#[derive(Default)]
struct Hooks {
    /// Whether the host's clock is so slow that tokio's does not move in this turn.
    is_timeless: AtomicBool,
    /// The parks of this turn since a thread last ran.
    idle_parks: AtomicUsize,
    /// The threads of the blocking pool.
    pool: AtomicUsize,
}

impl Hooks {
    fn park(&self, process: &Process) {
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
        let (parked, started, stopped) = (hooks.clone(), hooks.clone(), hooks.clone());
        let (mut builder, own) = (Builder::new_current_thread(), process.clone());
        builder.enable_time().start_paused(true);
        builder.on_thread_park(move || parked.park(&own));
        builder.on_thread_start(move || _ = started.pool.fetch_add(1, Relaxed));
        builder.on_thread_stop(move || _ = stopped.pool.fetch_sub(1, Relaxed));
        if aftermath_still::REPLACES {
            builder.enable_io();
        }
        let runtime = builder.build().expect("a runtime needs nothing from the real system");
        let start = runtime.block_on(async {
            // Timers count whole milliseconds from here.
            sleep(Duration::from_millis(1)).await;
            poll_fn(|cx| Poll::Ready(process.attach_runtime(cx.waker()))).await
        });
        let local = LocalSet::new();
        let main = {
            let _within = runtime.enter();
            local.spawn_local(main())
        };
        Executor { process, runtime, local, main: Some(main), start, hooks }
    }

    /// Runs the process in this ms. Returns the result of its `main` if that has ended.
    pub fn turn(&mut self, ms: u64) -> Option<End> {
        let (process, hooks) = (&self.process, &*self.hooks);
        let from = process.ticks_at(ms);
        let length = Duration::from_millis(process.ticks_at(ms + 1) - from);
        let due = self.start.0 + Duration::from_millis(from.saturating_sub(self.start.1));
        hooks.is_timeless.store(length.is_zero(), Relaxed);
        hooks.idle_parks.store(0, Relaxed);
        let turn = self.local.run_until(async {
            let now = Instant::now();
            if now < due {
                advance(due - now).await;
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
            // If a local task has died, the runtime must not go on to the spawned ones.
            poll_fn(|cx| match turn.as_mut().poll(cx) {
                Poll::Pending if !process.is_dead() => Poll::Pending,
                _ => Poll::Ready(()),
            })
            .await;
        });
        let main = self.main.take_if(|main| main.is_finished() && !process.is_dead())?;
        Some(self.runtime.block_on(main))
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
