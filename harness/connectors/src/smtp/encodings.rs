//! Decodes the bodies and the headers of a mail. What cannot be decoded stays as it is.

use crate::rows;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;

/// The bytes of a body that has this `Content-Transfer-Encoding`.
pub fn body(bytes: &[u8], encoding: &str) -> Vec<u8> {
    match encoding {
        "base64" => base64(bytes),
        "quoted-printable" => quoted_printable(bytes),
        _ => bytes.to_vec(),
    }
}

/// The text of bytes in a character set. Any other than Latin-1 is taken for UTF-8.
pub fn text(bytes: &[u8], charset: Option<&str>) -> String {
    if charset.is_some_and(|name| name.eq_ignore_ascii_case("iso-8859-1")) {
        return bytes.iter().copied().map(char::from).collect();
    }
    rows::text_of(bytes)
}

/// The text of a header, which may have words such as `=?utf-8?q?Zo=C3=AB?=`.
pub fn header(value: &str) -> String {
    let mut decoded = String::new();
    let mut follows_encoded = false;
    for word in value.split_whitespace() {
        let plain = encoded_word(word);
        // The space between two encoded words only lets a long header be folded.
        let is_continuation = follows_encoded && plain.is_some();
        if !decoded.is_empty() && !is_continuation {
            decoded.push(' ');
        }
        follows_encoded = plain.is_some();
        decoded += plain.as_deref().unwrap_or(word);
    }
    decoded
}

fn encoded_word(word: &str) -> Option<String> {
    let (charset, rest) = word.strip_prefix("=?")?.strip_suffix("?=")?.split_once('?')?;
    let bytes = match rest.split_once('?')? {
        ("b" | "B", encoded) => base64(encoded.as_bytes()),
        ("q" | "Q", encoded) => quoted_printable(encoded.replace('_', " ").as_bytes()),
        _ => return None,
    };
    Some(text(&bytes, Some(charset)))
}

fn base64(encoded: &[u8]) -> Vec<u8> {
    let mut digits = encoded.to_vec();
    digits.retain(|byte| !byte.is_ascii_whitespace());
    BASE64_STANDARD.decode(digits).unwrap_or_else(|_| encoded.to_vec())
}

fn quoted_printable(mut rest: &[u8]) -> Vec<u8> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let mut bytes = Vec::new();
    while let [first, after @ ..] = rest {
        if let [b'=', b'\n', after_break @ ..] = rest {
            rest = after_break;
        } else if let [b'=', high, low, after_escape @ ..] = rest
            && let Some((high, low)) = digit(high).zip(digit(low))
        {
            bytes.push((16 * high + low) as u8);
            rest = after_escape;
        } else {
            bytes.push(*first);
            rest = after;
        }
    }
    bytes
}
