//! Panics of a simulated run. Tokio catches a panic in a task, and nobody learns of it unless the
//! service asks for the result of the task.

use crate::process::Process;
use aftermath_core::hash::TraceHash;
use std::cell::RefCell;
use std::hash::{Hash, Hasher};

pub(crate) struct Panic {
    /// A hash of its file, line and column.
    pub site: u64,
    pub text: String,
}

thread_local! {
    static PANICS: RefCell<Vec<Panic>> = const { RefCell::new(Vec::new()) };
}

/// Notes all later panics of this process, besides printing them.
pub(crate) fn listen() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if Process::is_dead_here() {
            return;
        }
        // "panicked at src/queue.rs:10:5:\nindex out of bounds"
        let text = panic.to_string().replacen(":\n", ": ", 1);
        let mut site = TraceHash::default();
        panic.location().hash(&mut site);
        PANICS.with_borrow_mut(|panics| panics.push(Panic { site: site.finish(), text }));
        print(panic);
    }));
}

/// The panics of this thread since the last question.
pub(crate) fn take() -> Vec<Panic> {
    PANICS.take()
}
