//! A client loses its power or its network in the middle of a connection. Its server gets neither a
//! FIN nor a reset, so only a timeout of its own can free what it holds for that client.

use super::{Effect, Fault, LinkEffect, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A client that is about to send abandons its connection instead, and the server is never told.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClientVanish {}

impl Fault for ClientVanish {
    const NAME: &str = "client-vanish";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "a vanished client";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::Vanish)
    }

    fn draw(_: &mut Draw) -> Self {
        ClientVanish {}
    }
}
