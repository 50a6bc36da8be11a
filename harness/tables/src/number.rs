//! Decimal numbers, exactly.

use crate::diagnostic::Problem;
use crate::meaning;

/// A number in units of its last decimal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Decimal {
    pub units: i128,
    pub decimals: usize,
}

/// More digits than this before the point are no measurement.
const DIGITS_MAX: usize = 25;

impl Decimal {
    /// Reads `12`, `-1.25`, `.5` or `1e-05`. Decimals after so many are left out, and zeros at the end.
    pub fn parse(text: &str, decimals_max: usize) -> Option<Decimal> {
        let has_exponent = text.bytes().any(|byte| byte == b'e' || byte == b'E');
        let spelled = if has_exponent { meaning::number(text)? } else { text.into() };
        let text = &*spelled;
        let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
        let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
        let is_plain = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
        let has_digits = !whole.is_empty() || !fraction.is_empty();
        if !has_digits || !is_plain(whole) || !is_plain(fraction) || whole.len() > DIGITS_MAX {
            return None;
        }
        let fraction = fraction[..fraction.len().min(decimals_max)].trim_end_matches('0');
        let digits = whole.bytes().chain(fraction.bytes());
        let units = digits.fold(0, |units, digit| units * 10 + i128::from(digit - b'0'));
        let units = if text.starts_with('-') { -units } else { units };
        Some(Decimal { units, decimals: fraction.len() })
    }

    /// The same number in units of a later decimal.
    pub fn with(self, decimals: usize) -> i128 {
        self.units * 10_i128.pow((decimals - self.decimals) as u32)
    }
}

/// The number with a point in place of its decimal comma; `None`: it has none.
pub fn with_point(text: &str) -> Option<String> {
    let may_be_number = |byte: &u8| byte.is_ascii_digit() || b"+-.".contains(byte);
    let comma = text.bytes().take_while(may_be_number).count();
    text[comma..].strip_prefix(',')?;
    let whole = &text[..comma];
    let fraction = &text[comma + 1..];
    if let Some((first, groups)) = whole.trim_start_matches(['+', '-']).split_once('.') {
        let is_first = (1..=3).contains(&first.len()) && !first.starts_with('0');
        (is_first && groups.split('.').all(|group| group.len() == 3)).then_some(())?;
    }
    let point = format!("{}.{fraction}", whole.replace('.', ""));
    Decimal::parse(&point, 0).map(|_| point)
}

/// Why a text is no number, with the remedy.
pub fn problem(text: &str) -> Problem {
    if text.is_empty() {
        return Problem::new("a number is missing");
    }
    if let Some(point) = with_point(text) {
        if !text.contains('.') && text.rsplit(',').next().is_some_and(|last| last.len() == 3) {
            let message = format!("`{text}` has a decimal comma or a thousands separator");
            return Problem::new(message)
                .help(format!("write {point} or {}", text.replace(',', "")));
        }
        let help = format!("write {point}: export the spreadsheet with an English locale");
        return Problem::new(format!("`{text}` has a decimal comma")).help(help);
    }
    Problem::new(format!("`{text}` is not a number")).help("write it as 12 or 1.25, without a unit")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_are_exact_and_have_one_scale() {
        let parse = |text| Decimal::parse(text, 6).map(|number| number.with(6));
        for (text, millionths) in [
            ("1", 1_000_000),
            ("1.5", 1_500_000),
            ("1.250", 1_250_000),
            ("-0.75", -750_000),
            ("+.5", 500_000),
            ("7.", 7_000_000),
            ("1e-05", 10),
            ("-1.5E+3", -1_500_000_000),
            ("0.12345678", 123_456),
        ] {
            assert_eq!(parse(text), Some(millionths), "{text}");
        }
        for text in ["", ".", "-", "1,5", "1e", "1e99", "1.2.3", "NaN", "0x1", "١", &"9".repeat(26)]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_decimal_comma_is_named_with_its_remedy() {
        for (text, better) in [("1,5", "write 1.5:"), ("-1.234,5", "write -1234.5:")] {
            let Problem { message, help } = problem(text);
            assert!(message.ends_with("has a decimal comma"), "{message}");
            assert!(help.is_some_and(|help| help.starts_with(better)), "{text}");
        }
        for text in ["1,234,567", "12 km", "n/a", "1,234.5", "1.5,2", "0.123,5"] {
            assert!(problem(text).message.ends_with("is not a number"), "{text}");
        }
    }
}
