//! The values of a run that a baseline holds, by name, and how each is written.

use super::outputs::{self, without_output};
use super::verdict;
use aftermath_record::application::Output;
use aftermath_record::measure;
use aftermath_record::quantity::{Number, Quantity, Unit};
use aftermath_record::reading::Reading;
use aftermath_record::record::Record;
use aftermath_record::words::in_unit;
use aftermath_systems::options::{format_duration, parse_duration};
use aftermath_systems::protocol::Cause;

/// The value of a quantity in one run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    /// The run has no such number.
    Nothing,
    /// The run should have the time, and did not measure it.
    Unknown,
    Number(Number),
    Text(String),
}

/// Quantities that are words; all others are numbers.
const TEXTS: [&str; 3] = ["status", "claimed", "observed"];

/// The names of two values: the hashes of all events of the run, and of its reference run. They show that
/// something changed.
pub const HASHES: [&str; 2] = ["hash.run", "hash.twin"];

/// The name of the weight of a step. Only the runs of a stepped fault have it.
pub const WEIGHT: &str = "step.weight_ppm";

/// The name of the time that a fixed piece of work took, ns. Only runs that charge computing have it.
pub const PROBE: &str = "machine.probe_ns";

/// The start of the name of a weighted mean over the steps of a seed.
pub const MEAN: &str = "mean.";

/// Parts of a recovery that no baseline holds. R1, R2, detection and the two times of the output
/// are enough to see a change. The last entry is advice, and no result.
const LEFT_OUT: [Quantity; 9] = [
    Quantity::R3,
    Quantity::Silence,
    Quantity::PeakLag,
    Quantity::Down,
    Quantity::Redirect,
    Quantity::Restore,
    Quantity::Replay,
    Quantity::CatchUp,
    Quantity::TuplesNeeded,
];

/// The quantity with this name, also that of an earlier recovery (`fault.0.recovery.r2`), of
/// a mean (`mean.duplicates`) or of an output (`outputs.payments.lost`).
pub fn quantity(name: &str) -> Option<Quantity> {
    let name = without_output(name.strip_prefix(MEAN).unwrap_or(name));
    let earlier = name.strip_prefix("fault.").and_then(|rest| rest.split_once('.'));
    Quantity::named(earlier.map_or(name, |(_, name)| name))
}

/// The name that tables use for the values with this name.
pub fn title(name: &str) -> String {
    if let Some((output, value)) = outputs::split(name) {
        return format!("{output}: {}", title(value));
    }
    let title = match name {
        "status" => "verdict",
        "claimed" => "claimed guarantee",
        "observed" => "observed guarantee",
        _ => Quantity::named(name).map_or(name, |quantity| measure::title(quantity)),
    };
    title.to_string()
}

/// Whether a baseline holds the values with this name.
pub fn is_held(name: &str) -> bool {
    !quantity(name).is_some_and(|quantity| LEFT_OUT.contains(&quantity))
}

/// The unit of the values with this name.
pub fn unit(name: &str) -> Unit {
    quantity(name).map_or(Unit::Count, Quantity::unit)
}

/// The value of a run that does not mention a quantity. A cause without traffic is left out of
/// records, and counts as zero.
pub fn unmentioned(name: &str) -> Value {
    if ["overhead.messages.", "overhead.bytes."].iter().any(|of| name.starts_with(of)) {
        Value::Number(Number::Exactly(0))
    } else {
        Value::Nothing
    }
}

/// Messages and bytes of each cause, which budgets may name beside every [`Quantity`].
pub fn of_causes() -> impl Iterator<Item = String> {
    let named = |what: &'static str| {
        Cause::ALL.iter().map(move |cause| format!("overhead.{what}.{}", cause.name()))
    };
    named("messages").chain(named("bytes"))
}

