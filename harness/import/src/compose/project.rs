//! A Compose file as `docker compose config --format json` prints it. That command needs no engine,
//! and resolves variables, `env_file`, `include`, `extends`, profiles and all short forms.

use crate::encoding::{CONFIG_MAX, ConfigFile};
use aftermath_core::image::script_of_words;
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The most services of a project, and the most replicas of one. A scenario has far fewer hosts.
const SERVICES_MAX: usize = 128;

/// The plug-in of Docker, and the same program by itself.
const COMMANDS: [&[&str]; 2] = [&["docker", "compose"], &["docker-compose"]];

/// The names under which Compose looks for a file, and for the one that overrides it, in its order.
const USUAL_FILES: [&str; 4] =
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDE_FILES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

#[derive(Deserialize)]
pub struct Project {
    pub name: String,
    pub services: BTreeMap<String, Service>,
    #[serde(default)]
    pub secrets: BTreeMap<String, Provided>,
    #[serde(default)]
    pub configs: BTreeMap<String, Provided>,
    /// The real path of the folder that has the file.
    #[serde(skip)]
    pub folder: PathBuf,
    /// The file that was merged without being named.
    #[serde(skip)]
    pub override_file: Option<PathBuf>,
    /// Whether it was resolved earlier, and so perhaps elsewhere.
    #[serde(skip)]
    pub is_saved: bool,
    /// What Compose has said while it resolved the file, such as that a variable is not set.
    #[serde(skip)]
    pub warnings: BTreeSet<String>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub struct Service {
    pub image: Option<String>,
    pub build: Option<Value>,
    pub entrypoint: Option<Vec<String>>,
    pub command: Option<Vec<String>>,
    /// A variable without a value is not set.
    pub environment: BTreeMap<String, Option<String>>,
    pub working_dir: Option<String>,
    pub user: Option<String>,
    pub healthcheck: Option<Healthcheck>,
    pub depends_on: BTreeMap<String, Dependency>,
    pub restart: Option<String>,
    pub ports: Vec<Port>,
    pub expose: Vec<Value>,
    pub volumes: Vec<Mount>,
    pub secrets: Vec<Mount>,
    pub configs: Vec<Mount>,
    pub tmpfs: Vec<String>,
    pub init: bool,
    pub stop_signal: Option<String>,
    pub stop_grace_period: Option<String>,
    pub hostname: Option<String>,
    pub container_name: Option<String>,
    pub links: Vec<String>,
    pub networks: BTreeMap<String, Option<Network>>,
    pub scale: Option<u32>,
    pub deploy: BTreeMap<String, Value>,
    /// All keys that mean nothing to a scenario.
    #[serde(flatten)]
    pub others: BTreeMap<String, Value>,
}

impl Service {
    /// The number of its containers.
    pub fn count(&self) -> u32 {
        let replicas = self.deploy.get("replicas").and_then(Value::as_u64);
        self.scale.or(replicas.and_then(|count| count.try_into().ok())).unwrap_or(1)
    }
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub struct Healthcheck {
    pub test: Vec<String>,
    pub disable: bool,
    /// Its timing.
    #[serde(flatten)]
    pub others: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
pub struct Dependency {
    pub condition: String,
}

#[derive(Deserialize)]
pub struct Port {
    pub target: u16,
}

/// An entry of `volumes`, `secrets` or `configs`.
#[derive(Deserialize, Default)]
#[serde(default)]
pub struct Mount {
    #[serde(rename = "type")]
    pub kind: String,
    pub source: String,
    pub target: String,
    pub read_only: bool,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub struct Network {
    pub aliases: Vec<String>,
}

/// A secret or a config.
#[derive(Deserialize)]
pub struct Provided {
    pub file: Option<String>,
}

impl Project {
    /// Whether any service waits until this one meets a condition.
    pub fn awaits(&self, name: &str, condition: &str) -> bool {
        let mut dependencies = self.services.values().filter_map(|it| it.depends_on.get(name));
        dependencies.any(|dependency| dependency.condition == condition)
    }

    /// Reads one file or several, of which the later ones override the earlier.
    pub fn read(files: &[PathBuf]) -> Result<Project, String> {
        let [file, further @ ..] = files else { return Err("no file is named".to_string()) };
        let real = file.canonicalize().map_err(|error| format!("cannot read it: {error}"))?;
        let is_json = file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("json"));
        let is_saved = is_json && further.is_empty();
        let override_file = override_of(file).filter(|_| further.is_empty());
        let (json, warnings) = if is_saved {
            let saved = ConfigFile::read(file).map_err(|error| error.message)?;
            if saved.is_lossy {
                return Err("it is not UTF-8: save it as UTF-8, as Compose prints it".to_string());
            }
            (saved.text, BTreeSet::new())
        } else {
            resolve(files.iter().chain(&override_file))?
        };
        let help =
            "give --from the Compose file, or what `docker compose config --format json` prints";
        let mut value: Value = serde_json::from_str(&json)
            .map_err(|error| format!("it is not JSON ({error}); {help}"))?;
        unescape(&mut value);
        if value["services"].as_object().is_some_and(|all| all.len() > SERVICES_MAX) {
            return Err(format!(
                "it has more than {SERVICES_MAX} services\nGive --from a file with only those under \
                 test."
            ));
        }
        // Each service is read by itself first, so that an error names it.
        for (name, service) in value["services"].as_object().into_iter().flatten() {
            // The error of the parser would quote the value, which may be a secret.
            let service = Service::deserialize(service).map_err(|_| {
                format!(
                    "the service `{name}` is not in the form that Compose resolves it to; {help}"
                )
            })?;
            if service.count() as usize > SERVICES_MAX {
                return Err(format!(
                    "the service `{name}` has more than {SERVICES_MAX} replicas; lower that number"
                ));
            }
        }
        let project = Project::deserialize(&value)
            .map_err(|_| format!("it lacks the `name` or the `services` of a project; {help}"))?;
        let folder = real.parent().unwrap_or(&real).to_path_buf();
        Ok(Project { folder, override_file, is_saved, warnings, ..project })
    }
}

/// The file that `docker compose up` would merge into this one.
fn override_of(file: &Path) -> Option<PathBuf> {
    let first_of = |names: [&str; 4]| {
        names.into_iter().map(|name| file.with_file_name(name)).find(|path| path.is_file())
    };
    first_of(USUAL_FILES).filter(|usual| usual == file).and(first_of(OVERRIDE_FILES))
}

/// Compose writes each dollar sign as two.
fn unescape(value: &mut Value) {
    match value {
        Value::String(text) => *text = text.replace("$$", "$"),
        Value::Array(values) => values.iter_mut().for_each(unescape),
        Value::Object(fields) => fields.values_mut().for_each(unescape),
        _ => {}
    }
}

/// The JSON of the merged files, and the variables that they use although they are not set.
fn resolve<'a>(
    files: impl Iterator<Item = &'a PathBuf>,
) -> Result<(String, BTreeSet<String>), String> {
    let run = |command: &[&str], arguments: &[&str]| {
        let mut program = Command::new(command[0]);
        program.args(&command[1..]).args(arguments).stdin(Stdio::null()).output().ok()
    };
    // Version 1 cannot print JSON.
    let is_usable = |command: &&[&str]| {
        let version = run(command, &["version", "--short"]);
        version.is_some_and(|it| it.status.success() && !it.stdout.starts_with(b"1."))
    };
    let paths = Vec::from_iter(files.map(|file| file.to_string_lossy()));
    let size = |path: &str| Path::new(path).metadata().map_or(0, |file| file.len());
    if paths.iter().any(|path| size(path) > CONFIG_MAX) {
        return Err(too_large());
    }
    let mut arguments = Vec::from_iter(paths.iter().flat_map(|path| ["--file", path]));
    arguments.extend(["config", "--format", "json"]);
    let Some(output) = COMMANDS.into_iter().find(is_usable).and_then(|it| run(it, &arguments))
    else {
        return Err(format!(
            "reading it needs Docker Compose 2 or later, which is not installed\nRun this where it \
             is, and give --from the result:\n  docker compose {} --no-path-resolution \
             >compose.json",
            script_of_words(&Vec::from_iter(arguments.into_iter().map(String::from)))
        ));
    };
    let errors = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        // Its warnings come first.
        let why = errors.trim().lines().next_back().unwrap_or_default();
        return Err(format!("`docker compose config` rejects it: {why}"));
    }
    if output.stdout.len() as u64 > CONFIG_MAX {
        return Err(too_large());
    }
    let unset = errors.lines().filter(|line| line.contains("variable is not set"));
    let messages =
        unset.map(|line| line.rsplit("msg=").next().unwrap_or(line).replace(['"', '\\'], ""));
    Ok((String::from_utf8_lossy(&output.stdout).into_owned(), messages.collect()))
}

fn too_large() -> String {
    let mebibytes = CONFIG_MAX >> 20;
    format!(
        "it is larger than {mebibytes} MiB\nGive --from a file with only the services under test."
    )
}
