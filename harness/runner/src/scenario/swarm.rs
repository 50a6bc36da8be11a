//! `[faults.swarm]`: how each seed draws a schedule.

use super::values::{FaultName, Ticks};
use crate::faults;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use smart_default::SmartDefault;
use std::ops::Range;

/// Faults that are drawn.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Drawn {
    /// Each seed draws which kinds of faults may occur, and then how many, which, where and when.
    #[schemars(required, example = one_swarm())]
    pub swarm: Option<Swarm>,
}

fn one_swarm() -> Value {
    json!({ "most": 4 })
}

#[derive(Clone, Debug, PartialEq, Eq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Swarm {
    /// The faults that may occur, of which each seed draws a part; all, if left out.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub kinds: Option<Vec<FaultName>>,
    /// Most faults of a schedule.
    #[default = 4]
    #[schemars(range(min = 1, max = 1000))]
    pub most: u32,
    /// The first fault begins then at the earliest; if left out, at the first tick.
    pub from: Option<Ticks>,
    /// All begin before, and within the stream; if left out, until its end.
    pub until: Option<Ticks>,
    /// Whether failures may come while others are recovered from, and near the begin and end of
    /// others.
    pub overlap: bool,
    /// Whether machines of sources may fail, too.
    pub sources: bool,
    /// Whether any fault may occur anywhere, promised or not; a broken promise is told then and is
    /// no failure.
    pub beyond_claims: bool,
}

impl Swarm {
    /// The kinds that may occur, in the order of the file: the seed draws from this list.
    pub fn kinds(&self) -> Vec<FaultKind> {
        let named = |name: &FaultName| faults::ALL.iter().find(|fault| fault.name == name.0);
        match &self.kinds {
            Some(names) => names.iter().filter_map(named).map(|fault| fault.kind).collect(),
            None => faults::ALL.iter().map(|fault| fault.kind).collect(),
        }
    }

    /// The instants at which a fault may begin, ns. The reader has filled in both ends.
    pub fn span(&self) -> Range<Nanos> {
        self.from.map_or(0, Ticks::ns)..self.until.map_or(Nanos::MAX, Ticks::ns)
    }
}
