//! Decides what an archive leaves out, and which secrets it replaces in the rest.
//!
//! | A file or a variable that the run has read | In the archive |
//! |---|---|
//! | has a private key | left out, unless it is shared and the secrets are kept |
//! | is shared, as [`consent`] defines it | copied, with stand-ins for the secrets that are recognised |
//! | is a file of which those stand-ins leave nothing | the same |
//! | is any other | left out |

use super::consent::{self, Share};
use super::inventory::Inventory;
use super::manifest::LeftOut;
use aftermath_core::finding::Surroundings;
use aftermath_scenario::{ArchivedScenario, Secrets};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A file that is left out is searched only up to this size. Its secrets matter only where a shared
/// file repeats them, and files of settings are small.
const SEARCHED_BYTES_MAX: u64 = 64 << 10;

/// What the sender has asked for.
#[derive(Clone, Copy)]
pub struct Sharing<'a> {
    pub shares: &'a [Share],
    pub keeps_secrets: bool,
}

/// Why a file is left out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Omission {
    NotShared,
    PrivateKey,
    TooLarge,
}

pub struct Redaction {
    /// The secrets that get stand-ins; `None` if they are kept.
    pub secrets: Option<Secrets>,
    /// The places of the secrets that are too short or too common to be replaced.
    pub unreplaced: Vec<String>,
    /// The files that are left out, by their absolute paths.
    pub files: BTreeMap<PathBuf, Omission>,
    variables: Vec<String>,
}

impl Redaction {
    /// `secrets` are those that the scenario's own keys give away.
    pub fn of(
        Sharing { shares, keeps_secrets }: Sharing,
        secrets: Secrets,
        scenario: &ArchivedScenario,
        surroundings: &Surroundings,
        inventory: &Inventory,
    ) -> io::Result<Redaction> {
        let here = &surroundings.here;
        let own = Vec::from_iter(inventory.read.iter().map(|own| here.join(own)));
        let all = [&own[..], &inventory.private_elsewhere(surroundings)].concat();
        let allowed = consent::allowed_files(shares, here, &all);
        let unshared = all.into_iter().filter(|file| !allowed.contains(file));
        let mut files = BTreeMap::from_iter(unshared.map(|file| (file, Omission::NotShared)));
        files.extend(inventory.large.iter().map(|own| (here.join(own), Omission::TooLarge)));
        let mut variables = Vec::from_iter(surroundings.variables.keys().cloned());
        variables.retain(|name| !consent::allows_variable(shares, name));

        let mut redaction = Redaction { secrets: None, unreplaced: Vec::new(), files, variables };
        if !keeps_secrets {
            redaction.secrets =
                Some(redaction.search(secrets, scenario, surroundings, inventory)?);
        }
        Ok(redaction)
    }

    fn search(
        &mut self,
        mut secrets: Secrets,
        scenario: &ArchivedScenario,
        surroundings: &Surroundings,
        inventory: &Inventory,
    ) -> io::Result<Secrets> {
        for (name, value) in &surroundings.variables {
            secrets.add_variable(name, value);
            let left = secrets.add_script(value).into_iter();
            if !self.variables.contains(name) {
                self.unreplaced.extend(left.map(|left| format!("`{left}` in ${name}")));
            }
        }
        for (path, text) in &scenario.strings {
            if let Some((_, name)) = path.rsplit_once("vars.") {
                secrets.add_variable(name, text);
            }
            let left = secrets.add_script(text).into_iter();
            self.unreplaced.extend(left.map(|name| format!("`{name}` in {path}")));
        }
        for own in inventory.searched() {
            let file = surroundings.here.join(own);
            if !self.files.contains_key(&file) || file.metadata()?.len() <= SEARCHED_BYTES_MAX {
                self.search_file(&mut secrets, own, file)?;
            }
        }
        Ok(secrets)
    }

    /// `own` is the path of `file` relative to `$HERE`.
    fn search_file(&mut self, secrets: &mut Secrets, own: &Path, file: PathBuf) -> io::Result<()> {
        let mut bytes = fs::read(&file)?;
        let left = secrets.add_file(own, &bytes).into_iter();
        let has_key = Secrets::has_private_key(own, &bytes);
        secrets.replace_in_own_file(own, &mut bytes);
        if bytes.iter().all(|byte| b"x\r\n".contains(byte)) {
            self.files.remove(&file);
        } else if has_key {
            self.files.insert(file, Omission::PrivateKey);
        } else if !self.files.contains_key(&file) {
            self.unreplaced.extend(left.map(|name| format!("`{name}` in $HERE/{}", own.display())));
        }
        Ok(())
    }

    pub fn left_out(&self) -> LeftOut {
        let files = self.files.keys().cloned().collect();
        LeftOut { files, variables: self.variables.clone(), is_needed: false }
    }

    /// Puts stand-ins into the inherited variables. Returns the shared ones that have changed.
    pub fn mask_variables(&self, surroundings: &mut Surroundings) -> Vec<String> {
        let mut masked = Vec::new();
        for (name, value) in &mut surroundings.variables {
            if self.variables.contains(name) {
                *value = "x".repeat(value.len());
            } else if let Some(secrets) = &self.secrets {
                let replaced = secrets.replace_in_variable(name, value);
                if replaced != *value {
                    *value = replaced;
                    masked.push(format!("${name}"));
                }
            }
        }
        masked
    }
}
