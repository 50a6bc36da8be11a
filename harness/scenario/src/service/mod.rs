//! Reads scenarios with `[service]`, `[engine]`, `[[nodes]]` or `[servers]` instead of a dataflow.
//! Keys that do not apply to them are rejected with the reason.

mod actions;
mod application;
mod calls;
mod cluster;
mod delays;
mod engine;
mod entries;
mod faults;
mod image_logins;
mod images;
mod nodes;
mod options;
mod plain_values;
mod rabbitmq_image;
mod servers;
mod stand_ins;
mod start_order;
mod step;
mod targets;
mod workload;

pub use engine::unknown_engine;
pub use image_logins::recognised_server;

use crate::config::{
    Bound, Engine, Expect, InputConfig, Kept, Kind, Pace, Quantity, ServiceCase, ServiceConfig,
};
use crate::document::Document;
use crate::faults::service_swarm;
use crate::formulas::written;
use crate::input::{self, Consumer};
use crate::misplaced::{APPLICATION_KEYS, CLUSTER_KEYS, misplaced};
use crate::pipeline::given;
use crate::run::Reader;
use crate::sections::{Network, Service};
use crate::settings::Settings;
use crate::system;
use crate::values::{Positive, Ticks, Time};
use aftermath_core::claims::Claims;
use aftermath_core::hosts::{Capabilities, Feature, Unsupported};
use aftermath_core::{Registry, ServiceEntry};
use aftermath_systems::pipelines::InputSchema;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::Value;
use std::fmt;
use std::ops::Range;

/// The keys of a run that services have, too.
const KEYS: &[&str] =
    &["system", "service", "input", "workload", "network", "fault", "faults", "drain_within"];

/// The default timeout of a service under a workload, ns. With that of inputs, a client would make
/// one attempt per fault.
const OPERATION_TIMEOUT: Nanos = SECOND;

/// The input of a case that has a workload.
const NO_INPUT: InputConfig =
    InputConfig::Generated { tuples: 0, keys: 1, hot: aftermath_core::units::Share(0) };

/// What a file is about in the place of strategies.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Service,
    Engine,
    Cluster,
    /// A cluster with inputs and outputs.
    Application,
}

/// Whether a file is about a service, an engine, a cluster or an application.
pub fn is_subject(document: &Document) -> bool {
    let has = |key: &&str| document.value.get(*key).is_some();
    // In a dataflow, `[inputs]` is a misspelt `[input]`.
    ["service", "engine", "nodes"].iter().any(has)
        || (!has(&"pipeline") && APPLICATION_KEYS.iter().any(has))
}

impl Subject {
    fn of(settings: &Settings) -> Subject {
        let has = |key| settings.document.value.get(key).is_some();
        if has("engine") {
            Subject::Engine
        } else if has("service") {
            Subject::Service
        } else if ["inputs", "outputs", "discovered"].iter().any(|key| settings.mentions(key)) {
            Subject::Application
        } else {
            Subject::Cluster
        }
    }

    fn is_cluster(self) -> bool {
        matches!(self, Subject::Cluster | Subject::Application)
    }

    /// The most that a file of this kind can ask for. The limits of one backend are checked before
    /// its first run, since `--engine` may replace the engine that the file names.
    fn capabilities(self) -> Capabilities {
        match self {
            Subject::Service => Capabilities::SERVICES,
            Subject::Engine => Capabilities::ANY_ENGINE,
            Subject::Cluster => {
                // `--deterministic` is applied after the file is read.
                let mut clusters = Capabilities::CLUSTERS;
                clusters.fault_limit = Capabilities::DETERMINISTIC_CLUSTERS.fault_limit;
                clusters
            }
            Subject::Application => Capabilities::DETERMINISTIC_APPLICATIONS,
        }
    }

    /// The error for a feature that no file of this kind can use.
    fn rejects(self, feature: Feature) -> Option<Problem> {
        // `--deterministic` is applied after the file is read.
        if self == Subject::Cluster && feature == Feature::AtStep {
            return None;
        }
        self.capabilities().require(feature).err().map(unsupported)
    }

