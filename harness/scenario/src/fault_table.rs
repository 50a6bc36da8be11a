//! The table `[[fault]]`.

use crate::values::{Machine, OneOrMore, PointName, Positive, Span, Ticks, Time};
use aftermath_core::faults::{self, FaultSettings, Place};
use aftermath_core::hosts::Feature;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::borrow::Cow;
use std::fmt;

// The attribute takes no list.
const ENDS: [&str; 2] = ["source", "count"];
const INSTANTS: [&str; 2] = ["1.5s", "3.5s"];

/// One fault: `slow-link = { between = ["source", "count"], by = "20ms" }`, `at = "2s"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "FaultKeys", into = "FaultKeys")]
pub struct FaultConfig {
    pub settings: FaultSettings,
    pub place: FaultPlace,
    pub at: FaultAt,
    /// The duration. By default, a machine fault lasts until all faults heal, and a link fault
    /// until the last tuple is due at the source.
    pub for_ns: Option<Nanos>,
    /// The number of the fault's random stream. Default: its position in the schedule, counted by
    /// machine and start time. Further machines of the fault use the next numbers.
    pub draws: Option<u64>,
    /// Whether a cluster leaves the fault out if it cannot start, and the run can hold without it.
    pub is_optional: bool,
    /// How often the fault happens to each of its machines.
    pub per_month: Option<MonthlyRate>,
}

/// A fault as it is written in a scenario file.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
struct FaultKeys {
    /// The name of the fault, with its target and settings.
    #[serde(flatten)]
    what: Map<String, Value>,
    /// When the fault is injected: at a virtual time, at a random time, or on a trigger.
    /// Only `clock-offset` and `late-start` have no `at`: they start with the run.
    #[schemars(required, example = &"2s")]
    at: Option<FaultAt>,
    /// How long the fault lasts. Default: until all faults heal; for a link fault, until the last
    /// tuple is due at the source.
    #[serde(rename = "for")]
    lasts: Option<Positive>,
    /// The number of the random stream that decides what the fault drops, how long it delays, and
    /// the time of `between`. Default: the fault's position in the schedule.
    #[schemars(range(min = 0, max = 1_000_000_000))]
    draws: Option<u64>,
    /// Whether the fault is skipped if its step is never reached, if it finds no target or if its
    /// target is already down. The run can then still hold, unless no fault at all has started.
    /// Clusters only. Default: false.
    optional: Option<bool>,
    /// How often this failure happens in 30 days, to each machine if its node is "any". The result
    /// then has the `monthly.*` quantities. Each fault with a rate is tried in runs of its own.
    /// Dataflows only.
    #[schemars(with = "Option<f64>", range(min = 0, max = 1_000_000), example = 2)]
    per_month: Option<MonthlyRate>,
}

/// A number of failures in a month, in millionths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "f64", into = "f64")]
pub struct MonthlyRate(u64);

impl From<f64> for MonthlyRate {
    fn from(rate: f64) -> MonthlyRate {
        MonthlyRate((rate * 1e6).round() as u64)
    }
}

impl From<MonthlyRate> for f64 {
    fn from(rate: MonthlyRate) -> f64 {
        rate.0 as f64 / 1e6
    }
}

/// The target of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum FaultPlace {
    Nodes {
        /// The target machine: replica 1 of instance 0 ("count/0/1"), the leader of instance 1
        /// ("count/1") or of instance 0 ("count"), or a "coordinator". A list targets several at
        /// once. In a dataflow, "any" tries the fault at each machine, in runs of its own.
        #[schemars(example = &"count/0/1")]
        node: OneOrMore<Target>,
    },
    BothWays {
        /// The two ends of the target links, in both directions. An end is all machines of an
        /// operator, source or sink ("count"), all of an instance ("count/0"), or one machine. For
        /// services and clusters it is a name or a list of names.
        #[schemars(with = "[OneOrMore<LinkEnd>; 2]", example = ENDS)]
        between: [LinkEnd; 2],
    },
    OneWay {
        /// The senders, for a one-way fault.
        #[schemars(with = "OneOrMore<LinkEnd>", example = &"source")]
        from: LinkEnd,
        /// The receivers, for a one-way fault.
        #[schemars(with = "OneOrMore<LinkEnd>", example = &"count")]
        to: LinkEnd,
    },
    /// As `BothWays`, with a list at one end or both.
    #[schemars(skip)]
    GroupsBothWays { between: [OneOrMore<LinkEnd>; 2] },
    /// As `OneWay`, with a list at one end or both.
    #[schemars(skip)]
    GroupsOneWay { from: OneOrMore<LinkEnd>, to: OneOrMore<LinkEnd> },
}

