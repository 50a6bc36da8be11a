//! A case under one strategy as a scenario of its own: reading this text gives the same
//! configuration. Values that are defaults are left out.

use crate::config::{
    Bound, Cluster, ClusterSource, Columns, Engine, Expect, FaultConfig, InputConfig, Kept, Kind,
    Pace, Quantity, RunConfig, ServiceConfig,
};

use crate::secret_references;
use crate::secrets::Secrets;
use crate::sections::{
    Generated, Input, Instances, Nexmark, Pipeline, Rescale, Run, Service, ServiceOptions,
    StateBytes, StrategyOptions,
};
use crate::settings::sound;
use crate::swarm::{Drawn, Swarm};
use crate::system::System;
use crate::values::{BugName, PipelineName, StrategyName, Time, TupleRange};
use crate::workload_sections::{ActionTable, Client, ComputingTable, Nodes, Workload};
use aftermath_core::cluster::ClusterSpec;
use aftermath_systems::dataflow::OperatorSpec;
use aftermath_systems::options::{OptionDoc, OptionKind, Options, format_duration};
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::SECOND;
use aftermath_systems::{pipelines, planted_bugs};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};
use std::sync::LazyLock;
use toml::ser::ValueSerializer;

/// Everything that a written scenario needs beside its configuration.
pub struct Heading<'a> {
    pub about: &'a str,
    pub seeds: Range<u64>,
    /// The expectations of each run are written, those of all runs of a case together are not.
    pub expect: &'a Expect,
    /// The folder that the file will be in: recorded streams are named from there.
    pub directory: &'a Path,
}

/// The whole file.
///
/// # Panics
/// When the faults are drawn by a swarm: the judge's `plan::settled` writes them out first.
pub fn scenario(heading: &Heading, config: &RunConfig) -> String {
    assert!(config.swarm.is_none(), "a drawn schedule is written out before");
    let strategies = format!("strategies = [\"{}\"]\n", config.strategy.name);
    // Without deduplication, leaving the default of `sink.reads` out would cause a warning.
    let explicit: &[&str] =
        if config.cluster.protection.dedup == Dedup::Off { &["sink.reads"] } else { &[] };
    let run = keys(config, |file| relative(file, heading.directory), explicit);
    file(heading, &strategies, run)
}

/// The whole file of a service, an engine, a cluster or an application. It shows no secret of a
/// cluster, and names the original scenario for them.
pub fn service(heading: &Heading, config: &ServiceConfig) -> String {
    let mut run = service_keys(config, |file| relative(file, heading.directory), &[]);
    let (Some((spec, source)), Some(secrets)) =
        (config.cluster_with_source(), Secrets::of_case(config))
    else {
        return file(heading, "", run);
    };
    let origin = source.file.clone();
    if secret_references::hide(&mut run, &secrets, &origin) {
        let origin = relative(&origin, heading.directory);
        run.insert(secret_references::KEY.to_string(), origin.to_string_lossy().into());
    }
    // The path of a file in that folder, without its name.
    let inside = relative(&spec.folder.join("file"), heading.directory);
    let here = inside.parent().filter(|here| !here.as_os_str().is_empty());
    run.extend(here.map(|here| ("here".to_string(), here.to_string_lossy().into())));
    let about = secrets.mask(heading.about);
    file(&Heading { about: &about, seeds: heading.seeds.clone(), ..*heading }, "", run)
}

fn file(heading: &Heading, strategies: &str, mut run: Map<String, Value>) -> String {
    let mut text = String::new();
    if !heading.about.is_empty() {
        let _ = writeln!(text, "about = {}", inline(&heading.about.into()));
    }
    let Range { start, end } = heading.seeds;
    let _ = writeln!(text, "seeds = \"{start}..{end}\"");
    text += strategies;
    let faults = run.shift_remove("fault").unwrap_or_default();
    let (tables, values): (Vec<_>, Vec<_>) = run.iter().partition(|(_, value)| value.is_object());
    for (name, value) in values {
        let _ = writeln!(text, "{name} = {}", inline(value));
    }
    if let Some(line) = expect(heading.expect) {
        let _ = writeln!(text, "{line}");
    }
    for (name, table) in tables {
        let _ = writeln!(text, "\n[{name}]\n{}", lines(table).join("\n"));
    }
    for fault in faults.as_array().into_iter().flatten() {
        text += &format!("\n{}", fault_table(fault));
    }
    text
}

