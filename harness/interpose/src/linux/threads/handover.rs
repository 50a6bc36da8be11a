//! Passes the right to execute between the run's thread and a helper.

use super::baton::Baton;
use crate::system::gate;
use crate::threads::Condition;
use std::cell::Cell;
use std::ptr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicIsize, AtomicPtr, Ordering::Relaxed};

thread_local! {
    // Constant and without a destructor, so the destructors of other thread-locals can block.
    static OWN: Cell<*const Shared> = const { Cell::new(ptr::null()) };
}

/// A helper thread.
#[derive(Clone)]
pub struct Thread(Arc<Shared>);

#[derive(Default)]
struct Shared {
    baton: Baton,
    has_exited: AtomicBool,
    /// The id of its own kernel thread.
    id: AtomicIsize,
    /// Points to a [`Condition`] on the helper's stack while it is in [`suspend`]; otherwise null.
    condition: AtomicPtr<()>,
}

impl Thread {
    pub(super) fn new() -> Thread {
        Thread(Arc::default())
    }

    /// Runs the thread until it suspends itself or exits.
    ///
    /// # Panics
    /// When it is not called on the run's thread.
    pub fn resume(&self) {
        assert!(is_run_thread(), "only the run's thread resumes helpers");
        if !self.has_exited() {
            // SAFETY: the run's thread executes, so every helper that has not exited waits.
            unsafe { self.0.baton.resume() };
            if self.has_exited() {
                self.0.baton.release();
            }
        }
    }

    /// Whether the thread has ended, including the destructors of its thread-locals.
    pub fn has_exited(&self) -> bool {
        self.0.has_exited.load(Relaxed)
    }

    /// Evaluates the condition that the thread passed to [`suspend`].
    ///
    /// # Panics
    /// When it is not called on the run's thread.
    pub fn is_ready(&self) -> bool {
        assert!(is_run_thread(), "only the run's thread polls helpers");
        let condition = self.0.condition.load(Relaxed).cast::<Condition>();
        // SAFETY: the pointer is set only while the helper is in `suspend`, and only this thread
        // can make it leave. The condition is `Sync`.
        unsafe { condition.as_ref() }.is_some_and(|condition| condition())
    }

    /// Makes the current thread this helper, and waits until it is resumed for the first time.
    pub(super) fn begin(self) {
        // SAFETY: `gettid` takes no arguments, and the thread keeps a reference until it exits.
        unsafe {
            self.0.id.store(gate::real(libc::SYS_gettid, [0; 6]), Relaxed);
            self.0.baton.begin();
        }
        OWN.set(Arc::into_raw(self.0));
    }
}

/// Ends the current helper, and lets the run's thread continue.
pub(super) fn exit() {
    let own = OWN.replace(ptr::null());
    if !own.is_null() {
        // SAFETY: `begin` made the pointer from an `Arc`, and it is taken back only once.
        let own = unsafe { Arc::from_raw(own) };
        own.has_exited.store(true, Relaxed);
        // SAFETY: this is the thread.
        unsafe { own.baton.finish() };
    }
}

/// The thread id of the current helper, which may execute on another kernel thread.
pub(super) fn id() -> Option<isize> {
    // SAFETY: the thread owns a reference count until `exit` clears the pointer.
    unsafe { OWN.get().as_ref() }.map(|own| own.id.load(Relaxed))
}

fn is_run_thread() -> bool {
    gate::is_in_run() && !is_helper()
}

/// Whether the current thread was started by a simulated process.
pub fn is_helper() -> bool {
    !OWN.get().is_null()
}

/// Lets the run's thread continue, until it resumes the current thread. Meanwhile
/// [`Thread::is_ready`] evaluates `condition`, which must not block.
///
/// # Panics
/// When the current thread is not a helper.
pub fn suspend(condition: Condition) {
    // SAFETY: the thread owns a reference count until `exit` clears the pointer.
    let own = unsafe { OWN.get().as_ref() }.expect("only a helper can be suspended");
    own.condition.store((&raw const condition).cast_mut().cast(), Relaxed);
    // SAFETY: this is the thread.
    unsafe { own.baton.suspend() };
    own.condition.store(ptr::null_mut(), Relaxed);
}
