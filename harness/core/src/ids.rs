//! Recognises UUIDs, hexadecimal ids and random text, which a program generates anew in each run.
//!
//! Each place has its own thresholds, because a mistake has another cost in each. A word of a cell
//! that is taken for an id can hide a wrong value, while in a log line it only merges two names.
//! Scenarios name steps and log lines, so the rules for those two must not change.
//!
//! | place | recogniser | hexadecimal letters alone are an id from |
//! |---|---|--:|
//! | a cell of an output | [`random_id_length`] | 12 |
//! | the first line of a CSV file | [`is_hex_id`] | 8 |
//! | a log line | [`is_id_in_log`] | 7 |
//! | the key or path of a step | [`is_id_in_step`] | 7 |
//! | the name of a store | [`without_ids`] | 6 |
//! | the path of an output's file | [`has_digit`] | never |

/// The UUID that stands for a missing one.
pub const NIL_UUID: &str = "00000000-0000-0000-0000-000000000000";

/// The characters that join the words of a name, and that also occur in UUIDs and in base64url.
const JOINERS: [char; 2] = ['-', '_'];

/// The shortest words of hexadecimal digits that are ids even if all of them are letters.
const HEX_IN_CELL_MIN: usize = 12;
const HEX_IN_HEADER_MIN: usize = 8;
const HEX_IN_LOG_MIN: usize = 7;
const HEX_IN_STEP_MIN: usize = 7;

/// The shortest words of any letters that can be ids.
const TOKEN_IN_CELL_MIN: usize = 16;
const TOKEN_IN_STEP_MIN: usize = 16;
const CAPITALS_IN_LOG_MIN: usize = 20;

pub fn has_digit(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
}

