//! The tables of a scenario. A struct is all there is to a table: serde reads and writes it, and
//! the [schema](mod@super::schema) is made from it, by which problems are found, editors complete
//! and `aftermath list keys` describes its keys. An option that is `required` must be there.

pub use aftermath_input::{Malformed, TUPLES_MAX};

use crate::application_sections::{DiscoveredEntry, InputTable, OutputTable, ServerEntry};
use crate::expect::Expect;
use crate::fault_table::FaultConfig;
use crate::real_job::RealJob;
use crate::swarm::Drawn;
use crate::system::System;
use crate::values::{
    BugName, Milliseconds, PipelineName, Positive, SeedRange, Share, ShownName, Span, StrategyName,
    Ticks, Time, TupleRange,
};
use crate::version::FORMAT_VERSION;
use crate::workload_sections::{ActionTable, Client, ComputingTable, Nodes, Vars, Workload};
use crate::worlds::Worlds;
use aftermath_core::claims::Claims;
use aftermath_core::cluster::NeedsOperator;
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::Nanos;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use smart_default::SmartDefault;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The top-level keys that apply to the whole file.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Header {
    /// The name of the scenario in tables and records. Default: the file name.
    pub name: Option<ShownName>,
    /// A description of what the scenario shows.
    pub about: String,
    /// The seeds that each strategy runs with. Default: seed 0.
    pub seeds: Option<SeedRange>,
    /// The strategies to run. Default: `amnesia`, `active-standby`, `passive-standby`,
    /// `upstream-backup`, `checkpoint-rollback`, and any that you have registered.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub strategies: Option<Vec<StrategyName>>,
    /// The simulator to use: the event world (`events`) or `turmoil`. With `both`, every run of
    /// up to 20 machines is made in both worlds and the results must agree. With `sample`, all runs
    /// are made in the event world, and every 20th seed is cross-checked on turmoil.
    pub world: Worlds,
    /// The scenario format version that the file is written for. Default: 1.
    #[schemars(range(min = 1, max = FORMAT_VERSION))]
    pub format_version: Option<u64>,
    /// The scenario from which redacted values, written as "*** PATH", are read. Its path is
    /// relative to this file. aftermath writes this key instead of passwords and other secrets.
    pub secrets_from: Option<String>,
    /// The expected results, for cases that have no `expect`.
    pub expect: Expect,
    /// Randomized settings, each with a list of values: every seed draws one value. With
    /// `all = true`, it also draws every setting that is not set.
    pub draw: Draw,
    /// Variations of the scenario: each case overrides some settings of the file.
    pub case: Vec<Case>,
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Case {
    /// The name of the case. If there are several cases, each needs a unique name.
    pub name: Option<ShownName>,
    /// The strategies to run in this case. Default: those of the file.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub strategies: Option<Vec<StrategyName>>,
    /// Overrides for settings of the file: "timing.interval" = "250ms", "fault.0.at" = "3s". A
    /// table is replaced as a whole.
    pub set: Set,
    /// Overrides with a list of values each: the case runs once for each combination.
    pub matrix: Matrix,
    /// Overrides with a list of values each: every seed draws one value.
    pub draw: Draw,
    /// The planted bug to enable in this case.
    pub plant: Option<BugName>,
    /// The faults of this case. They replace all faults of the file.
    pub fault: Vec<FaultConfig>,
    /// Random fault schedules for this case.
    pub faults: Option<Drawn>,
    /// The expected results of this case.
    pub expect: Option<Expect>,
}

/// Tables whose keys are known when a scenario is read.
macro_rules! open_tables { ($($Name:ident)*) => { $(
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    #[serde(transparent)]
    pub struct $Name(pub Map<String, Value>);
    impl JsonSchema for $Name {
        fn schema_name() -> Cow<'static, str> {
            stringify!($Name).into()
        }

        fn json_schema(_: &mut SchemaGenerator) -> Schema {
            json_schema!({ "type": "object", "properties": {} })
        }
    }
)* } }
open_tables! { Set Matrix Draw StrategyOptions PipelineOptions EngineOptions ServiceOptions Operators }

