//! What must hold for any text that is read as a time, a number, a limit or a formula. `tests/fuzz`
//! and seeded tests check it.

use aftermath_core::units::{Share, SignedShare, SignedSpan, Span};
use aftermath_judge::limit::Limit;
use aftermath_record::quantity::Unit;
use aftermath_scenario::formulas::written::evaluate;
use aftermath_scenario::parameter::Amount;
use aftermath_tables::clock::{self, Clock, Stamp};
use aftermath_tables::number::{self, Decimal};
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::fmt::Debug;

/// Gives each of the first lines of `data` to every parser.
///
/// # Panics
/// If a property does not hold.
pub fn times(data: &[u8]) {
    let mut column = Clock::default();
    for text in String::from_utf8_lossy(data).split('\n').take(6) {
        timestamp(text, &mut column);
        decimal(text);
        setting(text);
        let names = BTreeMap::from([("tick".to_string(), 0.1)]);
        if let Ok(value) = evaluate(text, &names) {
            assert!(value.is_finite(), "{text:?}");
            assert_eq!(evaluate(&value.to_string(), &names), Ok(value), "{text:?}");
        }
    }
}

fn timestamp(text: &str, column: &mut Clock) {
    let stamp = column.read(text);
    assert_eq!(stamp, Clock::default().read(text), "earlier rows change the meaning of {text:?}");
    match stamp {
        Ok(Stamp::Date(ns)) => {
            // An offset can move an instant out of the years with four digits.
            let instant = clock::EPOCH.checked_add(SignedDuration::from_nanos_i128(ns)).ok();
            if let Some(instant) = instant.filter(|instant| instant.year() >= 1000) {
                let written = format!("{instant}Z");
                assert_eq!(Clock::default().read(&written), Ok(Stamp::Date(ns)), "{text:?}");
            }
        }
        Ok(stamp @ Stamp::Number(count)) => {
            assert!(count.checked_mul(clock::unit(count.abs())).is_some(), "{text:?}");
            assert!(!clock::is_date_in_digits(stamp) || count > 0, "{text:?}");
        }
        Err(problem) => assert!(text.is_empty() || problem.help.is_some(), "{text:?}"),
    }
}

fn decimal(text: &str) {
    if let Some(decimal) = Decimal::parse(text, 9) {
        let ours = decimal.with(9) as f64 / 1e9;
        let float = text.parse::<f64>();
        let float = float.unwrap_or_else(|_| panic!("{text:?} is no number"));
        assert!((ours - float).abs() <= 1.001e-9 + float.abs() * 1e-12, "{text:?} is {ours}");
    } else {
        assert!(!number::problem(text).message.is_empty());
    }
    if let Some(point) = number::with_point(text) {
        assert!(Decimal::parse(&point, 9).is_some(), "{text:?} becomes {point:?}");
    }
}

fn setting(text: &str) {
    fn survives_writing<T>(text: &str)
    where
        T: TryFrom<String, Error = String> + Into<String> + Copy + PartialEq + Debug,
    {
        if let Ok(value) = T::try_from(text.to_string()) {
            assert_eq!(T::try_from(value.into()), Ok(value), "{text:?}");
        }
    }
    survives_writing::<Span>(text);
    survives_writing::<SignedSpan>(text);
    survives_writing::<Share>(text);
    survives_writing::<SignedShare>(text);
    if let Ok(amount) = Amount::parse(text) {
        assert_eq!(Amount::parse(&amount.to_string()), Ok(amount), "{text:?}");
    }
    for unit in [Unit::Count, Unit::Nanoseconds, Unit::Thousandths, Unit::Millionths] {
        if let Ok(limit) = Limit::parse(unit, text) {
            let Limit::Range(least, most) = limit else { panic!("{text:?} is {limit:?}") };
            let sign = text.trim_start().as_bytes()[0];
            assert!((sign == b'<' || least.is_some()) && (sign == b'>' || most.is_some()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::{Index, select};
    use proptest::test_runner::{Config, RngSeed};

    const TEXTS: &[&str] = &[
        "2024-03-05T14:30:00.5+01:00",
        "9999/12/31 23:59:60 UTC",
        "5.3.2024 14:30",
        "03/05/2024",
        "20240305143000",
        "-1.5E+3",
        "9999999999999999999999999.999999999",
        "1.234,5",
        "12.500",
        "4611686018.427387903s",
        "-1.5ms",
        "+99.9999%",
        "<= 250ms",
        "> 18446744073709551615",
        "max(0, 1 - tick) * ceil(2 ^ -1) / exp(floor(0.3))",
    ];
    const PIECES: &[&str] = &[
        "",
        " ",
        "0",
        "9",
        "99999999999",
        "-",
        "+",
        ".",
        ",",
        ":",
        "/",
        "e",
        "T",
        "Z",
        "(",
        ")",
        "^",
        "é",
        "\u{2212}",
        "\0",
    ];

    proptest! {
        #![proptest_config(Config {
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..Config::with_cases(2_000)
        })]

        #[test]
        fn damaged_texts_are_read_or_rejected(
            texts in vec(select(TEXTS), 1..3),
            edits in vec((any::<Index>(), 0..3usize, select(PIECES)), 0..4),
        ) {
            let mut bytes = texts.join("\n").into_bytes();
            for (at, removed, piece) in edits {
                let at = at.index(bytes.len() + 1);
                bytes.splice(at..bytes.len().min(at + removed), piece.bytes());
            }
            times(&bytes);
        }

        #[test]
        fn every_spelling_of_an_instant_means_that_instant(
            seconds in 0..4_000_000_000i64,
            ms in 0..1_000u32,
            east_minutes in -720..=840i32,
            date in select(&["%Y-%m-%dT", "%Y-%m-%d ", "%Y/%m/%d ", "%d.%m.%Y ", "%-d.%-m.%Y "][..]),
            zone in select(&["%z", "%:z", " %z"][..]),
        ) {
            let offset = jiff::tz::Offset::from_seconds(60 * east_minutes).unwrap();
            let instant = jiff::Timestamp::new(seconds, ms as i32 * 1_000_000).unwrap();
            let mut local = jiff::fmt::strtime::BrokenDownTime::from(offset.to_datetime(instant));
            local.set_offset(Some(offset));
            let text = local.to_string(format!("{date}%H:%M:%S%.f{zone}")).unwrap();
            let ns = i128::from(seconds) * 1_000_000_000 + i128::from(ms) * 1_000_000;
            prop_assert_eq!(Clock::default().read(&text), Ok(Stamp::Date(ns)), "{}", text);
        }
    }
}
