//! RSA encryption with OAEP and SHA-1 (RFC 8017), in which MySQL takes a password without TLS.
//!
//! The crate `rsa` has the advisory RUSTSEC-2023-0071, and `ring` cannot encrypt with RSA. The seed
//! of OAEP is a constant. That is safe only because this client talks to the servers of a test.

use super::masked;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use num_bigint::BigUint;
use sha1::{Digest, Sha1};

const HASH_LENGTH: usize = 20;

/// The bytes that OAEP would draw at random.
const SEED: [u8; HASH_LENGTH] = *b"aftermath aftermath ";

/// The lengths of a modulus that OpenSSL accepts, in bytes.
const KEY_LENGTHS: std::ops::RangeInclusive<usize> = 64..=2048;

// The tags of DER.
const INTEGER: u8 = 0x02;
const BIT_STRING: u8 = 0x03;
const SEQUENCE: u8 = 0x30;

/// Both numbers are big-endian, and start with no zero.
pub struct PublicKey {
    modulus: Vec<u8>,
    exponent: Vec<u8>,
}

impl PublicKey {
    /// Reads a text that starts with `-----BEGIN PUBLIC KEY-----`.
    pub fn from_pem(pem: &str) -> Option<PublicKey> {
        let (_, rest) = pem.split_once("-----BEGIN PUBLIC KEY-----")?;
        let (digits, _) = rest.split_once("-----END")?;
        let der = BASE64_STANDARD.decode(digits.split_whitespace().collect::<String>()).ok()?;

        let mut description = take(&mut &der[..], SEQUENCE)?;
        let _algorithm = take(&mut description, SEQUENCE)?;
        // A bit string starts with the number of its unused bits.
        let mut key = take(&mut description, BIT_STRING)?.strip_prefix(&[0])?;
        let mut numbers = take(&mut key, SEQUENCE)?;
        let modulus = take_number(&mut numbers)?;
        let exponent = take_number(&mut numbers)?;

        let is_odd = modulus.last()? % 2 == 1;
        let is_usable = is_odd && KEY_LENGTHS.contains(&modulus.len()) && exponent.len() <= 8;
        is_usable.then_some(PublicKey { modulus, exponent })
    }

    /// The length of the longest message: 214 bytes for a key of 2,048 bits.
    pub fn capacity(&self) -> usize {
        self.modulus.len() - 2 * HASH_LENGTH - 2
    }

    /// Returns `None` if the message is too long.
    pub fn encrypt(&self, message: &[u8]) -> Option<Vec<u8>> {
        let zeros = vec![0; self.capacity().checked_sub(message.len())?];
        let block = [&Sha1::digest(b"")[..], &zeros, &[1], message].concat();
        let block = masked(&block, &mask(&SEED, block.len()));
        let seed = masked(&SEED, &mask(&block, HASH_LENGTH));
        Some(power(&[seed, block].concat(), &self.exponent, &self.modulus))
    }
}

/// Modular exponentiation of big-endian numbers. The result is as long as the modulus.
fn power(base: &[u8], exponent: &[u8], modulus: &[u8]) -> Vec<u8> {
    let number = BigUint::from_bytes_be;
    let digits = number(base).modpow(&number(exponent), &number(modulus)).to_bytes_be();
    [vec![0; modulus.len() - digits.len()], digits].concat()
}

/// At least `length` bytes of MGF1.
fn mask(seed: &[u8], length: usize) -> Vec<u8> {
    let mut mask = Vec::new();
    for counter in 0..length.div_ceil(HASH_LENGTH) as u32 {
        mask.extend(Sha1::digest([seed, &counter.to_be_bytes()].concat()));
    }
    mask
}

/// Takes the contents of the next value of DER, which must have this tag.
fn take<'a>(rest: &mut &'a [u8], tag: u8) -> Option<&'a [u8]> {
    *rest = rest.strip_prefix(&[tag])?;
    let length = match *rest.split_off_first()? {
        short @ 0..=0x7f => short.into(),
        0x81 => (*rest.split_off_first()?).into(),
        0x82 => u16::from_be_bytes(rest.split_off(..2)?.try_into().ok()?).into(),
        _ => return None,
    };
    rest.split_off(..length)
}

fn take_number(rest: &mut &[u8]) -> Option<Vec<u8>> {
    Some(take(rest, INTEGER)?.iter().copied().skip_while(|byte| *byte == 0).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "\
-----BEGIN PUBLIC KEY-----
MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQDf6UjXWA9C4t6d/IH040xEx5LY
PpNmu4zuNCKOAgG8wSXQYEgZWnvJK9dmfhrY85okqmAoPcKCwzwoLGhxJBAL0RND
viaeVOWc41xcaP01Zni463vCk5mKcQjMxzKTgIjG5hoM+9nQXol0IxaXKgA9TZ1t
9Wg4kdFEqOrQUlh4xQIDAQAB
-----END PUBLIC KEY-----";

    /// `openssl pkeyutl -decrypt` makes the message of these bytes again.
    #[test]
    fn a_message_is_always_encrypted_to_the_same_bytes() {
        let encrypted = PublicKey::from_pem(KEY).unwrap().encrypt(b"secret\0").unwrap();
        let hash = BigUint::from_bytes_be(&Sha1::digest(encrypted));
        assert_eq!(format!("{hash:x}"), "82930e7e3860fdb18f7ea48828dc4671bfc1f4a1");
    }

    #[test]
    fn a_long_message_and_a_damaged_key_are_refused() {
        let key = PublicKey::from_pem(KEY).unwrap();
        assert!(key.encrypt(&[1; 86]).is_some());
        assert!(key.encrypt(&[1; 87]).is_none());
        for line in KEY.lines() {
            assert!(PublicKey::from_pem(&KEY.replace(line, "")).is_none(), "{line}");
        }
    }

    #[test]
    fn small_powers_are_those_of_plain_arithmetic() {
        for modulus in [3, 1_000_003, u64::MAX - 58, u64::MAX] {
            for base in [0, 1, 2, modulus / 3, modulus - 1] {
                let mut expected = 1;
                for exponent in 0..20 {
                    let found = power(&base.to_be_bytes(), &[exponent], &modulus.to_be_bytes());
                    assert_eq!(found, (expected as u64).to_be_bytes());
                    expected = expected * u128::from(base) % u128::from(modulus);
                }
            }
        }
    }

    #[test]
    fn fermats_theorem_holds_for_a_prime_of_nine_words() {
        // This is 2^521 - 1.
        let prime = [&[1][..], &[0xff; 65]].concat();
        let base = [&[0][..], &[0xa7; 65]].concat();
        assert_eq!(power(&base, &prime, &prime), base);
    }
}