/// `[[fault]]` tables, one after the other.
pub fn faults(faults: &[FaultConfig]) -> String {
    let tables: Vec<String> = faults.iter().map(|fault| fault_table(&fault_keys(fault))).collect();
    tables.join("\n")
}

fn fault_table(keys: &Value) -> String {
    format!("[[fault]]\n{}\n", lines(keys).join("\n"))
}

pub(super) fn fault_keys(fault: &FaultConfig) -> Value {
    sound(serde_json::to_value(fault).unwrap_or_default())
}

/// `key = value` for each key of a table, and for each of its `operators`.
pub(super) fn lines(table: &Value) -> Vec<String> {
    let keys = table.as_object().into_iter().flatten();
    let lines = keys.flat_map(|(name, value)| match name.as_str() {
        "operators" if value.is_object() => (value.as_object().into_iter().flatten())
            .map(|(name, spec)| format!("operators.{} = {}", key(name), inline(spec)))
            .collect(),
        _ => vec![format!("{} = {}", key(name), inline(value))],
    });
    lines.collect()
}

/// A value as TOML writes it within a line.
pub(super) fn inline(value: &Value) -> String {
    let mut text = String::new();
    // Only `null` fails, and TOML has no text for it.
    let _ = value.serialize(ValueSerializer::new(&mut text));
    text
}

/// A key as TOML writes it.
fn key(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    if name.chars().all(plain) { name.to_string() } else { toml::Value::from(name).to_string() }
}

/// The keys of a run as a file has them. A default is left out, unless its path is among `told`.
/// `named`: how the file of a recorded stream is named.
pub(super) fn keys(
    config: &RunConfig,
    named: impl Fn(&Path) -> PathBuf,
    told: &[&str],
) -> Map<String, Value> {
    let config = &crate::sample::whole(config);
    let scale = Some(config.scale).filter(|scale| *scale > 1);
    let run = Run {
        drain_within: config.drain_within_ns.map(Time),
        memory_limit_mb: config.memory_limit_mb,
        system: config.system.clone(),
        real_job: config.real_job.clone(),
        plant: planted_bugs::ALL
            .iter()
            .find(|bug| Some(bug.bug) == config.plant)
            .map(|bug| BugName(bug.name.to_string())),
        pipeline: Some(pipeline(config)),
        input: Some(Input { scale, ..input(&config.input, &config.kept, config.pace, named) }),
        cluster: config.cluster.clone(),
        strategy: options_given(config),
        mixture: config
            .mixture
            .iter()
            .map(|(name, mixed)| (name.clone(), StrategyName(mixed.strategy.name.to_string())))
            .collect(),
        fault: config.faults.clone(),
        faults: config.swarm.as_ref().map(|swarm| Drawn { swarm: Some(swarm.clone()) }),
        ..Run::default()
    };
    without_defaults(&run, told)
}

/// The same of a service, an engine or a cluster.
pub(super) fn service_keys(
    config: &ServiceConfig,
    named: impl Fn(&Path) -> PathBuf,
    told: &[&str],
) -> Map<String, Value> {
    let mut cluster = Cluster::default();
    cluster.network.latency = Time(config.latency_ns);
    let option = |(name, text): (&String, &String)| {
        let mut declared = config.service.hosts.options().iter();
        let is_number = declared
            .any(|option| option.name == name && matches!(option.kind, OptionKind::Number(..)));
        let number = text.parse::<u64>().ok().filter(|_| is_number);
        (name.clone(), number.map_or_else(|| text.as_str().into(), Value::from))
    };
    let service = || Service {
        name: Some(config.service.name.to_string()),
        variants: config.variant.map(|variant| vec![variant.to_string()]),
        options: ServiceOptions(config.options.iter().map(option).collect()),
        guarantee: config.claims,
        warm_up: Time(config.warm_up_ns),
        patience: Time(config.patience_ns),
        filters: config.filters,
        aggregates: config.aggregates,
    };
    let engine = config.engine().cloned();
    let mut run = Run {
        drain_within: config.drain_within_ns.map(Time),
        system: config.system.clone(),
        service: (engine.is_none() && config.cluster().is_none()).then(service),
        pass_through: engine.iter().flat_map(|engine| engine.pass_through.clone()).collect(),
        engine: engine.map(|engine| Engine { guarantee: Some(vec![config.claims]), ..engine }),
        input: Some(input(&config.input, &config.kept, config.pace, named)),
        cluster,
        fault: config.faults.clone(),
        faults: config.swarm.as_ref().map(|swarm| Drawn { swarm: Some(swarm.clone()) }),
        ..Run::default()
    };
    let Some(load) = config.load_times() else { return without_defaults(&run, told) };
    run.input = None;
    let workload = config.workload();
    run.workload = workload.map(|workload| Workload::of(workload, config.claims));
    // Under a workload, the default of `service.patience` is not that of its table.
    let told = [told, &["service.patience"]].concat();
    let Some((spec, source)) = config.cluster_with_source() else {
        return without_defaults(&run, &told);
    };
    add_cluster(&mut run, spec, source);
    run.client = Some(Client::of(&spec.client, config.patience_ns));
    // Probes are part of the run, and the expectation that asked for them may not be written.
    run.observe_leaders =
        spec.deterministic && spec.needs_leaders && !workload.is_some_and(|it| it.single_leader);
    let mut keys = without_defaults(&run, &told);
    if let Kind::Application { .. } = config.kind {
        keys.shift_remove("client");
        keys.insert("deterministic".to_string(), spec.deterministic.into());
        let length = Time::<0>(load.length_ns);
        let after = Time::<0>(load.after_ns);
        keys.insert("workload".to_string(), json!({ "length": length, "after": after }));
    }
    let tables = [
        ("servers", &source.servers),
        ("inputs", &source.inputs),
        ("outputs", &source.outputs),
        ("discovered", &source.discovered),
    ];
    for (name, table) in tables.into_iter().filter(|(_, table)| !table.is_empty()) {
        keys.insert(name.to_string(), Value::Object(table.clone()));
    }
    keys
}

