//! A third party answers with an error: it is overloaded, or its gateway has given up on a call that
//! went through.

use super::{ClusterEffect, Effect, Fault, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The stand-in answers the call of the step in `at` with the status 503, and the call has no effect.
/// With `for`, it answers all further calls like that for this time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ErrorReply {
    /// Whether the call takes effect, and then gets the status 504 instead.
    pub(super) after_effect: bool,
}

impl Fault for ErrorReply {
    const NAME: &str = "error-reply";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "an error reply";

    fn effect(&self) -> Effect {
        Effect::Cluster(ClusterEffect::ErrorReply { after_effect: self.after_effect })
    }

    fn draw(draw: &mut Draw) -> Self {
        ErrorReply { after_effect: pick(draw, &[false, true]) }
    }
}
