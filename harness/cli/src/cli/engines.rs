//! Engines that people install: a scenario runs under each that `--engine` names. What is missing
//! for that is reported before the first run, all at once.

use super::args::Aim;
use super::output::{UsageError, wrong};
use super::selection;
use aftermath_core::Registry;
use aftermath_judge::record::quote;
use aftermath_record::words::distinct;
use aftermath_scenario as scenario;
use aftermath_scenario::config::{AnyCase, Scenario, ServiceCase};
use std::path::PathBuf;

/// Reads scenarios as they are, or once for each of these engines.
pub fn load(
    paths: &[PathBuf],
    cases: &[String],
    engines: &[String],
    aim: &Aim,
    registry: &Registry,
) -> Result<Vec<Scenario>, UsageError> {
    if aim.aimed && !engines.is_empty() {
        return Err(wrong("an engine has no aimed search; omit --aimed or --engine"));
    }
    let own = selection::load_with_aim(paths, cases, aim, registry)?;
    if engines.is_empty() {
        return Ok(own);
    }
    let is_of_engine = |scenario: &&Scenario| {
        scenario.services.first().is_some_and(|case| case.config.engine().is_some())
    };
    if let Some(other) = own.iter().find(|scenario| !is_of_engine(scenario)) {
        return Err(wrong(format!("{} does not test an engine; omit --engine", other.path)));
    }
    let names_several = |scenario: &&Scenario| {
        let name = |case: &ServiceCase| case.config.service.name;
        scenario.services.windows(2).any(|pair| name(&pair[0]) != name(&pair[1]))
    };
    if let Some(other) = own.iter().find(names_several) {
        return Err(wrong(format!(
            "the cases of {} name their own engines; omit --engine",
            other.path
        )));
    }
    let is_known = |name: &&String| registry.engines().iter().any(|entry| entry.name == *name);
    if let Some(name) = engines.iter().find(|name| !is_known(name)) {
        let error = scenario::unknown_engine(&name.escape_debug().to_string(), registry.engines());
        let hint = error.help.map_or(String::new(), |hint| format!("; {hint}"));
        return Err(wrong(format!("--engine: {}{hint}", error.message)));
    }
    let mut scenarios = Vec::new();
    let mut problems = String::new();
    for path in paths {
        for engine in distinct(engines.iter().cloned()) {
            match scenario::load_cases(path, registry, Some(&engine), cases) {
                Ok(scenario) => scenarios.push(scenario),
                Err(diagnostics) => problems += &format!("{diagnostics}\n"),
            }
        }
    }
    if problems.is_empty() { Ok(scenarios) } else { Err(UsageError(problems)) }
}

/// What these cases need and there is not, with the commands that bring it.
pub fn missing<'a>(
    cases: impl Iterator<Item = AnyCase<'a>>,
    registry: &Registry,
) -> Option<String> {
    let engine = |case| match case {
        AnyCase::Service(case) if case.config.engine().is_some() => Some(case.config.service.name),
        _ => None,
    };
    let used: Vec<&str> = cases.filter_map(engine).collect();
    let used = || registry.engines().iter().filter(|entry| used.contains(&entry.name));
    let packages = used().filter_map(|entry| Some((entry.name, (entry.missing)()?)));
    let (absent, packages): (Vec<&str>, Vec<&str>) = packages.unzip();
    let left_out = used().filter(|entry| !entry.has_client).map(|entry| entry.name);
    let left_out: Vec<&str> = left_out.collect();
    let mut said = String::new();
    if !absent.is_empty() {
        said += &format!(
            "error: nothing was run: {} not installed; on Debian:\n  apt-get install {}\n",
            are(&absent),
            packages.join(" ")
        );
    }
    if !left_out.is_empty() {
        let arguments = std::env::args().skip(1).map(|argument| quote(&argument));
        said += &format!(
            "error: nothing was run: {} not built into this program; build the clients with:\n  \
             cargo run --release --features engines -- {}\n",
            are(&left_out),
            arguments.collect::<Vec<_>>().join(" ")
        );
    }
    (!said.is_empty()).then_some(said)
}

/// "redis, nats are".
fn are(names: &[&str]) -> String {
    let verb = if names.len() == 1 { "is" } else { "are" };
    format!("{} {verb}", names.join(", "))
}