/// Adds the nodes, actions and variables of a cluster, without those that its servers bring along.
fn add_cluster(run: &mut Run, spec: &ClusterSpec, source: &ClusterSource) {
    for role in spec.roles.iter().filter(|role| role.server.is_none()) {
        let mut nodes = Nodes::of(role);
        nodes.after.retain(|name| !source.servers.contains_key(name));
        run.nodes.push(nodes);
    }
    let vars = spec.vars.iter().filter(|(name, _)| !source.vars_of_recipes.contains(*name));
    run.vars.0.extend(vars.map(|(name, text)| (name.clone(), text.as_str().into())));
    run.action = spec.actions.iter().map(ActionTable::of).collect();
    run.needs = spec.needs.clone();
    run.needs.retain(|name, _| !source.needs_of_recipes.contains(name));
    run.pass_through = spec.pass_through.clone();
    run.deterministic = spec.deterministic;
    run.computing = spec.computing.map(ComputingTable::of);
    run.needs_operator = spec.needs_operator;
    run.observe_steps = spec.observes_steps;
}

fn without_defaults(run: &Run, told: &[&str]) -> Map<String, Value> {
    fn value(run: &Run) -> Value {
        sound(serde_json::to_value(run).unwrap_or_default())
    }
    static DEFAULTS: LazyLock<Value> = LazyLock::new(|| {
        value(&Run {
            system: Some(System::default()),
            pipeline: Some(Pipeline::default()),
            service: Some(Service::default()),
            engine: Some(Engine::default()),
            input: Some(Input::default()),
            client: Some(Client::default()),
            workload: Some(Workload::default()),
            faults: Some(Drawn { swarm: Some(Swarm::default()) }),
            ..Run::default()
        })
    });
    let mut all = value(run);
    leave_out(&mut all, &DEFAULTS, "", told);
    match all {
        Value::Object(all) => all,
        _ => Map::new(),
    }
}

/// Removes the values of a table that are defaults, and tables that are empty then.
fn leave_out(table: &mut Value, defaults: &Value, path: &str, told: &[&str]) {
    let Value::Object(table) = table else { return };
    table.retain(|key, value| {
        let path = super::document::join(path, key);
        leave_out(value, &defaults[key], &path, told);
        let is_empty = value.as_object().is_some_and(Map::is_empty);
        told.contains(&path.as_str()) || !(is_empty || defaults.get(key) == Some(value))
    });
}

/// The value of an option as JSON.
fn option(options: &[OptionDoc], name: &str, value: &str) -> Value {
    let option = options.iter().find(|option| option.name == name);
    let is_number = option.is_some_and(|option| matches!(option.kind, OptionKind::Number(..)));
    let number = value.parse::<u64>().ok().filter(|_| is_number);
    number.map_or_else(|| value.into(), Value::from)
}

/// The options that differ from their defaults.
fn changed_options(docs: &[OptionDoc], options: &Options) -> impl Iterator<Item = (String, Value)> {
    let changed = docs.iter().filter(|doc| options.choice(doc.name) != doc.default);
    changed.map(|doc| (doc.name.to_string(), option(docs, doc.name, options.choice(doc.name))))
}

