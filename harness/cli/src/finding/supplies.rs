//! Puts files and variables of this machine in the place of those that an archive leaves out.
//!
//! The files go into a private copy of the archive. aftermath reads a schema or the rows of an input
//! before any mount exists, and a folder of results, which CI may upload, must not get a secret.

use super::manifest::{FILES_FOLDER, Manifest, OUTSIDE_FOLDER, SCENARIO_FILE};
use super::setup::Replacement;
use super::work_folder::WorkFolder;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// What this machine has for the things that an archive leaves out.
#[derive(Default)]
pub struct Supplies {
    /// The local file for each path that is relative to `$HERE`.
    files: BTreeMap<PathBuf, PathBuf>,
    variables: BTreeMap<String, String>,
    /// The files and variables that the run may need, and for which there is none.
    pub missing: Vec<String>,
    /// The replacements that name a program, or nothing that is left out.
    pub other_replacements: Vec<Replacement>,
    /// Whether the run gets data of this machine, which may not be the sender's. No checksum can tell,
    /// because one would let a stranger guess a short secret.
    pub has_own_data: bool,
}

impl Supplies {
    /// Finds the files that `--use` names. A run that needs what is left out also gets the variables
    /// from the environment.
    pub fn find(manifest: &Manifest, replacements: &[Replacement]) -> Result<Supplies, String> {
        let here = &manifest.surroundings.here;
        let left_out = &manifest.left_out;
        let is_program = |path: &Path| manifest.programs.iter().any(|it| it.path == path);
        let own = Vec::from_iter(left_out.files.iter().filter_map(|it| it.strip_prefix(here).ok()));
        let mut supplies = Supplies::default();
        for replacement in replacements {
            let named = own.iter().filter_map(|own| Some((*own, source_of(own, replacement)?)));
            let named = Vec::from_iter(named);
            let is_build = replacement.local.is_file()
                && named.iter().any(|(own, _)| is_program(&here.join(own)));
            if named.is_empty() || is_build {
                supplies.other_replacements.push(replacement.clone());
            } else if !named.iter().any(|(_, source)| source.is_file()) {
                return Err(format!("--use: there is no file {}", named[0].1.display()));
            }
            for (own, source) in named.into_iter().filter(|(_, source)| source.is_file()) {
                supplies.has_own_data |= !is_program(&here.join(own));
                supplies.files.insert(own.to_path_buf(), source);
            }
        }
        if !left_out.is_needed {
            return Ok(supplies);
        }
        supplies.has_own_data |=
            !left_out.variables.is_empty() || !left_out.files.iter().all(|it| is_program(it));
        let lacking = own.into_iter().filter(|own| !supplies.files.contains_key(*own));
        supplies.missing = lacking.map(|own| manifest.shown(&here.join(own))).collect();
        // A file elsewhere is read at the sender's path, unless a replacement stands for it.
        if supplies.other_replacements.is_empty() {
            let absent = left_out.files.iter().filter(|it| !it.starts_with(here) && !it.exists());
            supplies.missing.extend(absent.map(|file| manifest.shown(file)));
        }
        for name in &left_out.variables {
            match std::env::var(name) {
                Ok(value) => _ = supplies.variables.insert(name.clone(), value),
                Err(_) => supplies.missing.push(format!("${name}")),
            }
        }
        Ok(supplies)
    }

    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.variables.is_empty()
    }

    /// The variables that the run takes from this environment.
    pub fn variables(&self) -> &BTreeMap<String, String> {
        &self.variables
    }

    /// Copies what a run needs of the unpacked archive in `folder`, with the supplied files.
    pub fn copy_of(&self, folder: &Path) -> io::Result<WorkFolder> {
        let work = WorkFolder::new()?;
        for name in [SCENARIO_FILE, FILES_FOLDER, OUTSIDE_FOLDER] {
            if folder.join(name).exists() {
                copy(&folder.join(name), &work.path().join(name))?;
            }
        }
        for (own, source) in &self.files {
            let target = work.path().join(FILES_FOLDER).join(own);
            target.parent().map_or(Ok(()), fs::create_dir_all)?;
            // The empty file may be read-only.
            let _ = fs::remove_file(&target);
            copy(source, &target)?;
        }
        Ok(work)
    }
}

/// The local path for a file of the sender, if a replacement names that file or a folder above it.
fn source_of(own: &Path, Replacement { name, local }: &Replacement) -> Option<PathBuf> {
    let name = name.strip_prefix(".").unwrap_or(name);
    if own == name || (own.file_name() == Some(name.as_ref()) && !local.is_dir()) {
        return Some(local.clone());
    }
    Some(local.join(own.strip_prefix(name).ok()?))
}

/// Copies a file or a folder with the dates of its files, which Python and others compare.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_file() {
        fs::copy(from, to)?;
        return File::open(to)?.set_modified(from.metadata()?.modified()?);
    }
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}
