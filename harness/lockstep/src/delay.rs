//! What the supervisor can ask for to delay one thread or one message.

use aftermath_core::seed::Draw;
use aftermath_service::network::Unsent;

/// What happens to the call whose events the supervisor has just been shown.
pub enum Delay {
    /// Its thread is stalled after it. Without a length, that lasts until [`StallOrder::End`].
    Thread { fault: usize, for_ns: Option<i64> },
    /// A message that it has sent arrives later.
    Message { message: Unsent, by_ns: u64 },
    /// Nothing, but it starts a fault that will hit another call.
    Later,
}

/// What the supervisor wants of a fault that stalls threads. `fault` is any number that names it.
pub enum StallOrder {
    /// Draws a thread of the program of a host, and stalls it after its next call.
    DrawThread {
        fault: usize,
        host: usize,
        /// The length of the stall. With `None` it lasts until [`StallOrder::End`].
        for_ns: Option<i64>,
        /// No stall begins if the thread has finished no call by this time.
        gives_up_ns: i64,
        draw: Box<Draw>,
    },
    /// Stalls the threads of a host at random until [`StallOrder::End`].
    Preempt {
        fault: usize,
        host: usize,
        /// The chance of a stall in each draw.
        millionths: u32,
        up_to_ns: u64,
        draw: Box<Draw>,
    },
    /// Ends a fault, and answers 0. If its stall has a length and is not over yet, this answers
    /// with the ns after which to try again instead.
    End { fault: usize },
    /// Answers with the number of stalls that a fault has caused.
    Count { fault: usize },
    /// Answers 1 if the lock of the thread that a fault has stalled between two transactions made a
    /// commit fail, and 0 otherwise.
    HasObstructed { fault: usize },
    /// From now on, a thread that reconnects without a pause may be slowed down.
    SlowRediallers,
    /// Takes one such order back. Answers with the host of a thread that was slowed plus one, or with 0.
    ReleaseRediallers,
}
