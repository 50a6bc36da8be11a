//! Hides the parts of a cell that a program generates anew in each run, and keeps the rest.
//!
//! | cell | mask | is compared as | has the values |
//! |---|---|---|---|
//! | `2027-01-01T10:00:00Z` | `Ids` | `*` | none: a time is never linked |
//! | `/orders/0f8fad5b-d9cb-469f-a165-70867728950e/ship` | `Ids` | `/orders/*/ship` | the UUID |
//! | `INV-2027-0042` | `Numbers`, keeping the first | `INV-2027-*` | `42` |
//! | `nuts, egg` | `Order` | `egg nuts` | none |
//! | `67k5zsqO0VLWCC+uvS/H==` | `Token` | `*` | that token |
//! | `x7Kp2` | `Whole` | `*` | `x7Kp2` |
//! | `pending`, or an empty text | any | itself | none |

use crate::ids::{NIL_UUID, random_id_length, uuid_length};
use jiff::civil::{DateTime, date};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What stands in the place of a generated value.
pub const ANY: &str = "*";

/// What programs write for a value that they do not have yet, in small letters.
const PLACEHOLDERS: &[&str] = &[
    "",
    "-",
    "-1",
    "0",
    "[]",
    "false",
    "n/a",
    "nil",
    "none",
    "null",
    "pending",
    "undefined",
    "unknown",
    "{}",
];

/// The starts of dates and times. The dates 0001-01-01 and 1970-01-01 stand for no date.
const TIMES: &[&str] = &["2ddd-dd-dd", "2ddd/dd/dd", "dd:dd", "d:dd:dd"];

/// The digits of a Unix time in s, ms, µs and ns, and of 20270101100000 in s, ms and µs.
const TIME_LENGTHS: [usize; 7] = [10, 13, 16, 19, 14, 17, 20];

/// The start of a Julian day of this century, as SQLite writes it, and that of 1 January 1970.
const JULIAN_DAY: &str = "24ddddd.d";
const JULIAN_DAY_OF_1970: f64 = 2_440_587.5;

/// The shortest cell that is taken for a token in base64.
const TOKEN_LENGTH_MIN: usize = 16;

/// The most letters of a unit after a number, as in `12ms`.
const UNIT_LENGTH_MAX: usize = 2;

/// The parts of a cell that are generated. A later mask is used only if no earlier one fits.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Mask {
    /// The times and the ids that can be recognised by their form.
    Ids,
    /// The same, or the whole cell if that is random text in base64.
    Token,
    /// Those, and all numbers except the ones at these places, counted from 0.
    Numbers { kept: BTreeSet<usize> },
    /// The times and the ids, and the order of the words.
    Order,
    /// The whole cell, unless it is a placeholder.
    Whole,
}

/// A cell under a mask.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Masked {
    pub text: String,
    /// The hidden values that may also occur in another cell, in their order.
    pub values: Vec<String>,
    /// The hidden times that have a date, in seconds since 1970 and without regard to their zone.
    pub times: Vec<i64>,
}

/// A generated part at the start of a text, with its length in bytes.
enum Part {
    Time(usize),
    Id(usize),
}

impl Mask {
    pub fn apply(&self, cell: &str) -> Masked {
        match self {
            Mask::Token if is_base64(cell) => {
                let values = vec![cell.trim_end_matches('=').to_string()];
                Masked { text: ANY.to_string(), values, times: Vec::new() }
            }
            Mask::Ids | Mask::Token => mask_parts(cell, None),
            Mask::Numbers { kept } => mask_parts(cell, Some(kept)),
            Mask::Order => with_sorted_words(mask_parts(cell, None)),
            Mask::Whole if PLACEHOLDERS.contains(&cell.to_lowercase().as_str()) => {
                Masked { text: cell.to_string(), ..Masked::default() }
            }
            Mask::Whole => {
                Masked { text: ANY.to_string(), values: vec![cell.to_string()], times: Vec::new() }
            }
        }
    }
}

/// Whether a cell could be a random token in base64.
pub fn is_base64(cell: &str) -> bool {
    cell.len() >= TOKEN_LENGTH_MIN
        && cell.chars().all(|it| it.is_ascii_alphanumeric() || "+/=-_".contains(it))
        && cell.contains(char::is_uppercase)
        && cell.contains(char::is_lowercase)
}

