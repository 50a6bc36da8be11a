//! Each save that begins meanwhile fails with this probability, as on a full disk or without a
//! quota. The process is told when the save would have become durable. The version before stays.

use super::{Effect, Fault, Place, StorageEffect, pick};
use crate::units::Share;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Writes to storage fail at random, and the process gets an error.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StorageRefuse {
    /// The probability that a write fails.
    #[default(Share::percent(100))]
    probability: Share,
}

impl Fault for StorageRefuse {
    const NAME: &str = "storage-refuse";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "refused saves";

    fn effect(&self) -> Effect {
        Effect::Storage(StorageEffect::Refuse { millionths: self.probability.0 })
    }

    fn draw(draw: &mut Draw) -> Self {
        StorageRefuse { probability: Share::percent(pick(draw, &[10, 50, 100])) }
    }
}
