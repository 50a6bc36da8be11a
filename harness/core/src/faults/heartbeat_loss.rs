//! Each heartbeat is lost with this probability; everything else comes over. Detectors err, and the
//! machine that was suspected lives.

use super::{Effect, Fault, LinkEffect, Place, pick};
use crate::units::Share;
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};
use smart_default::SmartDefault;

/// Heartbeats are dropped at random; other traffic is unaffected.
#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Deserialize, JsonSchema)]
#[serde(default)]
pub struct HeartbeatLoss {
    /// The probability that a heartbeat is lost.
    #[default(Share::percent(50))]
    probability: Share,
    /// For a service: the port of its heartbeats. All packets from and to it count as heartbeats.
    #[schemars(range(min = 1, max = 65_535), example = 7001)]
    port: Option<u16>,
}

impl Serialize for HeartbeatLoss {
    /// A text leaves a missing port out. A plan for another process must have every field.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let is_said = self.port.is_some() || !serializer.is_human_readable();
        let mut table = serializer.serialize_struct("HeartbeatLoss", 1 + usize::from(is_said))?;
        table.serialize_field("probability", &self.probability)?;
        if is_said {
            table.serialize_field("port", &self.port)?;
        }
        table.end()
    }
}

impl Fault for HeartbeatLoss {
    const NAME: &str = "heartbeat-loss";
    const PLACE: Place = Place::Link;
    const NOUN: &str = "lost heartbeats";

    fn effect(&self) -> Effect {
        Effect::Link(LinkEffect::LoseHeartbeats { millionths: self.probability.0, port: self.port })
    }

    fn draw(draw: &mut Draw) -> Self {
        HeartbeatLoss { probability: Share::percent(pick(draw, &[10, 30, 50, 80])), port: None }
    }
}
