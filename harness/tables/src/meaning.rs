//! One spelling for each value, so that equal values have equal texts. Nothing is rounded.

use crate::diagnostic::Problem;
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The deepest nesting of a JSON value.
const DEPTH_MAX: u32 = 128;

/// A number that needs more zeros than this is written with an exponent.
const ZEROS_MAX: i64 = 40;

/// The spelling of a cell: a number, a JSON object or array, or else the text itself.
///
/// # Errors
/// If JSON is nested too deeply.
pub fn value(text: &str) -> Result<Cow<'_, str>, Problem> {
    let nested = text.starts_with(['{', '[']).then(|| serde_json::from_str(text).ok());
    let Some(nested) = nested.flatten() else { return Ok(number(text).unwrap_or(text.into())) };
    if is_too_deep(text) {
        let error = Problem::new(format!("the value is nested more than {DEPTH_MAX} levels deep"));
        return Err(error.help("compare a part of it, with a path such as `value.total`"));
    }
    let mut spelled = String::with_capacity(text.len());
    spell(nested, &mut spelled);
    Ok(spelled.into())
}

fn is_too_deep(json: &str) -> bool {
    let mut depth = 0;
    let mut is_quoted = false;
    let mut bytes = json.bytes();
    while let Some(byte) = bytes.next().filter(|_| depth <= DEPTH_MAX) {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_quoted = !is_quoted,
            b'{' | b'[' if !is_quoted => depth += 1,
            b'}' | b']' if !is_quoted => depth -= 1,
            _ => {}
        }
    }
    depth > DEPTH_MAX
}

/// The spelling of an id or a key. It stays text, unless it is a JSON object or array.
#[inline]
pub fn id(text: &str) -> Cow<'_, str> {
    match text.as_bytes() {
        [b'{' | b'[', ..] => value(text).unwrap_or(text.into()),
        _ => text.into(),
    }
}

/// A text without spaces around it. Most have none, which their first and last bytes tell.
#[inline]
pub(super) fn trimmed(text: &str) -> &str {
    match text.as_bytes() {
        [b'!'..=b'~', .., b'!'..=b'~'] | [b'!'..=b'~'] => text,
        _ => text.trim(),
    }
}

/// Appends a JSON value with sorted keys and without spaces.
fn spell(value: &RawValue, out: &mut String) {
    let text = value.get();
    if let Some(Ok(object)) =
        text.starts_with('{').then(|| serde_json::from_str::<BTreeMap<String, &RawValue>>(text))
    {
        out.push('{');
        for (nth, (key, value)) in object.into_iter().enumerate() {
            out.extend((nth > 0).then_some(','));
            quote(&key, out);
            out.push(':');
            spell(value, out);
        }
        out.push('}');
    } else if let Some(Ok(list)) =
        text.starts_with('[').then(|| serde_json::from_str::<Vec<&RawValue>>(text))
    {
        out.push('[');
        for (nth, value) in list.into_iter().enumerate() {
            out.extend((nth > 0).then_some(','));
            spell(value, out);
        }
        out.push(']');
    } else if let Some(Ok(string)) =
        text.contains('\\').then(|| serde_json::from_str::<String>(text))
    {
        quote(&string, out);
    } else {
        *out += &number(text).unwrap_or(text.into());
    }
}

/// Appends a text as a JSON string.
pub(super) fn quote(text: &str, out: &mut String) {
    if text.bytes().any(|byte| byte < b' ' || byte == b'"' || byte == b'\\') {
        *out += &Value::from(text).to_string();
    } else {
        out.extend(["\"", text, "\""]);
    }
}

/// The spelling of the usual kind of number, which is a part of its text.
#[inline]
pub fn plain(text: &str) -> Option<&str> {
    let unsigned = text.strip_prefix('-').unwrap_or(text).as_bytes();
    let whole = unsigned.iter().take_while(|byte| byte.is_ascii_digit()).count();
    let spelled = match &unsigned[whole..] {
        [] => text,
        [b'.', fraction @ ..] if fraction.iter().all(u8::is_ascii_digit) => {
            let zeros = fraction.iter().rev().take_while(|digit| **digit == b'0').count();
            &text[..text.len() - zeros - usize::from(zeros == fraction.len())]
        }
        _ => return None,
    };
    let is_unpadded = whole == 1 || (whole > 1 && unsigned[0] != b'0');
    (is_unpadded && text.len() <= ZEROS_MAX as usize && spelled != "-0").then_some(spelled)
}

/// The spelling of a decimal number: `17.50` is `17.5`, and `1.25E7` is `12500000`. Digits with a
/// leading zero or plus, such as a postal code or a phone number, are no number, and neither is a
/// hash such as `0e1234`.
pub fn number(text: &str) -> Option<Cow<'_, str>> {
    if let Some(plain) = plain(text) {
        return Some(plain.into());
    }
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    if !unsigned.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-'))
    {
        return None;
    }
    let (mantissa, exponent) = match unsigned.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
        None => (unsigned, 0),
    };
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let is_digits = whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
    let is_padded = whole.len() > 1 && whole.starts_with('0');
    let is_phone = text.starts_with('+') && whole.len() == unsigned.len();
    let is_hash = mantissa == "0" && exponent > 0 && !unsigned.contains('+');
    if !is_digits || is_padded || is_phone || is_hash || whole.len() + fraction.len() == 0 {
        return None;
    }
    let all = format!("{whole}{fraction}");
    let digits = all.trim_matches('0');
    if digits.is_empty() {
        return Some("0".into());
    }
    // The number is `digits` times ten to this power.
    let zeros = all.len() - all.trim_end_matches('0').len();
    let power = i64::from(exponent) + zeros as i64 - fraction.len() as i64;
    let before_point = digits.len() as i64 + power;
    let sign = if text.starts_with('-') { "-" } else { "" };
    let spelled = if power > ZEROS_MAX || before_point < -ZEROS_MAX {
        format!("{sign}{digits}e{power}")
    } else if power >= 0 {
        format!("{sign}{digits}{}", "0".repeat(power as usize))
    } else if before_point > 0 {
        let (whole, fraction) = digits.split_at(before_point as usize);
        format!("{sign}{whole}.{fraction}")
    } else {
        format!("{sign}0.{}{digits}", "0".repeat(-before_point as usize))
    };
    Some(spelled.into())
}
