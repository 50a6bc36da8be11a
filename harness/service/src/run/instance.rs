//! One start of a host: its process, its runtime, and the thread on which that runs.
//!
//! With fresh globals the runtime has its own thread, and so its own thread-locals. When the process
//! dies, that thread is never resumed and nothing is dropped.

use super::executor::{End, Executor};
use crate::process::Process;
use crate::task::Task;
use aftermath_interpose::threads::{MainThread, run_exit_handlers};
use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::rc::Rc;
use std::time::Duration;

pub(super) struct Instance {
    pub process: Process,
    pub started: Duration,
    /// It stays borrowed if the thread halts.
    executor: ManuallyDrop<Rc<RefCell<Option<Executor>>>>,
    thread: Option<MainThread>,
}

impl Instance {
    pub fn start(
        process: Process,
        now: Duration,
        main: impl FnOnce() -> Task + 'static,
    ) -> Instance {
        let thread = process.is_isolated().then(MainThread::start);
        let instance = Instance {
            process: process.clone(),
            started: now,
            executor: Default::default(),
            thread,
        };
        instance.within(now, |executor| *executor = Some(Executor::start(process, main)));
        instance
    }

    /// Runs `work` as code of the process. `None` if its thread halts.
    pub fn within<T: 'static>(
        &self,
        now: Duration,
        work: impl FnOnce(&mut Option<Executor>) -> T + 'static,
    ) -> Option<T> {
        let Some(thread) = &self.thread else {
            let _here = self.process.enter(now);
            return Some(work(&mut self.executor.borrow_mut()));
        };
        let process = self.process.clone();
        let executor = Rc::clone(&self.executor);
        thread.run(move || {
            let _here = process.enter(now);
            work(&mut executor.borrow_mut())
        })
    }

    /// As [`Executor::idle_until`].
    pub fn idle_until(&self, ms: u64) -> Option<u64> {
        self.executor.try_borrow().ok()?.as_ref()?.idle_until(ms)
    }

    /// As [`Executor::turn`].
    pub fn turn(&self, now: Duration, has_packets: bool) -> Option<End> {
        let ms = now.as_millis() as u64;
        let end = self.within(now, move |executor| {
            let executor = executor.as_mut()?;
            let end = executor.turn(ms, has_packets);
            if executor.process.is_ahead_of(ms) && !executor.process.is_dead() {
                executor.process.flush_packets();
            }
            end
        });
        self.process.exited().map(End::Exited).or(end.flatten())
    }

    /// Drops its tasks. If it is alive, their destructors have an effect.
    pub fn stop(&self, now: Duration) {
        let process = self.process.clone();
        self.within(now, move |executor| {
            executor.take().into_iter().for_each(Executor::stop);
            if !process.is_dead() {
                run_exit_handlers();
            }
            process.kill();
            process.release_global_locks();
        });
    }

    /// After the run: whether one of its tasks wakes when those of the `crashed` ones are dropped.
    pub fn waits_for(&self, crashed: &[Instance], now: Duration) -> bool {
        let drop_all = || {
            for instance in crashed {
                instance.process.thaw();
                instance
                    .process
                    .owner()
                    .with(|| instance.thread.iter().for_each(MainThread::revive));
                instance.stop(now);
            }
        };
        let executor = self.executor.try_borrow();
        executor.is_ok_and(|executor| executor.as_ref().is_some_and(|it| it.is_woken_by(drop_all)))
    }
}
