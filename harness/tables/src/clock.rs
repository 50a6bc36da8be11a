//! Times of events: dates with a time of day, or numbers.

use crate::diagnostic::Problem;
use crate::number::Decimal;
use jiff::civil::{Date, DateTime};
use jiff::fmt::strtime::BrokenDownTime;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use std::borrow::Cow;

/// The instant from which Unix time counts.
pub const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

/// The instant of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stamp {
    /// Since 1970, ns.
    Date(i128),
    /// A plain number, in thousand-millionths: [`unit()`] tells what it counts.
    Number(i128),
}

impl Stamp {
    /// The same instant, if another one of its column is written as it is.
    ///
    /// # Errors
    /// A number below dates, or a date below numbers.
    pub fn like(self, other: Option<Stamp>) -> Result<Stamp, Problem> {
        let others = match (other, self) {
            (Some(Stamp::Date(_)), Stamp::Number(_)) => "dates",
            (Some(Stamp::Number(_)), Stamp::Date(_)) => "numbers",
            _ => return Ok(self),
        };
        let wrong = Problem::new(format!("other rows have {others}"));
        Err(wrong.help("use one time format for the whole column"))
    }
}

/// Dates with times of day. Of dates with slashes only those that begin with the year are read: in
/// 03/04/2024 nobody knows which number is the month.
const FORMS: [&str; 9] = [
    "%Y-%m-%d %H:%M:%S%.f",
    "%Y-%m-%d %H:%M",
    "%Y-%m-%d",
    "%Y/%m/%d %H:%M:%S%.f",
    "%Y/%m/%d %H:%M",
    "%Y/%m/%d",
    "%d.%m.%Y %H:%M:%S%.f",
    "%d.%m.%Y %H:%M",
    "%d.%m.%Y",
];

/// Reads times. Those of one file are written alike, so the form of the last one is tried first.
#[derive(Default)]
pub struct Clock {
    last: usize,
}

impl Clock {
    /// A time without a zone counts as one of UTC.
    ///
    /// # Errors
    /// A text that is no time, with the remedy.
    pub fn read(&mut self, text: &str) -> Result<Stamp, Problem> {
        let rounded = &*to_nanoseconds(text);
        if let Some(ns) = standard(rounded) {
            return Ok(Stamp::Date(ns));
        }
        if let Some(number) = Decimal::parse(text, 9) {
            return Ok(Stamp::Number(number.with(9)));
        }
        let utc = rounded.strip_suffix("UTC").or(rounded.strip_suffix("GMT")).map(str::trim_end);
        let plain = &utc.unwrap_or(rounded).replacen('T', " ", 1);
        let forms = std::iter::once(self.last).chain(0..FORMS.len());
        for form in forms {
            if let Some(ns) = date(plain, FORMS[form]) {
                self.last = form;
                return Ok(Stamp::Date(ns));
            }
        }
        Err(problem(text))
    }
}

/// Drops the decimals of a second beyond the ninth. Trino and Db2 write twelve.
fn to_nanoseconds(text: &str) -> Cow<'_, str> {
    let Some(point) = text.bytes().rposition(|byte| byte == b'.') else { return text.into() };
    let end = point + 1 + text[point + 1..].bytes().take_while(u8::is_ascii_digit).count();
    if end <= point + 10 {
        text.into()
    } else {
        [&text[..point + 10], &text[end..]].concat().into()
    }
}

/// RFC 3339, also without a zone or with that of PostgreSQL (`+01`).
fn standard(text: &str) -> Option<i128> {
    if text.len() < 19 || text.as_bytes()[4] != b'-' {
        return None;
    }
    let pieces = Pieces::parse(text).ok()?;
    // The name of a zone, as in `[Europe/Paris]`, means nothing without a database of zones.
    let implied = pieces.time_zone_annotation().is_none().then_some(Offset::UTC);
    since_1970(pieces.date().to_datetime(pieces.time()?), pieces.to_numeric_offset().or(implied)?)
}

fn date(text: &str, form: &str) -> Option<i128> {
    let (parts, length) = BrokenDownTime::parse_prefix(form, text).ok()?;
    let zone = &text[length..];
    let offset = match zone.trim_start() {
        _ if zone.is_empty() => Offset::UTC,
        _ if parts.hour().is_none() => return None,
        "Z" | "z" => Offset::UTC,
        zone => {
            ["%z", "%:::z"].iter().find_map(|it| BrokenDownTime::parse(it, zone).ok())?.offset()?
        }
    };
    since_1970(parts.to_datetime().ok()?, offset)
}

/// In ns. A year of two digits would be one of antiquity, and is rejected.
fn since_1970(local: DateTime, offset: Offset) -> Option<i128> {
    let ns = local.duration_since(EPOCH).as_nanos() - i128::from(offset.seconds()) * 1_000_000_000;
    (local.year() >= 1000).then_some(ns)
}