    /// The error for a key that only strategies have.
    fn unknown_key(self, key: &str, help: &str) -> Problem {
        Problem::new(format!("`{key}` is for strategies, and this is {self}")).help(help)
    }
}

/// The most that this file can ask for, whatever its subject.
pub fn capabilities(settings: &Settings) -> Capabilities {
    if is_subject(settings.document) {
        Subject::of(settings).capabilities()
    } else {
        Capabilities::STRATEGIES
    }
}

/// The error for what a backend cannot do.
pub(crate) fn unsupported(error: Unsupported) -> Problem {
    Problem::new(error.message).help(error.hint)
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Subject::Service => "a service",
            Subject::Engine => "an engine",
            Subject::Cluster => "a cluster",
            Subject::Application => "an application",
        })
    }
}

/// Rejects the keys about the file and its cases that are for strategies.
pub fn refuse_header(header: &Settings) {
    let subject = Subject::of(header);
    let variants = match subject {
        Subject::Engine => {
            "an engine has guarantees: write guarantee = [\"exactly-once\"] in [engine]"
        }
        Subject::Service => "a service has variants: write variants = [\"NAME\"] in [service]",
        Subject::Cluster => "a cluster has cases: write [[case]] with `set`",
        Subject::Application => "an application has cases: write [[case]] with `set`",
    };
    let errors = [
        ("strategies", Some(subject.unknown_key("strategies", variants))),
        ("draw", subject.rejects(Feature::Draw)),
        ("world", subject.rejects(Feature::World)),
    ];
    let cases = header.get("case").and_then(Value::as_array).map_or(0, Vec::len);
    let of_cases = (0..cases).map(|number| format!("case.{number}."));
    for table in std::iter::once(String::new()).chain(of_cases) {
        for (key, error) in &errors {
            let path = format!("{table}{key}");
            if let (Some(_), Some(error)) = (header.get(&path), error) {
                header.key_error(&path, error.clone());
            }
        }
    }
}

/// Reads a case under each variant; `expect`: its expectations, and their place.
pub fn cases(
    reader: &Reader,
    settings: Settings,
    name: &str,
    (expect, place): (&Expect, &Range<usize>),
) -> Vec<ServiceCase> {
    reader.errors.begin(format!("case \"{name}\""));
    let subject = Subject::of(&settings);
    let case = |mut config: ServiceConfig| {
        let expect = expect.under(config.label());
        if expect.bounds().any(|(quantity, _)| *quantity == Quantity::SplitBrain) {
            config.change_cluster(reader.registry, |spec| spec.needs_leaders = true);
        }
        let unmeasured = expect.needs_history().filter(|_| !config.has_history());
        for error in formula(&expect, subject, &config).into_iter().chain(unmeasured) {
            reader.errors.note(place, error);
        }
        ServiceCase { name: name.to_string(), config, expect, draws: None, generated: None }
    };
    read(reader, settings).into_iter().map(case).collect()
}

/// The first error in the formulas of an expectation.
fn formula(expect: &Expect, subject: Subject, config: &ServiceConfig) -> Option<Problem> {
    expect.bounds().find_map(|(quantity, bound)| match bound {
        Bound::Formula { name, .. } => {
            let wrong = format!("formula `{name}` predicts strategies, and this is {subject}");
            Some(
                Problem::new(wrong).help(
                    "write a limit instead: { max = ... }, or your own { formula = \"...\" }",
                ),
            )
        }
        Bound::Written { formula, .. } => {
            let Problem { message, help } = written::predict(formula, config).err()?;
            let message = format!("the formula of `{}` is invalid: {message}", quantity.name());
            Some(Problem { message, help })
        }
        Bound::Exact(_) | Bound::Range(..) => None,
    })
}

