//! Reads a connection to a stand-in from the outside, with the secrets that the stand-in has left.
//!
//! A step needs its name at the instant of its system call, because a fault may lose that very
//! request. The stand-in has not seen the request by then, so it could not report the name itself.

use super::secrets::{self, Secrets};
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use std::ops::Range;
use std::path::Path;

/// The type of a record, its version and its length.
const HEADER_LENGTH: usize = 5;
const HANDSHAKE: u8 = 22;
const APPLICATION_DATA: u8 = 23;

/// The place of the random value in a `ClientHello` or a `ServerHello`.
const RANDOM: Range<usize> = 6..38;

const KEY_LENGTH: usize = 16;
const TAG_LENGTH: usize = 16;

/// In TLS 1.2, a nonce starts with so many fixed bytes, and each record has the rest.
const SALT_LENGTH: usize = 4;

/// Both directions of one connection, from its `ClientHello` on.
pub struct Decryption {
    secrets: Secrets,
    client: Sender,
    server: Sender,
}

#[derive(Default)]
struct Sender {
    /// The start of a record that is not whole yet.
    unread: Vec<u8>,
    /// The random value of its hello.
    random: Vec<u8>,
    cipher: Option<Cipher>,
}

struct Cipher {
    version: Version,
    key: LessSafeKey,
    /// The part of each nonce that follows from the secret.
    salt: Vec<u8>,
    /// The number of the next record under this key.
    sequence: u64,
}

#[derive(Clone, Copy)]
enum Version {
    Tls12,
    Tls13,
}

impl Decryption {
    /// `folder` is that of the run's TLS.
    pub fn new(folder: &Path) -> Decryption {
        let secrets = Secrets::in_folder(folder);
        Decryption { secrets, client: Sender::default(), server: Sender::default() }
    }

    /// Takes the next bytes of one direction, and returns the plain text of the records that they
    /// complete. The handshake has none. Returns `None` if the connection cannot be followed.
    pub fn plain_text(&mut self, is_from_client: bool, bytes: &[u8]) -> Option<Vec<u8>> {
        self.sender(is_from_client).unread.extend(bytes);
        let mut text = Vec::new();
        while let Some(mut record) = self.sender(is_from_client).next_record() {
            let (header, payload) = record.split_at_mut(HEADER_LENGTH);
            let sender = self.sender(is_from_client);
            if header[0] == HANDSHAKE && sender.random.is_empty() {
                sender.random = payload.get(RANDOM)?.to_vec();
            } else if header[0] == APPLICATION_DATA {
                text.extend(self.cipher(is_from_client)?.open(header, payload)?);
            }
        }
        Some(text)
    }

    fn sender(&mut self, is_client: bool) -> &mut Sender {
        if is_client { &mut self.client } else { &mut self.server }
    }

    fn cipher(&mut self, is_of_client: bool) -> Option<&mut Cipher> {
        if self.sender(is_of_client).cipher.is_none() {
            let cipher = self.of_tls13(is_of_client).or_else(|| self.of_tls12(is_of_client));
            self.sender(is_of_client).cipher = cipher;
        }
        self.sender(is_of_client).cipher.as_mut()
    }

    /// RFC 8446, section 7.3.
    fn of_tls13(&self, is_of_client: bool) -> Option<Cipher> {
        let label = if is_of_client { secrets::OF_CLIENT } else { secrets::OF_SERVER };
        let secret = self.secrets.get(label, &self.client.random)?;
        Some(Cipher {
            version: Version::Tls13,
            key: key_of(&expand_label(&secret, "tls13 key", KEY_LENGTH))?,
            salt: expand_label(&secret, "tls13 iv", NONCE_LEN),
            sequence: 0,
        })
    }

    /// RFC 5246, section 6.3.
    fn of_tls12(&self, is_of_client: bool) -> Option<Cipher> {
        let secret = self.secrets.get(secrets::MASTER, &self.client.random)?;
        let seed = [b"key expansion", &self.server.random[..], &self.client.random].concat();
        let mut block = Vec::new();
        let mut chained = seed.clone();
        while block.len() < 2 * (KEY_LENGTH + SALT_LENGTH) {
            chained = mac(&secret, &chained);
            block.extend(mac(&secret, &[&chained[..], &seed].concat()));
        }
        let (keys, salts) = block.split_at(2 * KEY_LENGTH);
        let place = usize::from(!is_of_client);
        Some(Cipher {
            version: Version::Tls12,
            key: key_of(keys.chunks(KEY_LENGTH).nth(place)?)?,
            salt: salts.chunks(SALT_LENGTH).nth(place)?.to_vec(),
            // The last message of the handshake was the first under this key.
            sequence: 1,
        })
    }
}

impl Sender {
    fn next_record(&mut self) -> Option<Vec<u8>> {
        let [_, _, _, high, low] = *self.unread.first_chunk::<HEADER_LENGTH>()?;
        let length = HEADER_LENGTH + usize::from(u16::from_be_bytes([high, low]));
        (self.unread.len() >= length).then(|| self.unread.drain(..length).collect())
    }
}

impl Cipher {
    /// The application's bytes in a record.
    fn open(&mut self, header: &[u8], payload: &mut [u8]) -> Option<Vec<u8>> {
        match self.version {
            Version::Tls12 => self.open_tls12(header, payload),
            Version::Tls13 => self.open_tls13(header, payload),
        }
    }

    fn open_tls12(&mut self, header: &[u8], payload: &mut [u8]) -> Option<Vec<u8>> {
        let (own_nonce, sealed) = payload.split_at_mut_checked(NONCE_LEN - SALT_LENGTH)?;
        let nonce = Nonce::try_assume_unique_for_key(&[&self.salt[..], own_nonce].concat()).ok()?;
        let length = sealed.len().checked_sub(TAG_LENGTH)? as u16;
        let covered = [&self.sequence.to_be_bytes(), &header[..3], &length.to_be_bytes()].concat();
        self.sequence += 1;
        Some(self.key.open_in_place(nonce, Aad::from(covered), sealed).ok()?.to_vec())
    }

    fn open_tls13(&mut self, header: &[u8], payload: &mut [u8]) -> Option<Vec<u8>> {
        let mut nonce = self.salt.clone();
        for (byte, count) in nonce.iter_mut().rev().zip(self.sequence.to_le_bytes()) {
            *byte ^= count;
        }
        let nonce = Nonce::try_assume_unique_for_key(&nonce).ok()?;
        let Ok(padded) = self.key.open_in_place(nonce, Aad::from(header), payload) else {
            // The end of the handshake looks like the application's data, and has other keys.
            return (self.sequence == 0).then(Vec::new);
        };
        self.sequence += 1;
        // The true type of the record follows its contents, and zeros may follow that.
        let end = padded.iter().rposition(|byte| *byte != 0)?;
        Some(if padded[end] == APPLICATION_DATA { padded[..end].to_vec() } else { Vec::new() })
    }
}

fn key_of(bytes: &[u8]) -> Option<LessSafeKey> {
    UnboundKey::new(&AES_128_GCM, bytes).ok().map(LessSafeKey::new)
}

fn mac(secret: &[u8], message: &[u8]) -> Vec<u8> {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), message).as_ref().to_vec()
}

/// `HKDF-Expand-Label` without a context, for at most one block of output.
fn expand_label(secret: &[u8], label: &str, length: usize) -> Vec<u8> {
    let lengths = [0, length as u8, label.len() as u8];
    let (context_length, block_number) = (0, 1);
    let mut block =
        mac(secret, &[&lengths, label.as_bytes(), &[context_length, block_number]].concat());
    block.truncate(length);
    block
}
