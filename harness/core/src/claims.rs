//! Guarantees in the words of the field: what a service, or another system, promises.

use aftermath_record::record::{Guarantee, ValueClass};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What is promised about the outputs of each accepted input. None allows wrong values.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[allow(clippy::enum_variant_names)]
pub enum Claims {
    /// They come, and may come again.
    AtLeastOnce,
    /// They may be lost, and never come again.
    AtMostOnce,
    /// They come, and never again.
    #[default]
    ExactlyOnce,
}

impl Claims {
    pub const ALL: [Claims; 3] = [Claims::AtMostOnce, Claims::AtLeastOnce, Claims::ExactlyOnce];

    /// Its name in scenarios and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Claims::AtLeastOnce => "at-least-once",
            Claims::AtMostOnce => "at-most-once",
            Claims::ExactlyOnce => "exactly-once",
        }
    }

    pub fn guarantee(self) -> Guarantee {
        Guarantee {
            gap: self == Claims::AtMostOnce,
            duplicates: self == Claims::AtLeastOnce,
            value: ValueClass::Same,
            state_same: true,
            memory_bounded: None,
            settles: true,
        }
    }
}
