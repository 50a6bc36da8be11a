//! Removes from a key or a path what differs between inputs, and keeps names short.
//!
//! Everything that varies gets the same placeholder, because a random hex id sometimes consists of
//! digits only, and its name must not depend on that.

use aftermath_core::ids::{is_id_in_step, is_mkstemp_suffix, temporary_suffix_length, uuid_length};

const PLACEHOLDER: char = 'N';
/// A name has at most this many characters.
const MAX_LENGTH: usize = 60;

/// Replaces numbers, UUIDs, hex ids and the random parts of temporary files by `N`, and makes the
/// text short and printable. For example, `/orders/17/pay` becomes `/orders/N/pay`.
pub fn generalize(text: &str) -> String {
    // Binary data has no words, so all of it is one value, with any letters that lead up to it.
    let binary = text.find(|next: char| !is_printable(next));
    let mut rest = match binary {
        Some(start) => text[..start].rfind([':', '/']).map_or("", |end| &text[..=end]),
        None => text,
    };
    let mut general = String::new();
    while let Some(next) = rest.chars().next() {
        let length = if next.is_ascii_alphanumeric() {
            push_word(&mut general, rest)
        } else {
            push_separator(&mut general, next, rest)
        };
        rest = &rest[length..];
    }
    if binary.is_some() {
        push_placeholder(&mut general);
    }
    shorten(&general)
}

/// Cuts the middle out of a long name. A checksum keeps apart names that differ only there.
pub fn shorten(name: &str) -> String {
    let length = name.chars().count();
    if length <= MAX_LENGTH {
        return name.to_owned();
    }
    let mut start: String = name.chars().take(31).collect();
    let mut end: String = name.chars().skip(length - 20).collect();
    // A list is cut between its items.
    if let Some(comma) = start.rfind(", ") {
        start.truncate(comma + 2);
    }
    if let Some(comma) = end.find(", ") {
        end.drain(..comma);
    }
    format!("{start}...{end} #{}", checksum(name))
}

/// Returns four hex digits of the FNV-1a hash.
fn checksum(text: &str) -> String {
    let mut hash: u32 = 0x811c_9dc5;
    for byte in text.bytes() {
        hash = (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    }
    format!("{:04x}", (hash >> 16) ^ (hash & 0xffff))
}

fn is_printable(character: char) -> bool {
    character == ' ' || character.is_ascii_graphic() || character.is_alphanumeric()
}

/// Appends the general form of the word at the start of `text`, and returns the word's length.
fn push_word(general: &mut String, text: &str) -> usize {
    if let Some(length) = uuid_length(text, b"-_") {
        push_placeholder(general);
        return length;
    }
    for prefix in ["tmp.", "tmp-", "tmp", "pymp-"] {
        if let Some(length) = text.strip_prefix(prefix).and_then(temporary_suffix_length) {
            general.push_str(prefix);
            general.push(PLACEHOLDER);
            return prefix.len() + length;
        }
    }
    let length = text.bytes().take_while(u8::is_ascii_alphanumeric).count();
    let word = &text[..length];
    let stem = word.trim_end_matches(|last: char| last.is_ascii_digit());
    if is_id_in_step(word) || (general.ends_with(['.', '-']) && is_mkstemp_suffix(word)) {
        push_placeholder(general);
    } else {
        general.push_str(stem);
        if stem != word {
            general.push(PLACEHOLDER);
        }
    }
    length
}

/// Appends the `separator` at the start of `text`, and returns the number of bytes that it covers.
/// These include the random part of a name such as `state.k_qwzrtp.tmp`.
fn push_separator(general: &mut String, separator: char, text: &str) -> usize {
    general.push(separator);
    if let Some(rest) = text.strip_prefix(['.', '-'])
        && let Some(length) = temporary_suffix_length(rest)
        && rest[length..].starts_with(".tmp")
    {
        push_placeholder(general);
        return 1 + length;
    }
    separator.len_utf8()
}

/// Appends a placeholder. A date, a decimal or a negative number gets only one.
fn push_placeholder(general: &mut String) {
    if let Some(before) = general.strip_suffix(['-', '.'])
        && let Some(earlier) = before.strip_suffix(PLACEHOLDER)
        && !earlier.ends_with(|last: char| last.is_ascii_alphanumeric())
    {
        general.pop();
        return;
    }
    if general.ends_with(":-") || general.ends_with("/-") {
        general.pop();
    }
    general.push(PLACEHOLDER);
}