impl FaultPlace {
    /// One machine or several.
    pub fn nodes(mut targets: Vec<Target>) -> FaultPlace {
        let node = match targets.len() {
            1 => OneOrMore::One(targets.remove(0)),
            _ => OneOrMore::More(targets),
        };
        FaultPlace::Nodes { node }
    }

    /// The machines that it befalls; none if it befalls links.
    pub fn targets(&self) -> &[Target] {
        match self {
            FaultPlace::Nodes { node } => node.as_slice(),
            _ => &[],
        }
    }

    /// The senders and the receivers of a link fault; both are empty for a fault of machines.
    pub fn ends(&self) -> [&[LinkEnd]; 2] {
        match self {
            FaultPlace::Nodes { .. } => [&[], &[]],
            FaultPlace::BothWays { between: [from, to] } | FaultPlace::OneWay { from, to } => {
                [from, to].map(std::slice::from_ref)
            }
            FaultPlace::GroupsBothWays { between: [from, to] }
            | FaultPlace::GroupsOneWay { from, to } => [from, to].map(OneOrMore::as_slice),
        }
    }

    /// The names of its targets, or of both ends of its links.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        let ends = self.ends().into_iter().flatten().map(|end| end.operator.as_str());
        self.targets().iter().map(|target| target.operator.as_str()).chain(ends)
    }

    /// Whether it is a link fault in both directions.
    pub fn is_both_ways(&self) -> bool {
        matches!(self, FaultPlace::BothWays { .. } | FaultPlace::GroupsBothWays { .. })
    }
}

/// Machines: all of an operator, of an instance, or one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(from = "Machine", into = "Machine")]
pub struct LinkEnd {
    pub operator: String,
    /// The instance; all of them where `None`.
    pub instance: Option<u16>,
    /// The replica; all of them where `None`.
    pub replica: Option<u16>,
}

impl From<Machine> for LinkEnd {
    /// The reader refuses a text whose numbers are wrong; see `scenario/faults`.
    fn from(machine: Machine) -> LinkEnd {
        let mut parts = machine.0.split('/');
        let operator = parts.next().unwrap_or_default().to_string();
        let mut number = || parts.next().and_then(|part| part.parse().ok());
        LinkEnd { operator, instance: number(), replica: number() }
    }
}

impl From<LinkEnd> for Machine {
    fn from(end: LinkEnd) -> Machine {
        Machine(end.to_string())
    }
}

impl fmt::Display for LinkEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.operator)?;
        match (self.instance, self.replica) {
            (None, _) => Ok(()),
            (Some(instance), None) => write!(f, "/{instance}"),
            (Some(instance), Some(replica)) => write!(f, "/{instance}/{replica}"),
        }
    }
}

/// One machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(from = "Machine", into = "Machine")]
pub struct Target {
    pub operator: String,
    pub instance: u16,
    /// The replica; the current leader where `None`.
    pub replica: Option<u16>,
}

impl From<Machine> for Target {
    fn from(machine: Machine) -> Target {
        let LinkEnd { operator, instance, replica } = machine.into();
        Target { operator, instance: instance.unwrap_or(0), replica }
    }
}

impl From<Target> for Machine {
    fn from(target: Target) -> Machine {
        Machine(target.to_string())
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.replica {
            Some(replica) => write!(f, "{}/{}/{replica}", self.operator, self.instance),
            None if self.instance > 0 => write!(f, "{}/{}", self.operator, self.instance),
            None => f.write_str(&self.operator),
        }
    }
}