/// The table of an operator in `[pipeline.operators]`.
fn operator(spec: &OperatorSpec) -> Value {
    let one_or_more = |all: Vec<&str>| match all[..] {
        [one] => Value::from(one),
        _ => Value::from(all),
    };
    let mut table = Map::from_iter([("kind".to_string(), spec.kind.name.into())]);
    if !spec.inputs.is_empty() {
        table.insert("from".into(), one_or_more(spec.inputs.iter().map(|it| it.0).collect()));
    }
    if spec.inputs.iter().any(|(_, partitioning)| *partitioning != spec.default_partitioning()) {
        let words = spec.inputs.iter().map(|(_, partitioning)| partitioning.name());
        table.insert("partition".into(), one_or_more(words.collect()));
    }
    table.extend(changed_options(spec.kind.options, &spec.options));
    Value::Object(table)
}

fn pipeline(config: &RunConfig) -> Pipeline {
    let mut said = Pipeline::default();
    if !config.graph.tasks().eq(config.protect.iter().map(String::as_str)) {
        said.protect = Some(config.protect.clone());
    }
    if let Some(pipeline) = pipelines::find(config.pipeline) {
        said.name = Some(PipelineName(pipeline.name.into()));
        said.options.0 = changed_options(pipeline.options, &config.pipeline_options).collect();
    } else {
        let operators = config.graph.operators.iter();
        said.operators.0 = operators.map(|spec| (spec.name.into(), operator(spec))).collect();
    }
    said.state_bytes =
        config.state_bytes.iter().map(|(name, n)| (name.clone(), StateBytes(*n))).collect();
    said.state_changes = config.state_changes.clone();
    said.parallelism =
        config.parallelism.iter().map(|(name, n)| (name.clone(), Instances(*n))).collect();
    said.rescale = config.rescale.as_ref().map(|rescale| Rescale {
        operator: Some(rescale.operator.clone()),
        to: Some(rescale.to),
        at: Some(Time(rescale.at_ns)),
        groups: rescale.groups,
    });
    said.service = config.service_ns.iter().map(|(name, ns)| (name.clone(), Time(*ns))).collect();
    said
}

fn input(input: &InputConfig, kept: &Kept, pace: Pace, named: impl Fn(&Path) -> PathBuf) -> Input {
    let mut said = Input::default();
    match pace {
        Pace::Even { tuples, in_ns: SECOND } => said.rate_per_s = Some(tuples),
        Pace::Even { in_ns, .. } => said.every = Some(Time(in_ns)),
        Pace::Recorded { speed } => said.speed = Some(speed),
    }
    match input {
        InputConfig::Generated { tuples, keys, hot } => {
            said.generated =
                Some(Generated { tuples: Some(*tuples), keys: Some(*keys), hot: *hot });
        }
        InputConfig::Nexmark { events } => said.nexmark = Some(Nexmark { events: Some(*events) }),
        InputConfig::Recorded(recording) => {
            said.recorded = Some(named(&recording.file).to_string_lossy().into_owned());
            said.take = Some(recording.rows.len() as u64);
        }
        InputConfig::Events(events) => {
            let Columns { key, value, time, malformed, all } = events.columns.clone();
            said.columns = Some(all).filter(|all| !all.is_empty());
            said.recorded = Some(named(&events.file).to_string_lossy().into_owned());
            said.key = Some(key);
            said.value = value;
            said.time = time;
            said.malformed = malformed;
            said.take = Some(events.list.len() as u64);
        }
    }
    let texts = kept.texts().into_iter().map(TupleRange).collect();
    said.only = (!kept.is_all()).then_some(texts);
    said
}

/// The options that were given, in a table for each strategy.
fn options_given(config: &RunConfig) -> StrategyOptions {
    let mixed = config.mixture.values().map(|mixed| (mixed.strategy, &mixed.given));
    let all: BTreeMap<_, _> = mixed
        .chain([(config.strategy, &config.given_options)])
        .map(|(entry, given)| (entry.name, (entry, given)))
        .collect();
    let table = |(name, (entry, given)): (&str, (_, &BTreeMap<String, String>))| {
        let entry: aftermath_systems::strategy::StrategyEntry = entry;
        let known = entry.options.iter().filter_map(|doc| Some((doc.name, given.get(doc.name)?)));
        let known = known.map(|(key, value)| (key.to_string(), option(entry.options, key, value)));
        (name.to_string(), Value::Object(known.collect()))
    };
    StrategyOptions(all.into_iter().map(table).collect())
}

