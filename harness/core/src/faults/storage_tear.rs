//! Writes to the own disk of a machine are not atomic: if the process is killed while saves are
//! under way, the versions that they were overwriting are destroyed too. Their checksum tells, so
//! the slots read as empty. The shared store writes beside the old version: a torn version of it is
//! not there, and the older ones stay, as after every kill.

use super::{Effect, Fault, Place, StorageEffect};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A torn write: a kill during a write to the local disk destroys the version being overwritten.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StorageTear {}

impl Fault for StorageTear {
    const NAME: &str = "storage-tear";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "torn saves";

    fn effect(&self) -> Effect {
        Effect::Storage(StorageEffect::Tear)
    }

    fn draw(_: &mut Draw) -> Self {
        StorageTear {}
    }
}
