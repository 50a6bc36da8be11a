//! Two inputs of an application are handled at the same time, as after a double click, or when a
//! retry overtakes a slow request.

use super::{ClusterEffect, Effect, Fault, Place, pick};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// The work on an input is held up at the step in `at` for the time in `for`, while another input
/// goes through.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Overlap {
    /// The other input: "copy" for the same one again, "next", or the id of a later one, such as
    /// "orders-4".
    #[default(Rival::COPY.to_string())]
    pub(super) with: String,
}

/// The input that goes through while an `overlap` holds another one up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rival<'a> {
    Copy,
    Next,
    /// The message with this id.
    Named(&'a str),
}

impl<'a> Rival<'a> {
    const COPY: &'static str = "copy";
    const NEXT: &'static str = "next";

    pub(super) fn parse(text: &'a str) -> Rival<'a> {
        match text {
            Rival::COPY => Rival::Copy,
            Rival::NEXT => Rival::Next,
            id => Rival::Named(id),
        }
    }

    pub(super) fn text(self) -> &'a str {
        match self {
            Rival::Copy => Rival::COPY,
            Rival::Next => Rival::NEXT,
            Rival::Named(id) => id,
        }
    }
}

impl Fault for Overlap {
    const NAME: &str = "overlap";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "overlapping inputs";

    fn effect(&self) -> Effect {
        Effect::Cluster(ClusterEffect::Overlap)
    }

    fn draw(draw: &mut Draw) -> Self {
        Overlap { with: pick(draw, &[Rival::COPY, Rival::NEXT]).to_string() }
    }
}
