//! Clock skew. The fault starts with the run, so it has no `at`, and the host never sees its clock
//! step until the fault heals.

use super::{ClockEffect, Effect, Fault, Place, pick};
use crate::seed::Draw;
use crate::units::SignedSpan;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The host's wall clock is ahead or behind from the start of the run; healing corrects it.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClockOffset {
    /// How far the clock is ahead; negative if it is behind.
    #[default(SignedSpan::ms(10_000))]
    by: SignedSpan,
}

impl Fault for ClockOffset {
    const NAME: &str = "clock-offset";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a clock offset";

    fn effect(&self) -> Effect {
        Effect::Clock(ClockEffect::Offset { by_ns: self.by.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        let ms = pick(draw, &[100, 1_000, 10_000]) * pick(draw, &[1, -1]);
        ClockOffset { by: SignedSpan::ms(ms) }
    }
}