/// When a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "At")]
pub enum FaultAt {
    Instant(Ticks),
    Between {
        /// A random time between the two values, drawn from the seed.
        #[schemars(example = INSTANTS)]
        between: [Ticks; 2],
    },
    After {
        /// The delay after the start of the previous fault.
        #[schemars(example = &"1s")]
        after: Span,
    },
    Strata {
        /// Splits `span` into this many equal strata, and makes one run with the fault in the
        /// middle of each.
        #[schemars(range(min = 1, max = 100_000), example = 20)]
        strata: u32,
        /// The start of the first stratum.
        #[schemars(example = &"3s")]
        start: Ticks,
        /// The total length of the strata, at least 1ns for each.
        #[schemars(example = &"1s")]
        span: Positive,
    },
    Stepped {
        /// Steps the fault through one cycle of the job, from this time on, to find its best, mean
        /// and worst case. Under a strategy, the phase of heartbeats varies too, and so does the offset
        /// between checkpoints and windows. It is also for applications in virtual time.
        #[schemars(example = &"3s")]
        stepped_from: Ticks,
        /// The time through which the fault is stepped. Default: one cycle, in which checkpoints
        /// and windows repeat; in an application, three quarters of the input that is left.
        #[schemars(example = &"1s")]
        span: Option<Positive>,
        /// The number of runs with which each seed goes through the cycle. Three quarters as many
        /// follow, at the stages of a checkpoint. Default: 24, and up to 128 for a cycle with several
        /// checkpoints or windows, or for several instances that recover on their own. In an
        /// application it is the number of all runs, by default 16.
        #[schemars(range(min = 8, max = 1_000), example = 24)]
        steps: Option<u32>,
        /// Whether the fault also hits the other instances of its operators. Default: true if the
        /// target is one operator without an instance, such as "count", and the case has no other
        /// fault.
        any_instance: Option<bool>,
    },
    Point {
        /// Injects the fault when a machine reaches this protocol point, see `aftermath list
        /// points`.
        #[schemars(example = &"took-over")]
        point: PointName,
        /// The machines that can trigger the fault. Default: those of the operators that it
        /// targets.
        #[serde(default)]
        node: PointNodes,
        /// Triggers when a machine reaches the point for the nth time. Default: 1.
        #[schemars(range(min = 1))]
        nth: Option<u64>,
    },
    Mark {
        /// Injects the fault when a host of a service sets this mark.
        #[schemars(example = &"leads")]
        mark: String,
        /// The host that can trigger the fault. Default: any host.
        #[serde(default)]
        node: PointNodes,
        /// Triggers when the mark is set for the nth time. Default: 1.
        #[schemars(range(min = 1))]
        nth: Option<u64>,
    },
    Step {
        /// Injects the fault right after a node makes the step with this name, as `aftermath sweep`
        /// writes it, or after it logs a line: "log: became leader". Deterministic clusters only.
        #[schemars(example = &"XACK orders to queue1")]
        step: String,
        /// The node or role that can trigger the fault. Default: the nodes that it targets, or any
        /// node if it targets `step-node` or `step-peer`.
        #[serde(default)]
        node: PointNodes,
        /// Triggers when a node makes the step for the nth time, counted over all its restarts.
        /// Default: 1.
        #[schemars(range(min = 1))]
        nth: Option<u64>,
        /// A time window, given as its start and end. Only steps within it count, and the load
        /// lasts at least until its end. Default: the whole load.
        #[schemars(example = INSTANTS)]
        during: Option<[Span; 2]>,
    },
    Send {
        /// Injects the fault right after the nth write to a socket by the host that it targets,
        /// counted over all restarts. Services only.
        #[schemars(range(min = 1), example = 12)]
        send: u64,
    },
    FileOperation {
        /// Injects the fault right after the nth file operation that changes or syncs something on
        /// the host that it targets, counted over all restarts. Services only.
        #[schemars(range(min = 1), example = 7)]
        file_operation: u64,
    },
    Address {
        /// The machine in the address of an effect; `aftermath replay --trace` shows addresses.
        #[schemars(example = &"count/0/0")]
        node: LinkEnd,
        /// The incarnation of the process, counted from 1; `aftermath replay --trace` shows it.
        #[schemars(range(min = 1, max = 4_294_967_295_u64), example = 1)]
        incarnation: u32,
        /// The handler call in that incarnation, counted from 1; `aftermath replay --trace` shows
        /// it.
        #[schemars(range(min = 1), example = 57)]
        handler: u64,
        /// Injects the fault just before this effect of the handler, counted from 0. The number of
        /// effects means after the last one; `aftermath replay --trace` shows it.
        #[schemars(range(min = 0), example = 2)]
        effect: u64,
    },
    Repeated {
        /// Injects the fault several times, the first time at this instant. Services only.
        #[schemars(example = &"1s")]
        first: Ticks,
        /// The time from one start of a repeated fault to the next. It must be longer than `for`.
        #[schemars(example = &"100ms")]
        every: Positive,
        /// The number of times that a repeated fault is injected.
        #[schemars(range(min = 1, max = 1_000), example = 40)]
        times: u32,
    },
}

