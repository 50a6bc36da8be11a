//! The configuration of one run: the settings of a case under one strategy, with every name looked
//! up.

use crate::config::{Coordinators, Mixed, Reach, RunConfig};
use crate::errors::Errors;
use crate::faults::{self, FaultContext};
use crate::input::{Consumer, Recordings};
use crate::parameter::Setting;
use crate::pipeline::{self, Dataflow};
use crate::schema::Schema;
use crate::settings::Settings;
use crate::values::Positive;
use crate::{cluster, input, length, misplaced, rescale, sample, sink, sources, strategy, system};
use aftermath_core::Registry;
use aftermath_systems::options::Options;
use aftermath_systems::planted_bugs;
use aftermath_systems::strategy::StrategyEntry;
use aftermath_tables::diagnostic::Problem;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Everything that reading a file needs.
pub struct Reader<'a> {
    pub errors: &'a Errors,
    pub registry: &'a Registry,
    pub schema: Arc<Schema>,
    pub recordings: Arc<Recordings>,
    /// A setting that is laid over the cases.
    pub search: Option<&'a Setting>,
}

impl Reader<'_> {
    /// Checks the settings, and reads them if nothing is wrong; without a strategy they are only
    /// checked.
    pub fn run(&self, mut settings: Settings, entry: Option<StrategyEntry>) -> Option<RunConfig> {
        let registry = self.registry;
        misplaced::reject_application(&mut settings);
        settings.check(&self.schema, self.schema.named("Run"), "");
        misplaced::reject_workload(&settings);
        let flow = pipeline::read(&mut settings, &self.schema, registry);
        let settings = &settings;
        let flow = flow.as_ref();
        if settings.get("service").is_some() {
            let wrong = Problem::new("a case cannot turn a dataflow into a service");
            let help = "put [service] in a separate scenario file";
            settings.key_error("service", wrong.help(help));
        }
        let pipeline = flow.map(|flow| flow.pipeline);
        let consumer = pipeline.map(|entry| Consumer {
            kind: "pipeline",
            name: entry.name,
            input: entry.input,
        });
        let (input, kept, pace) = input::read(settings, consumer, &self.recordings);
        let mut cluster = cluster::read(settings, flow, pace);
        if let Some(flow) = flow {
            crate::graph_completion::add_watermarks(&flow.graph, &mut cluster.source);
        }
        let system = system::read(settings, false);
        let mixture = strategy::mixture(settings, registry, flow);
        let (strategy_options, given_options) =
            entry.map(|entry| strategy::options(settings, &entry)).unwrap_or_default();
        let own = entry.map(|entry| (entry, &strategy_options));
        let mut coordinators = Coordinators::default();
        let (faults, swarm) = flow.map_or_else(Default::default, |flow| {
            let context = FaultContext {
                registry,
                flow,
                spares: cluster.protection.spares,
                cluster: &cluster,
                fallible_sinks: Vec::new(),
                tick_ns: cluster.network.tick.ns(),
                stream_ns: input.as_ref().map(|input| input.length_ns(pace)),
                coordinators: 0,
                coordinator_replicas: 1,
                points: Vec::new(),
            };
            let context = context.with(own, &mixture);
            coordinators = Coordinators {
                regions: context.coordinators,
                replicas: context.coordinator_replicas,
            };
            faults::read(settings, &context)
        });
        let flow = flow?;
        let entry = entry?;
        let spares = cluster.protection.spares;
        check_spares(settings, flow, spares, &mixture, (entry, &strategy_options));
        let config = RunConfig {
            pipeline: flow.pipeline.name,
            pipeline_options: flow.options.clone(),
            graph: Arc::clone(&flow.graph),
            protect: flow.protect.clone(),
            parallelism: flow.parallelism.clone(),
            rescale: flow.rescale.clone(),
            service_ns: flow.service_ns.clone(),
            state_bytes: flow.state_bytes.clone(),
            state_changes: flow.state_changes.clone(),
            strategy: entry,
            strategy_options,
            given_options,
            mixture,
            input: input?,
            kept,
            pace,
            scale: settings.read("input.scale").unwrap_or(1),
            cluster,
            faults,
            reach: Reach::All,
            failure: None,
            coordinators,
            drain_within_ns: settings.read::<Positive>("drain_within").map(Positive::ns),
            memory_limit_mb: settings.read("memory_limit_mb"),
            plant: settings.text("plant").and_then(planted_bugs::find),
            swarm,
            system,
            real_job: settings.read("real_job").unwrap_or_default(),
        };
        let config = sample::of(settings, config);
        sources::check(settings, &config);
        crate::disorder::check(settings, &config);
        sink::check(settings, flow, &config);
        rescale::check(settings, &config);
        faults::check_stepped(settings, &config);
        // A fault that could not be read has moved the others from their numbers.
        if settings.get(&format!("fault.{}", config.faults.len())).is_none() {
            faults::check_failures(settings, &config);
        }
        strategy::check_min_pause(settings, &config);
        // The length of a run is a guess as long as a setting is wrong.
        if let Some(wrong) = length::problem(&config).filter(|_| self.errors.is_empty()) {
            // Only events at their own times are named by a key: the others add up from many.
            match settings.get("input.speed") {
                Some(_) => settings.error("input.speed", wrong),
                None => self.errors.note(&(0..0), wrong),
            }
        }
        Some(config)
    }
}

/// Refuses strategies that need more spares than there are.
fn check_spares(
    settings: &Settings,
    flow: &Dataflow,
    spares: u16,
    mixture: &BTreeMap<String, Mixed>,
    own: (StrategyEntry, &Options),
) {
    let mixed = mixture.values().map(|mixed| (mixed.strategy, &mixed.options));
    let plain = flow.protect.iter().any(|name| !mixture.contains_key(name));
    for (entry, options) in mixed.chain(plain.then_some(own)) {
        let needed = (entry.build)(options).spares_min();
        if needed > spares {
            let message =
                format!("strategy `{}` needs {needed} spare, but there are {spares}", entry.name);
            let help = "set `protection.spares`, or name other `strategies`";
            settings.error("protection.spares", Problem::new(message).help(help));
        }
    }
}
