//! Saves that begin meanwhile take longer. The device stays a queue: a save that comes later is
//! never durable before an earlier one, so saves behind a slow one are late too.

use super::{Effect, Fault, Place, StorageEffect, pick};
use crate::units::Span;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Writes take longer to become durable, as with a slow fsync.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StorageSlow {
    /// The added latency of a write.
    #[default(Span::ms(100))]
    by: Span,
}

impl Fault for StorageSlow {
    const NAME: &str = "storage-slow";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "slow storage";

    fn effect(&self) -> Effect {
        Effect::Storage(StorageEffect::Slow { by_ns: self.by.ns() })
    }

    fn draw(draw: &mut Draw) -> Self {
        StorageSlow { by: Span::ms(pick(draw, &[2, 10, 50, 200])) }
    }
}