impl FaultAt {
    /// The time from the first start of the fault to each of its starts, ns.
    pub fn repetitions(&self) -> impl Iterator<Item = Nanos> + use<> {
        let (every_ns, times) = match self {
            FaultAt::Repeated { every, times, .. } => (every.ns(), *times),
            _ => (0, 1),
        };
        (0..u64::from(times)).map(move |nth| nth.saturating_mul(every_ns))
    }

    /// The time from the first start of the fault to its last, ns.
    pub fn repeats_for(&self) -> Nanos {
        self.repetitions().last().unwrap_or(0)
    }

    /// Whether it waits for a machine, and so has no instant before the run.
    pub fn is_awaited(&self) -> bool {
        self.feature().is_some()
    }

    /// The capability that its trigger needs; `None` if it has no trigger.
    pub fn feature(&self) -> Option<Feature> {
        match self {
            FaultAt::Instant(_)
            | FaultAt::Between { .. }
            | FaultAt::After { .. }
            | FaultAt::Strata { .. }
            | FaultAt::Stepped { .. }
            | FaultAt::Repeated { .. } => None,
            FaultAt::Point { .. } => Some(Feature::AtPoint),
            FaultAt::Mark { .. } => Some(Feature::AtMark),
            FaultAt::Step { .. } => Some(Feature::AtStep),
            FaultAt::Send { .. } => Some(Feature::AtSend),
            FaultAt::FileOperation { .. } => Some(Feature::AtFileOperation),
            FaultAt::Address { .. } => Some(Feature::AtAddress),
        }
    }
}

/// The machines that can trigger a fault; each counts separately how often it reaches the point. A
/// file names one machine or none. None means the operators that the fault targets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(from = "Option<LinkEnd>", into = "Option<LinkEnd>")]
#[schemars(inline)]
pub struct PointNodes(pub Vec<LinkEnd>);

impl From<Option<LinkEnd>> for PointNodes {
    fn from(node: Option<LinkEnd>) -> PointNodes {
        PointNodes(node.into_iter().collect())
    }
}

impl From<PointNodes> for Option<LinkEnd> {
    fn from(PointNodes(mut nodes): PointNodes) -> Option<LinkEnd> {
        if nodes.len() == 1 { nodes.pop() } else { None }
    }
}

impl FaultConfig {
    pub fn kind(&self) -> FaultKind {
        self.settings.kind()
    }

    /// Whether each seed makes several runs to try it at different times.
    pub fn is_spread(&self) -> bool {
        matches!(self.at, FaultAt::Strata { .. } | FaultAt::Stepped { .. })
    }

    /// Whether it stops nothing and lasts, as packet loss all day does. A fault with a rate is a
    /// failure instead.
    pub fn is_lasting_nuisance(&self) -> bool {
        let has_own_time = matches!(self.at, FaultAt::Instant(_) | FaultAt::Between { .. });
        has_own_time
            && self.per_month.is_none()
            && self.settings.effect().is_lasting_nuisance(self.for_ns)
    }

    /// Gives each fault of chance without `draws` its number, by its place in `faults`, which are
    /// in the order of their start. From then on no fault's chance depends on the faults before it.
    pub fn number(faults: &mut [FaultConfig]) {
        let mut place = 0;
        for fault in faults {
            if fault.settings.effect().is_of_chance() {
                fault.draws.get_or_insert(place);
            }
            place += fault.place.targets().len().max(1) as u64;
        }
    }

    /// The machine that this fault and another kill in different ways at the same time. Leaders and
    /// drawn instants are known only in the run, so they never clash here, and a fault that does
    /// not kill clashes with none. `replicas`: how many machines an instance of an operator has.
    pub fn clash(&self, other: &FaultConfig, replicas: impl Fn(&str) -> u16) -> Option<Target> {
        let both_kill = self.kind().kills() && other.kind().kills();
        if !both_kill || self.settings == other.settings {
            return None;
        }
        let (FaultAt::Instant(Time(at)), FaultAt::Instant(Time(other_at))) = (&self.at, &other.at)
        else {
            return None;
        };
        let end = |fault: &FaultConfig, at: Nanos| {
            fault.for_ns.map_or(Nanos::MAX, |length| at.saturating_add(length))
        };
        if *at >= end(other, *other_at) || *other_at >= end(self, *at) {
            return None;
        }
        let machine = |target: &Target| {
            let alone = replicas(&target.operator) == 1;
            target.replica.or(alone.then_some(0))
        };
        let same = |a: &Target, b: &Target| {
            a.operator == b.operator
                && a.instance == b.instance
                && machine(a).is_some()
                && machine(a) == machine(b)
        };
        let hit = |theirs: &&Target| self.place.targets().iter().any(|mine| same(mine, theirs));
        other.place.targets().iter().find(hit).cloned()
    }
}

