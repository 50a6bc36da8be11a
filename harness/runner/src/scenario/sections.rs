//! The tables of a scenario. A struct is all there is to a table: serde reads and writes it, and
//! the [schema](mod@super::schema) is made from it, by which mistakes are found, editors complete
//! and `aftermath list keys` describes its keys. An option that is `required` must be there.
//!

use super::claims::Claims;
use super::expect::Expect;
use super::fault_table::FaultConfig;
use super::swarm::Drawn;
use super::values::{
    BugName, Milliseconds, PipelineName, Positive, SeedRange, ShownName, Span, StrategyName, Ticks,
    Time, TupleRange,
};
use super::version::FORMAT_VERSION;
use super::worlds::Worlds;
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::Nanos;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use smart_default::SmartDefault;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Most tuples of a run.
pub const TUPLES_MAX: u64 = 5_000_000;

/// The keys at the top that are about the file as a whole.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Header {
    /// The name of the scenario in tables and records; if left out, the name of the file.
    pub name: Option<ShownName>,
    /// What it shows.
    pub about: String,
    /// Each strategy runs with each of these seeds; if left out, with seed 0.
    pub seeds: Option<SeedRange>,
    /// The strategies that run; all, if left out.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub strategies: Option<Vec<StrategyName>>,
    /// The simulated world that runs it; both are run and must agree.
    pub world: Worlds,
    /// The version of the scenario format that the file is written for; 1, if left out.
    #[schemars(range(min = 1, max = FORMAT_VERSION))]
    pub format_version: Option<u64>,
    /// What the runs of cases without an `expect` of their own must show.
    pub expect: Expect,
    /// Settings with a list of values each: every seed draws one of them.
    pub draw: Draw,
    /// Cases: each sets something else over the file.
    pub case: Vec<Case>,
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Case {
    /// The name of the case; of several cases, each needs one of its own.
    pub name: Option<ShownName>,
    /// The strategies that run in this case; those of the file, if left out.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub strategies: Option<Vec<StrategyName>>,
    /// Values that replace those of the file, a table as a whole: "timing.interval" = "250ms",
    /// "fault.0.at" = "3s".
    pub set: Set,
    /// The same with a list of values each: the case is run once for each combination.
    pub matrix: Matrix,
    /// The same with a list of values each: every seed draws one of them.
    pub draw: Draw,
    /// A deliberately wrong variant in this case.
    pub plant: Option<BugName>,
    /// Replaces all faults of the file.
    pub fault: Vec<FaultConfig>,
    /// Draws schedules in this case.
    pub faults: Option<Drawn>,
    /// What the runs of this case must show.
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
open_tables! { Set Matrix Draw StrategyOptions PipelineOptions EngineOptions }

/// Everything that determines a run: the part of the file that cases can set.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Run {
    /// A run is stuck when nothing has moved for so long after everything healed; if left out, 10 s
    /// and ten times what it takes to suspect, to ask around and to trim. A run of a service or an
    /// engine ends when no output has come for so long: see SERVICES.md and REAL.md for defaults.
    pub drain_within: Option<Positive>,
    /// A deliberately wrong variant of the honest code, which must be found.
    pub plant: Option<BugName>,
    /// The dataflow.
    #[schemars(required, extend("x-instead" = ["service", "engine"]))]
    pub pipeline: Option<Pipeline>,
    /// A service of your own, in the place of a dataflow and its strategies.
    pub service: Option<Service>,
    /// A message queue with its consumer, in the place of a dataflow: real processes on this
    /// computer, or simulated.
    pub engine: Option<Engine>,
    /// What the source emits.
    #[schemars(required)]
    pub input: Option<Input>,
    #[serde(flatten)]
    pub cluster: Cluster,
    /// Options for every strategy that knows them; a table called like a strategy is for that one.
    pub strategy: StrategyOptions,
    /// Protected operators that have a strategy of their own.
    pub mixture: BTreeMap<String, StrategyName>,
    /// Faults: which, where and when.
    #[schemars(length(max = 1000))]
    pub fault: Vec<FaultConfig>,
    /// How each seed draws a schedule of its own instead of the faults of the file.
    #[schemars(example = one_swarm())]
    pub faults: Option<Drawn>,
}

fn one_swarm() -> Value {
    serde_json::json!({ "swarm": { "most": 4 } })
}