/// The places of the hidden values mean nothing in a text without an order, so they are dropped.
fn with_sorted_words(masked: Masked) -> Masked {
    let is_separator = |c: char| c.is_whitespace() || ",;|&/+()[]{}\"'".contains(c);
    let words = masked.text.split(is_separator).map(|word| word.trim_end_matches('.'));
    let mut words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    words.sort_unstable();
    Masked { text: words.join(" "), ..Masked::default() }
}

/// `kept_numbers` is `None` if all numbers are kept.
fn mask_parts(cell: &str, kept_numbers: Option<&BTreeSet<usize>>) -> Masked {
    let mut masked = Masked::default();
    let mut numbers = 0;
    let mut at = 0;
    while let Some(first) = cell[at..].chars().next() {
        let rest = &cell[at..];
        let starts_word = !cell[..at].ends_with(char::is_alphanumeric);
        let (length, is_hidden) = match starts_word.then(|| generated_part(rest)).flatten() {
            Some(Part::Time(length)) => {
                masked.times.extend(seconds(rest));
                (length, true)
            }
            Some(Part::Id(length)) => {
                masked.values.push(rest[..length].to_string());
                (length, true)
            }
            None if rest.starts_with(NIL_UUID) => (NIL_UUID.len(), false),
            None if first.is_ascii_digit() || (at == 0 && starts_like(rest, "-d")) => {
                let length = number_length(rest);
                let is_hidden = kept_numbers.is_some_and(|kept| !kept.contains(&numbers));
                numbers += 1;
                if is_hidden && let Ok(integer) = rest[..length].parse::<i128>() {
                    masked.values.push(integer.to_string());
                }
                (length, is_hidden)
            }
            None => (first.len_utf8(), false),
        };
        masked.text.push_str(if is_hidden { ANY } else { &rest[..length] });
        at += length;
    }
    masked
}

fn generated_part(text: &str) -> Option<Part> {
    if let Some(length) = uuid_length(text, b"-") {
        return (!text.starts_with(NIL_UUID)).then_some(Part::Id(length));
    }
    if TIMES.iter().any(|time| starts_like(text, time)) {
        let length = length_of(text, |c| c.is_ascii_digit() || "-/:.+TZ".contains(c));
        return Some(Part::Time(text[..length].trim_end_matches(['-', '/', ':', '.']).len()));
    }
    if starts_like(text, JULIAN_DAY) {
        return Some(Part::Time(number_length(text)));
    }
    let digits = length_of(text, |c| c.is_ascii_digit());
    let word = length_of(text, |c| c.is_ascii_alphanumeric());
    if TIME_LENGTHS.contains(&digits) && digits == word && ("17".."21").contains(&&text[..2]) {
        let end =
            digits + 1 + length_of(text.get(digits + 1..).unwrap_or(""), |c| c.is_ascii_digit());
        return Some(match &text[digits..] {
            rest if starts_like(rest, ".d") => Part::Time(end),
            // The entries of a Redis stream have a time and a counter as their id.
            rest if starts_like(rest, "-d") => Part::Id(end),
            _ => Part::Time(digits),
        });
    }
    random_id_length(text).map(Part::Id)
}

/// The time at the start of a text, if that is a Unix time, a Julian day or a date with a time of day.
fn seconds(text: &str) -> Option<i64> {
    if starts_like(text, JULIAN_DAY) {
        let day: f64 = text[..number_length(text)].parse().ok()?;
        return Some(((day - JULIAN_DAY_OF_1970) * 86_400.0).round() as i64);
    }
    if !starts_like(text, "dddd-dd-dd") {
        let is_unix_time = [10, 13, 16, 19].contains(&length_of(text, |c| c.is_ascii_digit()));
        return text.get(..10)?.parse().ok().filter(|_| is_unix_time);
    }
    if !starts_like(text.get(11..)?, "dd:dd") {
        return None;
    }
    let minute: DateTime = format!("{}T{}", &text[..10], &text[11..16]).parse().ok()?;
    Some(minute.duration_since(date(1970, 1, 1).at(0, 0, 0, 0)).as_secs())
}

