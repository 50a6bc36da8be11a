//! The delivery guarantees that a service or an engine can claim.

use aftermath_record::record::{Guarantee, ValueClass};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The delivery guarantee claimed for each accepted input. No guarantee allows wrong values.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[allow(clippy::enum_variant_names)]
pub enum Claims {
    /// Outputs are never lost, but may be duplicated.
    AtLeastOnce,
    /// Outputs may be lost, but are never duplicated.
    AtMostOnce,
    /// Outputs are neither lost nor duplicated.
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

    #[doc(hidden)]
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