pub fn is_hex(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The length of the UUID that a text starts with, if one of `separators` is between its groups.
pub fn uuid_length(text: &str, separators: &[u8]) -> Option<usize> {
    let start = text.as_bytes().get(..NIL_UUID.len())?;
    let fits = start.iter().zip(NIL_UUID.bytes()).all(|(byte, shape)| match shape {
        b'0' => byte.is_ascii_hexdigit(),
        _ => separators.contains(byte),
    });
    fits.then_some(NIL_UUID.len())
}

/// The length of the hexadecimal id or the random token that a part of a cell starts with.
pub fn random_id_length(text: &str) -> Option<usize> {
    // An id in base64url has `-` and `_` at random places.
    let mut runs = text.split(|c: char| !c.is_ascii_alphanumeric() && !JOINERS.contains(&c));
    let joined = runs.next()?;
    let has_both_cases = joined.contains(char::is_uppercase) && joined.contains(char::is_lowercase);
    if has_both_cases && joined.len() >= TOKEN_IN_CELL_MIN {
        return Some(joined.len());
    }
    let word = joined.split(JOINERS).next()?;
    let shortest = if is_hex(word) { HEX_IN_CELL_MIN } else { TOKEN_IN_CELL_MIN };
    (word.len() >= shortest).then_some(word.len())
}

/// Whether a whole cell is a hexadecimal id or a UUID, and so not the name of a column.
pub fn is_hex_id(cell: &str) -> bool {
    cell.len() >= HEX_IN_HEADER_MIN && cell.split('-').all(is_hex)
}

/// Whether a word of a log line varies between the lines of one logging statement.
pub fn is_id_in_log(word: &str) -> bool {
    has_digit(word)
        || word.len() >= HEX_IN_LOG_MIN && is_hex(word)
        || word.len() >= CAPITALS_IN_LOG_MIN && word.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Whether all of a word in a key or a path varies, and not just the digits at its end.
pub fn is_id_in_step(word: &str) -> bool {
    let stem = word.trim_end_matches(|last: char| last.is_ascii_digit());
    if is_hex(word) {
        // Short words such as `feed`, `decade` and `db1` are written by people.
        let is_numbered_name =
            word.len() <= 3 && !stem.is_empty() && !stem.contains(char::is_numeric);
        return (has_digit(word) && !is_numbered_name) || word.len() >= HEX_IN_STEP_MIN;
    }
    if has_digit(stem) {
        return true;
    }
    let capitals = stem.bytes().filter(u8::is_ascii_uppercase).count();
    let has_random_case = capitals * 4 > stem.len() && (has_digit(word) || capitals < stem.len());
    stem.len() >= TOKEN_IN_STEP_MIN && has_random_case
}

/// The length of the random part of a temporary file's name, if a text can start with one. The C
/// library and Rust add 6 random characters, Python 8, and the command `mktemp` 10.
pub fn temporary_suffix_length(text: &str) -> Option<usize> {
    let length =
        text.bytes().take_while(|&byte| byte.is_ascii_alphanumeric() || byte == b'_').count();
    matches!(length, 6 | 8 | 10).then_some(length)
}

/// Whether a word has six characters in an order of cases that no person would write.
pub fn is_mkstemp_suffix(word: &str) -> bool {
    let is_camel_case = matches!(
        word.as_bytes(),
        [b'a'..=b'z', b'a'..=b'z', b'A'..=b'Z', b'a'..=b'z', b'a'..=b'z', b'a'..=b'z']
            | [b'a'..=b'z', b'a'..=b'z', b'a'..=b'z', b'A'..=b'Z', b'a'..=b'z', b'a'..=b'z']
    );
    word.len() == 6
        && !is_camel_case
        && word.bytes().any(|byte| byte.is_ascii_lowercase())
        && word.bytes().skip(1).any(|byte| byte.is_ascii_uppercase())
}

/// A name with `*` for each number, UUID, hexadecimal id and text that looks random.
///
/// What a server holds is compared with a run without faults, whose jobs and workers have other ids.
/// So `rq:worker:5f0c…` must have the same name in both runs, while `rq:wip:default` keeps its own.
pub fn without_ids(name: &str) -> String {
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && !JOINERS.contains(&letter);
    let mut result = String::new();
    for part in name.split_inclusive(is_separator) {
        let segment = part.trim_end_matches(is_separator);
        push_segment(&mut result, segment);
        result.push_str(&part[segment.len()..]);
    }
    result
}

/// Appends a segment, which consists of words and the joiners between them.
fn push_segment(result: &mut String, segment: &str) {
    let mut rest = segment;
    let mut follows_id = false;
    for part in segment.split_inclusive(JOINERS) {
        let word = part.trim_end_matches(JOINERS);
        let is_plain = word.len() >= 3 && word.bytes().all(|byte| byte.is_ascii_lowercase());
        // An id in base64url has joiners at random places, so it is not divided into words.
        if !is_plain && rest.len() >= 12 && has_random_case(rest) {
            result.push('*');
            return;
        }
        let is_id = is_id_in_name(word, follows_id);
        if !is_id {
            push_without_numbers(result, word);
        } else if follows_id {
            // The groups of a UUID become one `*`, so the joiner before this one is taken back.
            result.pop();
        } else {
            result.push('*');
        }
        result.push_str(&part[word.len()..]);
        follows_id = is_id;
        rest = &rest[part.len()..];
    }
}

fn is_id_in_name(word: &str, follows_id: bool) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    if is_hex(word) {
        // Short words such as `dead` and `feed` are hexadecimal too.
        return digits > 0 || word.len() >= 6 || (follows_id && word.len() == 4);
    }
    match word.len() {
        0..8 => false,
        8..16 => (digits > 0 && changes(word) >= 2) || has_random_case(word),
        16..20 => digits > 0 || has_random_case(word),
        _ => digits > 0 || changes(word) == 0 || has_random_case(word),
    }
}

/// Whether a text mixes uppercase and lowercase letters more than camel case does.
fn has_random_case(text: &str) -> bool {
    let has_both_cases = text.bytes().any(|byte| byte.is_ascii_uppercase())
        && text.bytes().any(|byte| byte.is_ascii_lowercase());
    let small_letters = text.bytes().filter(u8::is_ascii_lowercase).count();
    has_both_cases && changes(text) * 4 >= text.len() && small_letters * 4 < text.len() * 3
}

/// How often a text changes between digits, uppercase and lowercase letters.
fn changes(text: &str) -> usize {
    let letters = text.bytes().filter(u8::is_ascii_alphanumeric);
    let kinds: Vec<_> =
        letters.map(|byte| (byte.is_ascii_digit(), byte.is_ascii_uppercase())).collect();
    kinds.windows(2).filter(|pair| pair[0] != pair[1]).count()
}

fn push_without_numbers(result: &mut String, word: &str) {
    for letter in word.chars() {
        if !letter.is_ascii_digit() {
            result.push(letter);
        } else if !result.ends_with('*') {
            result.push('*');
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_place_has_its_own_shortest_hexadecimal_id() {
        let shortest = |is_id: fn(&str) -> bool| (1..20).find(|length| is_id(&"a".repeat(*length)));
        assert_eq!(shortest(|word| random_id_length(word).is_some()), Some(12));
        assert_eq!(shortest(is_hex_id), Some(8));
        assert_eq!(shortest(is_id_in_log), Some(7));
        assert_eq!(shortest(is_id_in_step), Some(7));
        assert_eq!(shortest(|word| without_ids(word) == "*"), Some(6));
    }

    #[test]
    fn a_uuid_has_only_the_separators_that_are_asked_for() {
        let text = "0f8fad5b_d9cb_469f_a165_70867728950e/ship";
        assert_eq!(uuid_length(text, b"-_"), Some(36));
        assert_eq!(uuid_length(text, b"-"), None);
        assert_eq!(uuid_length(&text[..35], b"-_"), None);
    }
}
