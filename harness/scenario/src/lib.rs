//! Scenarios: TOML files with a dataflow, its faults and the expected results.
//!
//! Spans of time are strings (`"250ms"`, `"2m"`), and sizes may be (`"2GB"`). All other quantities
//! are whole numbers.
//! `sections.rs` has all keys with their values, limits and defaults; `aftermath list keys` prints
//! them.
//!
//! A fault at a point or address occurs once. If its target is the machine that reaches the point,
//! the fault begins at once, between two effects of the handler. A crash drops the remaining
//! effects; after the begin of a pause or a slow node, the handler still carries them out. Other
//! machines and links are hit a tick later, so messages sent until then arrive. `node = "count"` is
//! the leader at the end of the tick before, or the machine that was about to lead. Each machine
//! counts its own points, and the first to reach the number triggers the fault; within one tick, a
//! target of the fault comes first. A fault whose point was not reached when everything heals does
//! not occur.
//!
//! A value in `set` replaces the file's value at that path, a table as a whole; so do the keys of
//! `matrix`. All problems of a file are reported at once.
//!
//! This crate is not optimised, so that the first build is short. The rows of recorded input are
//! read by [`aftermath_input`], which is.

pub mod application_sections;
mod archived;
mod cases;
mod check;
mod cluster;
pub mod config;
mod disorder;
mod document;
pub mod draw;
mod errors;
mod events;
mod expect;
pub mod fault_table;
mod faults;
mod former_keys;
pub mod formulas;
mod graph;
pub mod graph_completion;
mod graph_rules;
pub mod help;
mod input;
mod length;
pub mod lookalikes;
mod misplaced;
mod overrides;
mod pace;
pub mod parameter;
mod pipeline;
pub mod real_job;
pub mod recipes;
pub mod regions;
mod rescale;
mod run;
pub mod sample;
pub mod schema;
mod secret_references;
pub mod secrets;
pub mod sections;
mod selected;
mod service;
mod setting;
mod settings;
mod short_names;
mod sink;
mod sizes;
pub mod sources;
mod strategy;
mod swarm;
pub mod system;
#[cfg(test)]
mod tests;
pub mod values;
mod version;
pub mod workload_sections;
mod worlds;
mod write;

pub use aftermath_core::claims;
pub use aftermath_input::recording;

pub use aftermath_tables::diagnostic::{Diagnostic, Diagnostics};
pub use archived::{ArchivedScenario, write_archived};
pub use secrets::Secrets;
pub use service::{recognised_server, unknown_engine};
pub use setting::{case_setting, service_setting, setting, without_folders};
pub use values::SEEDS_MAX;
pub use write::{
    Heading, expect as write_expect, faults as write_faults, scenario as write,
    service as write_service,
};

use crate::config::Scenario;
use aftermath_core::Registry;
use aftermath_tables::decode;
use aftermath_tables::diagnostic::{Problem, Source, utf8, whole};
use cases::Contents;
use document::{Document, FILE_MAX};
use errors::Errors;
use input::Recordings;
use parameter::Setting;
use run::Reader;
use schema::Schema;
use selected::Selected;
use std::hash::Hasher;
use std::path::Path;
use std::sync::Arc;

/// The JSON schema of scenarios with these strategies, as text.
pub fn schema(registry: &Registry) -> String {
    format!("{:#}\n", Schema::new(registry).whole())
}

/// Reads a scenario file.
///
/// # Errors
/// All problems in the file and in the recorded streams that it names.
pub fn load_file(path: &Path, registry: &Registry) -> Result<Scenario, Diagnostics> {
    load_with(path, registry, None)
}

/// Reads a scenario file, with a setting laid over its cases.
///
/// # Errors
/// Those of [`load_file`], and a setting that there is not or that cannot have such a value.
pub fn load_with(
    path: &Path,
    registry: &Registry,
    setting: Option<&Setting>,
) -> Result<Scenario, Diagnostics> {
    let case = setting.map_or(&[][..], |setting| setting.case.as_slice());
    load_selected(path, registry, setting, Selected(case))
}

/// Reads a scenario file for the cases or matrices with these names, under another engine if one is
/// given. The result has all cases, or only the named ones if another has an error.
///
/// # Errors
/// Those of [`load_under`] that concern these cases; all of them if there is no such case.
pub fn load_cases(
    path: &Path,
    registry: &Registry,
    engine: Option<&str>,
    cases: &[String],
) -> Result<Scenario, Diagnostics> {
    let Some(engine) = engine else { return load_selected(path, registry, None, Selected(cases)) };
    let setting = Setting { path: "engine.name".to_string(), value: engine.into(), case: None };
    let scenario = load_selected(path, registry, Some(&setting), Selected(cases))?;
    let name = format!("{} ({engine})", scenario.name);
    Ok(Scenario { name, engine: Some(engine.to_string()), ..scenario })
}

