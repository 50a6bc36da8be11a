//! Runs in which clients keep a system under load while faults are injected, and record a history.
//! They issue the operations of a workload, or send the inputs of an application.

use crate::application::{ApplicationPlan, Observation};
use crate::computing::{CHARGES_FILE, Charge, Charging, EarlierCharges, Usage};
use crate::injection::{HostAt, HostEnd, HostFault, InjectedFault};
use crate::load_times::LoadTimes;
use crate::points::Points;
use aftermath_check::{Consumers, Isolation, Model, Operation, Rules, Tenure};
use aftermath_record::record::Computer;
use aftermath_units::{Nanos, SECOND};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The table `[workload]` of a scenario, with its defaults filled in.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Workload {
    pub model: Model,
    pub rules: Rules,
    /// The level that transactions claim.
    pub isolation: Isolation,
    /// The most operations that each client starts per second.
    pub rate_per_s: u32,
    /// Whether the clients also read during the load, where the data type makes that optional.
    pub reads: bool,
    /// The number of keys in use at a time, such as the accounts of a bank.
    pub keys: u32,
    /// Whether the system claims that two nodes never lead at the same time.
    pub single_leader: bool,
    /// Whether writing a value twice is the same as writing it once, so that no duplicate can show.
    pub idempotent: bool,
    /// How the consumers of a log move between two polls.
    pub consumers: Consumers,
    /// The load lasts at least this long.
    pub length_ns: Nanos,
    /// The load continues this long after the last fault has healed. Faults without a duration
    /// last this long beyond the start or end of every other fault, and heal when the load ends.
    pub after_ns: Nanos,
    /// The share of its earlier level at which throughput counts as recovered, ppm.
    pub steady_ppm: u32,
    /// The time between the commits for which acknowledgements wait; 0 if they wait for none.
    pub commit_interval_ns: Nanos,
    /// The share of the rounds in which all clients of a cluster start at once, ppm; `None` if the
    /// scenario leaves that to the backend.
    pub overlap_ppm: Option<u32>,
    /// Only a cluster has bursts.
    pub bursts: Vec<Burst>,
}

/// The usual value of [`Workload::overlap_ppm`] in a deterministic cluster.
pub const OVERLAP_PPM: u32 = 250_000;

/// A time in which each client starts its next operation as soon as the last one has returned.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Burst {
    pub at_ns: Nanos,
    pub for_ns: Nanos,
    /// The most operations that each client starts in it.
    pub operations: u32,
}

impl Burst {
    /// The default of [`Burst::operations`].
    pub const OPERATIONS: u32 = 200;

    pub fn end_ns(&self) -> Nanos {
        self.at_ns.saturating_add(self.for_ns)
    }
}

/// Everything that the scenario and the seed decide about a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LoadPlan {
    /// One of the variants that the system was registered with; empty if it has none.
    pub variant: String,
    pub seed: u64,
    pub traffic: Traffic,
    /// When the load starts. It is 0 for a cluster, whose time starts when it is ready.
    pub start_ns: Nanos,
    /// The one-way latency of a simulated network.
    pub latency_ns: Nanos,
    pub faults: Vec<HostFault>,
    /// The timeout of one operation.
    pub timeout_ns: Nanos,
    /// How long the system gets after the load to serve again and to complete the final read.
    pub drain_ns: Nanos,
    /// The scenario sets no `drain_within`, so the final read may end once its result is stable.
    pub default_drain: bool,
    /// Whether a deterministic cluster lists all of its points, and is ready for a fault at any of
    /// them. Such runs of one seed are equal until their faults differ.
    pub follows_steps: bool,
    /// Whether a deterministic cluster lists all points and log lines of its load. Only the
    /// simulator looks at this, so the run is the same either way.
    pub observes_points: bool,
    /// Where its charges come from, if its cluster charges computing.
    pub charging: Charging,
}

/// What the clients of a run do.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "a run has only one")]
pub enum Traffic {
    /// They issue the operations of a workload.
    Workload(Workload),
    /// They send the inputs of an application, and read its outputs.
    Application(ApplicationPlan),
}

impl LoadPlan {
    /// # Panics
    /// If it is the plan of an application.
    pub fn workload(&self) -> &Workload {
        match &self.traffic {
            Traffic::Workload(workload) => workload,
            Traffic::Application(_) => panic!("an application has no workload"),
        }
    }

