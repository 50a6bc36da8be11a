//! Services that start meanwhile take so many times as long. Messages and timers are as fast as
//! ever, so no detector suspects the machine.

use super::{Effect, Fault, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The machine is slow: every service time is multiplied by a factor.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SlowNode {
    /// The slowdown factor.
    #[default = 4]
    #[schemars(range(min = 1, max = 1000))]
    times: u64,
}

impl Fault for SlowNode {
    const NAME: &str = "slow-node";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a slow machine";

    fn effect(&self) -> Effect {
        Effect::SlowServices { times: self.times }
    }

    fn draw(draw: &mut Draw) -> Self {
        SlowNode { times: pick(draw, &[2, 4, 8]) }
    }
}
