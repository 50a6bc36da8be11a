//! An operator's action, such as promoting a standby. The script runs with `sh -e` inside the node.

use super::{Effect, Fault, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An operator's script runs inside the node; if it fails, the run is inconclusive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(extend("required" = ["run"]))]
pub struct Command {
    /// The script, for `sh -e`.
    #[schemars(required, example = &"pg_ctl promote")]
    pub(super) run: Option<String>,
}

impl Fault for Command {
    const NAME: &str = "command";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "an operator's command";

    fn effect(&self) -> Effect {
        Effect::Command
    }

    /// A script cannot be drawn, and no backend with swarms runs one.
    fn draw(_: &mut Draw) -> Self {
        Command::default()
    }
}