    pub fn application(&self) -> Option<&ApplicationPlan> {
        match &self.traffic {
            Traffic::Workload(_) => None,
            Traffic::Application(application) => Some(application),
        }
    }

    /// # Panics
    /// If it is the plan of a workload.
    pub fn application_mut(&mut self) -> &mut ApplicationPlan {
        match &mut self.traffic {
            Traffic::Workload(_) => panic!("a workload is no application"),
            Traffic::Application(application) => application,
        }
    }

    pub fn times(&self) -> LoadTimes {
        match self.traffic {
            Traffic::Workload(Workload { length_ns, after_ns, .. }) => {
                LoadTimes { length_ns, after_ns }
            }
            Traffic::Application(ApplicationPlan { times, .. }) => times,
        }
    }

    /// Lets the load last at least this long.
    pub fn set_length(&mut self, length_ns: Nanos) {
        match &mut self.traffic {
            Traffic::Workload(workload) => workload.length_ns = length_ns,
            Traffic::Application(application) => application.times.length_ns = length_ns,
        }
    }

    /// Whether a sweep plans its faults from this run.
    pub fn is_survey(&self) -> bool {
        let is_reference = self.application().is_some_and(|plan| plan.is_reference);
        self.follows_steps && !self.has_fault_at_step() && !is_reference
    }

    pub fn has_fault_at_step(&self) -> bool {
        self.faults.iter().any(|fault| matches!(fault.at, HostAt::Step { .. }))
    }
}

/// The result of one run. Its times are on the clock of the plan.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Recorded {
    /// Why the run could not be made or observed, with a hint: a node was never ready, or a client
    /// broke the protocol. Then nothing else is judged, but the logs are kept.
    pub impossible: Option<String>,
    /// The test environment, if the processes were real.
    pub computer: Option<Computer>,
    /// A hash of the system calls and packets of a deterministic cluster.
    pub hash: Option<u64>,
    /// The number of those system calls. It stands for the CPU time of the run, and repeats exactly.
    pub calls: u64,
    /// The first line that `system.version_from` printed.
    pub version: Option<String>,
    pub nodes: Vec<String>,
    /// In the order of [`Operation::client`].
    pub clients: Vec<Client>,
    /// All operations, those after the load included, in the order of their invocation.
    pub history: Vec<Operation>,
    /// Who led when; `None` if nothing observed that.
    pub leaders: Option<Vec<Tenure>>,
    /// One for each fault of the plan. `place` has node names in place of `leader` and the like.
    pub faults: Vec<InjectedFault>,
    /// What became of the operator's actions, in the order of their ends.
    pub actions: Vec<ActionAttempt>,
    /// What the system or its supervisor did, such as fencing or restarting a node.
    pub events: Vec<Event>,
    /// Nodes that exited without a fault or after their restart, and that no supervisor restarts.
    pub ended: Vec<HostEnd>,
    /// Nodes that should be up at the end, and did not become ready in time.
    pub not_ready: Vec<String>,
    /// Set if a deterministic cluster acknowledged no write within the drain time after its faults.
    pub long_outage: Option<LongOutage>,
    /// Set if nodes of a deterministic cluster had not recovered within the drain time.
    pub absence: Option<Absence>,
    /// What power losses did to files that a recovery may not expect, in the order of time.
    pub setbacks: Vec<Setback>,
    /// The node of each exit during the run that no signal of a fault caused.
    pub exits: Vec<String>,
    /// The times during which a node ran and its leader probe observed nothing.
    pub unobserved: Vec<Tenure>,
    /// If the final reads of the clients differ: each client, with the writes that its read lacks.
    pub replicas: Vec<(usize, u64)>,
    /// Whether a value that was written twice on purpose was not read twice.
    pub hides_duplicates: bool,
    /// Why the run proves nothing, even if its history is valid.
    pub doubts: Vec<String>,
    /// The marks that some run of the case must reach, and whether this one did.
    pub must_reach: BTreeMap<String, bool>,
    /// What a reader of the result should know.
    pub notes: Vec<String>,
    /// The bytes that nodes had sent to each other by certain times, as (ns, total). There is a
    /// sample at the start of the load, at the start of each fault and at the end of the load.
    pub peer_bytes: Vec<(Nanos, u64)>,
    /// The work that the system still had at the last final read and that may have been moving, as
    /// a clause.
    pub pending: Option<String>,
    /// The work that the system still held and that had stopped moving, as the client counted it.
    pub stuck: u64,
    /// The points of a deterministic cluster: all of them if the plan follows steps or observes
    /// points, and otherwise the last ones of each node that crashed.
    pub points: Points,
    /// The CPU time and the writes of the nodes of a deterministic cluster.
    pub usage: Usage,
    /// What became of the inputs and outputs of an application.
    pub application: Observation,
    pub load_end_ns: Nanos,
    pub length_ns: Nanos,
    /// The time from starting the nodes until the load could start.
    pub startup_ns: Nanos,
    /// The real time that the harness spent on building and removing the network and the nodes.
    pub harness_ns: Nanos,
    /// The logs of nodes and clients, by file name. Long logs are cut in the middle.
    pub logs: Vec<(String, Vec<u8>)>,
}