/// All values of a run.
pub fn values(record: &Record) -> Vec<(String, Value)> {
    let texts = [
        ("status", verdict::status(record.status).to_string()),
        ("claimed", verdict::claimed(&record.claimed)),
        ("observed", verdict::observed(record)),
        ("hash.run", record.trace_hash.clone()),
        ("hash.twin", record.twin_hash.clone()),
    ];
    let mut list: Vec<_> =
        texts.into_iter().map(|(name, text)| (name.to_string(), Value::Text(text))).collect();
    // "Nothing" is stored too: a baseline then shows which quantities existed when it was written.
    for quantity in Quantity::ALL.iter().filter(|quantity| is_stored(**quantity, record)) {
        list.push((quantity.name().to_string(), Value::of(Reading::of(*quantity, record))));
    }
    // The values of a single output are those of the run.
    if let Some(application) = record.application().filter(|run| run.outputs.len() > 1) {
        list.extend(application.outputs.iter().flat_map(|output| of_output(record, output)));
    }
    let mut put = |name: String, number: Number| list.push((name, Value::Number(number)));
    if let Some(step) = record.step {
        put(WEIGHT.to_string(), Number::Exactly(step.weight_ppm.into()));
    }
    if let Some(ns) = record.probe_ns() {
        put(PROBE.to_string(), Number::Exactly(ns));
    }
    for (cause, traffic) in &record.overhead.traffic {
        put(format!("overhead.messages.{cause}"), Number::Exactly(traffic.messages));
        put(format!("overhead.bytes.{cause}"), Number::Exactly(traffic.bytes));
    }
    // The last recovery has the plain names; earlier ones are numbered.
    let recovered = record.faults.iter().enumerate().filter_map(|(n, f)| Some((n, f.recovery?)));
    let mut recovered: Vec<_> = recovered.collect();
    recovered.pop();
    for (nth, earlier) in &recovered {
        for quantity in Quantity::ALL {
            let number = quantity.of_recovery(earlier);
            number.into_iter().for_each(|n| put(format!("fault.{nth}.{}", quantity.name()), n));
        }
    }
    list
}

/// Whether the baseline of such a run mentions a quantity.
fn is_stored(quantity: Quantity, record: &Record) -> bool {
    if record.application().is_some() {
        return quantity.fits_applications();
    }
    !quantity.is_application_only()
        && (record.back_pressure.is_some() || !quantity.needs_credits())
        && (record.monthly.is_some() || !quantity.is_monthly())
        && (record.history.is_some() || !quantity.is_history_only())
}

/// The values of one output of an application.
fn of_output(record: &Record, output: &Output) -> Vec<(String, Value)> {
    let name = |value| outputs::name(&output.name, value);
    let observed = output.observed.as_ref().map_or_else(|| UNKNOWN.to_string(), verdict::guarantee);
    let mut list = vec![
        (name("claimed"), Value::Text(verdict::guarantee(&output.claimed))),
        (name("observed"), Value::Text(observed)),
    ];
    for quantity in Quantity::OF_OUTPUTS {
        list.push((name(quantity.name()), Value::of(Reading::of_output(quantity, record, output))));
    }
    list
}

/// Stands where a run has no such number.
const NOTHING: &str = "nothing";
/// Stands for [`Value::Unknown`].
const UNKNOWN: &str = "unknown";

impl Value {
    fn of(reading: Reading) -> Value {
        match reading {
            Reading::Unknown => Value::Unknown,
            reading => reading.number().map_or(Value::Nothing, Value::Number),
        }
    }

    /// Its form in the file: times as scenarios write them.
    pub fn toml(&self, name: &str) -> toml::Value {
        let Value::Number(Number::Exactly(number)) = self else {
            return toml::Value::String(self.shown(name));
        };
        match (unit(name), i64::try_from(*number)) {
            (Unit::Thousandths, _) => toml::Value::Float(*number as f64 / 1e3),
            (Unit::Count | Unit::Millionths, Ok(number)) => toml::Value::Integer(number),
            _ => toml::Value::String(self.shown(name)),
        }
    }

    /// Reads the value of a quantity; `None` if it is none.
    pub fn read(name: &str, value: &toml::Value) -> Option<Value> {
        let exactly = |number| Some(Value::Number(Number::Exactly(number)));
        let time = |text: &str| parse_duration(text).ok();
        match (value, unit(name)) {
            (toml::Value::Integer(number), Unit::Thousandths) => {
                exactly(u64::try_from(*number).ok()?.checked_mul(1000)?)
            }
            (toml::Value::Integer(number), _) => exactly(u64::try_from(*number).ok()?),
            (toml::Value::Float(number), _) if *number >= 0.0 && number.is_finite() => {
                exactly((number * 1e3).round() as u64)
            }
            (toml::Value::String(text), _) if is_text(name) => Some(Value::Text(text.clone())),
            (toml::Value::String(text), _) if text == NOTHING => Some(Value::Nothing),
            (toml::Value::String(text), _) if text == UNKNOWN => Some(Value::Unknown),
            (toml::Value::String(text), Unit::Nanoseconds) => match text.strip_prefix("> ") {
                Some(bound) => Some(Value::Number(Number::MoreThan(time(bound)?))),
                None => exactly(time(text)?),
            },
            (toml::Value::String(text), _) => match text.strip_prefix("> ") {
                Some(bound) => Some(Value::Number(Number::MoreThan(bound.parse().ok()?))),
                None => exactly(text.parse().ok()?),
            },
            _ => None,
        }
    }

