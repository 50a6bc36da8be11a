//! Limits on numbers. The formulas of scenarios are worked out here.

use aftermath_record::quantity::{Number, Unit};
use aftermath_record::record::Check;
use aftermath_record::words;
use aftermath_scenario::config::{AnyCase, Bound, Pace, Quantity};
use aftermath_scenario::formulas::{self, written};
use aftermath_systems::options::{
    counts_bytes, format_duration, parse_duration, parse_percent, parse_size,
};
use aftermath_systems::protocol::SECOND;
use serde::{Deserialize, Serialize};

/// A limit in the unit of its quantity (tuples, ns, ppm).
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Limit {
    /// At least and at most, both optional.
    Range(Option<u64>, Option<u64>),
    /// The prediction of a formula, and the tolerance.
    Near { predicted: Exact, within: Exact },
}

/// A number of a formula that comes back from a file as it was.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Exact(f64);

impl From<f64> for Exact {
    fn from(value: f64) -> Exact {
        Exact(value)
    }
}

impl From<Exact> for String {
    fn from(value: Exact) -> String {
        format!("{:?}", value.0)
    }
}

impl TryFrom<String> for Exact {
    type Error = std::num::ParseFloatError;

    fn try_from(text: String) -> Result<Exact, Self::Error> {
        text.parse().map(Exact)
    }
}

/// A text that is no limit.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LimitError {
    #[error("write <, <=, =, >= or > and a number")]
    NoSign,
    #[error("\"{text}\" is not {wanted}")]
    NoNumber { text: String, wanted: &'static str },
}

impl Limit {
    /// Reads `<= 1s` for a number in that unit.
    ///
    /// # Errors
    /// The part of the text that is wrong.
    pub fn parse(unit: Unit, text: &str) -> Result<Limit, LimitError> {
        Limit::parse_for("", unit, text)
    }

    /// The same for the quantity of this name. If it counts bytes, `<= 2GB` is a limit too.
    ///
    /// # Errors
    /// The part of the text that is wrong.
    pub fn parse_for(name: &str, unit: Unit, text: &str) -> Result<Limit, LimitError> {
        let text = text.trim();
        let end = text.find(|c| !"<>=".contains(c)).unwrap_or(text.len());
        let (sign, number) = text.split_at(end);
        let read =
            if unit == Unit::Count && counts_bytes(name) { parse_bytes } else { parse_number };
        let number = || read(unit, number.trim());
        // Numbers are whole in their unit, so "below 5" is "at most 4".
        Ok(match sign {
            "<=" => Limit::Range(None, Some(number()?)),
            ">=" => Limit::Range(Some(number()?), None),
            "=" | "==" => number().map(|number| Limit::Range(Some(number), Some(number)))?,
            ">" => Limit::Range(Some(number()?.saturating_add(1)), None),
            "<" => match number()?.checked_sub(1) {
                Some(most) => Limit::Range(None, Some(most)),
                None => Limit::Range(Some(1), Some(0)),
            },
            _ => return Err(LimitError::NoSign),
        })
    }

    /// Whether a value is within it.
    pub fn admits(&self, value: f64) -> bool {
        match self {
            Limit::Range(min, max) => {
                min.is_none_or(|min| value >= min as f64)
                    && max.is_none_or(|max| value <= max as f64)
            }
            Limit::Near { predicted, within } => (value - predicted.0).abs() <= within.0,
        }
    }

    /// The largest value that it admits, if there is one.
    pub fn upper(&self) -> Option<u64> {
        match self {
            Limit::Range(_, max) => *max,
            Limit::Near { predicted, within } => Some((predicted.0 + within.0) as u64),
        }
    }

    /// Whether a number of a run is certainly within it.
    pub fn admits_number(&self, number: Number) -> bool {
        match (number, self) {
            (Number::Exactly(value), _) => self.admits(value as f64),
            (Number::MoreThan(bound), Limit::Range(Some(min), None)) => {
                bound >= min.saturating_sub(1)
            }
            (Number::MoreThan(_), _) => false,
        }
    }

    /// The check of a number of a run, which may be only a lower bound.
    pub fn check_number(&self, quantity: Quantity, expected: &str, number: Number) -> Check {
        let value = number.at_least() as f64;
        let value = if quantity.is_time() { words::time(value) } else { show(quantity, value) };
        Check {
            what: quantity.name().to_string(),
            expected: expected.to_string(),
            measured: if number.exact().is_some() { value } else { format!("more than {value}") },
            held: self.admits_number(number),
        }
    }