impl Recorded {
    /// Keeps the charges of the run and of its reference run beside the logs, if it has any.
    pub fn add_charges_file(&mut self, reference: &[Charge]) {
        if self.usage.is_charged() {
            let charges =
                EarlierCharges { run: self.usage.charges.clone(), reference: reference.to_vec() };
            self.logs.push((CHARGES_FILE.to_string(), charges.to_json()));
        }
    }
}

/// One try of an operator's action on one node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ActionAttempt {
    /// The number of its fault in the plan.
    pub fault: usize,
    /// The node on which the script started; `None` if it found no running node.
    pub node: Option<String>,
    /// How it failed, such as "timed out"; `None` if it succeeded.
    pub failure: Option<String>,
    /// Whether the action has a `repair` that never succeeded on this node.
    pub is_unrepaired: bool,
}

impl ActionAttempt {
    /// An attempt that has just ended.
    pub fn new(fault: usize, node: Option<String>, failure: Option<String>) -> ActionAttempt {
        ActionAttempt { fault, node, failure, is_unrepaired: false }
    }
}

/// What became of an outage that outlasted the drain time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum LongOutage {
    /// A new client was served at this time, and the final reads followed.
    Ended { at_ns: Nanos },
    /// All nodes ran, and a new client was still not served after [`LongOutage::AMPLE_NS`].
    Permanent,
    /// The system may not be to blame. The text says why, and what to do.
    Excused(String),
}

impl LongOutage {
    /// The least virtual time that a cluster gets to recover, from the healing of its last fault.
    pub const AMPLE_NS: Nanos = 15 * 60 * SECOND;
}

/// What became of the nodes that were not ready within the drain time, or kept failing.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Absence {
    /// The last of these nodes got ready at this time, and the final reads followed.
    Ended { nodes: Vec<String>, at_ns: Nanos },
    /// These nodes had still not recovered after [`LongOutage::AMPLE_NS`].
    Permanent(Vec<LostNode>),
    /// The system may not be to blame. The text says why, and what to do.
    Excused(String),
}

/// What one power loss did to one file, beyond taking its last writes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Setback {
    pub at_ns: Nanos,
    pub node: String,
    pub change: FileSetback,
}

/// The ways in which a power loss sets a file back, those that surprise a recovery most first.
/// Paths are relative to the node's folder.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum FileSetback {
    RenameUndone {
        from: String,
        to: String,
    },
    /// An older file has this name again.
    ReplacementUndone(String),
    Emptied(String),
    Torn(String),
    CreationUndone(String),
    RemovalUndone(String),
}

impl fmt::Display for FileSetback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RenameUndone { from, to } => write!(f, "the rename of {from} to {to} was undone"),
            Self::ReplacementUndone(path) => write!(f, "the replacement of {path} was undone"),
            Self::Emptied(path) => write!(f, "{path} was left empty"),
            Self::Torn(path) => write!(f, "a write to {path} was torn"),
            Self::CreationUndone(path) => write!(f, "the creation of {path} was undone"),
            Self::RemovalUndone(path) => write!(f, "the removal of {path} was undone"),
        }
    }
}

/// A node that never recovered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LostNode {
    pub name: String,
    /// How often it has exited since the faults healed, if it is in a crash loop.
    pub exits: Option<u64>,
}

/// A client of a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Client {
    pub name: String,
    /// The node that it belongs to; a simulated client has none.
    pub node: Option<String>,
    /// Whether a fault hit the node that it belongs to. Downtime is that of the other clients.
    pub is_affected: bool,
}

/// Something that happened to a node and was no fault of the plan.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Event {
    pub at_ns: Nanos,
    pub node: String,
    /// "was fenced", "exited with status 1 and was restarted".
    pub what: String,
}
