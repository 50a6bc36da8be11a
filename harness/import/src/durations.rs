//! Durations in milliseconds, as the engines and as scenarios write them.

pub const SECOND: u64 = 1_000;
pub const MINUTE: u64 = 60 * SECOND;
pub const HOUR: u64 = 60 * MINUTE;

/// The labels of Flink's units, and their lengths in ns. A label of several letters may have an "s".
const UNITS: [(&[&str], u64); 7] = [
    (&["ns", "nano", "nanosecond"], 1),
    (&["µs", "micro", "microsecond"], 1_000),
    (&["", "ms", "milli", "millisecond"], 1_000_000),
    (&["s", "sec", "second"], 1_000_000 * SECOND),
    (&["m", "min", "minute"], 1_000_000 * MINUTE),
    (&["h", "hour"], 1_000_000 * HOUR),
    (&["d", "day"], 24_000_000 * HOUR),
];

/// `500`, `10 s`, `3min`, or in ISO 8601 `PT1M30S`.
pub fn parse(text: &str) -> Option<u64> {
    let text = text.to_lowercase();
    if let Some(period) = text.strip_prefix('p') {
        return iso(period);
    }
    let (number, label) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let label = label.trim();
    let singular = label.strip_suffix('s').filter(|singular| singular.len() > 2).unwrap_or(label);
    let (_, ns) = UNITS.iter().find(|(labels, _)| labels.contains(&singular))?;
    u64::try_from(u128::from(number.parse::<u64>().ok()?) * u128::from(*ns) / 1_000_000).ok()
}

fn iso(period: &str) -> Option<u64> {
    let (days, mut rest) = period.split_once('t').unwrap_or((period, ""));
    let mut total =
        if days.is_empty() { 0 } else { parse(days).filter(|_| days.ends_with('d'))? };
    for (label, unit) in [('h', HOUR), ('m', MINUTE), ('s', SECOND)] {
        let Some((number, after)) = rest.split_once(label) else { continue };
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let thousandths: u64 = format!("{fraction:0<3}").get(..3)?.parse().ok()?;
        let part = whole.parse::<u64>().ok()?.checked_mul(unit)?;
        total = total.checked_add(part)?.checked_add(thousandths * unit / 1_000)?;
        rest = after;
    }
    (rest.is_empty() && period.len() > 1).then_some(total)
}

/// In the largest unit that needs no fraction.
pub fn written(ms: u64) -> String {
    let units = [(HOUR, "h"), (MINUTE, "m"), (SECOND, "s")];
    let unit = units.into_iter().find(|(unit, _)| ms > 0 && ms.is_multiple_of(*unit));
    let (unit, label) = unit.unwrap_or((1, "ms"));
    format!("{}{label}", ms / unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As `TimeUtils.parseDuration` of Flink 2.3 reads or rejects them.
    #[test]
    fn durations_are_read_as_flink_reads_them() {
        for (text, ms) in [
            ("100", 100),
            ("1 min", MINUTE),
            ("1m", MINUTE),
            ("5 minutes", 5 * MINUTE),
            ("10 SECONDS", 10 * SECOND),
            ("250ms", 250),
            ("1 milli", 1),
            ("5000 µs", 5),
            ("1 d", 24 * HOUR),
            ("PT0.5S", 500),
            ("P1DT1M30S", 24 * HOUR + 90 * SECOND),
        ] {
            assert_eq!(parse(text), Some(ms), "{text}");
        }
        for text in ["", "1.5s", "5us", "-1", "s", "P", "PT", "P1M", "PT1X", "99999999999999999999"]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