    /// The check of a number, if there is one; `expected`: this limit, for people.
    pub fn check(
        &self,
        what: &str,
        quantity: Quantity,
        expected: &str,
        measured: Option<f64>,
    ) -> Check {
        Check {
            what: what.to_string(),
            expected: expected.to_string(),
            measured: measured.map_or("nothing".into(), |value| show(quantity, value)),
            held: measured.is_some_and(|value| self.admits(value)),
        }
    }
}

/// Reads a plain number of bytes, or a size.
fn parse_bytes(unit: Unit, text: &str) -> Result<u64, LimitError> {
    let wanted = "a whole number, or a size such as \"100MB\"";
    let size = |_| parse_size(text).map_err(|_| LimitError::NoNumber { text: text.into(), wanted });
    parse_number(unit, text).or_else(size)
}

/// Reads a number in that unit: a span of time, a share, or a plain number.
fn parse_number(unit: Unit, text: &str) -> Result<u64, LimitError> {
    let (number, wanted) = match unit {
        _ if text == "0" => return Ok(0),
        Unit::Nanoseconds => (
            parse_duration(text).ok(),
            "a duration; write a number and ns, us, ms, s, m or h, such as \"250ms\"",
        ),
        Unit::Thousandths => {
            // Thousandths of a number are to it as microseconds to milliseconds.
            let ns = parse_duration(&format!("{text}ms")).ok().filter(|ns| ns % 1_000 == 0);
            (ns.map(|ns| ns / 1_000), "a number with up to three decimals")
        }
        Unit::Millionths if text.ends_with('%') => {
            (parse_percent(text).ok().map(u64::from), "a percentage, such as \"2.5%\"")
        }
        Unit::Millionths | Unit::Count => (text.parse().ok(), "a whole number"),
    };
    number.ok_or_else(|| LimitError::NoNumber { text: text.to_string(), wanted })
}

/// The limit of a bound of a scenario, for people and for programs.
pub fn resolve(case: AnyCase, quantity: Quantity, bound: &Bound) -> (String, Limit) {
    let show = |value: f64| show(quantity, value);
    let near = |formula: &str, predicted: f64, (ppm, milli_tuples): (u64, u64), pace: Pace| {
        let tuple = match quantity.unit() {
            Unit::Nanoseconds => SECOND as f64 / pace.rate_per_s(),
            Unit::Millionths => 0.0,
            unit => unit.of_whole(1) as f64,
        };
        let within = (predicted * ppm as f64 / 1e6).max(milli_tuples as f64 / 1e3 * tuple);
        let text = format!("{formula} = {} ± {}", show(predicted), show(within));
        (text, Limit::Near { predicted: predicted.into(), within: within.into() })
    };
    match bound {
        Bound::Exact(value) => (show(*value as f64), Limit::Range(Some(*value), Some(*value))),
        Bound::Range(min, max) => {
            let text = match (min, max) {
                (Some(min), Some(max)) => format!("{} to {}", show(*min as f64), show(*max as f64)),
                (Some(min), None) => format!("at least {}", show(*min as f64)),
                (None, Some(max)) => format!("at most {}", show(*max as f64)),
                (None, None) => "anything".into(),
            };
            (text, Limit::Range(*min, *max))
        }
        Bound::Formula { name, times, within_ppm, within_milli_tuples } => {
            let AnyCase::Strategy(case) = case else {
                unreachable!("the scenario reader rejects formulas for services")
            };
            let once = formulas::predict(name, &case.config).unwrap_or(f64::NAN);
            let factor = if *times == 1 { String::new() } else { format!("{times} x ") };
            let within = (*within_ppm, within_milli_tuples * times);
            near(&format!("{factor}{name}"), once * *times as f64, within, case.config.pace)
        }
        Bound::Written { formula, within_ppm, within_milli_tuples } => {
            let AnyCase::Service(case) = case else {
                unreachable!("the scenario reader rejects written formulas for strategies")
            };
            let scale = match quantity.unit() {
                Unit::Nanoseconds => SECOND as f64,
                Unit::Millionths => 1e6,
                unit => unit.of_whole(1) as f64,
            };
            let value = written::predict(formula, &case.config).unwrap_or(f64::NAN);
            let within = (*within_ppm, *within_milli_tuples);
            near(formula, written::rounded(value * scale), within, case.config.pace)
        }
    }
}

/// A number of a quantity, for people.
fn show(quantity: Quantity, value: f64) -> String {
    if quantity.is_time() {
        if value == value.round() && value >= 0.0 && (value as u64).is_multiple_of(1000) {
            return format_duration(value as u64);
        }
        return format!("{:.3}ms", value / 1e6);
    }
    match quantity.unit() {
        Unit::Millionths => format!("{:.4} %", value / 1e4),
        Unit::Thousandths => format!("{}", value / 1e3),
        _ if value == value.round() => format!("{value:.0}"),
        _ => format!("{value:.2}"),
    }
}
