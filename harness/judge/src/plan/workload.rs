//! The inputs of a run, with the instants at which the source is to emit them.

use aftermath_core::seed::{Draw, Seed};
use aftermath_scenario::config::{Event, InputConfig, Pace};
use aftermath_scenario::values::Share;
use aftermath_systems::protocol::{Field, Nanos, Payload};

/// The contents of all inputs, and the texts of their keys.
pub fn payloads(input: &InputConfig, seed: Seed) -> (Vec<Payload>, Vec<String>) {
    match input {
        InputConfig::Recorded(recording) => {
            let row = |row: &Vec<Field>| Payload::Record(row.as_slice().into());
            (recording.rows.iter().map(row).collect(), recording.symbols.clone())
        }
        InputConfig::Events(events) => {
            let pair = |event: &Event| Payload::Pair { key: event.key, value: event.value };
            (events.list.iter().map(pair).collect(), events.keys.clone())
        }
        #[cfg(feature = "nexmark")]
        InputConfig::Nexmark { events } => super::nexmark::events(seed, *events),
        #[cfg(not(feature = "nexmark"))]
        InputConfig::Nexmark { .. } => panic!("NEXMark input needs the feature `nexmark`"),
        InputConfig::Generated { tuples, keys, hot } => {
            let mut draw = seed.stream("workload");
            let mut pair = || Payload::Pair {
                key: key(&mut draw, *keys, *hot),
                value: 1 + draw.below(100) as i64,
            };
            ((0..*tuples).map(|_| pair()).collect(), Vec::new())
        }
    }
}

/// Draws one of `keys` keys: uniformly, or the first with the probability `hot`.
fn key(draw: &mut Draw, keys: u32, hot: Share) -> u32 {
    if hot.0 == 0 {
        draw.below(u64::from(keys)) as u32
    } else if keys == 1 || draw.below(1_000_000) < u64::from(hot.0) {
        0
    } else {
        1 + draw.below(u64::from(keys - 1)) as u32
    }
}

/// When so many tuples are due, and then the end of the stream, ns. `phase`: when the first one is,
/// at an even rate.
pub fn instants(
    input: &InputConfig,
    pace: Pace,
    phase: impl FnOnce() -> Nanos,
    tuples: usize,
) -> Vec<Nanos> {
    match (pace, input) {
        (Pace::Recorded { speed }, InputConfig::Events(events)) => {
            events.instants(speed).chain([events.length_ns(speed)]).collect()
        }
        (Pace::Recorded { .. }, _) => unreachable!("the scenario reader rejects it"),
        (Pace::Even { tuples: rate, in_ns }, _) => {
            let phase = phase();
            // Exact: never a sum of rounded steps.
            let at = |index: u64| match index.checked_mul(in_ns) {
                Some(product) => product / rate,
                None => (u128::from(index) * u128::from(in_ns) / u128::from(rate)) as Nanos,
            };
            (0..=tuples as u64).map(|index| phase + at(index)).collect()
        }
    }
}
