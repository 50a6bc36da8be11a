//! A step of the wall clock, as by NTP or `date --set`. The monotonic clock and timers do not notice
//! it. Healing is a second step, in the other direction.

use super::{ClockEffect, Effect, Fault, Place, pick};
use crate::seed::Draw;
use crate::units::SignedSpan;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The host's wall clock jumps forwards or backwards; healing corrects it.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClockJump {
    /// The size of the jump; negative for a jump backwards.
    #[default(SignedSpan::ms(-10_000))]
    by: SignedSpan,
}

impl Fault for ClockJump {
    const NAME: &str = "clock-jump";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a clock jump";

    fn effect(&self) -> Effect {
        Effect::Clock(ClockEffect::Jump { by_ns: self.by.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        let ms = pick(draw, &[100, 1_000, 10_000]) * pick(draw, &[1, -1]);
        ClockJump { by: SignedSpan::ms(ms) }
    }
}
