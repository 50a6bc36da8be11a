//! The process stands still, as in a long garbage collection or a frozen virtual machine, and goes
//! on without knowing. Messages that arrive and timers that are due meanwhile wait, and are handled
//! at the end in their old order. The process sends no heartbeats: if the pause takes longer than
//! detection, it goes on as a zombie.
//!
//! A process reads its connections in no order of its own. It may process inputs for a while
//! (`reads_late`) before it reads anything else, such as that it was replaced.

use super::{Effect, Fault, Place};
use crate::seed::Draw;
use crate::units::Span;
use schemars::JsonSchema;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

/// The process is paused and resumes unaware, as after a GC pause; a long pause can cause split
/// brain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Pause {
    /// After it resumes, the process handles only inputs for this long before it reads other
    /// messages.
    reads_late: Span,
}

impl Serialize for Pause {
    /// A text leaves 0 out. A plan for another process must have every field.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let is_said = self.reads_late.ns() > 0 || !serializer.is_human_readable();
        let mut table = serializer.serialize_struct("Pause", usize::from(is_said))?;
        if is_said {
            table.serialize_field("reads_late", &self.reads_late)?;
        }
        table.end()
    }
}

impl Fault for Pause {
    const NAME: &str = "pause";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a paused process";

    fn effect(&self) -> Effect {
        Effect::Pause { reads_late_ns: self.reads_late.ns() }
    }

    fn draw(_: &mut Draw) -> Self {
        Pause::default()
    }
}
