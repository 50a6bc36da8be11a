//! The client's side of SCRAM-SHA-256 (RFC 5802 and 7677), without channel binding.
//!
//! The client sends [`first_message`], and the server a challenge. The client sends the proof of its
//! [`answer`], and the server shows with a signature that it knows the password too.

use super::bytes::masked;
use super::hmac::{Hash, hmac, pbkdf2};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use sha2::{Digest, Sha256};
use std::cell::RefCell;
use std::collections::BTreeMap;
use unicode_normalization::UnicodeNormalization;

pub const MECHANISM: &str = "SCRAM-SHA-256";

/// The server appends a nonce of its own, so two logins still differ.
const NONCE: &str = "aftermathaftermathafterm";

/// Says that the client cannot bind the login to a TLS channel.
const HEADER: &str = "n,,";

/// More rounds than these would take seconds, which no timeout could interrupt.
pub const ROUNDS_MAX: u32 = 1_000_000;

pub struct Answer {
    /// The client's last message.
    pub proof: String,
    /// The last message of a server that knows the password.
    pub signature: String,
}

#[derive(PartialEq, Eq, Debug)]
pub enum BadChallenge {
    Malformed,
    TooManyRounds(u32),
}

pub fn first_message() -> String {
    format!("{HEADER}{}", introduction("", NONCE))
}

pub fn answer(password: &str, challenge: &str) -> Result<Answer, BadChallenge> {
    // PostgreSQL takes the user from the start of the connection, and ignores the one here.
    answer_as("", NONCE, password, challenge)
}

fn introduction(user: &str, nonce: &str) -> String {
    format!("n={user},r={nonce}")
}

fn answer_as(
    user: &str,
    own_nonce: &str,
    password: &str,
    challenge: &str,
) -> Result<Answer, BadChallenge> {
    let Challenge { nonce, salt, rounds } = parse(challenge).ok_or(BadChallenge::Malformed)?;
    if !nonce.starts_with(own_nonce) || rounds == 0 {
        return Err(BadChallenge::Malformed);
    }
    if rounds > ROUNDS_MAX {
        return Err(BadChallenge::TooManyRounds(rounds));
    }
    let without_proof = format!("c={},r={nonce}", BASE64_STANDARD.encode(HEADER));
    let transcript = format!("{},{challenge},{without_proof}", introduction(user, own_nonce));

    let salted = salted_password(password, salt, rounds);
    let client_key = hmac(&salted, b"Client Key");
    let proof = masked(&client_key, &hmac(&Sha256::digest(client_key), transcript.as_bytes()));
    let signature = hmac(&hmac(&salted, b"Server Key"), transcript.as_bytes());
    Ok(Answer {
        proof: format!("{without_proof},p={}", BASE64_STANDARD.encode(proof)),
        signature: format!("v={}", BASE64_STANDARD.encode(signature)),
    })
}

struct Challenge<'a> {
    nonce: &'a str,
    salt: Vec<u8>,
    rounds: u32,
}

fn parse(challenge: &str) -> Option<Challenge<'_>> {
    let mut attributes = challenge.split(',');
    let nonce = attributes.next()?.strip_prefix("r=")?;
    let salt = BASE64_STANDARD.decode(attributes.next()?.strip_prefix("s=")?).ok()?;
    let rounds = attributes.next()?.strip_prefix("i=")?.parse().ok()?;
    Some(Challenge { nonce, salt, rounds })
}

/// Salts a password once. A user keeps the salt, and a run connects again after every fault.
fn salted_password(password: &str, salt: Vec<u8>, rounds: u32) -> Hash {
    type Recipe = (String, Vec<u8>, u32);
    thread_local! {
        static KNOWN: RefCell<BTreeMap<Recipe, Hash>> = RefCell::default();
    }
    KNOWN.with_borrow_mut(|known| {
        let entry = known.entry((normalised(password), salt, rounds));
        *entry.or_insert_with_key(|(password, salt, _)| pbkdf2(password.as_bytes(), salt, rounds))
    })
}

/// The password as the server has hashed it, after SASLprep (RFC 4013).
///
/// PostgreSQL leaves a password as it is if SASLprep forbids one of its characters. Of those, this
/// knows the control characters and the emoji.
fn normalised(password: &str) -> String {
    let mut mapped = String::new();
    for letter in password.chars() {
        match letter {
            '\u{1680}' | '\u{200b}' => mapped.push(' '),
            '\u{ad}' | '\u{34f}' | '\u{1806}' | '\u{180b}'..='\u{180d}' => {}
            '\u{200c}' | '\u{200d}' | '\u{2060}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' => {}
            '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{1f000}'..='\u{1ffff}' => {
                return password.to_string();
            }
            _ => mapped.push(letter),
        }
    }
    mapped.nfkc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_of_rfc_7677_gets_its_proof_and_signature() {
        let nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        let challenge = format!("{nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
        let answer = |password| answer_as("user", "rOprNGfwEbeRWgbNEkqO", password, &challenge);
        let Answer { proof, signature } = answer("pencil").unwrap();
        assert_eq!(proof, format!("c=biws,{nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
        assert_eq!(signature, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
        assert_ne!(answer("pen").unwrap().proof, proof, "the cache tells passwords apart");
    }

    #[test]
    fn a_challenge_must_continue_the_nonce_and_have_a_bearable_number_of_rounds() {
        let error = |challenge: &str| answer("pencil", challenge).err();
        assert_eq!(error(""), Some(BadChallenge::Malformed));
        assert_eq!(error("r=other,s=AA==,i=1"), Some(BadChallenge::Malformed));
        assert_eq!(error(&format!("r={NONCE}x,s=AA==,i=0")), Some(BadChallenge::Malformed));
        let endless = format!("r={NONCE}x,s=AA==,i=4000000000");
        assert_eq!(error(&endless), Some(BadChallenge::TooManyRounds(4_000_000_000)));
    }

    #[test]
    fn a_password_is_normalised_unless_it_has_a_forbidden_character() {
        assert_eq!(normalised("I\u{ad}X\u{a0}\u{2168} e\u{301}"), "IX IX é");
        assert_eq!(normalised("\u{2168}\t"), "\u{2168}\t");
    }
}
