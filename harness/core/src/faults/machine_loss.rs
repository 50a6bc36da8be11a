//! The machine goes silent, and its disk with it. Peers learn only by missing its heartbeats.
//! Frames that had left it arrive all the same, unless the scenario lets them die on the wire.
//! Frames that still waited for the link, or for being sent again, are gone.

use super::{Effect, Fault, Left, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The machine goes silent and its disk is lost; peers detect this by heartbeat timeout.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MachineLoss {
    /// What happens to frames in flight when their sender dies.
    wire: Wire,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Wire {
    #[default]
    Live,
    Die,
}

impl Fault for MachineLoss {
    const NAME: &str = "machine-loss";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a lost machine";

    fn effect(&self) -> Effect {
        let wire_dies = self.wire == Wire::Die;
        Effect::Crash { closes_connections: false, leaves: Left::Nothing, wire_dies }
    }

    fn draw(draw: &mut Draw) -> Self {
        MachineLoss { wire: pick(draw, &[Wire::Live, Wire::Die]) }
    }
}