    pub fn number(&self) -> Option<Number> {
        match self {
            Value::Number(number) => Some(*number),
            Value::Nothing | Value::Unknown | Value::Text(_) => None,
        }
    }

    /// The value of a quantity as tables show it.
    pub fn rounded(&self, name: &str) -> String {
        let rounded = |number: u64| in_unit(unit(name), number as f64);
        match self {
            Value::Number(Number::Exactly(number)) => rounded(*number),
            Value::Number(Number::MoreThan(bound)) => format!("> {}", rounded(*bound)),
            Value::Nothing | Value::Unknown | Value::Text(_) => self.shown(name),
        }
    }

    /// The exact value of a quantity, for people.
    pub fn shown(&self, name: &str) -> String {
        match self {
            Value::Nothing => NOTHING.to_string(),
            Value::Unknown => UNKNOWN.to_string(),
            Value::Number(Number::Exactly(number)) => shown(name, *number),
            Value::Number(Number::MoreThan(bound)) => format!("> {}", shown(name, *bound)),
            Value::Text(text) => text.clone(),
        }
    }
}

fn is_text(name: &str) -> bool {
    TEXTS.contains(&without_output(name)) || HASHES.contains(&name)
}

/// A number of a quantity, for people.
pub fn shown(name: &str, number: u64) -> String {
    match unit(name) {
        Unit::Nanoseconds => span(number),
        Unit::Thousandths => format!("{}", number as f64 / 1e3),
        Unit::Count | Unit::Millionths => number.to_string(),
    }
}

/// An exact span of time, in milliseconds unless it is whole or tiny: so a column of them can be
/// compared by eye.
fn span(ns: u64) -> String {
    match (ns / 1_000_000, ns % 1_000_000) {
        (_, 0) => format_duration(ns),
        (0, rest) if rest < 1_000 => format_duration(ns),
        (ms, rest) => format!("{ms}.{rest:06}").trim_end_matches('0').to_string() + "ms",
    }
}

/// The place of a percentile among so many sorted values: the smallest that so many percent of them
/// do not exceed.
pub fn rank(of: usize, percent: usize) -> usize {
    (of * percent).div_ceil(100).max(1) - 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_come_back_from_the_file_as_they_were() {
        let exactly = |number| Value::Number(Number::Exactly(number));
        for (name, value) in [
            ("lost", exactly(0)),
            ("handlers", exactly(u64::MAX)),
            ("recovery.r2", exactly(301_234_567)),
            ("recovery.r2", exactly(0)),
            ("recovery.r2", exactly(7)),
            ("fault.0.recovery.r2", exactly(1_000)),
            ("recovery.r3", Value::Number(Number::MoreThan(9_000_000_000))),
            ("source.peak_backlog", Value::Number(Number::MoreThan(9_000))),
            ("recovery.r1", Value::Nothing),
            ("output.normal_again", Value::Unknown),
            ("observed", Value::Text("unknown".into())),
            ("overhead.messages_per_checkpoint", exactly(12_000)),
            ("overhead.messages_per_checkpoint", exactly(12_345)),
            ("observed", Value::Text("> 1s".into())),
            ("hash.run", Value::Text("0000000000000012".into())),
        ] {
            assert_eq!(Value::read(name, &value.toml(name)), Some(value), "{name}");
        }
        for (name, text) in [("lost", "-1"), ("lost", "'many'"), ("lost", "true")] {
            let table: toml::Table = format!("v = {text}").parse().expect("TOML");
            assert_eq!(Value::read(name, &table["v"]), None, "{text}");
        }
    }
}
