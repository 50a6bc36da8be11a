//! A run of a service after reading, and what cases of services and of strategies have in common.

use super::{Case, Draws, Engine, Expect, FaultConfig, InputConfig, Kept, Pace, Quantity, Swarm};
use crate::system::System;
use crate::values::Time;
use aftermath_core::application::Application;
use aftermath_core::claims::Claims;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::EarlierCharges;
use aftermath_core::hosts::Capabilities;
use aftermath_core::load_times::LoadTimes;
use aftermath_core::workload::Workload;
use aftermath_core::{Registry, ServiceEntry};
use aftermath_systems::protocol::Nanos;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// One case under one variant of a service.
#[derive(Clone, Debug)]
pub struct ServiceCase {
    pub name: String,
    pub config: ServiceConfig,
    pub expect: Expect,
    /// The settings that each seed draws, if there are any. `config` has the first value of each.
    pub draws: Option<Arc<dyn Draws<ServiceConfig>>>,
    /// Set if `config` was generated for one run.
    pub generated: Option<Generated>,
}

impl ServiceCase {
    /// The reasons of a run whose swarm generated no fault.
    pub fn no_faults(&self) -> Option<Vec<String>> {
        Some(vec![self.generated.as_ref()?.no_faults.clone()?])
    }
}

/// The origin of a configuration whose settings or faults were generated.
#[derive(Clone, Debug)]
pub struct Generated {
    /// The settings of the case as it is written, which all of its records share.
    pub setting: BTreeMap<String, Vec<String>>,
    /// What the seed drew, as a scenario would write it.
    pub schedule: Option<String>,
    /// Why a swarm generated no fault. The run then tests nothing.
    pub no_faults: Option<String>,
    /// Whether a swarm has drawn its faults at random.
    pub has_drawn_faults: bool,
}

/// The parts of a cluster's scenario that its [`ClusterSpec`] no longer shows, because recipes have
/// become roles and rows have become messages. Writing the scenario again needs them.
#[derive(Clone, Debug, Default)]
pub struct ClusterSource {
    /// The scenario file that has the secrets.
    pub(crate) file: PathBuf,
    pub(crate) servers: Map<String, Value>,
    pub(crate) inputs: Map<String, Value>,
    pub(crate) outputs: Map<String, Value>,
    pub(crate) discovered: Map<String, Value>,
    /// The names of the variables that recipes have added.
    pub(crate) vars_of_recipes: BTreeSet<String>,
    /// The programs and files that recipes have added to the needs.
    pub(crate) needs_of_recipes: BTreeSet<String>,
}

/// Everything that determines a run of a service, but for the seed.
#[derive(Clone, Debug)]
pub struct ServiceConfig {
    pub service: ServiceEntry,
    pub kind: Kind,
    /// The options of the engine or service that the scenario gives.
    pub options: BTreeMap<String, String>,
    /// One of its variants; `None` if it has none.
    pub variant: Option<&'static str>,
    pub claims: Claims,
    /// Whether it drops some inputs on purpose.
    pub filters: bool,
    /// Whether it combines several inputs into one output.
    pub aggregates: bool,
    /// The first input is due then, ns.
    pub warm_up_ns: Nanos,
    /// An input is given up after so long, ns.
    pub patience_ns: Nanos,
    /// A run ends when nothing has come out for so long and everything is over, ns.
    pub drain_within_ns: Option<Nanos>,
    pub latency_ns: Nanos,
    pub input: InputConfig,
    /// Which inputs of it; they keep their instants.
    pub kept: Kept,
    pub pace: Pace,
    /// The faults, in the order of the file.
    pub faults: Vec<FaultConfig>,
    /// How faults are drawn from the seed instead; then `faults` is empty.
    pub swarm: Option<Swarm>,
    /// The charges that its runs take from an earlier one. No scenario sets them.
    pub charges: Arc<EarlierCharges>,
    /// How the comparison of systems names it.
    pub system: Option<System>,
}

/// What runs, with the settings that only this kind has.
#[derive(Clone, Debug)]
pub enum Kind {
    /// A simulated service. With a workload, its runs are judged by their history.
    Service { workload: Option<Workload> },
    /// A message queue and its consumer.
    Engine(Engine),
    /// Real processes whose clients perform a workload. Its runs are judged by their history.
    Cluster { spec: Box<ClusterSpec>, source: Arc<ClusterSource>, workload: Workload },
    /// Real processes with inputs and outputs, which `spec.application` describes. Its runs are
    /// judged by runs without faults.
    Application { spec: Box<ClusterSpec>, source: Arc<ClusterSource>, load: LoadTimes },
}