/// Reads a scenario file as [`load_cases`] does, with an aimed swarm in each case.
///
/// # Errors
/// Those of [`load_cases`], and a case that cannot have such a swarm.
pub fn load_aimed(
    path: &Path,
    registry: &Registry,
    cases: &[String],
) -> Result<Scenario, Diagnostics> {
    let setting =
        Setting { path: "faults.swarm.aimed".to_string(), value: true.into(), case: None };
    let scenario = load_selected(path, registry, Some(&setting), Selected(cases))?;
    Ok(Scenario { is_aimed: true, ..scenario })
}

fn load_selected(
    path: &Path,
    registry: &Registry,
    setting: Option<&Setting>,
    selected: Selected,
) -> Result<Scenario, Diagnostics> {
    let (name, bytes) = bytes(path)?;
    let source = utf8(&name, &bytes).map_err(Diagnostics::new)?;
    let base_dir = path.parent().unwrap_or(Path::new(""));
    let parse = |selected| parse_with(source, &name, base_dir, registry, setting, selected);
    match parse(Selected::default()) {
        Err(all) if !selected.0.is_empty() => {
            let scenario = parse(selected)?;
            let has_case = scenario.every_case().next().is_some();
            if has_case { Ok(scenario) } else { Err(all) }
        }
        whole => whole,
    }
}

/// Reads a scenario about an engine, with another engine in its place.
///
/// # Errors
/// Those of [`load_file`], and what the file says and this engine does not know.
pub fn load_under(path: &Path, registry: &Registry, engine: &str) -> Result<Scenario, Diagnostics> {
    load_cases(path, registry, Some(engine), &[])
}

fn bytes(path: &Path) -> Result<(String, Vec<u8>), Diagnostics> {
    let name = path.display().to_string();
    let bytes = aftermath_tables::files::bytes(path, FILE_MAX)
        .map_err(|why| whole(&name, format!("cannot read the scenario: {why}")))?;
    // Windows PowerShell saves what a command prints as UTF-16.
    Ok((name, decode::as_utf8(&bytes).into_owned()))
}

/// The paths of all settings in a scenario file, or of one case, of which there is a more and a
/// less.
///
/// # Errors
/// A file that cannot be read or is not TOML.
pub fn parameters(path: &Path, case: Option<&str>) -> Result<Vec<String>, Diagnostics> {
    let (name, bytes) = bytes(path)?;
    let text = utf8(&name, &bytes).map_err(Diagnostics::new)?;
    let source = Source { file: &name, text };
    let document = Document::parse(&source).map_err(Diagnostics::new)?;
    Ok(parameter::paths(&document.value, case))
}

/// Reads a scenario's text. `path` is its name in messages, recorded streams are relative to
/// `base_dir`.
///
/// # Errors
/// All problems in the text and in the recorded streams that it names.
pub fn parse(
    source: &str,
    path: &str,
    base_dir: &Path,
    registry: &Registry,
) -> Result<Scenario, Diagnostics> {
    parse_with(source, path, base_dir, registry, None, Selected::default())
}

fn parse_with(
    text: &str,
    path: &str,
    base_dir: &Path,
    registry: &Registry,
    search: Option<&Setting>,
    selected: Selected,
) -> Result<Scenario, Diagnostics> {
    let source = Source { file: path, text };
    let mut document = Document::parse(&source).map_err(Diagnostics::new)?;
    selected.empty_others(&mut document);
    if let Some(error) = version::unsupported(&source, &document) {
        return Err(error.into());
    }
    let errors = Errors::default();
    for path in &document.twice {
        let wrong = Problem::new(format!("`{path}` is written twice"));
        let is_guarantee = path.ends_with(".guarantee");
        let help = "`claims` and `promises` are other names for it: remove one of the two";
        errors.note(&document.place(path).key, if is_guarantee { wrong.help(help) } else { wrong });
    }
    let schema = Schema::shared(registry);
    let recordings = Arc::new(Recordings::new(base_dir));
    secret_references::resolve(&mut document, &recordings, &errors);
    let reader = Reader { errors: &errors, registry, schema, recordings, search };
    let Contents { header, cases, services } = cases::read(&reader, &document, selected);
    let mut hash = document.hash();
    reader.recordings.hash(&mut hash);
    drop(reader);
    let extents = document.value["case"].as_array().map_or(0, Vec::len);
    let extents: Vec<_> = (0..extents).map(|n| document.extent(&format!("case.{n}"))).collect();
    let problems = errors.into_list(&source, &extents);
    if !problems.is_empty() {
        return Err(Diagnostics::new(problems));
    }
    let stem = Path::new(path).file_stem().map(|stem| stem.to_string_lossy().into_owned());
    let seeds = header.seeds.and_then(|seeds| values::seeds(&seeds.0).ok());
    Ok(Scenario {
        name: header.name.map(|name| name.0).or(stem).unwrap_or_else(|| "scenario".to_string()),
        about: header.about,
        path: path.to_string(),
        engine: None,
        is_aimed: false,
        registry: registry.clone(),
        content: format!("{:016x}", hash.finish()),
        seeds: seeds.unwrap_or(0..1),
        worlds: header.world,
        cases,
        services,
        demanded: None,
    })
}
