//! Scenarios with `[servers]`, `[inputs]` and `[outputs]`: what they are read as, their errors, how
//! they are written again, and their secrets. No test here starts a process.

mod compose;
mod flows;
mod inputs;
mod mistakes;
mod saved;
mod secrets;
mod servers;
mod stand_ins;
mod written;

use crate::support::Scratch;
use crate::support::reader::good;
use aftermath_core::Registry;
use aftermath_core::application::Application;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::{Capabilities, Hosts, Request, Response, RunError};
use aftermath_scenario::config::{Scenario, ServiceConfig};
use aftermath_scenario::{Heading, load_file, parse, write_service};
use std::path::Path;
use std::sync::Arc;

/// Servers and a role, without inputs and outputs.
const NODES: &str = r#"
[servers]
db = { use = "postgres", schema = "create table payments (n bigint)" }
queue = "redis"

[[nodes]]
role = "api"
count = 2
start = "serve"
"#;

const INPUT: &str = "[inputs.orders]\nstream = \"orders\"\n";
const OUTPUT: &str = "[outputs.payments]\nsql = \"select n from payments\"\n";

/// The smallest application. More keys can be appended to its output.
fn shop() -> String {
    format!("{NODES}{INPUT}{OUTPUT}")
}

/// The shop with these keys as its input.
fn with_input(keys: &str) -> String {
    format!("{NODES}{OUTPUT}[inputs.orders]\n{keys}\n")
}

/// The shop with these keys as its output.
fn with_output(keys: &str) -> String {
    format!("{NODES}{INPUT}[outputs.payments]\n{keys}\n")
}

/// A scenario with one more line in its `[servers]`.
fn and_server(text: &str, line: &str) -> String {
    text.replace("queue = \"redis\"\n", &format!("queue = \"redis\"\n{line}\n"))
}

struct Unused(Capabilities);

impl Hosts for Unused {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("reading a scenario makes no run".into())
    }

    fn capabilities(&self) -> Capabilities {
        self.0
    }
}

fn registry() -> Registry {
    Registry::built_in().with_clusters(|spec| Arc::new(Unused(spec.capabilities())))
}

fn read(text: &str) -> Result<Scenario, String> {
    parse(text, "test.toml", Path::new("."), &registry()).map_err(|errors| errors.to_string())
}

/// Reads a scenario as the file `name` of a scratch folder.
fn load(scratch: &Scratch, name: &str, text: &str) -> Result<Scenario, String> {
    let path = scratch.write(name, text);
    load_file(Path::new(&path), &registry()).map_err(|errors| errors.to_string())
}

#[track_caller]
fn config(scenario: Result<Scenario, String>) -> ServiceConfig {
    good(scenario).services.remove(0).config
}

#[track_caller]
fn spec(text: &str) -> ClusterSpec {
    config(read(text)).cluster().cloned().unwrap()
}

#[track_caller]
fn application(text: &str) -> Application {
    spec(text).application.unwrap()
}

/// Writes a case as the file `name` of a scratch folder. Returns its text and what it is read as.
#[track_caller]
fn write_and_read(scratch: &Scratch, name: &str, case: &ServiceConfig) -> (String, ServiceConfig) {
    let path = scratch.path().join(name);
    let directory = path.parent().unwrap();
    std::fs::create_dir_all(directory).unwrap();
    let heading = Heading { about: "", seeds: 0..1, expect: &Default::default(), directory };
    let text = write_service(&heading, case);
    let again = load(scratch, name, &text).map_err(|errors| format!("{errors}\n{text}"));
    let mut again = config(again);
    // The same folder is now named by a path with `..`.
    let folder = &case.cluster().unwrap().folder;
    let spec = again.cluster_mut().unwrap();
    assert_eq!(spec.folder.canonicalize().unwrap(), folder.canonicalize().unwrap());
    spec.folder = folder.clone();
    (text, again)
}
