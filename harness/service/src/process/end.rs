//! A process that exits, and one with fresh globals that stops where it dies.

use super::threads::{self, Blocked, Reason, table};
use super::{LOCKS_LEFT, Process, lock};
use aftermath_core::hosts::Exit;
use aftermath_interpose::threads::{halt, is_helper};
use std::sync::atomic::Ordering::Relaxed;

impl Process {
    /// Ends the process from one of its helpers, or from its own main thread.
    pub fn exit(&self, exit: Exit, why: String) -> ! {
        if !self.is_dead() {
            *lock(&self.0.exit) = Some((exit, why));
            self.die();
        }
        loop {
            if is_helper() {
                threads::block(Blocked::new(Reason::Sleep, None), &|| false);
            } else {
                halt_main_thread();
            }
        }
    }

    /// How it has exited, if it has.
    pub fn exited(&self) -> Option<(Exit, String)> {
        if self.is_dead() { lock(&self.0.exit).clone() } else { None }
    }

    /// Whether it is dead, and none of its code may run.
    pub(super) fn is_frozen(&self) -> bool {
        self.is_dead() && self.is_isolated() && !self.0.is_thawed.load(Relaxed)
    }

    /// After the run: lets its code run on without effect, as that of any other dead process.
    pub fn thaw(&self) {
        self.0.is_thawed.store(true, Relaxed);
    }

    /// Does not return on the main thread of a frozen process. Hold no lock.
    pub(super) fn halt_if_frozen(&self) {
        if self.is_frozen() && !is_helper() && self.is_here() {
            halt_main_thread();
        }
    }
}

fn halt_main_thread() {
    LOCKS_LEFT.store(true, Relaxed);
    let blocked = table().run_thread.take();
    halt();
    table().run_thread = blocked;
}