/// The configurations of a case, one for each variant; none if something is wrong.
pub fn read(reader: &Reader, mut settings: Settings) -> Vec<ServiceConfig> {
    if Subject::of(&settings) == Subject::Application {
        application::prepare(&mut settings);
    }
    refuse_keys(reader, &mut settings);
    settings.check(&reader.schema, reader.schema.named("Run"), "");
    engine::check_options(&mut settings, reader);
    options::check(&mut settings, reader);
    let settings = &settings;
    if Subject::of(settings).is_cluster() {
        return cluster::read(reader, settings).into_iter().collect();
    }
    let mut said: Service = settings.read("service").unwrap_or_default();
    let mut engine: Option<Engine> = settings.get("engine").and_then(|_| settings.read("engine"));
    if let Some(engine) = &mut engine {
        engine.pass_through = nodes::pass_through(settings);
    }
    let (kind, service) = match &engine {
        Some(engine) => ("engine", engine::entry(settings, engine, reader)),
        None => {
            let found = said.name.as_ref().and_then(|name| entry(settings, name, reader.registry));
            ("service", found.map(|entry| options::apply(entry, &given(&said.options.0))))
        }
    };
    if engine.is_some() {
        // The time of a run begins when all of its processes are ready.
        said.warm_up = Time(0);
    }
    let consumer = service.as_ref().map(|entry| Consumer {
        kind,
        name: entry.name,
        input: InputSchema::Generated,
    });
    let workload = workload::read(settings, said.guarantee, 1);
    let (input, kept, pace) = match &workload {
        Some((workload, claims)) => {
            said.guarantee = *claims;
            if settings.get("service.patience").is_none() {
                said.patience = Time(OPERATION_TIMEOUT);
            }
            (Some(NO_INPUT), Kept::default(), Pace::per_s(workload.rate_per_s.into()))
        }
        None if settings.get("workload").is_some() => (None, Kept::default(), Pace::per_s(1)),
        None => input::read(settings, consumer, &reader.recordings),
    };
    // A workload continues until its last fault has healed.
    let ends = input.as_ref().filter(|_| workload.is_none());
    let ends = ends.map(|input| said.warm_up.ns().saturating_add(input.length_ns(pace)));
    let backend = service.as_ref().map(|entry| entry.hosts.capabilities());
    let faults = faults::read(settings, backend, None, ends);
    let load =
        workload.as_ref().map(|(workload, _)| said.warm_up.ns().saturating_add(workload.length_ns));
    let swarm = service_swarm(settings, ends.or(load));
    let system = system::read(settings, false);
    let (Some(service), Some(input)) = (service, input) else { return Vec::new() };
    let latency = settings.read::<Ticks>("network.latency");
    let drain_within = settings.read::<Positive>("drain_within");
    let config = |(variant, claims): (Option<&'static str>, Claims)| ServiceConfig {
        service: service.clone(),
        kind: match &engine {
            Some(engine) => Kind::Engine(engine.clone()),
            None => Kind::Service { workload: workload.clone().map(|(workload, _)| workload) },
        },
        options: given(engine.as_ref().map_or(&said.options.0, |engine| &engine.options.0)),
        variant,
        claims,
        filters: engine.as_ref().map_or(said.filters, |engine| engine.filters),
        aggregates: engine.as_ref().map_or(said.aggregates, |engine| engine.aggregates),
        warm_up_ns: said.warm_up.ns(),
        patience_ns: said.patience.ns(),
        drain_within_ns: drain_within.map(Positive::ns),
        latency_ns: latency.unwrap_or(Network::default().latency).ns(),
        input: input.clone(),
        kept: kept.clone(),
        pace,
        faults: faults.clone(),
        swarm: swarm.clone(),
        charges: Default::default(),
        system: system.clone(),
    };
    let variants = match &engine {
        Some(engine) => engine::variants(engine),
        None => {
            let variants = variants(settings, &said, &service).into_iter();
            variants.map(|variant| (variant, said.guarantee)).collect()
        }
    };
    variants.into_iter().map(config).collect()
}

/// Rejects the keys about inputs in a file that has a workload, and removes them.
fn reject_input(settings: &mut Settings) {
    for path in ["input", "service.filters", "service.aggregates"] {
        if settings.get(path).is_some_and(|value| *value != false) {
            let error = Problem::new(format!("`{path}` does not apply under a workload"));
            let help = if Subject::of(settings).is_cluster() && settings.get("workload").is_none() {
                "an application has named inputs: write [inputs.NAME]"
            } else {
                "the clients issue the operations of [workload] instead of inputs: remove it"
            };
            settings.key_error(path, error.help(help));
            settings.remove(path);
        }
    }
}

