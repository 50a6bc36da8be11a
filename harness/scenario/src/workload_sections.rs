//! The tables of scenarios that are judged by their history: `[workload]`, and for a cluster
//! `[[nodes]]`, `[client]`, `[[action]]` and `[vars]`. They work like those of [`super::sections`].

use crate::values::{Positive, Share, Span, Time};
use aftermath_core::check::{Consumers, DataType, Isolation, Keys, Model};
use aftermath_core::claims::Claims;
use aftermath_core::cluster::{Action, ClientSpec, FinalRead, HOSTS_MAX, RANDOM, Role};
use aftermath_core::computing::Computing;
use aftermath_core::image::VolumeSource;
use aftermath_core::workload::{self, Burst};
use aftermath_record::words::list;
use aftermath_systems::protocol::Nanos;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use smart_default::SmartDefault;
use std::borrow::Cow;

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Workload {
    /// The data type, which decides the operations and the checker.
    #[schemars(required, example = &"set")]
    pub kind: Option<WorkloadKind>,
    /// The most operations that each client starts per second.
    #[default = 20]
    #[schemars(range(min = 1, max = 100_000))]
    pub rate_per_s: u32,
    #[schemars(description = format!(
        "Whether clients also read during the load, which reveals stale reads. For {}.",
        kinds_with(|data_type| data_type.settings.reads)
    ))]
    pub reads: bool,
    #[schemars(description = format!(
        "The number of keys in use at a time, of the partitions of a `log`, or of the accounts of \
         a `bank`. Default: 1 for {}, and {} for {}.",
        kinds_with(|data_type| matches!(data_type.keys, Keys::OnePerCall | Keys::Partitions)),
        Keys::Several.default_count(),
        kinds_with(|data_type| data_type.keys.default_count() > 1)
    ))]
    #[schemars(range(min = 1, max = 10_000))]
    pub keys: Option<u32>,
    #[schemars(description = format!(
        "The isolation level that the system claims. For {}.",
        kinds_with(DataType::has_transactions)
    ))]
    pub isolation: IsolationLevel,
    #[schemars(description = format!(
        "The guarantee claimed for acknowledged writes. For {}.\n\
         Default: exactly-once, or `service.guarantee`.",
        kinds_with(|data_type| data_type.settings.claims)
    ))]
    pub guarantee: Option<Claims>,
    #[schemars(description = format!(
        "Whether the system claims to deliver in order. For {}.",
        kinds_with(|data_type| data_type.settings.ordered)
    ))]
    #[default = true]
    pub ordered: bool,
    /// Whether the system claims that two nodes never lead at the same time.
    pub single_leader: bool,
    #[schemars(description = format!(
        "Whether adding a value twice stores it once, so that duplicates are not measured. For {}.\n\
         A cluster finds that out by itself.",
        kinds_with(|data_type| data_type.settings.idempotent)
    ))]
    pub idempotent: bool,
    /// Whether the consumers of a `log` may seek. If not, a record that is skipped between two polls
    /// breaks the run. With "no-seek-group", all clients together are one consumer group.
    #[schemars(with = "String", extend("enum" = Consumers::ALL.map(Consumers::name)))]
    pub consumers: Consumers,
    /// The minimum duration of the load. In an application, the default is until 500 ms after the last
    /// message is due.
    #[default(Positive::ms(5_000))]
    pub length: Positive,
    /// How long the load continues after the last fault has healed. In an application, the default is
    /// 1 s.
    #[default(Span::ms(3_000))]
    pub after: Span,
    /// The share of its level before the first fault at which throughput counts as recovered.
    #[default(Share::percent(80))]
    pub steady: Share,
    /// The time between two commits, if a write is acknowledged only with the next one, as behind a
    /// transactional sink. Downtime then begins when that commit is due.
    #[default(Span::ms(0))]
    pub commit_interval: Span,
    /// The share of their operations that all clients of a cluster start at once, instead of in turns.
    /// Default: 25% in a deterministic cluster, except during a fault and in runs that follow steps;
    /// otherwise 0%.
    pub overlap: Option<Share>,
    /// The times in which each client of a cluster starts its next operation as soon as the last one
    /// has returned.
    #[schemars(length(max = 1000))]
    pub bursts: Vec<BurstTable>,
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(extend("required" = ["at", "for"]))]
pub struct BurstTable {
    /// The start of the burst, from the start of the load.
    #[schemars(required, example = &"2s")]
    pub at: Option<Span>,
    /// The duration of the burst.
    #[serde(rename = "for")]
    #[schemars(required, example = &"50ms")]
    pub lasts: Option<Positive>,
    /// The most operations that each client starts in the burst.
    #[default(Burst::OPERATIONS)]
    #[schemars(range(min = 1, max = 100_000))]
    pub operations: u32,
}

impl BurstTable {
    /// The table that describes a burst.
    fn of(burst: &Burst) -> BurstTable {
        BurstTable {
            at: Some(Time(burst.at_ns)),
            lasts: Some(Time(burst.for_ns)),
            operations: burst.operations,
        }
    }

