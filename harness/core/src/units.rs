//! Durations and percentages, as scenarios write them: `"250ms"`, `"2.5%"`.

use aftermath_units::options::{format_duration, parse_duration, parse_percent};
use aftermath_units::{MILLISECOND, Nanos};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// A duration. `LEAST` is the index of its name and minimum in [`TIMES`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Time<const LEAST: usize>(pub Nanos);

pub type Span = Time<0>;
pub type Positive = Time<1>;
/// At least one tick of the network.
pub type Ticks = Time<2>;
pub type Milliseconds = Time<3>;

/// The name of each kind of span in the schema, and its description.
pub const TIMES: [(&str, &str); 4] = [
    ("Span", "a duration"),
    ("Positive", "a duration, longer than 0"),
    ("Ticks", "a duration, at least one tick"),
    ("Milliseconds", "a duration, whole milliseconds"),
];

impl<const LEAST: usize> Time<LEAST> {
    pub const fn ms(number: u64) -> Self {
        Time(number * MILLISECOND)
    }

    pub const fn us(number: u64) -> Self {
        Time(number * 1_000)
    }

    pub const fn ns(self) -> Nanos {
        self.0
    }
}

impl<const LEAST: usize> TryFrom<String> for Time<LEAST> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Ok(Time(parse_duration(&text)?))
    }
}

impl<const LEAST: usize> From<Time<LEAST>> for String {
    fn from(time: Time<LEAST>) -> String {
        format_duration(time.0)
    }
}

impl<const LEAST: usize> JsonSchema for Time<LEAST> {
    fn schema_name() -> Cow<'static, str> {
        TIMES[LEAST].0.into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // A number that has no digit below a nanosecond, and its unit.
        let pattern = r"^[0-9]+(ns|(\.[0-9]{1,3})?us|(\.[0-9]{1,6})?ms|(\.[0-9]{1,9})?[smh])$";
        let mut schema =
            json_schema!({ "title": TIMES[LEAST].1, "type": "string", "pattern": pattern });
        if LEAST == 1 {
            schema.insert("not".into(), serde_json::json!({ "pattern": r"^0+(\.0+)?[a-z]+$" }));
        }
        schema
    }
}

/// The next number of 1, 2 or 5 times a power of ten.
pub fn round_up(number: u64) -> u64 {
    let powers = std::iter::successors(Some(1_u64), |power| power.checked_mul(10));
    let mut steps = powers.flat_map(|power| [1, 2, 5].map(|step| power.saturating_mul(step)));
    steps.find(|step| *step >= number).unwrap_or(number)
}

/// A fraction in ppm, written as a percentage such as `"2.5%"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Share(pub u32);

impl Share {
    pub const fn percent(number: u32) -> Share {
        Share(number * 10_000)
    }
}

impl TryFrom<String> for Share {
    type Error = String;

    fn try_from(text: String) -> Result<Share, String> {
        Ok(Share(parse_percent(&text)?))
    }
}

impl From<Share> for String {
    fn from(share: Share) -> String {
        let text = format!("{}.{:04}", share.0 / 10_000, share.0 % 10_000);
        format!("{}%", text.trim_end_matches('0').trim_end_matches('.'))
    }
}

impl JsonSchema for Share {
    fn schema_name() -> Cow<'static, str> {
        "Share".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let pattern = r"^0*(100(\.0{1,4})?|[0-9]{1,2}(\.[0-9]{1,4})?)%$";
        let title = "a percentage such as \"2.5%\"";
        json_schema!({ "title": title, "type": "string", "pattern": pattern })
    }
}

/// Splits a leading sign off a text: whether it is a minus, and the rest.
fn split_sign(text: &str) -> (bool, &str) {
    match text.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    }
}

/// A duration with a sign, in ns, written as `"-250ms"`. It is never 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct SignedSpan(pub i64);

impl SignedSpan {
    /// 50 years, in s: a clock that is set back by this much still shows a date after 1970.
    const LONGEST_S: u64 = 1_576_800_000;

    pub const fn ms(number: i64) -> SignedSpan {
        SignedSpan(number * MILLISECOND as i64)
    }
}

impl TryFrom<String> for SignedSpan {
    type Error = String;

    fn try_from(text: String) -> Result<SignedSpan, String> {
        let (is_negative, size) = split_sign(&text);
        let ns = parse_duration(size)?;
        if ns == 0 || ns > SignedSpan::LONGEST_S * 1_000 * MILLISECOND {
            let most = SignedSpan::LONGEST_S;
            return Err(format!("\"{text}\" must be from -{most}s to {most}s, and not 0"));
        }
        Ok(SignedSpan(if is_negative { -(ns as i64) } else { ns as i64 }))
    }
}

impl From<SignedSpan> for String {
    fn from(SignedSpan(ns): SignedSpan) -> String {
        format!("{}{}", if ns < 0 { "-" } else { "" }, format_duration(ns.unsigned_abs()))
    }
}

impl JsonSchema for SignedSpan {
    fn schema_name() -> Cow<'static, str> {
        "SignedSpan".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let pattern = r"^[+-]?[0-9]+(ns|(\.[0-9]{1,3})?us|(\.[0-9]{1,6})?ms|(\.[0-9]{1,9})?[smh])$";
        json_schema!({
            "title": "a duration, not 0, negative with a minus",
            "type": "string",
            "pattern": pattern,
            "not": { "pattern": r"^[+-]?0+(\.0+)?[a-z]+$" },
        })
    }
}

/// A change of a rate in ppm, written as `"-2.5%"`. It is above -100%, at most 100%, and never 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct SignedShare(pub i32);

impl SignedShare {
    pub const fn percent(number: i32) -> SignedShare {
        SignedShare(number * 10_000)
    }
}

impl TryFrom<String> for SignedShare {
    type Error = String;

    fn try_from(text: String) -> Result<SignedShare, String> {
        let (is_negative, size) = split_sign(&text);
        let ppm = parse_percent(size).map(|ppm| ppm as i32);
        match ppm {
            Ok(ppm @ 1..1_000_000) if is_negative => Ok(SignedShare(-ppm)),
            Ok(ppm @ 1..) if !is_negative => Ok(SignedShare(ppm)),
            _ => Err(format!(
                "\"{text}\" must be a percentage such as \"-2.5%\": above -100%, at most 100%, not \
                 0, with at most 4 decimals"
            )),
        }
    }
}

impl From<SignedShare> for String {
    fn from(SignedShare(ppm): SignedShare) -> String {
        format!("{}{}", if ppm < 0 { "-" } else { "" }, String::from(Share(ppm.unsigned_abs())))
    }
}

impl JsonSchema for SignedShare {
    fn schema_name() -> Cow<'static, str> {
        "SignedShare".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "title": "a percentage such as \"-2.5%\", not 0",
            "type": "string",
            "pattern": r"^(\+?0*100(\.0{1,4})?|[+-]?0*[0-9]{1,2}(\.[0-9]{1,4})?)%$",
            "not": { "pattern": r"^[+-]?0+(\.0+)?%$" },
        })
    }
}
