//! Threads for code that is not `Send`. Only one thread of a run executes at a time, so they can
//! share an `Rc` as the tasks of one thread do.

use super::baton::Baton;
use crate::system::{adopt, gate, random};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;

/// The default of Linux for the main thread of a process.
const STACK_BYTES: usize = 8 << 20;

thread_local! {
    static OWN: Cell<Option<&'static Shared>> = const { Cell::new(None) };
}

/// The main thread of a process. It stands in for the run's thread, with its own thread-locals, and
/// unlike that it can stop for good in the middle of a call. It never ends.
pub struct MainThread(&'static Shared);

#[derive(Default)]
struct Shared {
    baton: Baton,
    job: Cell<Option<Box<dyn FnOnce()>>>,
    is_running: Cell<bool>,
    is_halted: Cell<bool>,
}

fn spawn(work: impl FnOnce() + 'static) {
    struct Local<F>(F);
    // SAFETY: see the top of this file.
    unsafe impl<F> Send for Local<F> {}
    let work = Local(work);
    let builder = std::thread::Builder::new().name("main".into()).stack_size(STACK_BYTES);
    builder.spawn(move || { work }.0()).expect("the machine allows another thread");
}

/// Starts a helper of the current process.
///
/// # Panics
/// Outside a simulated process.
pub fn spawn_local(work: impl FnOnce() + 'static) {
    assert!(super::scheduler().is_some(), "only a simulated process has helpers");
    spawn(work);
}

impl MainThread {
    /// Starts a thread that waits for jobs.
    pub fn start() -> MainThread {
        let shared: &Shared = Box::leak(Box::default());
        let seed = random::draw();
        let serve = move || {
            // SAFETY: the baton is never freed.
            unsafe { shared.baton.begin() };
            adopt(seed);
            OWN.set(Some(shared));
            loop {
                shared.job.take().expect("it is resumed for a job")();
                // SAFETY: this is the thread.
                unsafe { shared.baton.suspend() };
            }
        };
        gate::unsimulated(|| spawn(serve));
        MainThread(shared)
    }

    /// Runs `job` on the thread. `None` if the thread has called [`halt`], now or before.
    pub fn run<T: 'static>(&self, job: impl FnOnce() -> T + 'static) -> Option<T> {
        if self.0.is_halted.get() {
            return None;
        }
        let result = Rc::new(Cell::new(None));
        let place = Rc::clone(&result);
        let job = move || place.set(Some(catch_unwind(AssertUnwindSafe(job))));
        self.0.job.set(Some(Box::new(job)));
        self.resume();
        result.take().map(|result| result.unwrap_or_else(|panic| resume_unwind(panic)))
    }

    /// Lets a job that has called [`halt`] go on.
    pub fn revive(&self) {
        if self.0.is_halted.take() {
            self.resume();
        }
    }

    fn resume(&self) {
        assert!(!self.0.is_running.replace(true), "a thread cannot resume itself");
        // SAFETY: it is not running, and it never finishes.
        unsafe { self.0.baton.resume() };
        self.0.is_running.set(false);
    }
}

/// Stops the job of the current [`MainThread`] until it is revived. Other threads just go on.
pub fn halt() {
    if let Some(own) = OWN.get() {
        own.is_halted.set(true);
        // SAFETY: this is the thread.
        unsafe { own.baton.suspend() };
    }
}
