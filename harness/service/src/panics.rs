//! Panics of a simulated run. Tokio catches a panic in a task, and nobody learns of it unless the
//! service asks for the result of the task.

use crate::process::Process;
use std::cell::RefCell;

thread_local! {
    static PANICS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Notes all later panics of this process, besides printing them.
pub(crate) fn listen() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if Process::is_dead_here() {
            return;
        }
        // "panicked at src/queue.rs:10:5:\nindex out of bounds"
        let told = panic.to_string().replacen(":\n", ": ", 1);
        PANICS.with_borrow_mut(|panics| panics.push(told));
        print(panic);
    }));
}

/// The panics of this thread since the last question.
pub(crate) fn take() -> Vec<String> {
    PANICS.take()
}
