//! Draws the input, and derives from it the unit of time in which all else is drawn.

use super::dice::Dice;
use super::gaps::Gaps;
use crate::config::InputConfig;
use crate::input::{self, Consumer};
use aftermath_systems::dataflow::Graph;
use aftermath_systems::options::Options;
use aftermath_systems::pipelines::{InputSchema, Pipeline};
use aftermath_systems::protocol::{Nanos, SECOND};
use serde_json::json;
use std::collections::BTreeMap;

/// The usual length of the stream, in units.
const LENGTH: u64 = 400;
/// The usual checkpoint interval and heartbeat period, in units.
pub const INTERVAL: u64 = 20;
pub const HEARTBEAT: u64 = 5;
/// The time between tuples, in percent of a unit. In the sparse stream, a service time can exceed
/// the checkpoint interval and the detection timeout without overload.
const SPACINGS: &[u64] = &[100, 100, 100, 100, 100, 100, 200, 200, 200, 200, 50, 3_000];

pub struct Stream {
    pub unit_ns: Nanos,
    /// The mean time between tuples.
    pub spacing_ns: Nanos,
    pub length_ns: Nanos,
    /// About how many different keys occur.
    pub keys: u64,
}

/// Whether a pipeline can read the input that the scenario gives, or one that is drawn.
pub fn feeds(gaps: &Gaps, pipeline: &Pipeline) -> bool {
    let has = |key: &str| gaps.has(&format!("input.{key}"));
    let has_own_columns = ["key", "value", "time"].into_iter().any(has);
    match pipeline.input {
        InputSchema::Recorded(_) => has("recorded") && !has_own_columns,
        InputSchema::Generated => !has("nexmark") && (!has("recorded") || has_own_columns),
        InputSchema::Nexmark => !has("generated") && !has("recorded"),
    }
}

/// The graph of a pipeline with its default options.
pub fn usual_graph(pipeline: &Pipeline) -> Graph {
    (pipeline.build)(&Options::resolve(pipeline.options, &BTreeMap::new()))
}

/// `None`: the input has an error.
pub fn fill(gaps: &mut Gaps, dice: &mut Dice, pipeline: &Pipeline) -> Option<Stream> {
    let of_interval = gaps.time("timing.interval").map(|ns| ns / INTERVAL);
    let given_unit = of_interval.or(gaps.time("timing.heartbeat").map(|ns| ns / HEARTBEAT));
    let given_unit = given_unit.map(|ns| ns.max(1));
    let has_pace =
        ["input.rate_per_s", "input.every", "input.speed"].iter().any(|key| gaps.has(key));
    let has_tuples =
        ["input.generated", "input.nexmark", "input.recorded"].iter().any(|key| gaps.has(key));
    if !has_pace {
        let joins = || usual_graph(pipeline).operators.iter().any(|spec| spec.inputs.len() > 1);
        let spacings: &[u64] = match pipeline.input {
            // A given number of tuples would make a sparse stream very long.
            _ if has_tuples => &[100, 100, 50],
            // Few events are persons or auctions, and a join needs many of them for any output.
            InputSchema::Nexmark if joins() => &[25],
            _ => SPACINGS,
        };
        gaps.fill_time("input.every", dice.percent(given_unit.unwrap_or(gaps.tick()), spacings));
    }
    let of_rate = gaps.number("input.rate_per_s").map(|rate| SECOND / rate.max(1));
    let spacing = of_rate.or(gaps.time("input.every")).unwrap_or(1).max(1);
    let unit = given_unit.unwrap_or(if has_pace { spacing.max(gaps.tick()) } else { gaps.tick() });
    if !has_tuples {
        let length = dice.percent(unit.saturating_mul(LENGTH), &[100, 100, 100, 200]);
        let tuples = (length / spacing).clamp(30, 2_000);
        match pipeline.input {
            InputSchema::Generated => {
                let keys = dice.pick(&[20, 20, 20, 1, 5, 100]);
                let mut table = json!({ "tuples": tuples, "keys": keys });
                if keys > 1 && dice.one_in(8) {
                    table["hot"] = "50%".into();
                }
                gaps.fill("input.generated", table);
            }
            InputSchema::Nexmark => gaps.fill("input.nexmark", json!({ "events": tuples })),
            InputSchema::Recorded(_) => {}
        }
    }
    let consumer = Consumer { kind: "pipeline", name: pipeline.name, input: pipeline.input };
    let (input, pace) = gaps.probe("input", &[], |settings| {
        let (input, _, pace) = input::read(settings, Some(consumer), &gaps.reader.recordings);
        Some((input?, pace))
    })?;
    let length_ns = input.length_ns(pace);
    let of_length = (length_ns / LENGTH).max(gaps.tick());
    let keys = match input {
        InputConfig::Generated { keys, hot, .. } if hot.0 > 0 => u64::from(keys).min(4),
        InputConfig::Generated { keys, .. } => keys.into(),
        _ => 20,
    };
    Some(Stream {
        unit_ns: if has_tuples { given_unit.unwrap_or(of_length) } else { unit },
        spacing_ns: (length_ns / input.tuples().max(1)).max(1),
        length_ns,
        keys,
    })
}
