//! Parsers of options.

use crate::records::Shard;
use aftermath_core::check::{Consumers, Isolation, Model};
use aftermath_core::claims::Claims;
use aftermath_record::measure::{Measure, SHORT_NAMES};
use aftermath_scenario::SEEDS_MAX;
use aftermath_scenario::config::Worlds;
use aftermath_streams::sweep::FAULTS;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::{parse_duration, parse_size};
use aftermath_systems::protocol::Nanos;
use aftermath_tables::Quotes;
use aftermath_tables::diagnostic::nearest;
use clap::builder::{PossibleValue, PossibleValuesParser, RangedU64ValueParser, TypedValueParser};
use std::ffi::OsStr;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::time::Duration;

/// A range of seeds, or one.
pub fn seeds(text: &str) -> Result<Range<u64>, String> {
    let wrong = || format!("`{text}` is not a range of seeds; write `0..20` or a single seed");
    if let Ok(seed) = text.parse::<u64>() {
        let last = || format!("the largest seed is {}", u64::MAX - 1);
        return Ok(seed..seed.checked_add(1).ok_or_else(last)?);
    }
    let (from, to) = text.split_once("..").ok_or_else(wrong)?;
    let from = from.parse().map_err(|_| wrong())?;
    let to = to.parse().map_err(|_| wrong())?;
    if from > to {
        return Err(format!("`{text}` ends before it starts"));
    }
    if to - from > SEEDS_MAX {
        return Err(format!("more than {SEEDS_MAX} seeds; run them in parts"));
    }
    Ok(from..to)
}

/// One seed.
pub fn seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("`{text}` is not a single seed; write a number such as `7`"))
}

/// Runs at once.
pub fn jobs(text: &str) -> Result<u16, String> {
    let number = text.parse().ok().filter(|jobs| *jobs > 0);
    number.ok_or_else(|| {
        format!("`{text}` is not a valid number of jobs; write a number from 1 to {}", u16::MAX)
    })
}

/// Virtual instants, ns: from the first one on, and before the second.
pub fn instants(text: &str) -> Result<Range<Nanos>, String> {
    let wrong = |error| format!("`{text}` {error}; write `1.5s..2s`, `1.5s..` or `..2s`");
    let (from, until) = text.split_once("..").ok_or_else(|| wrong("is not a time range"))?;
    let instant = |text: &str, open| match text {
        "" => Ok(open),
        _ => parse_duration(text),
    };
    let from = instant(from, 0)?;
    let until = instant(until, Nanos::MAX)?;
    if from > until { Err(wrong("ends before it starts")) } else { Ok(from..until) }
}

/// A number from 1 on.
pub fn at_least_one(text: &str) -> Result<NonZeroUsize, String> {
    text.parse().map_err(|_| format!("`{text}` is not a positive integer"))
}

/// A quantity, or a short name for one.
pub fn measure(text: &str) -> Result<Measure, String> {
    Measure::named(text).ok_or_else(|| {
        let near = nearest(text, Measure::names());
        let near = near.map_or(String::new(), |near| format!(" did you mean `{near}`?"));
        let short = SHORT_NAMES.map(|short| short.name).join(", ");
        format!("unknown quantity;{near} write {short}, or one of `aftermath list quantities`")
    })
}

/// Parts of a grid.
pub fn steps() -> RangedU64ValueParser {
    clap::value_parser!(u64).range(1..=1000)
}

/// `I/N`.
pub fn shard(text: &str) -> Result<Shard, String> {
    let numbers = text.split_once('/').and_then(|(a, b)| Some((a.parse().ok()?, b.parse().ok()?)));
    match numbers {
        Some((number, of)) if (1..=of).contains(&number) => Ok(Shard { number, of }),
        Some((0, _)) => Err("shards are counted from 1: `1/4` to `4/4`".to_string()),
        _ => Err(format!("`{text}` is not a valid shard; write `1/4` to `4/4`")),
    }
}

/// Wall time.
pub fn time_limit(text: &str) -> Result<Duration, String> {
    Ok(Duration::from_nanos(parse_duration(text)?))
}

/// A number of MiB, or a size that is rounded up to them.
pub fn mebibytes(text: &str) -> Result<u64, String> {
    text.parse().or_else(|_| parse_size(text).map(|bytes| bytes.div_ceil(1 << 20)))
}

/// The faults that only the sweep of a cluster or an application can inject.
pub const FAULTS_OF_CLUSTERS: [&str; 9] = [
    "lost-reply",
    "lost-request",
    "error-reply",
    "overlap",
    "process-stop",
    "outage",
    "slow-call",
    "long-crash",
    "restart-error",
];

/// The names of the faults that a sweep of strategies, of a service or of a cluster can inject.
pub fn swept_faults() -> impl TypedValueParser<Value = &'static str> {
    let kinds = FAULTS.into_iter().chain([FaultKind::PowerLoss]);
    let names = kinds.map(|kind| aftermath_core::faults::of(kind).name).chain(FAULTS_OF_CLUSTERS);
    one_of(names.map(|name| (name, name)).collect())
}

/// Accepts the names of these values, and lists them in `--help`.
pub fn one_of<T: Copy + Send + Sync + 'static>(
    named: Vec<(&'static str, T)>,
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(named.iter().map(|(name, _)| *name)).map(move |given| {
        named.iter().find(|(name, _)| *name == given).expect("clap checked the name").1
    })
}

/// One seed, or a range that has only one.
pub fn one_seed(text: &str) -> Result<u64, String> {
    if !text.contains("..") {
        return seed(text);
    }
    let range = seeds(text)?;
    if range.end.checked_sub(range.start) != Some(1) {
        return Err("a sweep has one seed; make a sweep with its own --out for each".to_string());
    }
    Ok(range.start)
}

/// The name of a guarantee.
pub fn guarantees() -> impl TypedValueParser<Value = Claims> {
    one_of(Claims::ALL.map(|claims| (claims.name(), claims)).to_vec())
}

/// The name of the way in which the consumers of a log move.
pub fn consumers() -> impl TypedValueParser<Value = Consumers> {
    one_of(Consumers::ALL.map(|consumers| (consumers.name(), consumers)).to_vec())
}

/// The name of a data type whose histories can be checked.
pub fn models() -> impl TypedValueParser<Value = Model> {
    one_of(Model::ALL.map(|model| (model.name(), model)).to_vec())
}

/// How the expected and the observed file are quoted: one style for both, or `a=b`.
pub fn quotes(text: &str) -> Result<[Quotes; 2], String> {
    let style = |name: &str| match name {
        "standard" => Ok(Quotes::Standard),
        "backslash" => Ok(Quotes::Backslash),
        "none" => Ok(Quotes::None),
        _ => Err("write standard, backslash or none, or two of them: standard=none".to_string()),
    };
    let (expected, observed) = text.split_once('=').unwrap_or((text, text));
    Ok([style(expected)?, style(observed)?])
}

/// The name of an isolation level.
pub fn levels() -> impl TypedValueParser<Value = Isolation> {
    LevelParser
}

/// Offers the levels for completion, as [`one_of`] does. It leaves out clap's tip of a similar name,
/// which could be that of a weaker level.
#[derive(Clone)]
struct LevelParser;

impl TypedValueParser for LevelParser {
    type Value = Isolation;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Isolation, clap::Error> {
        Isolation::named.parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Isolation::ALL.iter().map(|level| PossibleValue::new(level.name()))))
    }
}

/// The name of a choice of simulators.
pub fn worlds() -> impl TypedValueParser<Value = Worlds> {
    one_of(Worlds::ALL.to_vec())
}
