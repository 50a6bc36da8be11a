//! Each transmission is lost with this probability, and the session sends it again: it comes late,
//! and transmissions that were sent after it wait for it. Heartbeats are not sent again.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::units::Share;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Packets are dropped at random; sessions retransmit, but heartbeats are lost.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MessageLoss {
    /// The probability that a packet is dropped.
    #[default(Share::percent(5))]
    probability: Share,
}

impl Fault for MessageLoss {
    const NAME: &str = "message-loss";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "lost messages";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::Lose { millionths: self.probability.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        MessageLoss { probability: Share::percent(pick(draw, &[1, 5, 20, 50])) }
    }
}
