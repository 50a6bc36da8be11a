//! The machine loses its power, and its disk keeps what was synced. Peers learn only by missing its
//! heartbeats. Frames that had left it arrive all the same.

use super::{Effect, Fault, Left, Place, serialize_flags};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

/// The machine loses power and goes silent; its disk keeps only what was fsynced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PowerLoss {
    /// For a service: a file's unsynced size and its unsynced data survive independently.
    pub(super) independent_size: bool,
}

impl Serialize for PowerLoss {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let flags = [("independent_size", self.independent_size)];
        serialize_flags(serializer, "PowerLoss", None, &flags)
    }
}

impl Fault for PowerLoss {
    const NAME: &str = "power-loss";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a loss of power";

    fn effect(&self) -> Effect {
        let leaves = if self.independent_size { Left::SizeOrData } else { Left::Synced };
        Effect::Crash { closes_connections: false, leaves, wire_dies: false }
    }

    fn draw(_: &mut Draw) -> Self {
        PowerLoss::default()
    }
}
