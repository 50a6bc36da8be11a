//! The device lies: with this probability a save that begins meanwhile is reported durable and is
//! not there when it is read. The version before stays. Only a recovery that reads can notice,
//! which may be long after the fault.

use super::{Effect, Fault, Place, StorageEffect, pick};
use crate::units::Share;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Lost writes: they are acknowledged as durable, but are missing when read.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StorageLose {
    /// The probability that a write is lost.
    #[default(Share::percent(100))]
    probability: Share,
}

impl Fault for StorageLose {
    const NAME: &str = "storage-lose";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "lost saves";

    fn effect(&self) -> Effect {
        Effect::Storage(StorageEffect::Lose { millionths: self.probability.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        StorageLose { probability: Share::percent(pick(draw, &[10, 50, 100])) }
    }
}
