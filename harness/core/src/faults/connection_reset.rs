//! The connections over the links break. Frames on the way are lost, and the session sends them
//! again over a new connection, which can be made at the end of the fault. Both ends of a broken
//! connection are told so, one delay later: to them it looks like the death of the other process.
//!
//! In a service, the fault can instead abort each request on its links while the handler runs.

use super::{Abort, Effect, Fault, LinkEffect, Place, pick};
use crate::seed::Draw;
use crate::units::{Span, Time};
use schemars::JsonSchema;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

/// Connections are reset: lost frames are retransmitted, and each end considers the other dead.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConnectionReset {
    /// Whether the ends are notified that the connection was lost.
    told: Told,
    /// For a service: the link stays up, and the client of each request gives up in this way while
    /// the fault lasts. Default: "reset" if `after` is set.
    #[schemars(example = &"close")]
    abort: Option<AbortBy>,
    /// For a service: the time from the last bytes of a request to its abort. Default: 0.
    #[schemars(example = &"5ms")]
    after: Option<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AbortBy {
    Reset,
    Close,
}

impl ConnectionReset {
    pub(super) fn aborting(abort: Abort) -> ConnectionReset {
        let by = if abort.closes { AbortBy::Close } else { AbortBy::Reset };
        ConnectionReset { told: Told::Both, abort: Some(by), after: Some(Time(abort.after_ns)) }
    }
}

impl Serialize for ConnectionReset {
    /// A text leaves out the settings that are not set, so that stored records stay the same. A
    /// plan for another process must have every field.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let writes_abort = self.abort.is_some() || !serializer.is_human_readable();
        let writes_after = self.after.is_some() || !serializer.is_human_readable();
        let fields = 1 + usize::from(writes_abort) + usize::from(writes_after);
        let mut table = serializer.serialize_struct("ConnectionReset", fields)?;
        table.serialize_field("told", &self.told)?;
        if writes_abort {
            table.serialize_field("abort", &self.abort)?;
        }
        if writes_after {
            table.serialize_field("after", &self.after)?;
        }
        table.end()
    }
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
        let abort = (self.abort.is_some() || self.after.is_some()).then(|| Abort {
            after_ns: self.after.map_or(0, Span::ns),
            closes: self.abort == Some(AbortBy::Close),
        });
        Effect::Link(LinkEffect::Reset { told: self.told == Told::Both, abort })
    }

    fn draw(draw: &mut Draw) -> Self {
        ConnectionReset { told: pick(draw, &[Told::Both, Told::Nobody]), abort: None, after: None }
    }
}
