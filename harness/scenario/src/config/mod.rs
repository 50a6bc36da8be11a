//! A scenario after reading: one value per case, with every name looked up and every default filled
//! in. The scenario reader makes it, planning reads it.

mod cycle;
mod drawn;
mod failures;
mod service;

pub use crate::expect::{Bound, DeliveryWord, Expect, MemoryWord, Observed, Quantity};
pub use crate::fault_table::{
    FaultAt, FaultConfig, FaultPlace, LinkEnd, MonthlyRate, PointNodes, Target,
};
pub use crate::sections::{Cluster, Engine};
pub use crate::swarm::Swarm;
pub use crate::worlds::Worlds;
pub use aftermath_input::{Columns, Event, Events, Kept, Pace, Recording};
pub use cycle::EXTREME_STEPS;
pub use drawn::Draws;
pub use failures::{ANY, Coordinators, Failure, Reach};
pub use service::{AnyCase, ClusterSource, Generated, Kind, ServiceCase, ServiceConfig};

use crate::sections::SinkKind;
use aftermath_core::Registry;
use aftermath_core::claims::Claims;
use aftermath_core::units::Share;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::options::Options;
use aftermath_systems::planted_bugs::Bug;
use aftermath_systems::protocol::Nanos;
use aftermath_systems::strategy::StrategyEntry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// The notes of a run that goes on for so many sampling instants stay below a gigabyte.
const SAMPLES_MAX: u64 = 4_000_000;

#[derive(Clone, Debug)]
pub struct Scenario {
    pub name: String,
    /// Its purpose, in the author's words.
    pub about: String,
    /// The file, as the user wrote it, for messages and replay lines.
    pub path: String,
    /// The engine that the command line has named in the place of the file's.
    pub engine: Option<String>,
    /// Whether the command line has set `faults.swarm.aimed` in all cases.
    pub is_aimed: bool,
    /// The strategies that it was read with.
    pub registry: Registry,
    /// A hash of its values and of the rows that it reads, in hexadecimal digits. Comments and
    /// layout do not count.
    pub content: String,
    /// Its seeds, if the command line does not say otherwise.
    pub seeds: Range<u64>,
    /// Where it is run, if the command line does not say otherwise.
    pub worlds: Worlds,
    /// Its cases, matrices multiplied out, one for each strategy.
    pub cases: Vec<Case>,
    /// The same of a service, one for each variant. A file has the one or the other.
    pub services: Vec<ServiceCase>,
    /// The guarantee that every run must show, if the command line demands one.
    pub demanded: Option<Claims>,
}

impl Scenario {
    /// Makes every case run in virtual time, as `--deterministic` asks.
    ///
    /// # Errors
    /// Returns the reason with a hint if the scenario is not about a cluster.
    pub fn make_deterministic(&mut self) -> Result<(), String> {
        if let Some(other) = self.every_case().find(|case| case.cluster().is_none()) {
            let hint = if other.capabilities().deterministic {
                "omit it: these runs are always deterministic"
            } else {
                "omit it, or use the engine `simulated`"
            };
            let path = &self.path;
            return Err(format!(
                "{path}: --deterministic is for clusters, which have [[nodes]]; {hint}"
            ));
        }
        for case in &mut self.services {
            case.config.change_cluster(&self.registry, |spec| spec.deterministic = true);
        }
        Ok(())
    }

    /// The folder of its file, from which recorded streams are named.
    pub fn folder(&self) -> &Path {
        Path::new(&self.path).parent().unwrap_or(Path::new(""))
    }

    /// The distinct warnings of all cases as lines for a terminal; empty if there are none.
    pub fn warning_lines(&self) -> String {
        let of_services = self.services.iter().flat_map(|case| case.config.service.hosts.warning());
        let of_cases = self.cases.iter().flat_map(|case| case.warnings.clone());
        let warnings: BTreeSet<_> = of_cases.chain(of_services).collect();
        let line =
            |warning| aftermath_record::words::clean(&format!("warning: {}: {warning}", self.path));
        warnings.iter().map(|warning| line(warning) + "\n").collect()
    }

    /// The distinct notes of its backends on the runs so far.
    pub fn notes(&self) -> Vec<String> {
        let notes = self.services.iter().flat_map(|case| case.config.service.hosts.note());
        BTreeSet::from_iter(notes).into_iter().collect()
    }

