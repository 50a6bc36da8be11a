//! Each save that begins meanwhile fails with this probability, as on a full disk or without a
//! quota. The process is told when the save would have become durable. The version before stays.

use super::{Effect, Fault, Place, StorageEffect, pick, serialize_flags};
use crate::units::Share;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};
use smart_default::SmartDefault;

/// Writes to storage fail at random, and the process gets an error.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StorageRefuse {
    /// The probability that a write fails.
    #[default(Share::percent(100))]
    probability: Share,
    /// For a service: a write may store its first blocks before the disk is full.
    pub(super) partial_writes: bool,
    /// For a service: a failed fsync drops the unsynced data, so a retry succeeds without it.
    pub(super) drops_pages: bool,
}

impl Serialize for StorageRefuse {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let flags = [("partial_writes", self.partial_writes), ("drops_pages", self.drops_pages)];
        serialize_flags(serializer, "StorageRefuse", Some(&self.probability), &flags)
    }
}

impl Fault for StorageRefuse {
    const NAME: &str = "storage-refuse";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "refused saves";

    fn effect(&self) -> Effect {
        let StorageRefuse { probability: Share(millionths), partial_writes, drops_pages } = *self;
        Effect::Storage(if partial_writes || drops_pages {
            StorageEffect::FailMidway { millionths, partial_writes, drops_pages }
        } else {
            StorageEffect::Refuse { millionths }
        })
    }

    fn draw(draw: &mut Draw) -> Self {
        let probability = Share::percent(pick(draw, &[10, 50, 100]));
        StorageRefuse { probability, ..StorageRefuse::default() }
    }
}
