//! The machine loses its power, and its disk keeps what was synced. Peers learn only by missing its
//! heartbeats. Frames that had left it arrive all the same.

use super::{Effect, Fault, Left, Place};
use crate::seed::Draw;
use schemars::JsonSchema;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

/// The machine loses power and goes silent; its disk keeps only what was fsynced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PowerLoss {
    /// For a service: a file's unsynced size and its unsynced data survive independently.
    pub(super) independent_size: bool,
    /// For a cluster: what the disk keeps of the changes that were not synced. Default: consecutive
    /// seeds take the outcomes in turn.
    #[schemars(example = &"torn")]
    pub(super) keeps: Option<Keeps>,
}

/// What a disk keeps of the changes that were not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Keeps {
    // None of them.
    Synced,
    // New names, removals and truncations, but no data.
    Names,
    // The names, and some pages of the data.
    Torn,
    // Some pages that were overwritten, but no name and no new length.
    Pages,
    Everything,
}

impl Keeps {
    /// The outcome whose turn it is. Every second turn keeps nothing, so that the commonest bug, a
    /// reply before the sync, cannot escape a handful of seeds.
    pub fn in_turn(turn: u64) -> Keeps {
        use Keeps::{Everything, Names, Pages, Synced, Torn};
        const OTHERS: [Keeps; 10] =
            [Torn, Names, Pages, Torn, Names, Torn, Pages, Names, Torn, Everything];
        if turn.is_multiple_of(2) { Synced } else { OTHERS[(turn / 2 % 10) as usize] }
    }
}

impl Serialize for PowerLoss {
    /// A text leaves out the settings that are not set, so that stored records stay the same. A
    /// plan for another process must have every field.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let writes_size = self.independent_size || !serializer.is_human_readable();
        let writes_keeps = self.keeps.is_some() || !serializer.is_human_readable();
        let fields = usize::from(writes_size) + usize::from(writes_keeps);
        let mut table = serializer.serialize_struct("PowerLoss", fields)?;
        if writes_size {
            table.serialize_field("independent_size", &self.independent_size)?;
        }
        if writes_keeps {
            table.serialize_field("keeps", &self.keeps)?;
        }
        table.end()
    }
}

impl Fault for PowerLoss {
    const NAME: &str = "power-loss";
    const PLACE: Place = Place::Node;
    const NOUN: &str = "a loss of power";

    fn effect(&self) -> Effect {
        let leaves = match self.keeps {
            _ if self.independent_size => Left::SizeOrData,
            Some(_) => Left::Chosen,
            None => Left::Synced,
        };
        Effect::Crash { closes_connections: false, leaves, wire_dies: false }
    }

    fn draw(_: &mut Draw) -> Self {
        PowerLoss::default()
    }
}
