//! An oscillator with the wrong frequency. Healing restores the rate, and the clocks keep the time
//! that they have gained or lost, so none of them ever steps.

use super::{ClockEffect, Effect, Fault, Place, pick};
use crate::seed::Draw;
use crate::units::SignedShare;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The host's clocks and timers run fast or slow; healing restores their rate.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClockDrift {
    /// How much faster the clocks run; negative if they run slower.
    #[default(SignedShare::percent(10))]
    rate: SignedShare,
}

impl Fault for ClockDrift {
    const NAME: &str = "clock-drift";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "clock drift";

    fn effect(&self) -> Effect {
        Effect::Clock(ClockEffect::Drift { ppm: self.rate.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        let percent = pick(draw, &[1, 5, 20, 50, 80]) * pick(draw, &[1, -1]);
        ClockDrift { rate: SignedShare::percent(percent) }
    }
}
