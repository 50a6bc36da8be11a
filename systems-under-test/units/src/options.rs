//! Options of strategies, pipelines, services and engines, and the notation of their values. Each
//! option is described once. The schema of scenarios, `aftermath list` and the error messages are
//! made from the description.

use crate::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeMap;
use std::error::Error;
use std::fmt::{Display, Formatter};

/// The type of an option's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OptionKind {
    /// One of these words.
    Choice(&'static [&'static str]),
    /// A duration, such as `"250ms"`.
    Duration,
    /// An integer between the two bounds, inclusive.
    Number(u64, u64),
    /// A percentage, such as `"2.5%"`.
    Percent,
}

/// The declaration of one option.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OptionDoc {
    /// The option's key in a scenario.
    pub name: &'static str,
    /// The type of the option's value.
    pub kind: OptionKind,
    /// The default value in scenario syntax; empty if the option is unset by default.
    pub default: &'static str,
    /// A one-sentence description, shown by `aftermath list`.
    pub doc: &'static str,
}

/// Options with all defaults filled in.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Options(BTreeMap<&'static str, String>);

impl OptionKind {
    fn admits(self, value: &str) -> bool {
        match self {
            OptionKind::Choice(words) => words.contains(&value),
            OptionKind::Duration => parse_duration(value).is_ok(),
            OptionKind::Number(least, most) => {
                value.parse().is_ok_and(|number| (least..=most).contains(&number))
            }
            OptionKind::Percent => parse_percent(value).is_ok(),
        }
    }
}

impl Options {
    /// Combines the given values with the defaults of all other options. An invalid value is also
    /// replaced by its default; the scenario parser reports the error.
    #[doc(hidden)]
    pub fn resolve(docs: &[OptionDoc], given: &BTreeMap<String, String>) -> Options {
        let value = |doc: &OptionDoc| {
            let given = given.get(doc.name).filter(|value| doc.kind.admits(value));
            given.map_or(doc.default, String::as_str).to_string()
        };
        Options(docs.iter().map(|doc| (doc.name, value(doc))).collect())
    }

    /// Returns these options with one value replaced. The value must be valid for the option.
    #[must_use]
    pub fn with(&self, doc: &OptionDoc, value: &str) -> Options {
        let mut options = self.clone();
        options.0.insert(doc.name, value.to_string());
        options
    }

    /// All options by name, with their values as a scenario writes them.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.0.iter().map(|(name, value)| (*name, value.as_str()))
    }

    /// The value of a choice option.
    ///
    /// # Panics
    /// If the option is not declared.
    pub fn choice(&self, name: &str) -> &str {
        self.0.get(name).expect("an option must be declared before it is read")
    }

    /// The value of a duration option in nanoseconds; `None` if it is unset.
    ///
    /// # Panics
    /// If the option is not declared.
    pub fn duration(&self, name: &str) -> Option<Nanos> {
        let text = self.choice(name);
        (!text.is_empty())
            .then(|| parse_duration(text).expect("option values are validated by `resolve`"))
    }

    /// The value of an integer option.
    ///
    /// # Panics
    /// If the option is not declared or is not an integer.
    pub fn number(&self, name: &str) -> u64 {
        self.choice(name).parse().expect("option values are validated by `resolve`")
    }

    /// The value of a percentage option in parts per million (ppm).
    ///
    /// # Panics
    /// If the option is not declared or is not a percentage.
    pub fn millionths(&self, name: &str) -> u32 {
        parse_percent(self.choice(name)).expect("option values are validated by `resolve`")
    }
}

/// An error from parsing a duration or a percentage.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ValueError {
    /// The text is not a duration.
    NotADuration(String),
    /// The duration is longer than a hundred years.
    TooLong(String),
    /// The text is not a percentage.
    NotAShare(String),
    /// The value is more precise than the smallest unit, which the second field names.
    TooFine(String, &'static str),
}

