//! What the protocols have in common: two directions, and requests that wait for their replies.

use std::collections::VecDeque;

use super::exchanges::Exchanges;
use super::input::{Input, Stop};

/// A connection with more requests in flight than this is no longer followed, to bound memory.
pub const MAX_IN_FLIGHT: usize = 100_000;

/// The way that bytes travel. The client is the end that connected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Direction {
    ToServer,
    ToClient,
}

/// The state of one connection in one protocol.
///
/// Each method reads one unit, such as a frame or a line, and reports to `exchanges` what that
/// completes. After [`Stop::Incomplete`] it is called again with more input, so it must change
/// nothing before the unit is whole.
pub trait Protocol: Send + Sync {
    /// Reads a unit that the client sent.
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop>;

    /// Reads a unit that the server sent.
    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop>;
}

/// Adds a request to those that wait for a reply, unless there are too many.
pub fn enqueue<T>(waiting: &mut VecDeque<T>, request: T) -> Result<(), Stop> {
    if waiting.len() >= MAX_IN_FLIGHT {
        return Err(Stop::Unknown);
    }
    waiting.push_back(request);
    Ok(())
}
