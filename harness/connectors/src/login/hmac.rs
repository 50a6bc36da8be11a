//! HMAC-SHA-256 (RFC 2104), and PBKDF2 with it (RFC 8018).

use hmac::{Hmac, KeyInit, Mac};
use pbkdf2::{Algorithm, Params, pbkdf2_hmac, pbkdf2_hmac_with_params};
use sha2::Sha256;

pub type Hash = [u8; 32];

pub fn hmac(key: &[u8], message: &[u8]) -> Hash {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    mac.chain_update(message).finalize().into_bytes().into()
}

/// The first 32 bytes of PBKDF2.
///
/// PostgreSQL asks for 4,096 rounds. The library's generic function is compiled here, without
/// optimisation, so it serves only where the other one refuses: below 1,000 rounds.
pub fn pbkdf2(password: &[u8], salt: &[u8], rounds: u32) -> Hash {
    let mut hash = Hash::default();
    match Params::new(rounds) {
        Ok(params) => {
            pbkdf2_hmac_with_params(password, salt, Algorithm::Pbkdf2Sha256, params, &mut hash);
        }
        Err(_) => pbkdf2_hmac::<Sha256>(password, salt, rounds, &mut hash),
    }
    hash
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