    /// The burst that the table describes; `None` if a key is missing.
    pub fn burst(&self) -> Option<Burst> {
        Some(Burst { at_ns: self.at?.ns(), for_ns: self.lasts?.ns(), operations: self.operations })
    }
}

/// The data types that have a property, for the description of a key: "`queue` and `log`".
fn kinds_with(property: fn(&DataType) -> bool) -> String {
    list(DataType::names_with(property).into_iter().map(|name| format!("`{name}`")).collect())
}

impl Workload {
    /// The table that describes a workload.
    pub fn of(workload: &workload::Workload, claims: Claims) -> Workload {
        Workload {
            kind: Some(WorkloadKind(workload.model)),
            rate_per_s: workload.rate_per_s,
            reads: workload.reads,
            keys: Some(workload.keys),
            isolation: IsolationLevel(workload.isolation),
            guarantee: (claims != Claims::default()).then_some(claims),
            ordered: !workload.rules.may_reorder,
            single_leader: workload.single_leader,
            idempotent: workload.idempotent,
            consumers: workload.consumers,
            length: Time(workload.length_ns),
            after: Time(workload.after_ns),
            steady: Share(workload.steady_ppm),
            commit_interval: Time(workload.commit_interval_ns),
            overlap: workload.overlap_ppm.map(Share),
            bursts: workload.bursts.iter().map(BurstTable::of).collect(),
        }
    }
}

/// The name of a [`Model`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WorkloadKind(pub Model);

impl JsonSchema for WorkloadKind {
    fn schema_name() -> Cow<'static, str> {
        "WorkloadKind".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "enum": Model::ALL.map(Model::name) })
    }
}

/// The name of an [`Isolation`] level.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct IsolationLevel(pub Isolation);

impl<'de> Deserialize<'de> for IsolationLevel {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<IsolationLevel, D::Error> {
        let name = String::deserialize(from)?;
        Isolation::named(&name).map(IsolationLevel).map_err(serde::de::Error::custom)
    }
}

impl JsonSchema for IsolationLevel {
    fn schema_name() -> Cow<'static, str> {
        "IsolationLevel".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names: Vec<&str> = Isolation::names().map(|(name, _)| name).collect();
        json_schema!({ "type": "string", "enum": names })
    }
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Nodes {
    /// The name of the role. Its nodes are numbered: the role "n" has the nodes n1, n2 and so on.
    #[default = "n"]
    pub role: String,
    /// The number of nodes with this role.
    #[default = 1]
    #[schemars(range(min = 1, max = HOSTS_MAX))]
    pub count: u32,
    /// The script that runs a node in the foreground. The node is down when it exits. With an
    /// `image`, it replaces the image's command.
    #[schemars(required, example = &"redis-server --bind $IP", extend("x-instead" = ["image"]))]
    pub start: Option<String>,
    /// The container image in which all scripts run: a name, or the path of an archive or an OCI
    /// folder.
    #[schemars(example = &"shop:latest")]
    pub image: Option<String>,
    /// Replaces the entrypoint of the `image`, and with it the image's command.
    pub entrypoint: Option<String>,
    /// Replaces the working directory of the `image`.
    pub workdir: Option<String>,
    /// Further volumes of the `image`: "/data" lies on the node's disk, roles share "media:/media",
    /// and "./conf:/etc/app" is a copy of your files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<String>,
    /// Folders of the `image` that are in memory, and empty at each start.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tmpfs: Vec<String>,
    /// Replaces the stop signal of the `image`.
    #[schemars(example = &"SIGQUIT")]
    pub stop_signal: Option<String>,
    /// The time between the stop signal of the `image` and SIGKILL, when a sweep stops a node. The
    /// default is 10s.
    pub grace: Option<Span>,
    /// Whether another process is process 1 of the `image`, as with `docker run --init`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub init: bool,
    /// Keys of a Compose file that have no effect on the `image`. Each verdict names them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignored: Vec<String>,
    /// Environment variables for this role only. They replace those of `[vars]`.
    #[serde(skip_serializing_if = "Vars::is_empty")]
    pub vars: Vars,
    /// Further host names of the role's first node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Whether `start` is a task that ends, such as a migration. The node is ready when it has
    /// succeeded.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub once: bool,
    /// The readiness probe: a script that succeeds when the node is ready.
    pub ready: Option<String>,
    /// The leader probe: a script that succeeds while the node leads or holds the shared address.
    pub leads: Option<String>,
    /// A script that runs once, node by node, when all nodes are ready.
    pub setup: Option<String>,
    /// A script that runs before each start, as root of the node's namespaces.
    pub prepare: Option<String>,
    /// The user id of the other scripts, for servers that reject root. Default: root of the node's
    /// namespaces, or the user of the `image`.
    #[schemars(range(min = 0, max = 65_534))]
    pub uid: Option<u32>,
    /// Absolute paths of folders that are private to each node. Each node sees its own empty folder
    /// at these paths.
    #[schemars(extend("uniqueItems" = true))]
    pub private: Vec<String>,
    /// The delay after which a supervisor restarts a node that exited by itself. Default: never, and
    /// 1 s in an application.
    pub restart: Option<Span>,
    /// The timeout for becoming ready, and for `setup`.
    #[default(Positive::ms(60_000))]
    pub ready_within: Positive,
    /// The roles that must be ready and set up before this role first starts. A role always waits
    /// for all servers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("uniqueItems" = true))]
    pub after: Vec<String>,
}