fn problem(text: &str) -> Problem {
    if text.is_empty() {
        return Problem::new("a time is missing");
    }
    let help = "write it as 2024-03-05T14:30:00, with or without a zone, or as a number of seconds";
    let numbers: Vec<&str> = text.split(' ').next().unwrap_or_default().split('/').collect();
    match numbers[..] {
        [first, second, year] if year.len() == 4 => {
            let is_month = |number: &str| number.parse().is_ok_and(|month: u8| month <= 12);
            let message = if is_month(first) && is_month(second) {
                format!("`{text}` is ambiguous: either number could be the month")
            } else {
                format!("`{text}` has slashes and the year last, which is not read")
            };
            Problem::new(message).help("write the year first: 2024-03-05T14:30:00")
        }
        _ => Problem::new(format!("`{text}` is not a timestamp")).help(help),
    }
}

/// Whether a number is a date without signs between its parts: 20240305 or 20240305143000.
pub fn is_date_in_digits(stamp: Stamp) -> bool {
    let Stamp::Number(billionths) = stamp else { return false };
    let number = billionths / 1_000_000_000;
    let rest = billionths % 1_000_000_000;
    let text = number.to_string();
    let is_date =
        |date: &str| ("19000101".."21000101").contains(&date) && date.parse::<Date>().is_ok();
    // With hours, minutes, seconds and milliseconds.
    let limits = [24, 60, 60];
    let is_time = |(nth, limit)| {
        text.get(8 + 2 * nth..10 + 2 * nth)
            .is_none_or(|two: &str| two.parse().is_ok_and(|n: u8| n < limit))
    };
    [8, 12, 14, 17].contains(&text.len())
        && (rest == 0 || text.len() == 14)
        && is_date(&text[..8])
        && limits.into_iter().enumerate().all(is_time)
}

/// Whether a number is a day from 2000 to 2049, counted from 1900.
pub fn may_be_spreadsheet_date(stamp: Stamp) -> bool {
    matches!(stamp, Stamp::Number(billionths) if (36_526..54_789).contains(&(billionths / 1_000_000_000)))
}

/// How many ns a unit of a column of numbers has. Numbers as large as those of the present day,
/// counted from 1970 in milliseconds, microseconds or nanoseconds, are in that unit; all others are
/// seconds. `largest` is in thousand-millionths.
pub fn unit(largest: i128) -> i128 {
    match largest / 1_000_000_000 {
        0..100_000_000_000 => 1_000_000_000,
        100_000_000_000..100_000_000_000_000 => 1_000_000,
        100_000_000_000_000..100_000_000_000_000_000 => 1_000,
        _ => 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MARCH: i128 = 1_709_649_000_000_000_000;

    #[test]
    fn common_ways_to_write_a_time_mean_the_same() {
        for text in [
            "2024-03-05T14:30:00Z",
            "2024-03-05T14:30:00.000+00:00",
            "2024-03-05T15:30:00+01:00",
            "2024-03-05 09:30:00-0500",
            "2024-03-05 14:30:00 UTC",
            "2024-03-05 15:30:00+01",
            "2024-03-05 14:30:00",
            "2024-03-05 14:30:00.000000000999",
            "2024-03-05T15:30:00+01:00[Europe/Paris]",
            "2024-03-05T14:30",
            "2024/03/05 14:30",
            "05.03.2024 14:30",
            "5.3.2024 14:30:00",
        ] {
            assert_eq!(Clock::default().read(text), Ok(Stamp::Date(MARCH)), "{text}");
        }
        let fraction = Clock::default().read("2024-03-05T14:30:00.000000001Z");
        assert_eq!(fraction, Ok(Stamp::Date(MARCH + 1)));
        let midnight = Clock::default().read("2024-03-05");
        assert_eq!(midnight, Ok(Stamp::Date(MARCH - (14 * 60 + 30) * 60 * 1_000_000_000)));
    }

    #[test]
    fn a_time_that_can_mean_two_is_refused() {
        let told = |text: &str| {
            let wrong = Clock::default().read(text).expect_err(text);
            (wrong.message, wrong.help.unwrap_or_default())
        };
        let (message, help) = told("03/05/2024 2:30 PM");
        assert!(message.contains("either number could be the month"), "{message}");
        assert!(help.contains("year first"), "{help}");
        for text in [
            "2024-03-05T14:30:00[Europe/Paris]",
            "05.03.24 14:30",
            "2024-02-30",
            "2024-03-05T25:00",
            "noon",
            "2024-03",
        ] {
            assert!(told(text).0.ends_with("is not a timestamp"), "{text}");
        }
    }

    #[test]
    fn numbers_of_today_tell_their_unit() {
        let seconds = 1_709_649_000_i128;
        for (number, ns) in [(12, 1_000_000_000), (seconds, 1_000_000_000)] {
            assert_eq!(unit(number * 1_000_000_000), ns);
        }
        assert_eq!(unit(seconds * 1_000 * 1_000_000_000), 1_000_000);
        assert_eq!(unit(seconds * 1_000_000 * 1_000_000_000), 1_000);
        assert_eq!(unit(MARCH * 1_000_000_000), 1);
    }
}
