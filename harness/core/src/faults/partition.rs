//! Nothing comes over the links while it lasts. Sessions send lost frames again until they come
//! over, in order. If `in_flight` is held, frames wait in the network instead and come over at the
//! end. Heartbeats are not sent again: those that are dropped are lost.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A network partition: the link delivers nothing; sessions retransmit, but heartbeats are lost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Partition {
    /// Whether frames in flight are dropped and retransmitted, or held until the partition heals.
    in_flight: InFlight,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum InFlight {
    #[default]
    Dropped,
    Held,
}

impl Fault for Partition {
    const NAME: &str = "partition";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "a partition";

    fn effect(&self) -> Effect {
        Effect::Link(match self.in_flight {
            InFlight::Dropped => LinkEffect::Cut,
            InFlight::Held => LinkEffect::Hold,
        })
    }

    fn draw(draw: &mut Draw) -> Self {
        Partition { in_flight: pick(draw, &[InFlight::Dropped, InFlight::Held]) }
    }
}