impl Display for ValueError {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        match self {
            ValueError::NotADuration(text) => write!(
                f,
                "\"{text}\" is not a duration; write a number and ns, us, ms, s, m or h, such as \
                 \"250ms\""
            ),
            ValueError::TooLong(text) => write!(f, "\"{text}\" is too long a duration"),
            ValueError::NotAShare(text) => {
                write!(
                    f,
                    "\"{text}\" is not a percentage; write \"0%\" to \"100%\", such as \"2.5%\""
                )
            }
            ValueError::TooFine(text, unit) => write!(f, "\"{text}\" is finer than {unit}"),
        }
    }
}

impl Error for ValueError {}

impl From<ValueError> for String {
    fn from(error: ValueError) -> String {
        error.to_string()
    }
}

/// Parses a percentage such as `"2.5%"` into parts per million (ppm).
///
/// # Errors
/// If the text is not a percentage from 0% to 100%.
pub fn parse_percent(text: &str) -> Result<u32, ValueError> {
    let number = text.strip_suffix('%').and_then(Decimal::read);
    let number = number.ok_or_else(|| ValueError::NotAShare(text.into()))?;
    match number.times(10_000) {
        None => Err(ValueError::TooFine(text.into(), "1 ppm")),
        Some(millionths @ 0..=1_000_000) => Ok(millionths as u32),
        Some(_) => Err(ValueError::NotAShare(text.into())),
    }
}

/// Parses `"2s"`, `"250ms"`, `"1.5s"`, `"10us"`, `"7ns"`, `"2m"` or `"1.5h"` into nanoseconds.
///
/// # Errors
/// If the text is not a duration, or is longer than a hundred years.
pub fn parse_duration(text: &str) -> Result<Nanos, ValueError> {
    let unit = text.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
    // A power of ten, and the rest of the unit.
    let scale = match unit {
        "ns" => Some((1, 1)),
        "us" => Some((1_000, 1)),
        "ms" => Some((MILLISECOND, 1)),
        "s" => Some((SECOND, 1)),
        "m" => Some((SECOND, 60)),
        "h" => Some((SECOND, 3_600)),
        _ => None,
    };
    let number = Decimal::read(text.strip_suffix(unit).unwrap_or_default());
    let (Some(number), Some((scale, factor))) = (number, scale) else {
        return Err(ValueError::NotADuration(text.into()));
    };
    match number.times(scale).map(|part| part.saturating_mul(factor)) {
        None if factor > 1 => Err(ValueError::TooFine(text.into(), "nine decimals")),
        None => Err(ValueError::TooFine(text.into(), "a nanosecond")),
        Some(ns) if ns < 1 << 62 => Ok(ns),
        Some(_) => Err(ValueError::TooLong(text.into())),
    }
}

/// Whether the setting or quantity of this name counts bytes, as `index_bytes` does.
pub fn counts_bytes(name: &str) -> bool {
    name.split(['.', '_', '-']).any(|word| word == "bytes")
}

/// Parses `"512B"`, `"100MB"`, `"1.5GiB"` or `"1TB"` into bytes, rounded up. `kB` to `TB` are powers
/// of 1,000, and `KiB` to `TiB` are powers of 1,024.
///
/// # Errors
/// A message, if the text is not a size, has more than three decimals, or exceeds a TOML integer.
pub fn parse_size(text: &str) -> Result<u64, String> {
    let unit = text.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
    let scale: Option<u128> = match unit {
        "B" => Some(1),
        "kB" | "KB" => Some(1_000),
        "MB" => Some(1_000_000),
        "GB" => Some(1_000_000_000),
        "TB" => Some(1_000_000_000_000),
        "KiB" => Some(1 << 10),
        "MiB" => Some(1 << 20),
        "GiB" => Some(1 << 30),
        "TiB" => Some(1 << 40),
        _ => None,
    };
    let number = Decimal::read(text.strip_suffix(unit).unwrap_or_default());
    let (Some(number), Some(scale)) = (number, scale) else {
        return Err(format!(
            "\"{text}\" is not a size; write a number and B, kB, MB, GB, TB or KiB to TiB, such as \
             \"100MB\""
        ));
    };
    let (parts, finest) = if scale == 1 { (1, "a byte") } else { (1_000, "three decimals") };
    let count = number.times(parts).ok_or_else(|| ValueError::TooFine(text.into(), finest))?;
    let bytes = (u128::from(count) * scale).div_ceil(parts.into());
    let bytes = i64::try_from(bytes).map_err(|_| format!("\"{text}\" is too large a size"))?;
    Ok(bytes.unsigned_abs())
}

