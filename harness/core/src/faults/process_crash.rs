//! The process dies. Its operating system lives on: it closes the connections, so that peers learn
//! one delay later, sends the frames that it was given, and keeps the disk. Memory, queues, timers
//! and unfinished saves are gone.

use super::{Effect, Fault, Left, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The process crashes: connections close, the disk survives, memory and unfinished writes are
/// lost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessCrash {}

impl Fault for ProcessCrash {
    const NAME: &str = "process-crash";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a crashed process";

    fn effect(&self) -> Effect {
        Effect::Crash { closes_connections: true, leaves: Left::Written, wire_dies: false }
    }

    fn draw(_: &mut Draw) -> Self {
        ProcessCrash {}
    }
}
