//! Passes the right to execute between the run's thread and a helper.

use crate::system::gate;
use crate::threads::Condition;
use std::cell::Cell;
use std::ptr;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicPtr, AtomicU32};

const SUSPENDED: u32 = 0;
const RUNNING: u32 = 1;
const EXITED: u32 = 2;

thread_local! {
    // Constant and without a destructor, so the destructors of other thread-locals can block.
    static OWN: Cell<*const Shared> = const { Cell::new(ptr::null()) };
}

/// A helper thread.
#[derive(Clone)]
pub struct Thread(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// A futex word.
    state: AtomicU32,
    /// Points to a [`Condition`] on the helper's stack while it is in [`suspend`]; otherwise null.
    condition: AtomicPtr<()>,
}

impl Shared {
    fn futex(&self, operation: libc::c_int, value: u32) {
        let operation = (operation | libc::FUTEX_PRIVATE_FLAG) as usize;
        let args = [self.state.as_ptr() as usize, operation, value as usize, 0, 0, 0];
        // SAFETY: the word is borrowed, and a wait without a timeout takes no other pointer.
        unsafe { gate::real(libc::SYS_futex, args) };
    }

    fn set(&self, state: u32) {
        self.state.store(state, Release);
        self.futex(libc::FUTEX_WAKE, 1);
    }

    fn wait_while(&self, state: u32) {
        while self.state.load(Acquire) == state {
            self.futex(libc::FUTEX_WAIT, state);
        }
    }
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
            self.0.set(RUNNING);
            self.0.wait_while(RUNNING);
        }
    }

    /// Whether the thread has ended, including the destructors of its thread-locals.
    pub fn has_exited(&self) -> bool {
        self.0.state.load(Acquire) == EXITED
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
        self.0.wait_while(SUSPENDED);
        OWN.set(Arc::into_raw(self.0));
    }
}

/// Ends the current helper, and lets the run's thread continue.
pub(super) fn exit() {
    let own = OWN.replace(ptr::null());
    if !own.is_null() {
        // SAFETY: `begin` made the pointer from an `Arc`, and it is taken back only once.
        unsafe { Arc::from_raw(own) }.set(EXITED);
    }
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
    own.set(SUSPENDED);
    own.wait_while(SUSPENDED);
    own.condition.store(ptr::null_mut(), Relaxed);
}
