//! Stand-ins for the secrets of a finding that is sent to someone else.
//!
//! The receiver must be able to run it, so `***` will not do. Each secret becomes as many `x` as it
//! has bytes, in the scenario and in all files alike. Clients then still know the password of their
//! server, and every message keeps its length, on which the schedule of a run depends.

mod named_values;
mod shapes;

use super::{NO_SECRETS, Secrets, is_secret, name_in, search, url_passwords};
use aftermath_core::cluster::Role;
use aftermath_core::image::VolumeSource;
use named_values::{Syntax, is_salt_name, named_values, without_scheme};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const STAND_IN: u8 = b'x';

/// The folders in which Docker and Kubernetes give a container its secrets.
const SECRET_FOLDERS: [&str; 2] = ["/run/secrets", "/var/run/secrets"];

const KEY_STORES: [&str; 4] = ["jks", "keystore", "p12", "pfx"];

impl Secrets {
    /// Adds the secret of a variable, if it has one.
    pub fn add_variable(&mut self, name: &str, value: &str) {
        self.add_named(name, value);
        if is_salt_name(name) {
            self.add(value);
        }
    }

    /// Whether a file has a private key, in PEM, DER, a key store or another usual format.
    pub fn has_private_key(path: &Path, bytes: &[u8]) -> bool {
        let is_store = path.extension().is_some_and(|own| KEY_STORES.iter().any(|it| own == *it));
        // A key in DER is a sequence that starts with a version, and a certificate is not.
        let is_der = matches!(
            bytes,
            [0x30, 0x82, _, _, 2, 1, 0 | 3, ..]
                | [0x30, 0x81, _, 2, 1, 0 | 1, ..]
                | [0x30, 0..=0x7f, 2, 1, 0 | 1, ..]
        );
        is_store || is_der || !shapes::private_key_lines(&String::from_utf8_lossy(bytes)).is_empty()
    }

    /// Adds the secrets that a file gives away by their names, as in `password = "…"`. Returns the
    /// names of those that are too short or too common to be replaced.
    pub fn add_file(&mut self, path: &Path, bytes: &[u8]) -> BTreeSet<String> {
        // Any bytes are valid Latin-1, so a file in another encoding is searched too.
        let text = match str::from_utf8(bytes) {
            Ok(text) => text.to_string(),
            Err(_) => bytes.iter().copied().map(char::from).collect(),
        };
        if self.is_mounted(path) {
            text.lines().for_each(|line| self.add(line.trim()));
        }
        self.add_shapes(&text);
        let mut found = named_values(&text, Syntax::of_file(path, &text));
        for password in url_passwords(&text) {
            // A program may build the URL from a template.
            if !text[password.clone()].starts_with(['{', '%']) {
                found.push(("URL", &text[password]));
            }
        }
        self.add_found(&found)
    }

    /// The same for a script or another value of the scenario.
    pub fn add_script(&mut self, script: &str) -> BTreeSet<String> {
        self.add_shapes(script);
        self.add_found(&named_values(script, Syntax::Script))
    }

    fn add_shapes(&mut self, text: &str) {
        for secret in shapes::private_key_lines(text).into_iter().chain(shapes::tokens(text)) {
            self.add(secret);
        }
    }

    fn add_found(&mut self, found: &[(&str, &str)]) -> BTreeSet<String> {
        let mut left = BTreeSet::new();
        for (name, value) in
            found.iter().filter(|(_, value)| !NO_SECRETS.contains(&value.to_lowercase().as_str()))
        {
            self.add(value);
            if !self.values.contains(*value) {
                left.insert(name.to_string());
            }
        }
        left
    }

    /// Puts stand-ins in the place of all known secrets. Returns whether there was any.
    pub fn replace_in_file(&self, bytes: &mut [u8]) -> bool {
        // In the text, each byte that is not UTF-8 becomes a zero, so that the offsets stay.
        let mut text = String::with_capacity(bytes.len());
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend(chunk.invalid().iter().map(|_| '\0'));
        }
        let mut found = Vec::new();
        for (start, secret) in search::occurrences(&self.values, &text) {
            // The credentials after a scheme are a secret of their own.
            if without_scheme(secret) == secret {
                found.push(start..start + secret.len());
            }
        }
        if text.as_bytes() != bytes {
            let accented = self.values.iter().filter(|secret| !secret.is_ascii());
            for secret in accented.filter_map(|secret| in_latin_1(without_scheme(secret))) {
                let windows = bytes.windows(secret.len()).enumerate();
                let starts = windows.filter(|(_, window)| *window == secret).map(|(at, _)| at);
                found.extend(starts.map(|start| start..start + secret.len()));
            }
        }
        found.retain(|range| bytes[range.clone()].iter().any(|byte| *byte != STAND_IN));
        for range in &found {
            bytes[range.clone()].fill(STAND_IN);
        }
        !found.is_empty()
    }

    /// The same for the file of the scenario at `path`. All of a mounted secret is replaced.
    pub fn replace_in_own_file(&self, path: &Path, bytes: &mut [u8]) -> bool {
        if !self.is_mounted(path) {
            return self.replace_in_file(bytes);
        }
        bytes.iter_mut().filter(|byte| !b"\r\n".contains(byte)).for_each(|byte| *byte = STAND_IN);
        true
    }

    fn is_mounted(&self, path: &Path) -> bool {
        self.mounted.iter().any(|mounted| path.starts_with(mounted))
    }

    /// The value of a variable with stand-ins. Under a secret name, even a short value is replaced.
    pub fn replace_in_variable(&self, name: &str, value: &str) -> String {
        let mut bytes = value.as_bytes().to_vec();
        if is_secret(name, value) {
            bytes[value.len() - without_scheme(value).len()..].fill(STAND_IN);
        }
        for password in url_passwords(value) {
            bytes[password].fill(STAND_IN);
        }
        self.replace_in_file(&mut bytes);
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// The same for the value at a path of a scenario, such as `vars.PASSWORD`.
    pub(crate) fn replace_in_setting(&self, path: &str, value: &str) -> String {
        self.replace_in_variable(name_in(path, value), value)
    }
}

/// The sources that a role mounts as secrets, relative to the scenario's folder.
pub(super) fn mounted_secrets(role: &Role, folder: &Path) -> Vec<PathBuf> {
    let real = |path: &Path| path.canonicalize().ok();
    let volumes = role.image.iter().flat_map(|image| &image.volumes);
    let sources = volumes.filter_map(|volume| {
        let VolumeSource::Bind(source) = &volume.source else { return None };
        SECRET_FOLDERS.iter().find(|secrets| Path::new(&volume.target).starts_with(secrets))?;
        // The file may be packed under the name of a link, or under that of its target.
        let linked = real(&folder.join(source)).zip(real(&folder.join(".")));
        let target =
            linked.and_then(|(file, top)| Some(file.strip_prefix(top).ok()?.to_path_buf()));
        Some([Some(PathBuf::from(source.trim_start_matches("./"))), target])
    });
    sources.flatten().flatten().collect()
}

fn in_latin_1(text: &str) -> Option<Vec<u8>> {
    text.chars().map(|letter| u8::try_from(letter).ok()).collect()
}
