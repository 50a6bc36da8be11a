//! Makes the authority of a run, and the one certificate that it signs.
//!
//! The authority is constrained to the names of the stand-ins, and its key is never stored. In
//! virtual time the system's randomness follows from the seed, and so do both certificates. Their
//! keys are of the curve P-256, which every client accepts.

use super::files;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose,
    GeneralSubtree, IsCa, KeyPair, KeyUsagePurpose, NameConstraints, date_time_ymd,
};
use sha1::{Digest, Sha1};
use std::path::Path;
use std::{fs, io};

/// Writes the authority, and the certificate for these host names with its key, into a folder. A
/// file that exists is overwritten in place, so that a mount of it shows the new contents.
///
/// # Errors
/// If the system has no randomness, or the folder cannot be written.
pub fn issue(names: &[String], folder: &Path) -> io::Result<()> {
    let keys = KeyPair::generate().map_err(failed)?;
    let authority = CertifiedIssuer::self_signed(of_authority(names), keys).map_err(failed)?;
    let keys = KeyPair::generate().map_err(failed)?;
    let certificate = of_stand_in(names).and_then(|it| it.signed_by(&keys, &authority));
    fs::write(folder.join(files::AUTHORITY), authority.pem())?;
    fs::write(folder.join(files::AUTHORITY_FOR_JAVA), java_trust_store(authority.der()))?;
    fs::write(folder.join(files::CERTIFICATE), certificate.map_err(failed)?.der())?;
    fs::write(folder.join(files::KEY), keys.serialized_der())?;
    fs::create_dir_all(folder.join(files::SECRETS))
}

fn of_authority(names: &[String]) -> CertificateParams {
    let mut params = owned_by("aftermath authority of one run");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.name_constraints = Some(NameConstraints {
        permitted_subtrees: names.iter().cloned().map(GeneralSubtree::DnsName).collect(),
        excluded_subtrees: Vec::new(),
    });
    params
}

fn of_stand_in(names: &[String]) -> Result<CertificateParams, rcgen::Error> {
    let mut params = owned_by("aftermath stand-in");
    params.subject_alt_names = CertificateParams::new(names)?.subject_alt_names;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.use_authority_key_identifier_extension = true;
    Ok(params)
}

/// A certificate that is valid at the real date, at the virtual one, and after a jump of the clock.
fn owned_by(owner: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, owner);
    params.not_before = date_time_ymd(1970, 1, 1);
    params.not_after = date_time_ymd(9999, 12, 31);
    params
}

fn failed(error: rcgen::Error) -> io::Error {
    io::Error::other(format!("cannot make the certificate of the stand-ins: {error}"))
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
    let checksum = Sha1::digest([&password, SALT, &store].concat());
    store.extend(checksum);
    store
}