impl TryFrom<FaultKeys> for FaultConfig {
    type Error = serde_json::Error;

    fn try_from(keys: FaultKeys) -> Result<FaultConfig, serde_json::Error> {
        let place = keys.what.values().next().cloned().unwrap_or_default();
        let place = serde_json::from_value(place)?;
        let settings = Value::Object(keys.what);
        let settings: FaultSettings = serde_json::from_value(settings)?;
        let at = settings.effect().starts_with_run().then_some(FaultAt::Instant(Time(0)));
        let at = at.or(keys.at).ok_or_else(|| serde::de::Error::missing_field("at"))?;
        let for_ns = keys.lasts.map(Positive::ns);
        let is_optional = keys.optional.unwrap_or(false);
        Ok(FaultConfig {
            settings,
            place,
            at,
            for_ns,
            draws: keys.draws,
            is_optional,
            per_month: keys.per_month,
        })
    }
}

impl From<FaultConfig> for FaultKeys {
    fn from(fault: FaultConfig) -> FaultKeys {
        let entry = fault.settings.entry();
        let table = |value: Value| match value {
            Value::Object(table) => table,
            _ => Map::new(),
        };
        let place = serde_json::to_value(&fault.place).unwrap_or_default();
        let settings = |settings: &FaultSettings| {
            let all = serde_json::to_value(settings).unwrap_or_default();
            table(all[entry.name].clone())
        };
        let defaults = settings(&(entry.default)());
        let mut own = settings(&fault.settings);
        own.retain(|key, value| defaults.get(key) != Some(value));
        // As people write it.
        own.values_mut().filter(|value| **value == "0ns").for_each(|value| *value = "0ms".into());
        let what: Map<_, _> = table(place).into_iter().chain(own).collect();
        let what = Map::from_iter([(entry.name.to_string(), Value::Object(what))]);
        let at = (!fault.settings.effect().starts_with_run()).then_some(fault.at);
        let optional = fault.is_optional.then_some(true);
        FaultKeys {
            what,
            at,
            lasts: fault.for_ns.map(Time),
            draws: fault.draws,
            optional,
            per_month: fault.per_month,
        }
    }
}

/// One form for each fault, with its own key and those that all have.
impl JsonSchema for FaultConfig {
    fn schema_name() -> Cow<'static, str> {
        "Fault".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let shared = FaultKeys::json_schema(generator).to_value();
        let places = FaultPlace::json_schema(generator).to_value();
        let forms = faults::ALL.iter().map(|fault| {
            let settings = (fault.schema)(generator).to_value();
            let places = places["anyOf"].as_array().into_iter().flatten();
            let is_node = |form: &&Value| form["properties"].get("node").is_some();
            let places = places.filter(|form| is_node(form) == (fault.place == Place::Node));
            let tables = places.map(|form| {
                let mut table = form.clone();
                for (key, schema) in settings["properties"].as_object().into_iter().flatten() {
                    table["properties"][key] = schema.clone();
                }
                if let Some(required) = table["required"].as_array_mut() {
                    required.extend(settings["required"].as_array().into_iter().flatten().cloned());
                }
                table
            });
            let mut properties = Map::new();
            let tables: Vec<Value> = tables.collect();
            let example = match fault.place {
                Place::Node => json!({ "node": "count" }),
                Place::Link => json!({ "between": ["source", "count"] }),
            };
            let doc = &settings["description"];
            let own = json!({ "description": doc, "examples": [example], "anyOf": tables });
            properties.insert(fault.name.to_string(), own);
            properties.extend(shared["properties"].as_object().cloned().unwrap_or_default());
            let mut required = vec![fault.name, "at"];
            if (fault.default)().effect().starts_with_run() {
                required.pop();
            }
            json!({ "type": "object", "properties": properties, "required": required })
        });
        json_schema!({ "anyOf": forms.collect::<Vec<_>>() })
    }
}