impl Nodes {
    /// The table that describes a role.
    pub fn of(role: &Role) -> Nodes {
        let image = role.image.as_ref();
        let volumes = image.into_iter().flat_map(|image| &image.volumes);
        let (tmpfs, volumes): (Vec<_>, Vec<_>) =
            volumes.partition(|volume| volume.source == VolumeSource::Memory);
        let role = role.clone();
        Nodes {
            role: role.name,
            count: role.count,
            start: Some(role.start).filter(|start| !start.is_empty()),
            image: image.map(|image| image.reference.clone()),
            entrypoint: image.and_then(|image| image.entrypoint.clone()),
            workdir: image.and_then(|image| image.workdir.clone()),
            volumes: volumes.into_iter().map(ToString::to_string).collect(),
            tmpfs: tmpfs.into_iter().map(ToString::to_string).collect(),
            stop_signal: image.and_then(|image| image.stop_signal.clone()),
            grace: image.and_then(|image| image.grace_ns).map(Time),
            init: image.is_some_and(|image| image.has_init),
            ignored: image.map_or(Vec::new(), |image| image.ignored.clone()),
            vars: Vars(role.variables.into_iter().map(|(name, it)| (name, it.into())).collect()),
            hosts: role.hosts,
            once: role.is_once,
            ready: role.ready,
            leads: role.leads,
            setup: role.setup,
            prepare: role.prepare,
            uid: role.uid,
            private: role.private,
            restart: role.restart_ns.map(Time),
            ready_within: Time(role.ready_within_ns),
            after: role.after,
        }
    }
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Client {
    /// The script that runs a client, which reads requests and writes answers as JSON lines.
    #[schemars(required, example = &"python3 $HERE/client.py")]
    pub run: Option<String>,
    /// The number of clients. Default: one for each node of the first role.
    #[schemars(range(min = 1, max = HOSTS_MAX))]
    pub count: Option<u32>,
    /// The timeout of an operation. After it the outcome is unknown, and the client is replaced.
    #[default(Positive::ms(5_000))]
    pub timeout: Positive,
    /// Which clients make the final read: every client whose node is up, or only one. With "one",
    /// no client reads before the load either.
    #[serde(rename = "final")]
    pub final_read: FinalRead,
}

impl Client {
    /// The table that describes the clients.
    pub fn of(client: &ClientSpec, timeout_ns: Nanos) -> Client {
        let ClientSpec { run, count, final_read } = client.clone();
        Client { run: Some(run), count: Some(count), timeout: Time(timeout_ns), final_read }
    }
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ComputingTable {
    /// The cores of each node, which its threads and processes share.
    #[default = 1]
    #[schemars(range(min = 1, max = 64))]
    pub cores: u32,
    /// The write bandwidth of each node's disk. A sync waits until the file's new bytes are
    /// written. 0 is unlimited.
    #[default = 500_000_000]
    #[schemars(range(min = 0, max = 1_000_000_000_000_u64), extend("x-unit" = "Bytes"))]
    pub disk_bytes_per_s: u64,
}

impl ComputingTable {
    pub fn of(Computing { cores, disk_bytes_per_s }: Computing) -> ComputingTable {
        ComputingTable { cores, disk_bytes_per_s }
    }
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(extend("required" = ["name", "run"]))]
pub struct ActionTable {
    /// The name by which a fault `command` performs the action.
    #[schemars(required, example = &"compact")]
    pub name: Option<String>,
    /// The script, which runs inside a node. It may fail.
    #[schemars(required, example = &"redis-cli bgrewriteaof")]
    pub run: Option<String>,
    /// Where a search performs the action: on "leader", "follower", "random", a node, or one node of a
    /// role.
    #[default(RANDOM.to_string())]
    pub node: String,
    /// The timeout of `run`, and of each try of `repair`.
    #[default(Positive::ms(10_000))]
    pub timeout: Positive,
    /// Whether the node is stopped with SIGTERM and started again after `run` has succeeded.
    pub restart: bool,
    /// A script that finishes or undoes what `run` has begun. Once all faults have healed, it is
    /// repeated on the same node until it succeeds.
    pub repair: Option<String>,
}

impl ActionTable {
    /// The table that describes an action.
    pub fn of(action: &Action) -> ActionTable {
        let action = action.clone();
        ActionTable {
            name: Some(action.name),
            run: Some(action.run),
            node: action.node,
            timeout: Time(action.timeout_ns),
            restart: action.restarts,
            repair: action.repair,
        }
    }
}

/// Environment variables by name. The reader checks them itself, to keep numbers as written.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Vars(pub Map<String, Value>);

impl Vars {
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl JsonSchema for Vars {
    fn schema_name() -> Cow<'static, str> {
        "Vars".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "additionalProperties": {
                "anyOf": [
                    { "type": "string" },
                    { "title": "a number", "type": "number" },
                    { "type": "boolean" },
                ],
            },
        })
    }
}