/// The length of the number at the start of a text, with its fraction, its exponent and its unit.
fn number_length(text: &str) -> usize {
    let digits_from = |start: usize| start + length_of(&text[start..], |c| c.is_ascii_digit());
    let mut end = digits_from(1);
    for joint in [".", "e-", "e+"] {
        if text[end..].strip_prefix(joint).is_some_and(|rest| starts_like(rest, "d")) {
            end = digits_from(end + joint.len());
        }
    }
    let unit = &text[end..end + length_of(&text[end..], char::is_alphanumeric)];
    let is_unit = unit.chars().count() <= UNIT_LENGTH_MAX && unit.ends_with('s');
    if is_unit { end + unit.len() } else { end }
}

/// Whether a text starts with a form in which `d` is any digit.
fn starts_like(text: &str, form: &str) -> bool {
    text.len() >= form.len()
        && text.bytes().zip(form.bytes()).all(|(byte, wanted)| match wanted {
            b'd' => byte.is_ascii_digit(),
            _ => byte == wanted,
        })
}

/// The bytes of the longest start of a text whose characters all fit.
fn length_of(text: &str, fits: impl Fn(char) -> bool) -> usize {
    text.find(|c| !fits(c)).unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    const AN_ID: &str = "0f8fad5b-d9cb-469f-a165-70867728950e";

    #[track_caller]
    fn assert_masked(mask: &Mask, cell: &str, text: &str, values: &[&str]) {
        let masked = mask.apply(cell);
        assert_eq!((&*masked.text, masked.values.join(" ")), (text, values.join(" ")), "{cell}");
    }

    #[test]
    fn times_and_ids_are_known_by_their_form() {
        for time in ["2027-01-01T10:00:00.5+01:00", "1798758001", "1798758001.25", "10:00"] {
            assert_masked(&Mask::Ids, time, "*", &[]);
        }
        assert_masked(&Mask::Ids, "paid 5 at 2027-01-01 10:00:00.", "paid 5 at * *.", &[]);
        assert_masked(&Mask::Ids, &format!("/orders/{AN_ID}/ship"), "/orders/*/ship", &[AN_ID]);
        for id in ["1798758001000-1", "5f0c3a9b12de", "V1StGXR8_Z5jdHi6B-myT"] {
            assert_masked(&Mask::Ids, &format!("job:{id}"), "job:*", &[id]);
        }
    }

    #[test]
    fn a_time_with_a_date_has_its_seconds() {
        let julian = "2461406.458333333";
        for time in ["2026-12-31T23:00:00Z", "2026-12-31 23:00:09.5+00", "1798758000123", julian] {
            assert_eq!(Mask::Ids.apply(time).times, [1_798_758_000], "{time}");
        }
        assert_eq!(Mask::Ids.apply("2028-02-29 00:00").times, [1_835_395_200]);
        assert_eq!(Mask::Ids.apply("2027-01-01, at 10:00").times, [0; 0]);
    }

    #[test]
    fn numbers_are_hidden_except_at_the_kept_places() {
        let first_kept = Mask::Numbers { kept: [0].into() };
        assert_masked(&first_kept, "INV-2027-0042", "INV-2027-*", &["42"]);
        let all = Mask::Numbers { kept: [].into() };
        assert_masked(&all, "ch_7 für Zoë", "ch_* für Zoë", &["7"]);
        for number in ["-1.5", "2e-05", "900µs", "1.2s"] {
            assert_masked(&all, number, "*", &[]);
        }
    }

    #[test]
    fn a_missing_value_stays_visible() {
        for cell in ["", "0", "None", NIL_UUID] {
            assert_masked(&Mask::Ids, cell, cell, &[]);
        }
        assert_ne!(Mask::Ids.apply("1970-01-01 00:00:00"), Mask::Ids.apply("2027-01-01 00:00:00"));
        assert_masked(&Mask::Whole, "None", "None", &[]);
        assert_masked(&Mask::Whole, "x7Kp2", "*", &["x7Kp2"]);
    }
}
