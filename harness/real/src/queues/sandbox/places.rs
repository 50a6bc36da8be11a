//! The places of the machine that the run of an engine needs, from which its cover is built.

use crate::error::{Error, Result};
use crate::isolation::{self, CoverRequest, Survey};
use aftermath_core::Program;
use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};

/// A run has its own, with only those entries of the machine's that it needs.
const TEMPORARY: &str = "/tmp";

/// The absolute path of the folder in which a consumer starts.
pub fn folder_of(consumer: &Program) -> Result<PathBuf> {
    let folder = Path::new(".").join(&consumer.folder).canonicalize();
    folder.map_err(|error| Error::Setup(format!("cannot open the scenario's folder: {error}")))
}

/// The cover for runs with this consumer, or with the built-in one.
///
/// # Errors
/// If a path in `pass_through` does not exist, or cannot be passed through.
pub fn cover(consumer: Option<&Program>) -> Result<CoverRequest> {
    let mut cover = CoverRequest { hidden: [TEMPORARY.into()].into(), ..CoverRequest::default() };
    let mut needed = paths_in_variables();
    if let Some(consumer) = consumer {
        let here = folder_of(consumer)?;
        for entry in &consumer.pass_through {
            cover.passed.insert(isolation::locate(entry, &here)?);
        }
        let words = consumer.command.iter();
        let mut named: BTreeSet<_> = words.flat_map(|word| isolation::paths_in(word)).collect();
        needed.extend(named.iter().cloned());
        needed.extend(consumer.command.iter().flat_map(|word| here.join(word).canonicalize()));
        named.insert(env::temp_dir());
        cover.survey = Survey::of(&here, named);
        needed.push(here);
    }
    for path in needed {
        let Ok(target) = path.canonicalize() else { continue };
        if !target.is_dir() && !target.is_file() {
            continue;
        }
        // A program needs the folders beside its own, and the links that lead to it.
        cover.needed.extend([&path, &target].into_iter().filter_map(|it| temporary_entry(it)));
        cover.needed.insert(target);
    }
    // The request is JSON, which has no form for other paths.
    cover.needed.retain(|path| path.to_str().is_some());
    Ok(cover)
}

/// What a result says about the machine: the paths that pass through, and the sockets that do not.
pub fn notes(consumer: &Program) -> Result<Vec<String>> {
    let here = folder_of(consumer)?;
    let CoverRequest { survey, passed, .. } = cover(Some(consumer))?;
    let entries = consumer.pass_through.iter();
    let mut notes = Vec::from_iter(entries.map(|entry| isolation::note_of_passed(entry)));
    for socket in &survey.sockets {
        if !passed.iter().any(|path| socket.starts_with(path)) {
            notes.push(isolation::note_of_socket(socket, &here));
        }
    }
    Ok(notes)
}

/// The folders in variables such as `PATH`, `PYTHONPATH` and `JAVA_HOME`.
fn paths_in_variables() -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for (name, value) in env::vars_os() {
        if ["PATH", "HOME", "PREFIX"].iter().any(|end| name.to_string_lossy().ends_with(end)) {
            paths.extend(env::split_paths(&value));
        }
    }
    paths
}

/// `/tmp/venv` for `/tmp/venv/bin/python`.
fn temporary_entry(path: &Path) -> Option<PathBuf> {
    Some(Path::new(TEMPORARY).join(path.strip_prefix(TEMPORARY).ok()?.iter().next()?))
}
