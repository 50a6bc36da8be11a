//! HMAC-SHA-256 (RFC 2104), and PBKDF2 with it (RFC 8018).
//!
//! PostgreSQL asks for 4,096 rounds of PBKDF2. The hashers of `sha2` are generic, so they would be
//! compiled here, without optimisation. The rounds therefore call only its compression function,
//! which is optimised in every profile.

use super::bytes::masked;
use sha2::block_api::compress256;
use sha2::{Digest, Sha256};

pub type Hash = [u8; 32];

const BLOCK: usize = 64;
const INNER_PAD: u8 = 0x36;
const OUTER_PAD: u8 = 0x5c;

/// The state of SHA-256 before its first block.
const INITIAL_STATE: [u32; 8] = [
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
];

pub fn hmac(key: &[u8], message: &[u8]) -> Hash {
    let inner = Sha256::digest([&padded_key(key, INNER_PAD)[..], message].concat());
    Sha256::digest([&padded_key(key, OUTER_PAD)[..], &inner[..]].concat()).into()
}

/// The first 32 bytes of PBKDF2.
pub fn pbkdf2(password: &[u8], salt: &[u8], rounds: u32) -> Hash {
    let first = hmac(password, &[salt, &1u32.to_be_bytes()].concat());
    let inner_start = state_after(padded_key(password, INNER_PAD));
    let outer_start = state_after(padded_key(password, OUTER_PAD));

    // Each further hash is of the key's block and one hash, so its last block always ends with the
    // same padding and length.
    let mut block = [0; BLOCK];
    block[..32].copy_from_slice(&first);
    block[32] = 0x80;
    block[56..].copy_from_slice(&(8 * (BLOCK as u64 + 32)).to_be_bytes());

    let mut sum = [0; 8];
    for _ in 1..rounds {
        hash_in_place(inner_start, &mut block);
        let words = hash_in_place(outer_start, &mut block);
        for (total, word) in sum.iter_mut().zip(&words) {
            *total ^= word;
        }
    }
    let sum = masked(&first, sum.map(u32::to_be_bytes).as_flattened());
    sum.try_into().expect("a mask keeps the length")
}

fn padded_key(key: &[u8], pad: u8) -> [u8; BLOCK] {
    let mut block = [0; BLOCK];
    if key.len() > BLOCK {
        block[..32].copy_from_slice(&Sha256::digest(key));
    } else {
        block[..key.len()].copy_from_slice(key);
    }
    block.map(|byte| byte ^ pad)
}

fn state_after(block: [u8; BLOCK]) -> [u32; 8] {
    let mut state = INITIAL_STATE;
    compress256(&mut state, &[block]);
    state
}

/// Ends a hash with its last block, and writes the result over the start of that block.
fn hash_in_place(mut state: [u32; 8], block: &mut [u8; BLOCK]) -> [u32; 8] {
    compress256(&mut state, &[*block]);
    let (places, _) = block.as_chunks_mut();
    for (place, word) in places.iter_mut().zip(&state) {
        *place = word.to_be_bytes();
    }
    state
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::login::bytes::hex;

    /// The values are those of Python's `hashlib.pbkdf2_hmac`.
    #[test]
    fn a_password_may_be_longer_than_a_block() {
        for (length, rounds, expected) in [
            (0, 1, "f135c27993baf98773c5cdb40a5706ce6a345cde61b000a67858650cd6a324d7"),
            (64, 2, "da45f9b3e39e006a52e97a707dfbc480b65073637b7289176bf8f8f00628b83c"),
            (65, 3, "9f1b4cba4b646ed9a5d20a3cfa7ef757b162f7073a4578d7e93864f7d91e146f"),
        ] {
            assert_eq!(hex(&pbkdf2(&vec![b'p'; length], b"salt", rounds)), expected);
        }
    }
}