    /// The same as lines for a terminal.
    pub fn note_lines(&self) -> String {
        self.notes().iter().map(|note| format!("note: {note}\n")).collect()
    }

    pub fn every_case(&self) -> impl Iterator<Item = AnyCase<'_>> {
        self.cases.iter().map(AnyCase::from).chain(self.services.iter().map(AnyCase::from))
    }
}

/// One case under one strategy.
#[derive(Clone, Debug)]
pub struct Case {
    /// The case's name ("base"; with a matrix "base, timing.interval=250ms").
    pub name: String,
    /// How tables call its strategies: see [`RunConfig::label`].
    pub strategy: String,
    pub config: RunConfig,
    pub expect: Expect,
    /// The settings that each seed draws, if there are any. `config` has the first value of each.
    pub draws: Option<Arc<dyn Draws>>,
    /// The settings that a seed has drawn, as a table `[draw]`.
    pub drawn: Option<String>,
    /// Warnings about settings that are valid but probably not intended.
    pub warnings: Vec<String>,
}

/// Everything that determines a run, but for the seed.
#[derive(Clone, Debug)]
pub struct RunConfig {
    /// The name of a built-in pipeline, or [`Graph::CUSTOM`].
    pub pipeline: &'static str,
    pub pipeline_options: Options,
    /// The operators and edges of the pipeline.
    pub graph: Arc<Graph>,
    /// Operators that the strategy protects.
    pub protect: Vec<String>,
    /// Parallelism of operators that have more than one instance.
    pub parallelism: BTreeMap<String, u16>,
    /// An operator that gets another parallelism.
    pub rescale: Option<Rescaling>,
    /// CPU time of one tuple, by operator, ns; 0 if not listed.
    pub service_ns: BTreeMap<String, Nanos>,
    /// Modelled state of each instance in addition to its entries, by operator, bytes.
    pub state_bytes: BTreeMap<String, u64>,
    /// The share of that state which changes in each interval, by operator.
    pub state_changes: BTreeMap<String, Share>,
    pub strategy: StrategyEntry,
    /// Options of the strategy, defaults filled in.
    pub strategy_options: Options,
    /// The options that the scenario gave, for the record.
    pub given_options: BTreeMap<String, String>,
    /// Protected operators that have a strategy of their own.
    pub mixture: BTreeMap<String, Mixed>,
    pub input: InputConfig,
    /// Which tuples of it; they keep their instants.
    pub kept: Kept,
    pub pace: Pace,
    /// One key in so many is simulated. All other fields describe that sample.
    pub scale: u64,
    pub cluster: Cluster,
    /// The faults, in the order of the file.
    pub faults: Vec<FaultConfig>,
    /// The machines that a fault at [`ANY`] machine is tried at.
    pub reach: Reach,
    /// Set if `faults` are those of one of the [failures](RunConfig::failures) of a case.
    pub failure: Option<Failure>,
    pub coordinators: Coordinators,
    /// Time for the stream to drain after everything has healed; derived if not set.
    pub drain_within_ns: Option<Nanos>,
    /// The memory that a run may use, MB, if not the default.
    pub memory_limit_mb: Option<u64>,
    /// A deliberately wrong variant to plant.
    pub plant: Option<Bug>,
    /// How faults are drawn from the seed instead; then `faults` is empty.
    pub swarm: Option<Swarm>,
    /// How the comparison of systems names it.
    pub system: Option<super::system::System>,
    /// The job that it stands for, whose totals are reported.
    pub real_job: super::real_job::RealJob,
}

/// Another parallelism of an operator during the run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rescaling {
    pub operator: String,
    pub to: u16,
    pub at_ns: Nanos,
    pub groups: u16,
}

/// The strategy of one operator in a mixture.
#[derive(Clone, Debug)]
pub struct Mixed {
    pub strategy: StrategyEntry,
    /// Its options, defaults filled in.
    pub options: Options,
    /// The options that the scenario gave.
    pub given: BTreeMap<String, String>,
}

impl RunConfig {
    /// The strategy of a protected operator, with its options.
    pub fn strategy_of(&self, operator: &str) -> (StrategyEntry, &Options) {
        let own = self.mixture.get(operator).map(|mixed| (mixed.strategy, &mixed.options));
        own.unwrap_or((self.strategy, &self.strategy_options))
    }

