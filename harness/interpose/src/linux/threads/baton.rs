//! The right to execute, which passes between a thread and the one that resumes it.

#[cfg(target_arch = "x86_64")]
use super::context;
use crate::system::gate;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Release};

const SUSPENDED: u32 = 0;
const RUNNING: u32 = 2;

#[derive(Default)]
pub(super) struct Baton {
    /// A futex word, on which the kernel threads wait.
    word: AtomicU32,
    /// The context of the side that does not execute, if they switch without the kernel.
    #[cfg(target_arch = "x86_64")]
    slot: std::sync::atomic::AtomicUsize,
}

impl Baton {
    /// On the new thread: waits until it is resumed for the first time.
    ///
    /// # Safety
    /// The baton must live until `finish` has returned.
    pub unsafe fn begin(&self) {
        #[cfg(target_arch = "x86_64")]
        if context::is_available() {
            set_signal_mask(u64::MAX);
            // SAFETY: the caller's promise, and the signals are blocked.
            return unsafe { context::lend(self.slot.as_ptr(), self.word.as_ptr()) };
        }
        self.wait_while(SUSPENDED);
    }

    /// Runs the thread until it calls `suspend` or `finish`.
    ///
    /// # Safety
    /// The thread must be new or suspended.
    pub unsafe fn resume(&self) {
        #[cfg(target_arch = "x86_64")]
        if context::is_available() {
            self.wait_while(SUSPENDED);
            // SAFETY: the thread has lent its context, or has left it in `suspend`.
            return unsafe { context::switch(self.slot.as_ptr()) };
        }
        self.set(RUNNING);
        self.wait_while(RUNNING);
    }

    /// Returns from `resume`, and waits for the next one.
    ///
    /// # Safety
    /// Only the thread itself may call it.
    pub unsafe fn suspend(&self) {
        #[cfg(target_arch = "x86_64")]
        if context::is_available() {
            // SAFETY: `resume` has left its context there.
            return unsafe { context::switch(self.slot.as_ptr()) };
        }
        self.set(SUSPENDED);
        self.wait_while(SUSPENDED);
    }

    /// As `suspend`, but waits for `release`.
    ///
    /// # Safety
    /// Only the thread itself may call it.
    pub unsafe fn finish(&self) {
        // SAFETY: the caller's promise.
        unsafe { self.suspend() };
        set_signal_mask(0);
    }

    /// Lets a thread that is in `finish` go on by itself.
    pub fn release(&self) {
        self.set(RUNNING);
    }

    fn futex(&self, operation: libc::c_int, value: u32) {
        let operation = (operation | libc::FUTEX_PRIVATE_FLAG) as usize;
        let args = [self.word.as_ptr() as usize, operation, value as usize, 0, 0, 0];
        // SAFETY: the word is borrowed, and a wait without a timeout takes no other pointer.
        unsafe { gate::real(libc::SYS_futex, args) };
    }

    fn set(&self, state: u32) {
        self.word.store(state, Release);
        self.futex(libc::FUTEX_WAKE, 1);
    }

    fn wait_while(&self, state: u32) {
        while self.word.load(Acquire) == state {
            self.futex(libc::FUTEX_WAIT, state);
        }
    }
}

fn set_signal_mask(mask: u64) {
    let args = [libc::SIG_SETMASK as usize, &raw const mask as usize, 0, 8, 0, 0];
    // SAFETY: the mask has the kernel's size of 8 bytes.
    unsafe { gate::real(libc::SYS_rt_sigprocmask, args) };
}