/// A path as it is named from a folder.
fn relative(file: &Path, directory: &Path) -> PathBuf {
    // Without the names that lead nowhere; where there is no current folder, as it is.
    let plain = |path: &Path| {
        let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_path_buf());
        let mut parts: Vec<Component> = Vec::new();
        for part in whole.components() {
            match part {
                Component::ParentDir => drop(parts.pop()),
                part => parts.push(part),
            }
        }
        parts.iter().collect::<PathBuf>()
    };
    // `..` behind a link to a folder is the parent of that folder.
    let folder = |path: &Path| path.canonicalize().unwrap_or_else(|_| plain(path));
    let directory = folder(directory);
    let parent = file.parent().filter(|parent| !parent.as_os_str().is_empty());
    let parent = folder(parent.unwrap_or(Path::new(".")));
    let file = file.file_name().map_or_else(|| plain(file), |name| parent.join(name));
    let shared = file.components().zip(directory.components()).take_while(|(a, b)| a == b).count();
    let up = directory.components().skip(shared).map(|_| Component::ParentDir);
    up.chain(file.components().skip(shared)).collect()
}

/// The line with the expectations of each run, if there are any.
pub fn expect(expect: &Expect) -> Option<String> {
    let word = |value: serde_json::Result<Value>| value.ok().filter(|value| !value.is_null());
    let mut all = Map::new();
    let words = [
        ("status", word(serde_json::to_value(expect.status))),
        ("observed", word(serde_json::to_value(expect.observed))),
    ];
    // That the observed guarantee is at least as good is checked anyway.
    let said = words.into_iter().filter(|(_, value)| *value != Some("at-least-as-good".into()));
    all.extend(said.filter_map(|(name, value)| Some((name.to_string(), value?))));
    for (quantity, own) in &expect.run {
        all.insert(quantity.name().to_string(), bound(*quantity, own));
    }
    (!all.is_empty()).then(|| format!("expect = {}", inline(&Value::Object(all))))
}

fn bound(quantity: Quantity, bound: &Bound) -> Value {
    let value = |value: u64| {
        if quantity.is_time() {
            Value::from(format_duration(value))
        } else {
            Value::from(value / quantity.unit().of_whole(1))
        }
    };
    match bound {
        Bound::Exact(exact) => value(*exact),
        Bound::Range(min, max) => {
            let limits = [("min", min), ("max", max)].into_iter();
            let limits =
                limits.filter_map(|(name, limit)| Some((name.to_string(), value((*limit)?))));
            Value::Object(limits.collect())
        }
        Bound::Formula { name, times, within_ppm, within_milli_tuples } => {
            let within = tolerances(*within_ppm, *within_milli_tuples);
            json!({ "of": name, "times": times, "within": within })
        }
        Bound::Written { formula, within_ppm, within_milli_tuples } => {
            let within = tolerances(*within_ppm, *within_milli_tuples);
            json!({ "formula": formula, "within": within })
        }
    }
}

fn tolerances(ppm: u64, milli_tuples: u64) -> [String; 2] {
    let share = format!("{}.{:04}%", ppm / 10_000, ppm % 10_000);
    [share, format!("{}.{:03} tuples", milli_tuples / 1_000, milli_tuples % 1_000)]
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_named_from_where_a_link_leads() {
        let top = std::env::temp_dir().join(format!("aftermath-{}-links", std::process::id()));
        let deep = top.join("real/deep");
        let data = top.join("data");
        std::fs::create_dir_all(&deep).unwrap();
        std::fs::create_dir_all(&data).unwrap();
        std::fs::write(data.join("x.csv"), "rows").unwrap();
        std::os::unix::fs::symlink(&deep, top.join("link")).unwrap();
        std::os::unix::fs::symlink(&data, deep.join("data")).unwrap();
        let folders = [top.clone(), top.join("link"), deep.clone(), top.join("link/../deep")];
        let files = ["data/x.csv", "link/data/x.csv", "real/deep/../../data/x.csv"];
        for (folder, file) in folders.iter().flat_map(|folder| files.map(|file| (folder, file))) {
            let named = relative(&top.join(file), folder);
            assert!(named.is_relative(), "{named:?}");
            let text = std::fs::read_to_string(folder.join(&named));
            assert_eq!(text.ok().as_deref(), Some("rows"), "{file} from {folder:?}: {named:?}");
        }
        std::fs::remove_dir_all(top).unwrap();
    }
}