impl Kind {
    pub(crate) fn workload(&self) -> Option<&Workload> {
        match self {
            Kind::Service { workload } => workload.as_ref(),
            Kind::Cluster { workload, .. } => Some(workload),
            Kind::Engine(_) | Kind::Application { .. } => None,
        }
    }

    pub(crate) fn load_times(&self) -> Option<LoadTimes> {
        if let Kind::Application { load, .. } = self {
            return Some(*load);
        }
        let &Workload { length_ns, after_ns, .. } = self.workload()?;
        Some(LoadTimes { length_ns, after_ns })
    }
}

impl ServiceConfig {
    pub fn engine(&self) -> Option<&Engine> {
        match &self.kind {
            Kind::Engine(engine) => Some(engine),
            Kind::Service { .. } | Kind::Cluster { .. } | Kind::Application { .. } => None,
        }
    }

    /// The nodes of a cluster or of an application.
    pub fn cluster(&self) -> Option<&ClusterSpec> {
        self.cluster_with_source().map(|(spec, _)| spec)
    }

    pub(crate) fn cluster_with_source(&self) -> Option<(&ClusterSpec, &ClusterSource)> {
        match &self.kind {
            Kind::Cluster { spec, source, .. } | Kind::Application { spec, source, .. } => {
                Some((spec, source))
            }
            Kind::Service { .. } | Kind::Engine(_) => None,
        }
    }

    pub fn cluster_mut(&mut self) -> Option<&mut ClusterSpec> {
        match &mut self.kind {
            Kind::Cluster { spec, .. } | Kind::Application { spec, .. } => Some(spec),
            Kind::Service { .. } | Kind::Engine(_) => None,
        }
    }

    /// The inputs and outputs of an application.
    pub fn application(&self) -> Option<&Application> {
        self.cluster()?.application.as_ref()
    }

    /// Set if runs are judged by their history. Then `input` is empty.
    pub fn workload(&self) -> Option<&Workload> {
        self.kind.workload()
    }

    pub fn workload_mut(&mut self) -> Option<&mut Workload> {
        match &mut self.kind {
            Kind::Service { workload } => workload.as_mut(),
            Kind::Cluster { workload, .. } => Some(workload),
            Kind::Engine(_) | Kind::Application { .. } => None,
        }
    }

    /// The times of a workload or of an application.
    pub fn load_times(&self) -> Option<LoadTimes> {
        self.kind.load_times()
    }

    /// Changes the [times](Self::load_times) of the load, if there is one.
    pub fn change_load_times(&mut self, change: impl FnOnce(&mut LoadTimes)) {
        let Some(mut times) = self.load_times() else { return };
        change(&mut times);
        if let Kind::Application { load, .. } = &mut self.kind {
            *load = times;
        } else if let Some(workload) = self.workload_mut() {
            workload.length_ns = times.length_ns;
            workload.after_ns = times.after_ns;
        }
    }

    /// Whether its records have a history: it runs a workload, or is an application.
    pub fn has_history(&self) -> bool {
        self.load_times().is_some()
    }

    /// Changes its cluster, if it has one, together with the backend that runs it.
    pub(crate) fn change_cluster(
        &mut self,
        registry: &Registry,
        change: impl FnOnce(&mut ClusterSpec),
    ) {
        if let (Some(spec), Some(backend)) = (self.cluster_mut(), registry.clusters()) {
            change(spec);
            self.service.hosts = backend(ClusterSpec::clone(spec));
        }
    }

    /// Lets all inputs of an application come later, and its load last that much longer.
    pub fn delay_inputs(&mut self, registry: &Registry, by_ns: Nanos) {
        self.change_cluster(registry, |spec| {
            let messages = spec.application.iter_mut().flat_map(|it| &mut it.messages);
            messages.for_each(|message| message.due_ns += by_ns);
        });
        let Kind::Application { spec, source, load } = &mut self.kind else { return };
        let Some(application) = &spec.application else { return };
        load.length_ns += by_ns;
        // The requests of a flow share their table, whose `start` is that of the first.
        for (number, input) in application.inputs.iter().enumerate().rev() {
            let first = application.messages.iter().find(|message| message.input == number);
            let table = Arc::make_mut(source).inputs.get_mut(&input.name);
            if let (Some(first), Some(Value::Object(table))) = (first, table) {
                table.insert("start".to_string(), json!(Time::<0>(first.due_ns)));
            }
        }
    }

