//! The server has handled a request, and its reply never arrives. The requester cannot know whether
//! the request took effect, which is what retries and idempotence are for.

use super::{ClusterEffect, Effect, Fault, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The reply of the step in `at` is lost, and both ends of its connection are reset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LostReply {}

impl Fault for LostReply {
    const NAME: &str = "lost-reply";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a lost reply";

    fn effect(&self) -> Effect {
        Effect::Cluster(ClusterEffect::LoseReply)
    }

    fn draw(_: &mut Draw) -> Self {
        LostReply {}
    }
}
