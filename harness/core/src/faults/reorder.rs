//! Transmissions are late with this probability, and later ones overtake them on the wire. Sessions
//! put everything back in order: a transmission that came early waits for the late one.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::units::{Share, Span};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Packets are reordered in flight; sessions restore the order.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Reorder {
    /// The probability that a packet is delayed.
    #[default(Share::percent(5))]
    probability: Share,
    /// The delay. Packets sent within this time may overtake the delayed one.
    #[default(Span::ms(5))]
    by: Span,
}

impl Fault for Reorder {
    const NAME: &str = "reorder";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "reordered messages";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::Delay {
            millionths: self.probability.0,
            by_ns: self.by.ns(),
        })
    }

    fn draw(draw: &mut Draw) -> Self {
        let probability = Share::percent(pick(draw, &[1, 5, 20, 50]));
        Reorder { probability, by: Span::ms(pick(draw, &[2, 5, 20])) }
    }
}