/// Rejects the keys that do not apply to the subject, and removes them. Keys that are unknown anywhere are
/// left to the schema.
fn refuse_keys(reader: &Reader, settings: &mut Settings) {
    let subject = Subject::of(settings);
    let (known, has_workload) = match subject {
        Subject::Service => (KEYS, settings.get("workload").is_some()),
        Subject::Engine => (engine::KEYS, false),
        Subject::Cluster | Subject::Application => (CLUSTER_KEYS, true),
    };
    if has_workload {
        reject_input(settings);
    }
    let of_run = reader.schema.run_keys();
    let tables = settings.keys("").into_iter();
    let tables = tables.filter(|key| of_run.contains(&&**key) && !known.contains(&&**key));
    let of_network = settings.keys("network").into_iter();
    let of_network = of_network
        .filter(|_| !subject.is_cluster())
        .filter(|key| key != "latency" && reader.schema.is_in_section("network", key))
        .map(|key| format!("network.{key}"));
    for path in tables.chain(of_network).collect::<Vec<_>>() {
        let help = match &*path {
            "pipeline" | "service" | "engine" if subject.is_cluster() => {
                "a file has [pipeline], [service], [engine] or [[nodes]]: remove the others"
            }
            "network" if subject.is_cluster() => "add latency with the fault `slow-link`",
            _ if subject == Subject::Application => {
                "it does not apply to an application: remove it"
            }
            _ if subject == Subject::Cluster => "it does not apply to a cluster: remove it",
            "pipeline" | "service" | "engine" => {
                "a file has [pipeline], [service] or [engine]: remove the others"
            }
            _ if subject == Subject::Engine => "it does not apply to an engine: remove it",
            "strategy" | "mixture" | "plant" => {
                "a service has variants instead: choose them with `service.variants`"
            }
            path if path.starts_with("network") => {
                "links between hosts have a `latency`; faults such as `slow-link` do the rest"
            }
            _ => "the service's own code decides this: remove it",
        };
        let swarm = subject.rejects(Feature::Swarm).filter(|_| path == "faults");
        let error = swarm.or_else(|| misplaced(&path, subject));
        settings.key_error(&path, error.unwrap_or_else(|| subject.unknown_key(&path, help)));
        settings.remove(&path);
    }
}

/// The registered service of this name.
fn entry<'r>(settings: &Settings, name: &str, registry: &'r Registry) -> Option<&'r ServiceEntry> {
    let found = registry.service(name);
    if found.is_none() {
        let message = format!("this program has no service `{name}`");
        let register = "register it with `Registry::with_service` in your own program: see \
                        docs/service-reference.md";
        let help = match registry.services() {
            [] if !cfg!(unix) => Some(
                "services run on Linux and macOS only, since their simulated disks need Unix"
                    .to_string(),
            ),
            [] => Some(register.to_string()),
            services => {
                let known = suggest(name, services.iter().map(|service| service.name), "it has");
                let known = known.unwrap_or_default();
                let stop = if known.ends_with('?') { "" } else { "." };
                Some(format!("{known}{stop} If the service is yours, {register}"))
            }
        };
        settings.error("service.name", Problem { message, help });
    }
    found
}

/// The variants that run; one `None` for a service without variants.
fn variants(
    settings: &Settings,
    said: &Service,
    service: &ServiceEntry,
) -> Vec<Option<&'static str>> {
    let all = service.variants;
    let Some(wanted) = &said.variants else {
        let variants = all.iter().copied().map(Some);
        return if all.is_empty() { vec![None] } else { variants.collect() };
    };
    let mut found = Vec::new();
    for (number, name) in wanted.iter().enumerate() {
        if let Some(variant) = all.iter().find(|variant| *variant == name) {
            found.push(Some(*variant));
            continue;
        }
        let message = format!("service `{}` has no variant `{name}`", service.name);
        let help = if all.is_empty() {
            Some("it has no variants: remove `variants`".to_string())
        } else {
            suggest(name, all.iter().copied(), "it has")
        };
        settings.error(&format!("service.variants.{number}"), Problem { message, help });
    }
    found
}
