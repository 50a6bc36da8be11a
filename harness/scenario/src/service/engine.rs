//! `[engine]`: a message queue with its consumer. Each guarantee of the consumer is a variant.

use crate::config::Engine;
use crate::pipeline::given;
use crate::run::Reader;
use crate::schema;
use crate::settings::Settings;
use aftermath_core::claims::Claims;
use aftermath_core::hosts::Feature;
use aftermath_core::{EngineEntry, Options, PROMISES, Program, ServiceEntry};
use aftermath_tables::diagnostic::{Problem, suggest};

/// The keys of a run that engines have, too.
pub const KEYS: &[&str] = &["system", "engine", "input", "fault", "drain_within", "pass_through"];

fn find<'r>(name: &str, reader: &Reader<'r>) -> Option<&'r EngineEntry> {
    reader.registry.engines().iter().find(|entry| entry.name == name)
}

/// Checks the options: each engine has others.
pub fn check_options(settings: &mut Settings, reader: &Reader) {
    if let Some(entry) = settings.text("engine.name").and_then(|name| find(name, reader)) {
        let table = schema::table(entry.options, "Span");
        settings.check(&reader.schema, &table, "engine.options");
    }
}

/// The error for a name that none of `engines` has.
pub fn unknown_engine(name: &str, engines: &[EngineEntry]) -> Problem {
    let message = format!("this program has no engine `{name}`");
    let help = match engines {
        _ if !cfg!(target_os = "linux") => Some(
            "real engines run on Linux only, where a signal is sure to reach the process that was \
             started; use the engine `simulated` here"
                .to_string(),
        ),
        [] => Some("engines need the program `aftermath` with its feature `real`".into()),
        engines => suggest(name, engines.iter().map(|entry| entry.name), "it has"),
    };
    Problem { message, help }
}

/// The engine of this name, with the options and the consumer that the file gives.
pub fn entry(settings: &Settings, said: &Engine, reader: &Reader) -> Option<ServiceEntry> {
    let name = said.name.as_ref()?;
    let Some(entry) = find(name, reader) else {
        settings.error("engine.name", unknown_engine(name, reader.registry.engines()));
        return None;
    };
    let program = |command: &Vec<String>| Program {
        command: command.clone(),
        folder: reader.recordings.folder().to_path_buf(),
        pass_through: said.pass_through.clone(),
    };
    if said.consumer.is_none() && !said.pass_through.is_empty() {
        let error = Problem::new("the built-in consumer uses no path of this machine");
        let help = "remove `pass_through`, or name your own consumer in `engine.consumer`";
        settings.key_error("pass_through", error.help(help));
    }
    let options = Options::resolve(entry.options, &given(&said.options.0));
    let hosts = (entry.hosts)(options, said.consumer.as_ref().map(program));
    if said.consumer.is_some()
        && let Err(error) = hosts.capabilities().require(Feature::Consumer)
    {
        settings.error("engine.consumer", super::unsupported(error));
    }
    Some(ServiceEntry { name: entry.name, summary: entry.summary, variants: PROMISES, hosts })
}

pub fn variants(said: &Engine) -> Vec<(Option<&'static str>, Claims)> {
    let promises = said.guarantee.clone().unwrap_or_else(|| Claims::ALL.to_vec());
    promises.into_iter().map(|claims| (Some(claims.name()), claims)).collect()
}