/// The settings that determine a run. Cases can override them.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Run {
    /// The progress timeout: a run is stuck if it makes no progress for this long after all faults
    /// have healed. Default: 10 s plus ten times the time for failure detection, recovery queries
    /// and trimming. A run of a service or an engine ends after this long without output;
    /// docs/service-reference.md and docs/real-systems.md give their defaults. Under a workload it
    /// is the time for recovery and the final read; default: 30 s for a cluster, 130 s for a
    /// service. A run of an application whose outputs are incomplete ends when nothing has changed
    /// for this long; default: 15 min, and 130 s once they are complete.
    pub drain_within: Option<Positive>,
    /// The memory that one run of a strategy may use, in MB; default: 2048. A run that needs more
    /// ends early. The other limits of a run grow in proportion; docs/simulation.md lists them.
    #[schemars(range(min = 1, max = 1_000_000), extend("x-unit" = "Mebibytes"))]
    pub memory_limit_mb: Option<u64>,
    /// The planted bug to enable: a deliberately incorrect variant that the checks must detect.
    pub plant: Option<BugName>,
    /// The name, version and timeouts of the system, for the comparison of systems in reports.
    pub system: Option<System>,
    /// The real job that a dataflow stands for: its size, and notes on what was guessed about it.
    pub real_job: RealJob,
    /// The dataflow.
    #[schemars(required, extend("x-instead" = ["service", "engine", "nodes", "servers", "inputs", "outputs"]))]
    pub pipeline: Option<Pipeline>,
    /// Your service, tested instead of a dataflow and its strategies.
    pub service: Option<Service>,
    /// A message queue and its consumer, tested instead of a dataflow: real processes on this
    /// machine, or simulated.
    pub engine: Option<Engine>,
    /// The nodes of a cluster of real processes, tested instead of a dataflow: one table for each
    /// role.
    pub nodes: Vec<Nodes>,
    /// The servers of a cluster or an application, each made from a recipe: db = "postgres".
    pub servers: BTreeMap<String, ServerEntry>,
    /// The messages that aftermath sends to an application: one table for each input.
    pub inputs: BTreeMap<String, InputTable>,
    /// The rows that an application produces, which are compared with those of a run without faults:
    /// one table for each output.
    pub outputs: BTreeMap<String, OutputTable>,
    /// The places that the inputs of an application change, by the names that a result gives them.
    /// `false` says that a place has no data, and a table adjusts a discovered output.
    pub discovered: BTreeMap<String, DiscoveredEntry>,
    /// The client program of a cluster.
    pub client: Option<Client>,
    /// Administrative actions that may run on a cluster at any time, such as compaction: one table
    /// for each action.
    pub action: Vec<ActionTable>,
    /// Environment variables for all scripts of a cluster.
    pub vars: Vars,
    /// The value of `$HERE` in the scripts of a cluster, relative to this file. Default: the
    /// folder of this file.
    pub here: Option<String>,
    /// Whether a cluster runs in virtual time, where a seed gives the same run every time. In an
    /// application the default is true.
    pub deterministic: bool,
    /// With this table, the measured CPU time of the nodes' programs takes virtual time, so that
    /// recovery times include it. Runs of one seed then differ. It is ignored in real time.
    pub computing: Option<ComputingTable>,
    /// Whether a deterministic cluster polls `leads` throughout the run, which is slow. It does so
    /// anyway for `workload.single_leader`, or if `expect` has `split_brain`.
    pub observe_leaders: bool,
    /// Whether a deterministic cluster is ready for a fault at a step although it has none. Adding
    /// such a fault then changes nothing before that step. As with such a fault, the default of
    /// `workload.overlap` is 0. An aimed search writes this key.
    pub observe_steps: bool,
    /// The faults after which a cluster needs manual intervention to serve again. A deterministic
    /// run that stays down after such faults is inconclusive instead of broken. With "to-rejoin",
    /// that goes only for a single node that stays down.
    pub needs_operator: NeedsOperator,
    /// The programs or files that a cluster needs, each with how to install it.
    pub needs: BTreeMap<String, String>,
    /// Files, folders and Unix sockets of this machine that real programs use as they are. Changes to
    /// them outlive the run, and no fault reaches them. A path is absolute, starts with "~/", or is
    /// relative to `$HERE`.
    pub pass_through: Vec<String>,
    /// The input that the source emits.
    #[schemars(required, extend("x-instead" = ["workload", "nodes", "servers", "inputs", "outputs"]))]
    pub input: Option<Input>,
    /// The operations that the clients of a cluster or a service issue, instead of an input. Runs
    /// are judged by their history.
    pub workload: Option<Workload>,
    #[serde(flatten)]
    pub cluster: Cluster,
    /// Options for every strategy that supports them. A sub-table named after a strategy applies to
    /// that strategy only.
    pub strategy: StrategyOptions,
    /// Per-operator strategies for protected operators.
    pub mixture: BTreeMap<String, StrategyName>,
    /// The faults to inject: kind, target and time.
    #[schemars(length(max = 1000))]
    pub fault: Vec<FaultConfig>,
    /// Generates a random fault schedule for each seed, instead of a fixed list of faults.
    #[schemars(example = one_swarm())]
    pub faults: Option<Drawn>,
}

