//! The machine loses its power, and its disk keeps what was synced. Peers learn only by missing its
//! heartbeats. Frames that had left it arrive all the same.

use super::{Effect, Fault, Left, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The machine loses power and goes silent; its disk keeps only what was fsynced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PowerLoss {}

impl Fault for PowerLoss {
    const NAME: &str = "power-loss";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a loss of power";

    fn effect(&self) -> Effect {
        Effect::Crash { closes_connections: false, leaves: Left::Synced, wire_dies: false }
    }

    fn draw(_: &mut Draw) -> Self {
        PowerLoss {}
    }
}
