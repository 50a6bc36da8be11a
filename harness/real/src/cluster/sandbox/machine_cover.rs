//! Covers the machine's files for the run of a cluster. All hosts share the one layer, as they would
//! share the machine.
//!
//! The request is a file in the folder of the run. So what the machine has is in nothing that the
//! controller reads, and cannot change a deterministic run.

use super::{environment, layout, snapshot};
use crate::disk::Layer;
use crate::error::{Error, Result};
use crate::isolation::{self, CoverRequest, Places, Survey};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::fd::IntoRawFd;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

const REQUEST: &str = "cover.json";

/// The paths that a scenario passes through.
pub fn passed_paths(spec: &ClusterSpec) -> Result<BTreeSet<PathBuf>> {
    entries_in_effect(spec).map(|entry| isolation::locate(entry, &spec.folder)).collect()
}

/// The replay of an archive passes nothing through, because its receiver has not chosen those paths.
fn entries_in_effect(spec: &ClusterSpec) -> impl Iterator<Item = &String> {
    spec.pass_through.iter().filter(|_| spec.archiving.origin.is_none())
}

/// Writes what the sandbox of a run needs to cover the machine.
pub fn request(spec: &ClusterSpec, run_folder: &Path) -> Result<()> {
    let failed =
        |error| Error::Harness(format!("cannot prepare the cover of the machine: {error}"));
    let scripts = serde_json::to_string(&(&spec.roles, &spec.client, &spec.vars, &spec.actions));
    let named = isolation::paths_in(&scripts.map_err(|error| failed(error.into()))?).collect();
    let here = spec.archiving.origin.as_ref().map_or(&spec.folder, |it| &it.surroundings.here);
    let mut needed = environment::kept_paths(spec);
    needed.insert(here.clone());
    let sources = snapshot::bind_mounts_of(spec.roles.iter()).into_iter();
    needed.extend(sources.flat_map(|source| here.join(source).canonicalize()));
    let mut passed = passed_paths(spec)?;
    // The controller writes the parts of an archive there.
    let outputs = [&spec.archiving.disks, &spec.archiving.footprint].into_iter().flatten();
    passed.extend(outputs.flat_map(|folder| folder.canonicalize()));
    let hidden = layout::FRESH.map(PathBuf::from).into();
    let request = CoverRequest { survey: Survey::of(&spec.folder, named), hidden, needed, passed };
    let json = serde_json::to_vec(&request).map_err(|error| failed(error.into()))?;
    fs::write(run_folder.join(REQUEST), json).map_err(failed)
}

/// In a sandbox, what it was asked for.
fn requested() -> io::Result<CoverRequest> {
    Ok(serde_json::from_slice(&fs::read(REQUEST)?)?)
}

/// Covers the machine for process 1 of a sandbox, and so for all that it starts. With `has_claims`, the
/// tracers note which host changes which file.
pub fn apply(spec: &ClusterSpec, has_claims: bool) -> io::Result<()> {
    // The descriptor stays open for as long as the sandbox exists.
    symlink(format!("/proc/1/fd/{}", File::open("/")?.into_raw_fd()), layout::UNCOVERED)?;
    let cover = Path::new(layout::COVER);
    fs::create_dir(cover)?;
    let saved = PathBuf::from(layout::prepared(layout::SAVED_CHANGES));
    let request = requested()?;
    let devices = isolation::cover_machine(cover, &request, saved.exists().then_some(&saved))?;
    let alias = layout::inside(layout::HERE).into();
    let home =
        environment::inherited(spec).get("HOME").and_then(|home| fs::canonicalize(home).ok());
    let home = home.filter(|home| home.parent().is_some());
    Places { home, devices, passed: request.passed, here: spec.folder.clone(), alias }
        .write(cover)?;
    if has_claims {
        let tasks = spec.nodes().filter(|(_, role)| role.is_once).map(|(node, _)| node);
        Layer::start_claims(cover, &Vec::from_iter(tasks))?;
    }
    Ok(())
}

/// Tries whether this machine allows a cover.
pub fn probe() -> io::Result<()> {
    fs::create_dir(layout::COVER)?;
    let hidden = layout::FRESH.map(PathBuf::from).into();
    let request = CoverRequest { hidden, ..CoverRequest::default() };
    isolation::cover_machine(layout::COVER.as_ref(), &request, None).map(drop)
}

/// What the result of a run says about the paths that it has passed through.
pub fn notes_of_passed(spec: &ClusterSpec) -> Vec<String> {
    entries_in_effect(spec).map(|entry| isolation::note_of_passed(entry)).collect()
}

/// In real time nothing sees a refused connection, so a result names the sockets that the scenario names
/// or has in its folder.
pub fn notes_of_sockets(spec: &ClusterSpec) -> io::Result<Vec<String>> {
    let CoverRequest { survey, passed, .. } = requested()?;
    let is_closed = |it: &&PathBuf| !passed.iter().any(|passed| it.starts_with(passed));
    let closed = survey.sockets.iter().filter(is_closed);
    Ok(closed.map(|socket| isolation::note_of_socket(socket, &spec.folder)).collect())
}

/// Adds notes on sockets to a result. They may also explain why it has none.
pub fn add_socket_notes(recorded: &mut Recorded, notes: Vec<String>) {
    if let Some(why) = &mut recorded.impossible {
        why.extend(notes.iter().map(|note| format!("\n  {note}")));
    }
    recorded.notes.extend(notes);
}
