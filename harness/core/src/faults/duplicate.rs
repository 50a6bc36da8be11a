//! The network copies transmissions with this probability. The copy comes after the original, below
//! the session, which knows its number and drops it. Heartbeats have no session, and come twice.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::units::{Share, Span};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Packets are duplicated; sessions drop the copy.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Duplicate {
    /// The probability that a packet is duplicated.
    #[default(Share::percent(5))]
    probability: Share,
    /// The delay of the copy after the original.
    #[default(Span::ms(1))]
    after: Span,
}

impl Fault for Duplicate {
    const NAME: &str = "duplicate";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "doubled messages";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::Copy {
            millionths: self.probability.0,
            after_ns: self.after.ns(),
        })
    }

    fn draw(draw: &mut Draw) -> Self {
        let probability = Share::percent(pick(draw, &[1, 5, 20, 50]));
        Duplicate { probability, after: Span::ms(pick(draw, &[1, 5, 20, 100])) }
    }
}
