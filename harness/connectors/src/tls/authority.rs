//! Makes the authority of a run, and the one certificate that it signs.
//!
//! The authority is constrained to the names of the stand-ins, and its key is never stored. In
//! virtual time the system's randomness follows from the seed, and so do both certificates. Their
//! keys are of the curve P-256, which every client accepts.

use super::der::{self, bits, compound_field, field, sequence, value};
use super::files;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use ring::pkcs8::Document;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair};
use std::path::Path;
use std::{fs, io};

// The object identifiers of RFC 5280 and RFC 5480.
const COMMON_NAME: &[u8] = &[0x55, 0x04, 0x03];
const SUBJECT_KEY_ID: &[u8] = &[0x55, 0x1d, 0x0e];
const KEY_USAGE: &[u8] = &[0x55, 0x1d, 0x0f];
const ALTERNATIVE_NAMES: &[u8] = &[0x55, 0x1d, 0x11];
const BASIC_CONSTRAINTS: &[u8] = &[0x55, 0x1d, 0x13];
const NAME_CONSTRAINTS: &[u8] = &[0x55, 0x1d, 0x1e];
const AUTHORITY_KEY_ID: &[u8] = &[0x55, 0x1d, 0x23];
const EXTENDED_KEY_USAGE: &[u8] = &[0x55, 0x1d, 0x25];
const SERVER_AUTHENTICATION: &[u8] = &[0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x01];
const ELLIPTIC_KEY: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01];
const CURVE_P256: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];
const ECDSA_WITH_SHA256: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02];

/// The values of `KEY_USAGE`, each as the number of its unused bits and its byte.
const SIGNS_CERTIFICATES: [u8; 2] = [2, 0x04];
const SIGNS_HANDSHAKES: [u8; 2] = [7, 0x80];

/// The certificates are valid at the real date, at the virtual one, and after a jump of the clock.
const NOT_BEFORE: &[u8] = b"700101000000Z";
const NOT_AFTER: &[u8] = b"99991231235959Z";

const PEM_LINE_LENGTH: usize = 64;

/// The owner of a certificate.
struct Party {
    name: &'static str,
    serial: u8,
    private_key: Document,
    keys: EcdsaKeyPair,
}

/// Writes the authority, and the certificate for these host names with its key, into a folder. A
/// file that exists is overwritten in place, so that a mount of it shows the new contents.
///
/// # Errors
/// If the system has no randomness, or the folder cannot be written.
pub fn issue(names: &[String], folder: &Path) -> io::Result<()> {
    let authority = Party::new("aftermath authority of one run", 1)?;
    let stand_in = Party::new("aftermath stand-in", 2)?;
    let names: Vec<Vec<u8>> = names.iter().map(|name| value(field(2), name.as_bytes())).collect();
    let subtrees: Vec<Vec<u8>> = names.iter().map(|name| value(der::SEQUENCE, name)).collect();
    let permitted = value(compound_field(0), &subtrees.concat());
    let of_authority = [
        critical(BASIC_CONSTRAINTS, &sequence(&[der::yes(), value(der::INTEGER, &[0])])),
        critical(KEY_USAGE, &value(der::BIT_STRING, &SIGNS_CERTIFICATES)),
        critical(NAME_CONSTRAINTS, &sequence(&[permitted])),
        extension(SUBJECT_KEY_ID, &value(der::OCTET_STRING, &authority.key_id())),
    ];
    let of_stand_in = [
        critical(BASIC_CONSTRAINTS, &sequence(&[])),
        critical(KEY_USAGE, &value(der::BIT_STRING, &SIGNS_HANDSHAKES)),
        extension(EXTENDED_KEY_USAGE, &sequence(&[object_id(SERVER_AUTHENTICATION)])),
        extension(ALTERNATIVE_NAMES, &sequence(&names)),
        extension(SUBJECT_KEY_ID, &value(der::OCTET_STRING, &stand_in.key_id())),
        extension(AUTHORITY_KEY_ID, &sequence(&[value(field(0), &authority.key_id())])),
    ];
    let root = authority.sign(&authority, &of_authority)?;
    fs::write(folder.join(files::AUTHORITY), pem(&root))?;
    fs::write(folder.join(files::AUTHORITY_FOR_JAVA), java_trust_store(&root))?;
    fs::write(folder.join(files::CERTIFICATE), authority.sign(&stand_in, &of_stand_in)?)?;
    fs::write(folder.join(files::KEY), stand_in.private_key)?;
    fs::create_dir_all(folder.join(files::SECRETS))
}