fn one_swarm() -> Value {
    serde_json::json!({ "swarm": { "most": 4 } })
}

/// The machines and the network. Each section is a struct and a field here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Cluster {
    /// The start of the dataflow, which emits the input.
    pub source: Source,
    /// Spares, deduplication and fencing.
    pub protection: Protection,
    /// The end of the dataflow, where outputs are counted.
    pub sink: Sink,
    /// Settings for single sinks, by name. A key that is left out here has its value from `[sink]`.
    pub sinks: BTreeMap<String, Sink>,
    /// The links between machines.
    pub network: Network,
    /// Failure detection and checkpoint intervals.
    pub timing: Timing,
    /// The storage device of each machine.
    pub storage: Storage,
    /// The modelled sizes of messages and saved state, in bytes.
    pub sizes: Sizes,
}

impl Cluster {
    /// The settings of the sink with this name.
    pub fn sink_named(&self, name: &str) -> &Sink {
        self.sinks.get(name).unwrap_or(&self.sink)
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Pipeline {
    /// The name of a built-in dataflow.
    #[schemars(required, example = &"keyed-count", extend("x-instead" = ["operators"]))]
    pub name: Option<PipelineName>,
    /// The operators of your own dataflow, by name, instead of a built-in dataflow
    /// (docs/dataflows.md).
    pub operators: Operators,
    /// The operators that the strategy protects. The others have no spare. Default: all.
    #[schemars(extend("uniqueItems" = true))]
    pub protect: Option<Vec<String>>,
    /// Options of the pipeline, see `aftermath list pipelines`.
    pub options: PipelineOptions,
    /// The number of instances of an operator: any number downstream of a keyed or broadcast edge,
    /// otherwise one for each upstream instance. The instances of a source are its partitions.
    pub parallelism: BTreeMap<String, Instances>,
    /// The service time of an operator or a sink: CPU time per tuple.
    pub service: BTreeMap<String, Span>,
    /// The capacity of an operator or a sink in tuples per second, as an alternative to `service`.
    pub capacity_per_s: BTreeMap<String, Capacity>,
    /// The size of each instance's state in addition to its keyed entries. Full checkpoints and
    /// copies to a standby include it.
    pub state_bytes: BTreeMap<String, StateBytes>,
    /// The share of an operator's `state_bytes` that changes in each `timing.interval`, and so is in
    /// incremental checkpoints. Default: none.
    pub state_changes: BTreeMap<String, Share>,
    /// Rescales an operator: it stops with a savepoint and resumes with more or fewer instances.
    pub rescale: Option<Rescale>,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Rescale {
    /// The operator to rescale. `pipeline.parallelism` sets its initial number of instances.
    #[schemars(required, example = &"count")]
    pub operator: Option<String>,
    /// The number of instances after rescaling.
    #[schemars(required, range(min = 1, max = 16), example = 4)]
    pub to: Option<u16>,
    /// The first checkpoint after this time is the savepoint.
    #[schemars(required, example = &"2s")]
    pub at: Option<Ticks>,
    /// The number of key groups. Each instance owns a range of them.
    #[default = 128]
    #[schemars(range(min = 1, max = 32_768))]
    pub groups: u16,
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Service {
    /// The name under which the service is registered, see `aftermath list services`.
    #[schemars(required, example = &"queue")]
    pub name: Option<String>,
    /// The variants to run, which take the place of strategies. Default: all.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub variants: Option<Vec<String>>,
    /// Options that the service declares, see `aftermath list services`.
    pub options: ServiceOptions,
    /// The delivery guarantee that the service claims for each accepted input.
    pub guarantee: Claims,
    /// The delay from starting the hosts to the first input.
    #[default(Span::ms(500))]
    pub warm_up: Span,
    /// The request timeout: how long to wait for the response to an input. Under a workload it is
    /// the timeout of an operation, with a default of 1 s.
    #[default(Positive::ms(10_000))]
    pub patience: Positive,
    /// Whether the service drops some inputs on purpose. If false, each accepted input must have an
    /// output in the reference run.
    pub filters: bool,
    /// Whether the service combines several inputs into one output, which carries the id of one of
    /// them.
    pub aggregates: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Engine {
    /// The name of the engine, see `aftermath list engines`.
    #[schemars(required, example = &"embedded")]
    pub name: Option<String>,
    /// Options of the engine, see `aftermath list engines`.
    pub options: EngineOptions,
    /// The delivery guarantees to test, which take the place of strategies: the consumer runs once
    /// for each. Default: all three.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub guarantee: Option<Vec<Claims>>,
    /// Your consumer: its program and arguments, started in the scenario's directory.
    #[schemars(length(min = 1))]
    pub consumer: Option<Vec<String>>,
    /// Whether the consumer drops some inputs on purpose. If false, each accepted input must have
    /// an output in the reference run.
    pub filters: bool,
    /// Whether the consumer combines several inputs into one output, which carries the id of one of
    /// them.
    pub aggregates: bool,
    /// The value of the top-level key, which is no key of this table.
    #[serde(skip)]
    pub pass_through: Vec<String>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Instances(#[schemars(range(min = 1, max = 16))] pub u16);

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct StateBytes(
    #[schemars(range(min = 0, max = 10_000_000_000_000_u64), extend("x-unit" = "Bytes"))] pub u64,
);

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Capacity(#[schemars(range(min = 1, max = 1_000_000_000))] pub u64);

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Input {
    /// The input rate in tuples per second. `every` and `speed` are alternatives.
    #[schemars(required, range(min = 1, max = 1_000_000_000), example = 2500)]
    #[schemars(extend("x-instead" = ["every", "speed"]))]
    pub rate_per_s: Option<u64>,
    /// The time between two tuples, for rates below one per second.
    pub every: Option<Positive>,
    /// Replays your events at the timestamps of the `time` column, sped up by this factor. Bursts
    /// and gaps are preserved.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub speed: Option<u64>,
    /// Random key-value pairs generated from the seed. Most pipelines accept them.
    pub generated: Option<Generated>,
    /// Simulates a sample of the generated keys. With `scale = 1000`, one key in every 1,000 is
    /// simulated and the counts are multiplied by 1,000. Write all other settings at full size
    /// (docs/large-jobs.md). Default: 1.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub scale: Option<u64>,
    /// An input file, relative to the scenario. `flights` needs a CSV file with its columns.
    /// Pipelines that accept generated tuples read your events from CSV or JSON Lines; `key`,
    /// `value` and `time` select the columns (docs/data.md).
    pub recorded: Option<String>,
    /// The key column, by which events are grouped.
    pub key: Option<String>,
    /// The numeric value column, counted in units of its last decimal place. Default: every value
    /// is 1.
    pub value: Option<String>,
    /// The timestamp column: dates, seconds, or milli-, micro- or nanoseconds since 1970. Events
    /// are sorted by it. Default: file order.
    pub time: Option<String>,
    /// The names of all columns, for a file without a header.
    #[schemars(length(min = 1))]
    pub columns: Option<Vec<String>>,
    /// How to handle malformed rows: reject the scenario, or skip and count them.
    pub malformed: Malformed,
    /// NEXMark persons, auctions and bids in the ratio 1 : 3 : 46, generated from the seed, for the
    /// NEXMark query pipelines.
    pub nexmark: Option<Nexmark>,
    /// Reads only this many rows from the start of a recorded stream.
    #[schemars(range(min = 1, max = 5_000_000))]
    pub take: Option<u64>,
    /// The tuples to keep, counted from 0, in ascending order. Their times, keys and values and the
    /// end of the stream do not change. Formulas still refer to the whole stream.
    #[schemars(length(min = 1))]
    pub only: Option<Vec<TupleRange>>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Generated {
    /// The number of tuples in the stream. More than 5 million need `input.scale`.
    #[schemars(required, range(min = 1, max = 5_000_000_000_000_u64), example = 20000)]
    pub tuples: Option<u64>,
    /// The number of distinct keys, drawn uniformly.
    #[schemars(required, range(min = 1, max = 1_000_000_000), example = 1000)]
    pub keys: Option<u32>,
    /// Key skew: the share of tuples that have the first key. The others are spread uniformly over
    /// the remaining keys. Default: no skew.
    #[serde(skip_serializing_if = "is_zero")]
    pub hot: Share,
}

fn is_zero(share: &Share) -> bool {
    share.0 == 0
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Nexmark {
    /// The number of events in the stream.
    #[schemars(required, range(min = 1, max = 5_000_000), example = 20000)]
    pub events: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Protection {
    /// Additional replicas of protected operators.
    #[default = 1]
    #[schemars(range(min = 0, max = 1))]
    pub spares: u16,
    /// Where duplicates between operators are dropped: at the receiver, at a new primary that asks
    /// where to resume before it sends, or nowhere.
    #[default(Dedup::Receiver)]
    #[schemars(with = "String", extend("enum" = ["receiver", "handshake", "off"]))]
    pub dedup: Dedup,
    /// Whether receivers reject messages from a replaced leader. Without fencing, they accept
    /// messages from both leaders of a split brain.
    #[default = true]
    pub fencing: bool,
    /// The cost of dropping a duplicate: nothing, or the CPU time of a tuple.
    pub duplicate_cost: DuplicateCost,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Source {
    /// Whether the source is a log that can be replayed, even after its machine has failed. If
    /// false, it sends each tuple once, and tuples that are due while it is down are lost.
    #[default = true]
    pub replayable: bool,
    /// The time between two watermarks of each partition that has input. Joins, unions and windows
    /// then do not wait for the next tuple of every channel. With 0, only tuples advance event time, except
    /// that a job in which such an operator reads the results of a window gets 200 ms.
    pub watermark_every: Span,
    /// A partition that delivers nothing for this long no longer holds watermarks back, even if it
    /// is only down. 0 disables the timeout.
    pub idle_timeout: Span,
    /// The bound on disorder: a partition's watermark trails its newest event by this much. Windows
    /// close so much later, and an event that misses its window is dropped (docs/disorder.md).
    pub max_disorder: Span,
    /// Whether a rollback restores the watermarks of windows. Flink's does not, so until the next
    /// watermark a late event opens its window again, which then has a second result.
    #[default = true]
    pub restore_watermarks: bool,
    /// How a source recognises the inputs that its broker redelivers: by the highest position so
    /// far, by the ids that it has seen, or not at all. Default: "position", or "off" if
    /// `protection.dedup` is.
    pub dedup: Option<SourceDedup>,
    /// For how long `dedup = "id"` remembers an id after its first delivery. The ids of that time are
    /// part of the state of the operator that reads the source. Default: for ever.
    pub dedup_retention: Option<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SourceDedup {
    Position,
    Id,
    Off,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Sink {
    /// Whether each output is written immediately, or in a transaction that commits when the
    /// checkpoint that covers it is complete.
    pub kind: SinkKind,
    /// Whether a checkpoint of `checkpoint-rollback` waits until an appending sink has written the
    /// outputs before it. If false, a failure loses the writes that are under way, as with Flink's
    /// `DeliveryGuarantee.NONE`.
    #[default = true]
    pub flush: bool,
    /// A transaction is aborted if it has not committed this long after its first output, even
    /// while the sink is down. 0 disables the timeout.
    pub transaction_timeout: Span,
    /// The CPU time that a transactional sink needs for each commit.
    pub commit_time: Span,
    /// What a reader of the outputs sees: every write; the first write of each output (idempotent);
    /// the latest write of each key (upsert); or uncommitted writes too.
    pub reads: Reads,
    /// Whether the sink rejects writes from a replaced leader. Files and most queues do not; a
    /// transactional sink always does. Default: `protection.fencing`.
    pub fencing: Option<bool>,
    /// The CPU time to look up and store the id of one output, if `reads` is "idempotent" or
    /// "upsert".
    pub lookup_time: Span,
    /// For how long an idempotent sink keeps an id, which gives the size of its store. It must
    /// cover the whole input. Default: the size is not reported.
    pub retention: Option<Span>,
}

impl Sink {
    /// The CPU time that deduplication adds to each write, ns.
    pub fn lookup_ns(&self) -> u64 {
        match self.reads {
            Reads::Idempotent | Reads::Upsert => self.lookup_time.ns(),
            Reads::EveryWrite | Reads::Uncommitted => 0,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SinkKind {
    #[default]
    Append,
    Transactional,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    EveryWrite,
    #[default]
    Idempotent,
    Upsert,
    Uncommitted,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DuplicateCost {
    #[default]
    Free,
    Service,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Network {
    /// The time resolution of the network, and the minimum delay between nodes.
    #[default(Milliseconds::ms(1))]
    pub tick: Milliseconds,
    /// The one-way latency of every link.
    #[default(Ticks::ms(1))]
    pub latency: Ticks,
    /// The maximum extra delay of each frame, drawn from the seed.
    pub jitter: Span,
    /// The bandwidth of each link. 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64), extend("x-unit" = "Bytes"))]
    pub bandwidth_bytes_per_s: u64,
    /// How long an operator may buffer an output for batching. Checkpoints and control messages
    /// flush the buffer.
    pub buffer: Span,
    /// Credit-based flow control: the number of tuples that a sender may have in flight or queued
    /// on one channel. 0 is unbounded.
    #[schemars(range(min = 0, max = 1_000_000))]
    pub credits: u64,
    /// The retransmission timeout: how long a session waits before it resends a lost frame.
    #[default(Ticks::ms(20))]
    pub retransmit: Ticks,
    /// Overrides for the links of one edge, "source -> count", or for the links to one replica of
    /// its receiver, "source -> count/0/1": a latency, or a table of latency, jitter and buffer.
    pub edges: BTreeMap<String, Edge>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum Edge {
    Latency(Ticks),
    Delays {
        /// The one-way latency of these links. Default: `network.latency`.
        latency: Option<Ticks>,
        /// The maximum extra delay of each frame on these links. Default: `network.jitter`.
        jitter: Option<Span>,
        /// How long the sender may buffer an output. Default: `network.buffer`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        buffer: Option<Span>,
    },
}

impl Network {
    /// The latencies of edges that have one of their own, by sender and receiver.
    pub fn latencies(&self) -> BTreeMap<(String, String), Nanos> {
        self.of_edges(|edge| match edge {
            Edge::Latency(latency) => Some(latency.ns()),
            Edge::Delays { latency, .. } => latency.map(Ticks::ns),
        })
    }

    /// The jitters of edges that have one of their own.
    pub fn jitters(&self) -> BTreeMap<(String, String), Nanos> {
        self.of_edges(|edge| match edge {
            Edge::Latency(_) => None,
            Edge::Delays { jitter, .. } => jitter.map(Span::ns),
        })
    }

    /// The buffering times of edges that have one of their own.
    pub fn buffers(&self) -> BTreeMap<(String, String), Nanos> {
        self.of_edges(|edge| match edge {
            Edge::Latency(_) => None,
            Edge::Delays { buffer, .. } => buffer.map(Span::ns),
        })
    }

    /// The same with all edges in one spelling.
    #[must_use]
    pub fn spelt_out(&self) -> Network {
        let latencies = self.latencies();
        let jitters = self.jitters();
        let buffers = self.buffers();
        let edge = |ends: &(String, String)| {
            let latency = latencies.get(ends).copied().map(Time);
            let jitter = jitters.get(ends).copied().map(Time);
            let buffer = buffers.get(ends).copied().map(Time);
            (format!("{} -> {}", ends.0, ends.1), Edge::Delays { latency, jitter, buffer })
        };
        let edges = latencies.keys().chain(jitters.keys()).chain(buffers.keys());
        let edges = edges.map(edge).collect();
        Network { edges, ..self.clone() }
    }

    fn of_edges(&self, of: impl Fn(&Edge) -> Option<Nanos>) -> BTreeMap<(String, String), Nanos> {
        let ends =
            |name: &str| name.split_once("->").map(|(a, b)| (a.trim().into(), b.trim().into()));
        self.edges.iter().filter_map(|(name, edge)| ends(name).zip(of(edge))).collect()
    }
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Timing {
    /// The heartbeat period, H.
    #[default(Ticks::ms(100))]
    pub heartbeat: Ticks,
    /// The number of missed heartbeats, K, after which their sender is suspected. The failure
    /// detection timeout is K times H.
    #[default = 3]
    #[schemars(range(min = 1, max = 1000))]
    pub misses: u64,
    /// The time to redirect the streams in a failover, R.
    #[default(Span::ms(50))]
    pub redirect: Span,
    /// The interval of checkpoints, acknowledgements and trims, M.
    #[default(Ticks::ms(1_000))]
    pub interval: Ticks,
    /// The offset of each periodic timer, less than its period. Default: drawn from the seed.
    pub phases: Phases,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Phases {
    /// The offset of heartbeats, less than `timing.heartbeat`.
    pub heartbeat: Option<Span>,
    /// The offset of acknowledgements, less than `timing.interval`.
    pub ack: Option<Span>,
    /// The offset of checkpoints, less than `timing.interval`.
    pub checkpoint: Option<Span>,
    /// The offset of the first tuple, less than the time between tuples.
    pub tuple: Option<Span>,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Storage {
    /// The latency of one durable write.
    #[default(Span::ms(100))]
    pub latency: Span,
    /// The write bandwidth. 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64), extend("x-unit" = "Bytes"))]
    pub bandwidth_bytes_per_s: u64,
    /// The read bandwidth when state is restored at a restart. 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64), extend("x-unit" = "Bytes"))]
    pub restore_bytes_per_s: u64,
    /// The CPU cost of checkpoints: how many bytes of state a machine can save or send to another
    /// per second. It processes no tuples meanwhile. 0 is free.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64), extend("x-unit" = "Bytes"))]
    pub serialize_bytes_per_s: u64,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Sizes {
    /// Bytes of a tuple, on every edge.
    #[default = 100]
    #[schemars(range(min = 1, max = 1_000_000_000), extend("x-unit" = "Bytes"))]
    pub tuple: u64,
    /// Bytes of an acknowledgement, trim or confirmation.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000), extend("x-unit" = "Bytes"))]
    pub ack: u64,
    /// Bytes of a heartbeat.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000), extend("x-unit" = "Bytes"))]
    pub heartbeat: u64,
    /// Bytes of other control messages and of markers.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000), extend("x-unit" = "Bytes"))]
    pub control: u64,
    /// Bytes of a keyed entry of operator state.
    #[default = 64]
    #[schemars(range(min = 0, max = 1_000_000_000), extend("x-unit" = "Bytes"))]
    pub entry: u64,
}
