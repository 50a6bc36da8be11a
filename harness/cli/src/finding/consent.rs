//! Decides which files and variables the sender has agreed to share.
//!
//! No search can recognise every secret, so an archive needs a reason to copy something, and not one
//! to leave it out. There are two: `--share` names it, or Git's index has a file with the same bytes.
//! The path would not do. A tracked `settings.py` may have a real token in the working tree, and
//! git-crypt tracks a file that it has encrypted.

use aftermath_core::cluster::PLAIN_VARS;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The paths that one command line of Git gets.
const PATHS_AT_ONCE: usize = 200;

/// The value of `--share`.
#[derive(Clone, Debug)]
pub enum Share {
    /// The real path of a file, or of a folder with all that is in it.
    Path(PathBuf),
    Variable(String),
}

impl Share {
    pub fn parse(text: &str) -> Result<Share, String> {
        match text.strip_prefix('$') {
            Some(name) if std::env::var_os(name).is_some() => Ok(Share::Variable(name.to_string())),
            Some(_) => Err("there is no such variable; name a variable that is set".to_string()),
            None => Path::new(text).canonicalize().map(Share::Path).map_err(|error| {
                format!("{error}; name a file, a folder, or a variable as '$NAME'")
            }),
        }
    }
}

pub fn allows_variable(shares: &[Share], name: &str) -> bool {
    let names_it = |share: &Share| matches!(share, Share::Variable(own) if own == name);
    PLAIN_VARS.contains(&name) || shares.iter().any(names_it)
}

/// Those of the files that may be shared. `here` is the scenario's folder, whose repository counts.
pub fn allowed_files(shares: &[Share], here: &Path, files: &[PathBuf]) -> BTreeSet<PathBuf> {
    // A link in a shared folder does not share what it leads to.
    let is_named = |file: &PathBuf| {
        let Ok(real) = file.canonicalize() else { return false };
        shares.iter().any(|share| matches!(share, Share::Path(path) if real.starts_with(path)))
    };
    let (mut allowed, others): (BTreeSet<PathBuf>, _) = files.iter().cloned().partition(is_named);
    allowed.extend(in_index(here, &Vec::from_iter(others)));
    allowed
}

/// The files whose bytes are in the index of a repository. Without Git, there are none.
fn in_index(folder: &Path, files: &[PathBuf]) -> Vec<PathBuf> {
    let index = git(folder, &["ls-files", "--stage", "--recurse-submodules", "--", ":/"], &[]);
    let Some(index) = index else { return Vec::new() };
    let blobs = BTreeSet::from_iter(index.lines().filter_map(|line| line.split(' ').nth(1)));
    let mut found = Vec::new();
    for files in files.chunks(PATHS_AT_ONCE) {
        let hashes = git(folder, &["hash-object", "--no-filters", "--"], files).unwrap_or_default();
        let known = files.iter().zip(hashes.lines()).filter(|(_, hash)| blobs.contains(hash));
        found.extend(known.map(|(file, _)| file.clone()));
    }
    found
}

/// What Git prints; `None` if it fails.
fn git(folder: &Path, arguments: &[&str], files: &[PathBuf]) -> Option<String> {
    let mut git = Command::new("git");
    git.current_dir(folder).args(arguments).args(files).stdin(Stdio::null());
    let output = git.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}