/// The digits of a decimal number before and after its point.
struct Decimal<'a> {
    whole: &'a str,
    fraction: &'a str,
}

impl Decimal<'_> {
    fn read(text: &str) -> Option<Decimal<'_>> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let complete = !whole.is_empty() && !text.ends_with('.');
        let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
        (complete && digits(whole) && digits(fraction)).then_some(Decimal { whole, fraction })
    }

    /// The number times a power of ten, at most `u64::MAX`; `None` if it has more decimals than
    /// that. A float would round.
    fn times(&self, scale: u64) -> Option<u64> {
        let whole: u64 = self.whole.parse().unwrap_or(u64::MAX);
        let mut total = whole.saturating_mul(scale);
        let mut unit = scale;
        for digit in self.fraction.bytes() {
            unit /= 10;
            if unit == 0 {
                return None;
            }
            total = total.saturating_add(u64::from(digit - b'0') * unit);
        }
        Some(total)
    }
}

/// As [`format_duration`], but whole minutes and hours from two minutes on are written as such.
/// For messages.
pub fn readable_duration(ns: Nanos) -> String {
    let units = [("h", 3_600 * SECOND), ("m", 60 * SECOND)];
    match units.iter().find(|(_, scale)| ns >= 120 * SECOND && ns.is_multiple_of(*scale)) {
        Some((unit, scale)) => format!("{}{unit}", ns / scale),
        None => format_duration(ns),
    }
}

/// Writes nanoseconds as [`parse_duration`] reads them, in the largest unit up to seconds that is
/// exact. Records and baselines store this text.
pub fn format_duration(ns: Nanos) -> String {
    for (unit, scale, digits) in [("s", 1_000_000_000, 9), ("ms", MILLISECOND, 6), ("us", 1_000, 3)]
    {
        // In the smaller unit, a long span would have too many digits before the point.
        if ns >= scale && (ns.is_multiple_of(scale / 1_000) || ns >= 100 * scale) {
            let whole = ns / scale;
            let rest = ns % scale;
            let text = format!("{whole}.{rest:0digits$}");
            return text.trim_end_matches('0').trim_end_matches('.').to_string() + unit;
        }
    }
    format!("{ns}ns")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_read_exactly() {
        for (text, millionths) in [("0%", 0), ("100%", 1_000_000), ("2.5%", 25_000), ("0.0001%", 1)]
        {
            assert_eq!(parse_percent(text), Ok(millionths), "{text}");
        }
        for text in ["", "%", "5", "-1%", "1.%", ".5%", "100.1%", "0.00001%", "1e1%", "4294967296%"]
        {
            assert!(parse_percent(text).is_err(), "{text}");
        }
    }

    #[test]
    fn spans_of_time_are_read_exactly_and_written_back() {
        for (text, ns) in [
            ("0s", 0),
            ("2s", 2_000_000_000),
            ("1.5s", 1_500_000_000),
            ("250ms", 250_000_000),
            ("0.667ms", 667_000),
            ("3.000001s", 3_000_001_000),
            ("7ns", 7),
        ] {
            assert_eq!(parse_duration(text), Ok(ns), "{text}");
            assert_eq!(parse_duration(&format_duration(ns)), Ok(ns), "{text}");
        }
        for (ns, text) in [(1_226_763_674, "1226.763674ms"), (123_456_789_012, "123.456789012s")] {
            assert_eq!(format_duration(ns), text);
        }
        for text in ["", "s", "5", "-1s", "1.s", ".5s", "1d", "1.5ns", "99999999999999s", "1e3s"] {
            assert!(parse_duration(text).is_err(), "{text}");
        }
    }
}