    /// The options that tables show beside the label. Those of a service are among its settings.
    pub fn shown_options(&self) -> BTreeMap<String, String> {
        self.engine().map(|_| self.options.clone()).unwrap_or_default()
    }

    /// How tables call it: its variant, or the service if that has none.
    pub fn label(&self) -> &'static str {
        self.variant.unwrap_or(self.service.name)
    }
}

/// A case of either kind.
#[derive(Clone, Copy, Debug)]
pub enum AnyCase<'a> {
    Strategy(&'a Case),
    Service(&'a ServiceCase),
}

impl<'a> AnyCase<'a> {
    pub fn name(self) -> &'a str {
        match self {
            AnyCase::Strategy(case) => &case.name,
            AnyCase::Service(case) => &case.name,
        }
    }

    /// How tables call the strategies or the variant.
    pub fn label(self) -> &'a str {
        match self {
            AnyCase::Strategy(case) => &case.strategy,
            AnyCase::Service(case) => case.config.label(),
        }
    }

    /// Whether `name` is a strategy at work, or the service or its variant.
    pub fn uses(self, name: &str) -> bool {
        match self {
            AnyCase::Strategy(case) => case.config.uses(name),
            AnyCase::Service(case) => {
                [case.config.label(), case.config.service.name].contains(&name)
            }
        }
    }

    /// What its backend can do.
    pub fn capabilities(self) -> Capabilities {
        match self {
            AnyCase::Strategy(_) => Capabilities::STRATEGIES,
            AnyCase::Service(case) => case.config.service.hosts.capabilities(),
        }
    }

    /// Its cluster, if it has `[[nodes]]`.
    pub fn cluster(self) -> Option<&'a ClusterSpec> {
        match self {
            AnyCase::Strategy(_) => None,
            AnyCase::Service(case) => case.config.cluster(),
        }
    }

    /// Whether it is a cluster in virtual time.
    pub fn is_deterministic_cluster(self) -> bool {
        self.cluster().is_some_and(|spec| spec.deterministic)
    }

    /// Checks that its runs observe leaders, if a limit outside the scenario needs that. Probes
    /// change a deterministic run, so only the scenario can turn them on, or a replay would differ.
    ///
    /// # Errors
    /// Returns the reason with a hint.
    pub fn require_probes(self, quantity: Quantity) -> Result<(), String> {
        let is_blind = self.cluster().is_some_and(|spec| spec.deterministic && !spec.needs_leaders);
        if is_blind && quantity == Quantity::SplitBrain {
            return Err(format!(
                "case \"{}\" does not measure `split_brain` in virtual time; add \
                 `observe_leaders = true` to its scenario",
                self.name()
            ));
        }
        Ok(())
    }

    /// See [`ServiceConfig::has_history`].
    pub fn has_history(self) -> bool {
        matches!(self, AnyCase::Service(case) if case.config.has_history())
    }

    /// The inputs and outputs of an application.
    pub fn application(self) -> Option<&'a Application> {
        self.cluster()?.application.as_ref()
    }

    pub fn expect(self) -> &'a Expect {
        match self {
            AnyCase::Strategy(case) => &case.expect,
            AnyCase::Service(case) => &case.expect,
        }
    }

    pub fn system(self) -> Option<&'a System> {
        match self {
            AnyCase::Strategy(case) => case.config.system.as_ref(),
            AnyCase::Service(case) => case.config.system.as_ref(),
        }
    }

    pub fn input(self) -> &'a InputConfig {
        match self {
            AnyCase::Strategy(case) => &case.config.input,
            AnyCase::Service(case) => &case.config.input,
        }
    }

    pub fn faults(self) -> &'a [FaultConfig] {
        match self {
            AnyCase::Strategy(case) => &case.config.faults,
            AnyCase::Service(case) => &case.config.faults,
        }
    }
}

impl<'a> From<&'a Case> for AnyCase<'a> {
    fn from(case: &'a Case) -> AnyCase<'a> {
        AnyCase::Strategy(case)
    }
}

impl<'a> From<&'a ServiceCase> for AnyCase<'a> {
    fn from(case: &'a ServiceCase) -> AnyCase<'a> {
        AnyCase::Service(case)
    }
}
