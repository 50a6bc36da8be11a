//! The connections over the links break. Frames on the way are lost, and the session sends them
//! again over a new connection, which can be made at the end of the fault. Both ends of a broken
//! connection are told so, one delay later: to them it looks like the death of the other process.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Connections are reset: lost frames are retransmitted, and each end considers the other dead.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConnectionReset {
    /// Whether the ends are notified that the connection was lost.
    told: Told,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Told {
    #[default]
    Both,
    Nobody,
}

impl Fault for ConnectionReset {
    const NAME: &str = "connection-reset";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "a reset connection";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::Reset { told: self.told == Told::Both })
    }

    fn draw(draw: &mut Draw) -> Self {
        ConnectionReset { told: pick(draw, &[Told::Both, Told::Nobody]) }
    }
}
