//! Recognises secrets by their own form, under any name: private keys, the tokens of well-known
//! providers, and the addresses of webhooks.

use crate::secrets::{CREDENTIAL_LENGTH_MIN, CREDENTIAL_STARTS};

/// The ends of the first and the last line of a key in PEM, as OpenSSL, OpenSSH and PGP write them.
const PEM_MARKS: [&str; 2] = ["PRIVATE KEY-----", "PRIVATE KEY BLOCK-----"];

/// The marks of the keys of PuTTY and age, and "PRIVATE KEY" in the three alignments of Base64.
const OTHER_MARKS: [&str; 5] = [
    "PuTTY-User-Key-File-",
    "AGE-SECRET-KEY-1",
    "UFJJVkFURSBLRV",
    "BSSVZBVEUgS0VZ",
    "QUklWQVRFIEtFW",
];

/// Every key has a word of Base64 with this length. A program that only names a mark has none there.
const KEY_WORD_LENGTH: usize = 40;

/// The starts of URLs whose last part is all that protects them.
const WEBHOOKS: [&str; 4] =
    ["hooks.slack.com/", "discord.com/api/webhooks/", "webhook.office.com/", "hooks.zapier.com/"];

/// The lines of Base64 of the private keys in a text.
pub fn private_key_lines(text: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    for mark in PEM_MARKS {
        for after_mark in text.split(mark).skip(1) {
            // What follows the last line of a key has no such line after it.
            let Some((body, next)) = after_mark.split_once("-----") else { continue };
            let words = base64_words(body);
            let is_block = body.starts_with(['\n', '\r']);
            let has_key_word = words.iter().any(|word| word.len() >= KEY_WORD_LENGTH);
            if next.starts_with("END") && (is_block || has_key_word) {
                lines.extend(words);
            }
        }
    }
    let is_web_key = text.contains("\"kty\"") && (text.contains("\"d\"") || text.contains("\"k\""));
    if is_web_key || OTHER_MARKS.iter().any(|mark| text.contains(mark)) {
        lines.extend(base64_words(text).into_iter().filter(|word| word.len() >= KEY_WORD_LENGTH));
    }
    lines
}

/// A key in a string of JSON has `\n` between its lines.
fn base64_words(text: &str) -> Vec<&str> {
    let is_end = |letter: char| !letter.is_ascii_alphanumeric() && !"+/_-".contains(letter);
    text.split("\\n").flat_map(|line| line.split(is_end)).filter(|it| !it.is_empty()).collect()
}

/// The tokens in a text that a provider has issued, and the secret parts of its webhooks.
pub fn tokens(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    let is_in_token = |letter: char| letter.is_ascii_alphanumeric() || "_-.".contains(letter);
    if CREDENTIAL_STARTS.iter().any(|start| text.contains(start)) {
        tokens.extend(text.split(|letter| !is_in_token(letter)).filter(|word| is_issued(word)));
    }
    for start in WEBHOOKS {
        for rest in text.split(start).skip(1) {
            let path = rest.split(|letter| !is_in_token(letter) && letter != '/').next();
            let last = path.and_then(|path| path.trim_end_matches('/').rsplit('/').next());
            // A program may append the secret part to a constant.
            tokens.extend(last.filter(|it| !it.bytes().all(|byte| byte.is_ascii_lowercase())));
        }
    }
    tokens
}

/// An identifier such as `sk_buff_queue_length_2` has neither capitals nor many digits.
fn is_issued(word: &str) -> bool {
    word.len() >= CREDENTIAL_LENGTH_MIN
        && CREDENTIAL_STARTS.iter().any(|start| word.starts_with(start))
        && match word.bytes().filter(u8::is_ascii_digit).count() {
            0 => word.starts_with("AKIA"),
            1..4 => word.contains(|letter: char| letter.is_ascii_uppercase()),
            _ => true,
        }
}
