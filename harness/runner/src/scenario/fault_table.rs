//! The table `[[fault]]`.

use super::values::{Machine, OneOrMore, PointName, Positive, Span, Ticks, Time};
use crate::faults::{self, FaultSettings, Place};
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
    /// Its length. Without one, a fault of a machine lasts until everything heals, and a fault of
    /// links until the last tuple is due at the source.
    pub for_ns: Option<Nanos>,
    /// The number that its chance is drawn from; without one, its place in the schedule, counted by
    /// machines and by start. Of several machines, each has the number after.
    pub draws: Option<u64>,
}

/// The same as its keys stand in the file.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
struct FaultKeys {
    /// The name of the fault, with its place and settings.
    #[serde(flatten)]
    what: Map<String, Value>,
    /// When it begins: an instant of virtual time, or how that is drawn or waited for.
    #[schemars(example = &"2s")]
    at: FaultAt,
    /// How long it lasts; if left out, until everything heals, and on links until the last tuple is
    /// due at the source.
    #[serde(rename = "for")]
    lasts: Option<Positive>,
    /// The number that its chance is drawn from: what it loses, how long it delays, `between`; if
    /// left out, its place in the schedule.
    #[schemars(range(min = 0, max = 1_000_000_000))]
    draws: Option<u64>,
}

/// Where a fault occurs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum FaultPlace {
    Nodes {
        /// The machine: replica 1 of instance 0 ("count/0/1"), the leader of instance 1 ("count/1")
        /// or of instance 0 ("count"), or a "coordinator"; a list names several at once.
        #[schemars(example = &"count/0/1")]
        node: OneOrMore<Target>,
    },
    BothWays {
        /// The two ends of the links, both ways: all machines of an operator, source or sink
        /// ("count"), of an instance ("count/0"), or one.
        #[schemars(example = ENDS)]
        between: [LinkEnd; 2],
    },
    OneWay {
        /// The senders, of one way.
        #[schemars(example = &"source")]
        from: LinkEnd,
        /// The receivers, of one way.
        #[schemars(example = &"count")]
        to: LinkEnd,
    },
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
            FaultPlace::BothWays { .. } | FaultPlace::OneWay { .. } => &[],
        }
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
    /// The replica; the one that leads where `None`.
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

/// When a fault begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "At")]
pub enum FaultAt {
    Instant(Ticks),
    Between {
        /// An instant drawn from the seed, from the first up to the second.
        #[schemars(example = INSTANTS)]
        between: [Ticks; 2],
    },
    After {
        /// So long after the start of the fault before.
        #[schemars(example = &"1s")]
        after: Span,
    },
    Strata {
        /// One run in the middle of each of so many equal parts of a span.
        #[schemars(range(min = 1, max = 100_000), example = 20)]
        strata: u32,
        /// Where the strata begin.
        #[schemars(example = &"3s")]
        start: Ticks,
        /// How long the strata are together, at least 1ns each.
        #[schemars(example = &"1s")]
        span: Positive,
    },
    Point {
        /// When a machine gets to a point of its protocol, see `aftermath list points`.
        #[schemars(example = &"took-over")]
        point: PointName,
        /// The machines that count; if left out, those of the operators that the fault is about.
        #[serde(default)]
        node: PointNodes,
        /// How often one must have got there; once, if left out.
        #[schemars(range(min = 1))]
        nth: Option<u64>,
    },
    Mark {
        /// When a host of a service sets this mark.
        #[schemars(example = &"leads")]
        mark: String,
        /// The host that counts; any, if left out.
        #[serde(default)]
        node: PointNodes,
        /// How often it must have been set; once, if left out.
        #[schemars(range(min = 1))]
        nth: Option<u64>,
    },
    Address {
        /// The machine of an address, that of an effect; `aftermath replay --trace` shows
        /// addresses.
        #[schemars(example = &"count/0/0")]
        node: LinkEnd,
        /// The life of the process, counted from 1; `aftermath replay --trace` shows it.
        #[schemars(range(min = 1, max = 4_294_967_295_u64), example = 1)]
        incarnation: u32,
        /// The handler of that life, counted from 1; `aftermath replay --trace` shows it.
        #[schemars(range(min = 1), example = 57)]
        handler: u64,
        /// Just before this effect of the handler, counted from 0; their number: after the last;
        /// `aftermath replay --trace` shows it.
        #[schemars(range(min = 0), example = 2)]
        effect: u64,
    },
}

impl FaultAt {
    /// Whether it waits for a machine, and so has no instant before the run.
    pub fn is_awaited(&self) -> bool {
        matches!(self, FaultAt::Point { .. } | FaultAt::Mark { .. } | FaultAt::Address { .. })
    }
}

/// Each of these machines counts how often it gets to a point. A file names one machine or none;
/// for none, the reader lists the operators of the fault.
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
        let (place, settings) = (serde_json::from_value(place)?, Value::Object(keys.what));
        let settings = serde_json::from_value(settings)?;
        let for_ns = keys.lasts.map(Positive::ns);
        Ok(FaultConfig { settings, place, at: keys.at, for_ns, draws: keys.draws })
    }
}

impl From<FaultConfig> for FaultKeys {
    fn from(fault: FaultConfig) -> FaultKeys {
        let entry = faults::of(fault.settings.kind());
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
        FaultKeys { what, at: fault.at, lasts: fault.for_ns.map(Time), draws: fault.draws }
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
            json!({ "type": "object", "properties": properties, "required": [fault.name, "at"] })
        });
        json_schema!({ "anyOf": forms.collect::<Vec<_>>() })
    }
}