/// The machines and what connects them. A section is a struct and its line here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Cluster {
    /// The beginning of the dataflow, which emits the input.
    pub source: Source,
    /// Spares, and what becomes of duplicates.
    pub protection: Protection,
    /// The end of the dataflow, where outputs are counted.
    pub sink: Sink,
    /// The links between machines.
    pub network: Network,
    /// How failures are noticed, and how often state is saved.
    pub timing: Timing,
    /// The storage device of each machine.
    pub storage: Storage,
    /// Modelled bytes of what crosses links and is saved.
    pub sizes: Sizes,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Pipeline {
    /// The name of the dataflow.
    #[schemars(required, example = &"keyed-count")]
    pub name: Option<PipelineName>,
    /// The operators that the strategy protects; all, if left out. The others have no spare.
    #[schemars(extend("uniqueItems" = true))]
    pub protect: Option<Vec<String>>,
    /// Options of the pipeline, see `aftermath list pipelines`.
    pub options: PipelineOptions,
    /// How many instances an operator has: behind a keyed or broadcasting edge, or one for each
    /// instance before it.
    pub parallelism: BTreeMap<String, Instances>,
    /// CPU time of a tuple in an operator.
    pub service: BTreeMap<String, Span>,
    /// How many tuples an operator serves in a second: another way to say its `service`.
    pub capacity_per_s: BTreeMap<String, Capacity>,
    /// An operator stops with a savepoint, and continues with more or fewer instances.
    pub rescale: Option<Rescale>,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Rescale {
    /// The operator. `pipeline.parallelism` has its instances at the start.
    #[schemars(required, example = &"count")]
    pub operator: Option<String>,
    /// How many instances it has afterwards.
    #[schemars(required, range(min = 1, max = 16), example = 4)]
    pub to: Option<u16>,
    /// The first checkpoint after this instant is the savepoint.
    #[schemars(required, example = &"2s")]
    pub at: Option<Ticks>,
    /// Keys are kept in so many groups, of which each instance has a range.
    #[default = 128]
    #[schemars(range(min = 1, max = 32_768))]
    pub groups: u16,
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Service {
    /// Its name in the program that runs it, see `aftermath list services`.
    #[schemars(required, example = &"queue")]
    pub name: Option<String>,
    /// The variants that run, in the place of strategies; all, if left out.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub variants: Option<Vec<String>>,
    /// What it promises about each input that it has accepted.
    pub claims: Claims,
    /// The first input is due so long after the hosts have been started.
    #[default(Span::ms(500))]
    pub warm_up: Span,
    /// An input without an answer is given up after so long.
    #[default(Positive::ms(10_000))]
    pub patience: Positive,
    /// Whether the service drops some inputs on purpose. If not, each accepted input must have an
    /// output in the reference run.
    pub filters: bool,
    /// Whether it combines several inputs into one output, which carries the id of one of them.
    pub aggregates: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Engine {
    /// Its name, see `aftermath list engines`.
    #[schemars(required, example = &"embedded")]
    pub name: Option<String>,
    /// Options of the engine, see `aftermath list engines`.
    pub options: EngineOptions,
    /// The promises of the consumer, in the place of strategies: it runs once for each; all three,
    /// if left out.
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    pub promises: Option<Vec<Claims>>,
    /// A consumer of your own: its program and arguments, started in the folder of the scenario.
    #[schemars(length(min = 1))]
    pub consumer: Option<Vec<String>>,
    /// Whether the consumer drops some inputs on purpose. If not, each accepted input must have an
    /// output in the reference run.
    pub filters: bool,
    /// Whether it combines several inputs into one output, which carries the id of one of them.
    pub aggregates: bool,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Instances(#[schemars(range(min = 1, max = 16))] pub u16);

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Capacity(#[schemars(range(min = 1, max = 1_000_000_000))] pub u64);

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Input {
    /// How many tuples the source emits in a second; or else `every` or `speed` says it.
    #[schemars(required, range(min = 1, max = 1_000_000), example = 2500)]
    #[schemars(extend("x-instead" = ["every", "speed"]))]
    pub rate_per_s: Option<u64>,
    /// The time between two tuples, for less than one a second.
    pub every: Option<Positive>,
    /// Events of your own come at the times of the column `time`, so many times faster, with all
    /// bursts and pauses.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub speed: Option<u64>,
    /// Pairs of a key and a number drawn from the seed: for most pipelines.
    pub generated: Option<Generated>,
    /// A file, relative to the scenario. For `flights` a CSV file with its columns; for pipelines
    /// that take generated tuples CSV or JSON lines with events of your own, whose columns `key`,
    /// `value` and `time` name.
    pub recorded: Option<String>,
    /// The column by which events belong together.
    pub key: Option<String>,
    /// The column of the numbers, counted in units of its last decimal; if left out, each is 1.
    pub value: Option<String>,
    /// The column of the times: dates, or seconds, or the milli-, micro- or nanoseconds since 1970.
    /// Events come in their order; if left out, in that of the file.
    pub time: Option<String>,
    /// What becomes of rows that cannot be read: the scenario is refused, or they are left out and
    /// counted.
    pub malformed: Malformed,
    /// People, auctions and bids of NEXMark, 1 : 3 : 46, which the seed chooses: for the pipelines
    /// of its queries.
    pub nexmark: Option<Nexmark>,
    /// Only so many rows of a recorded stream, from its beginning.
    #[schemars(range(min = 1, max = 5_000_000))]
    pub take: Option<u64>,
    /// The tuples that are kept, counted from 0, in ascending order. They keep their instants, keys
    /// and values, and the stream its end; formulas speak of the whole stream.
    #[schemars(length(min = 1))]
    pub only: Option<Vec<TupleRange>>,
}

#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Malformed {
    #[default]
    Refuse,
    Skip,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Generated {
    /// How long the stream is.
    #[schemars(required, range(min = 1, max = 5_000_000), example = 20000)]
    pub tuples: Option<u64>,
    /// How many different keys there are, drawn alike.
    #[schemars(required, range(min = 1, max = 1_000_000_000), example = 1000)]
    pub keys: Option<u32>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Nexmark {
    /// How long the stream is.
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
    /// Who drops duplicates between operators: the receiver, a new primary that asks what is wanted
    /// before it sends, or nobody.
    #[default(Dedup::Receiver)]
    #[schemars(with = "String", extend("enum" = ["receiver", "handshake", "off"]))]
    pub dedup: Dedup,
    /// Whether receivers refuse what a replaced leader still sends. If not, both leaders of a split
    /// brain are heard.
    #[default = true]
    pub fencing: bool,
    /// Whether dropping a duplicate costs nothing, or the CPU time of a tuple.
    pub duplicate_cost: DuplicateCost,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Source {
    /// Whether it is a log, which can be read again, also after its machine has failed. If not, it
    /// sends each tuple once, and those that are due while it is down are lost.
    #[default = true]
    pub replayable: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Sink {
    /// Whether each output is written as it comes, or in a transaction that is committed when the
    /// checkpoint that covers it is complete.
    pub kind: SinkKind,
    /// A transaction that is not committed so long after its first output is given up; 0 is never.
    pub transaction_timeout: Span,
    /// What a reader of the outputs sees: every write; the first write of each output; the newest
    /// write of each key, as in a table; or also what is not committed.
    pub reads: Reads,
    /// Whether it refuses what a replaced leader still sends: files and most queues do not, a sink
    /// that commits always does. If left out, as `protection.fencing`.
    pub fencing: Option<bool>,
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
    /// Nothing between nodes is faster, and nothing happens in between.
    #[default(Milliseconds::ms(1))]
    pub tick: Milliseconds,
    /// One way, of every link.
    #[default(Ticks::ms(1))]
    pub latency: Ticks,
    /// Each frame takes up to so much longer, drawn from the seed.
    pub jitter: Span,
    /// Of each link; 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64))]
    pub bandwidth_bytes_per_s: u64,
    /// An operator keeps an output for up to so long, to send it together with others; checkpoints
    /// and control messages send all of them.
    pub buffer: Span,
    /// After how long a session sends again what a fault took.
    #[default(Ticks::ms(20))]
    pub retransmit: Ticks,
    /// Latency of the links of one edge, "source -> count", or of those to one replica of its
    /// receiver, "source -> count/0/1"; or else latency, jitter and buffer.
    pub edges: BTreeMap<String, Edge>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum Edge {
    Latency(Ticks),
    Delays {
        /// One way, of these links; if left out, `network.latency`.
        latency: Option<Ticks>,
        /// Each frame on these links takes up to so much longer; if left out, `network.jitter`.
        jitter: Option<Span>,
        /// The sender keeps an output for up to so long; if left out, `network.buffer`.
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
        let (latencies, jitters, buffers) = (self.latencies(), self.jitters(), self.buffers());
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
    /// H, between heartbeats.
    #[default(Ticks::ms(100))]
    pub heartbeat: Ticks,
    /// K, how many heartbeats must be missing before their sender is suspected. The timeout is K
    /// times H.
    #[default = 3]
    #[schemars(range(min = 1, max = 1000))]
    pub misses: u64,
    /// R, what it takes to redirect the streams.
    #[default(Span::ms(50))]
    pub redirect: Span,
    /// M, between checkpoints, acknowledgements and trims.
    #[default(Ticks::ms(1_000))]
    pub interval: Ticks,
    /// When each of these grids begins, less than its period; if left out, the seed draws it.
    pub phases: Phases,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Phases {
    /// Of heartbeats, less than `timing.heartbeat`.
    pub heartbeat: Option<Span>,
    /// Of acknowledgements, less than `timing.interval`.
    pub ack: Option<Span>,
    /// Of checkpoints, less than `timing.interval`.
    pub checkpoint: Option<Span>,
    /// Of the first tuple, less than the time between tuples.
    pub tuple: Option<Span>,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Storage {
    /// Of a save.
    #[default(Span::ms(100))]
    pub latency: Span,
    /// Of writing; 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64))]
    pub bandwidth_bytes_per_s: u64,
    /// Of loading at a restart; 0 is unlimited.
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64))]
    pub restore_bytes_per_s: u64,
}

#[derive(Clone, Debug, PartialEq, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Sizes {
    /// Bytes of a tuple, on every edge.
    #[default = 100]
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub tuple: u64,
    /// Bytes of an acknowledgement, trim or confirmation.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub ack: u64,
    /// Bytes of a heartbeat.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub heartbeat: u64,
    /// Bytes of other control messages and of markers.
    #[default = 32]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub control: u64,
    /// Bytes of a keyed entry of operator state.
    #[default = 64]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub entry: u64,
}