impl Party {
    fn new(name: &'static str, serial: u8) -> io::Result<Party> {
        let algorithm = &ECDSA_P256_SHA256_ASN1_SIGNING;
        let random = SystemRandom::new();
        let private_key = EcdsaKeyPair::generate_pkcs8(algorithm, &random).map_err(failed)?;
        let keys =
            EcdsaKeyPair::from_pkcs8(algorithm, private_key.as_ref(), &random).map_err(failed)?;
        Ok(Party { name, serial, private_key, keys })
    }

    fn key_id(&self) -> Vec<u8> {
        digest(&SHA1_FOR_LEGACY_USE_ONLY, self.keys.public_key().as_ref()).as_ref().to_vec()
    }

    fn distinguished_name(&self) -> Vec<u8> {
        let name = value(der::UTF8_STRING, self.name.as_bytes());
        sequence(&[value(der::SET, &sequence(&[object_id(COMMON_NAME), name]))])
    }

    /// The certificate of `subject`, signed by this party.
    fn sign(&self, subject: &Party, extensions: &[Vec<u8>]) -> io::Result<Vec<u8>> {
        let version_3 = value(compound_field(0), &value(der::INTEGER, &[2]));
        let algorithm = sequence(&[object_id(ECDSA_WITH_SHA256)]);
        let kind_of_key = sequence(&[object_id(ELLIPTIC_KEY), object_id(CURVE_P256)]);
        let contents = sequence(&[
            version_3,
            value(der::INTEGER, &[subject.serial]),
            algorithm.clone(),
            self.distinguished_name(),
            sequence(&[value(der::UTC_TIME, NOT_BEFORE), value(der::GENERALIZED_TIME, NOT_AFTER)]),
            subject.distinguished_name(),
            sequence(&[kind_of_key, bits(subject.keys.public_key().as_ref())]),
            value(compound_field(3), &sequence(extensions)),
        ]);
        let signature = self.keys.sign(&SystemRandom::new(), &contents).map_err(failed)?;
        Ok(sequence(&[contents, algorithm, bits(signature.as_ref())]))
    }
}

fn failed(error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("cannot make the certificate of the stand-ins: {error}"))
}

fn object_id(id: &[u8]) -> Vec<u8> {
    value(der::OBJECT_ID, id)
}

fn extension(id: &[u8], contents: &[u8]) -> Vec<u8> {
    sequence(&[object_id(id), value(der::OCTET_STRING, contents)])
}

/// An extension that a client must not ignore.
fn critical(id: &[u8], contents: &[u8]) -> Vec<u8> {
    sequence(&[object_id(id), der::yes(), value(der::OCTET_STRING, contents)])
}

fn pem(certificate: &[u8]) -> String {
    let mut text = "-----BEGIN CERTIFICATE-----\n".to_string();
    for bytes in certificate.chunks(PEM_LINE_LENGTH / 4 * 3) {
        text += &BASE64_STANDARD.encode(bytes);
        text.push('\n');
    }
    text + "-----END CERTIFICATE-----\n"
}

/// A store in the format JKS with one trusted certificate, and Java's default password.
fn java_trust_store(certificate: &[u8]) -> Vec<u8> {
    const MAGIC: u32 = 0xfeed_feed;
    const VERSION: u32 = 2;
    const ENTRIES: u32 = 1;
    const TRUSTED_CERTIFICATE: u32 = 2;
    const DATE_MS: u64 = 0;
    const PASSWORD: &str = "changeit";
    const SALT: &[u8] = b"Mighty Aphrodite";

    let with_length = |text: &str| [&(text.len() as u16).to_be_bytes(), text.as_bytes()].concat();
    let mut store = [MAGIC, VERSION, ENTRIES, TRUSTED_CERTIFICATE].map(u32::to_be_bytes).concat();
    store.extend(with_length("aftermath"));
    store.extend(DATE_MS.to_be_bytes());
    store.extend(with_length("X.509"));
    store.extend((certificate.len() as u32).to_be_bytes());
    store.extend(certificate);

    let password: Vec<u8> = PASSWORD.encode_utf16().flat_map(u16::to_be_bytes).collect();
    let checksum = digest(&SHA1_FOR_LEGACY_USE_ONLY, &[&password, SALT, &store].concat());
    store.extend(checksum.as_ref());
    store
}
