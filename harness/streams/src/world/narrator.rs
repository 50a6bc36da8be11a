//! Debug messages of a run, by `tracing`. The command `replay` prints them to stderr if `RUST_LOG`
//! asks for them. They carry virtual time. No record and no hash depends on them, and a message
//! that is not printed costs one comparison.

use std::cell::Cell;

thread_local! {
    /// The virtual time of the current message, ns, and its number.
    static CLOCK: Cell<(u64, u64)> = const { Cell::new((0, 0)) };
}

/// Prints a debug message at a virtual time: `narrate!(INFO, now, "...", ...)`.
macro_rules! narrate {
    ($level:ident, $now:expr, $($what:tt)+) => {
        if tracing::enabled!(target: "aftermath", tracing::Level::$level) {
            $crate::world::narrator::tick($now);
            tracing::event!(target: "aftermath", tracing::Level::$level, $($what)+);
        }
    };
}
pub(crate) use narrate;

pub(crate) fn tick(now: u64) {
    CLOCK.with(|clock| clock.set((now, clock.get().1 + 1)));
}

/// The virtual time of the current message, in ns, and its number.
pub fn clock() -> (u64, u64) {
    CLOCK.get()
}

/// Numbers the messages of this thread from the start again.
pub fn reset_clock() {
    CLOCK.set((0, 0));
}
