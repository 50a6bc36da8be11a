//! A request never reaches its server. The requester sees the same as after a lost reply, so a
//! program that takes such an error for a success is found only by this fault.

use super::{ClusterEffect, Effect, Fault, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The request of the step in `at` has no effect, and both ends of its connection are reset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LostRequest {}

impl Fault for LostRequest {
    const NAME: &str = "lost-request";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a lost request";

    fn effect(&self) -> Effect {
        Effect::Cluster(ClusterEffect::LoseRequest)
    }

    fn draw(_: &mut Draw) -> Self {
        LostRequest {}
    }
}
