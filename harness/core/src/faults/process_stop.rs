//! A graceful shutdown, as by `systemctl stop` or the eviction of a pod.

use super::{Effect, Fault, Place, pick};
use crate::seed::Draw;
use crate::units::Span;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The node gets SIGTERM, and SIGKILL if it still runs after the grace period.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ProcessStop {
    /// The time between SIGTERM and SIGKILL.
    #[default(Span::ms(10_000))]
    pub(super) grace: Span,
}

impl Fault for ProcessStop {
    const NAME: &str = "process-stop";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a stopped process";

    fn effect(&self) -> Effect {
        Effect::Terminate { grace_ns: self.grace.ns() }
    }

    fn draw(draw: &mut Draw) -> Self {
        ProcessStop { grace: Span::ms(pick(draw, &[100, 1_000, 10_000])) }
    }
}
