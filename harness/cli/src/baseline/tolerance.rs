//! Tolerances: how far a number of a run may be from that of the same run in the baseline.
//!
//! The distance is always measured from the blessed value, so small steps add up until they fail.

use super::nature::Nature;
use super::value::{is_held, of_causes, quantity, unit};
use aftermath_record::measure::Measure;
use aftermath_record::quantity::Unit;
use aftermath_systems::options::{counts_bytes, parse_duration, parse_percent, parse_size};
use aftermath_tables::diagnostic::nearest;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tolerance {
    /// The quantities that it names; none if it is for all. A short name may stand for several.
    names: Vec<String>,
    amount: Amount,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Amount {
    /// A share of the baseline's value, ppm.
    Relative(u32),
    Nanoseconds(u64),
    Bytes(u64),
    Count(u64),
    /// A difference of two shares, ppm.
    Points(u32),
}

impl Amount {
    fn parse(text: &str) -> Option<Amount> {
        if let Ok(count) = text.parse::<u64>() {
            // Zero needs no unit.
            return Some(if count == 0 { Amount::Relative(0) } else { Amount::Count(count) });
        }
        if let Some(points) = text.strip_suffix("pp") {
            return parse_percent(&format!("{points}%")).ok().map(Amount::Points);
        }
        (parse_percent(text).ok().map(Amount::Relative))
            .or_else(|| parse_duration(text).ok().map(Amount::Nanoseconds))
            .or_else(|| parse_size(text).ok().map(Amount::Bytes))
    }

    /// The largest distance from `old` for the values with this name; `None` for another unit.
    fn distance(self, name: &str, old: u64) -> Option<u64> {
        match (self, unit(name)) {
            (Amount::Relative(ppm), _) => {
                Some((u128::from(old) * u128::from(ppm) / 1_000_000) as u64)
            }
            (Amount::Nanoseconds(ns), Unit::Nanoseconds) => Some(ns),
            (Amount::Bytes(bytes), Unit::Count) if counts_bytes(name) => Some(bytes),
            (Amount::Count(count), unit @ (Unit::Count | Unit::Thousandths)) => {
                Some(unit.of_whole(count))
            }
            (Amount::Points(ppm), Unit::Millionths) => Some(u64::from(ppm)),
            _ => None,
        }
    }
}

impl Tolerance {
    /// Reads `5%`, `20ms` or `downtime=20ms`.
    ///
    /// # Errors
    /// What is wrong with the text, and what to write.
    pub fn parse(text: &str) -> Result<Tolerance, String> {
        let (name, written) = match text.split_once('=') {
            Some((name, amount)) => (Some(name.trim()), amount.trim()),
            None => (None, text.trim()),
        };
        let amount = Amount::parse(written).ok_or_else(|| {
            format!(
                "`{written}` is not a tolerance; write a share up to 100%, or an amount such as \
                 20ms, 1MB, 3 or 2pp, alone or after a quantity: downtime=5%"
            )
        })?;
        let Some(name) = name else { return Ok(Tolerance { names: Vec::new(), amount }) };
        let mut names = quantities(name)?;
        let example = match unit(&names[0]) {
            Unit::Nanoseconds => "20ms",
            Unit::Millionths => "2pp",
            Unit::Count | Unit::Thousandths => "3",
        };
        names.retain(|name| amount.distance(name, 0).is_some());
        if names.is_empty() {
            return Err(format!(
                "`{written}` is not in the unit of `{name}`; write {name}={example} or {name}=5%"
            ));
        }
        Ok(Tolerance { names, amount })
    }

    /// Whether it names the values with this name, also those of an earlier recovery.
    pub(super) fn is_about(&self, name: &str) -> bool {
        let name = quantity(name).map_or(name, |quantity| quantity.name());
        self.names.iter().any(|named| named == name)
    }
}

/// The quantities of a baseline that a name stands for; at least one.
fn quantities(name: &str) -> Result<Vec<String>, String> {
    let causes: Vec<String> = of_causes().collect();
    match Measure::named(name) {
        Some(measure) if is_held(measure.quantity(false).name()) => {
            let of_workloads = measure.quantity(true);
            let meant = [measure.quantity(false), of_workloads, of_workloads.for_applications()];
            Ok(meant.map(|quantity| quantity.name().to_string()).into())
        }
        Some(_) => Err(format!("a baseline does not store `{name}`; limit it with a budget")),
        None if causes.iter().any(|cause| cause == name) => Ok(vec![name.to_string()]),
        None => {
            let mut known: Vec<&str> = Measure::names().collect();
            known.extend(causes.iter().map(String::as_str));
            let help = match nearest(name, known.into_iter()) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "`aftermath list quantities` lists the quantities".to_string(),
            };
            Err(format!("unknown quantity `{name}`; {help}"))
        }
    }
}

/// Whether any of the tolerances that apply covers a change. Those that name a quantity replace
/// those for all. Harm and scope have only the former, and never from or to zero.
pub fn is_tolerated(tolerances: &[Tolerance], name: &str, old: u64, new: u64) -> bool {
    let is_named = tolerances.iter().any(|tolerance| tolerance.is_about(name));
    let is_strict = matches!(Nature::of(name), Nature::Harm | Nature::Scope);
    if is_strict && (!is_named || old == 0 || new == 0) {
        return false;
    }
    let applies = |tolerance: &&Tolerance| {
        if is_named { tolerance.is_about(name) } else { tolerance.names.is_empty() }
    };
    let mut distances =
        tolerances.iter().filter(applies).filter_map(|it| it.amount.distance(name, old));
    distances.any(|distance| old.abs_diff(new) <= distance)
}