    /// Whether any sink is of this kind.
    pub fn has_sink(&self, kind: SinkKind) -> bool {
        self.graph.sinks().any(|name| self.cluster.sink_named(name).kind == kind)
    }

    /// The configuration of its reference run.
    #[must_use]
    pub fn without_faults(&self) -> RunConfig {
        RunConfig { faults: Vec::new(), swarm: None, failure: None, ..self.clone() }
    }

    /// The swarm, if it is aimed.
    pub fn aimed_swarm(&self) -> Option<&Swarm> {
        self.swarm.as_ref().filter(|swarm| swarm.aimed)
    }

    /// How many instances an operator has at most.
    pub fn instances(&self, operator: &str) -> u16 {
        let later = self.rescale.as_ref().filter(|rescale| rescale.operator == operator);
        let first = self.parallelism.get(operator).copied().unwrap_or(1);
        first.max(later.map_or(1, |rescale| rescale.to))
    }

    /// How often machines note their memory and their queues, ns.
    pub fn sample_every_ns(&self) -> Nanos {
        let shorter = self.cluster.timing.interval.min(self.cluster.timing.heartbeat).ns();
        (shorter / 4).max(self.cluster.network.tick.ns())
    }

    /// How long a run may last at most, ns: all notes of its machines are kept.
    pub fn longest_ns(&self) -> Nanos {
        self.sample_every_ns().saturating_mul(SAMPLES_MAX)
    }

    /// How tables call the strategies: one name, or those of the protected operators in order.
    pub fn label(&self) -> String {
        let names: Vec<_> = self.protect.iter().map(|name| self.strategy_of(name).0.name).collect();
        match names.split_first() {
            Some((first, rest)) if rest.iter().all(|name| name == first) => first.to_string(),
            Some(_) => names.join(" + "),
            None => self.strategy.name.to_string(),
        }
    }

    /// Whether `name` is one of the strategies at work.
    pub fn uses(&self, name: &str) -> bool {
        self.label() == name || self.protect.iter().any(|op| self.strategy_of(op).0.name == name)
    }

    /// All options that the scenario gave; in a mixture with the operator's name.
    pub fn all_given(&self) -> BTreeMap<String, String> {
        let mut all = self.given_options.clone();
        for (operator, mixed) in &self.mixture {
            let own = mixed.given.iter();
            all.extend(own.map(|(key, value)| (format!("{operator}.{key}"), value.clone())));
        }
        all
    }
}

#[derive(Clone, Debug)]
pub enum InputConfig {
    /// Pairs of a key and a number in 1..=100. Keys are drawn uniformly, unless `hot` gives the
    /// first key a share of its own.
    Generated { tuples: u64, keys: u32, hot: Share },
    /// Rows of a file with the pipeline's own columns, already read.
    Recorded(Arc<Recording>),
    /// Rows of a file with a person's own columns, already read.
    Events(Arc<Events>),
    /// Events of NEXMark's auction site; the seed says which.
    Nexmark { events: u64 },
}

impl InputConfig {
    /// The warnings about its file.
    pub fn warnings(&self) -> &[String] {
        match self {
            InputConfig::Recorded(recording) => &recording.warnings,
            InputConfig::Events(events) => &events.warnings,
            InputConfig::Generated { .. } | InputConfig::Nexmark { .. } => &[],
        }
    }

    /// How many tuples it has.
    pub fn tuples(&self) -> u64 {
        match self {
            InputConfig::Generated { tuples, .. } => *tuples,
            InputConfig::Recorded(recording) => recording.rows.len() as u64,
            InputConfig::Events(events) => events.list.len() as u64,
            InputConfig::Nexmark { events } => *events,
        }
    }

    /// How many malformed rows were left out.
    pub fn rows_left_out(&self) -> u64 {
        match self {
            InputConfig::Events(events) => events.left_out,
            _ => 0,
        }
    }

    /// How long the stream is at this pace, ns.
    pub fn length_ns(&self, pace: Pace) -> Nanos {
        match (pace, self) {
            (Pace::Even { tuples, in_ns }, _) => {
                let all = u128::from(self.tuples()) * u128::from(in_ns) / u128::from(tuples);
                Nanos::try_from(all).unwrap_or(Nanos::MAX)
            }
            (Pace::Recorded { speed }, InputConfig::Events(events)) => events.length_ns(speed),
            // The reader refuses it.
            (Pace::Recorded { .. }, _) => 0,
        }
    }
}
