//! The part of a record that describes a run which is judged by its history. It has all that the
//! report draws, so that no real run has to be repeated.

use crate::format::application::Application;
use crate::format::program_steps::ProgramSteps;
use crate::format::time::Time;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// The values of [`Anomaly::kind`].
pub mod kind {
    pub const LOST: &str = "lost";
    pub const STALE: &str = "stale";
    pub const UNEXPECTED: &str = "unexpected";
    pub const DUPLICATED: &str = "duplicated";
    pub const REORDERED: &str = "reordered";
    pub const NOT_LINEARIZABLE: &str = "not-linearizable";
    pub const SPLIT_BRAIN: &str = "split-brain";
    pub const OFFSET_CONFLICT: &str = "offset-conflict";
    pub const SKIPPED: &str = "skipped";
    pub const CUSTOM: &str = "custom";
    /// A row of an application's output that has other values than without faults.
    pub const WRONG: &str = "wrong";
    /// A row of an application's output whose input the program was allowed to give up.
    pub const GIVEN_UP: &str = "given-up";
    /// A tick of a periodic job that fell into an outage.
    pub const MISSED: &str = "missed";
    pub const WRITE_SKEW: &str = "G2-item";
    pub const WRONG_TOTAL: &str = "wrong-total";
    pub const NEGATIVE_VALUE: &str = "negative-value";
    /// Stands for all anomalies of transactions in [`History::counted`](super::History::counted).
    pub const ISOLATION: &str = "isolation";

    /// The kinds of anomaly that only transactions and banks have.
    pub(crate) const OF_TRANSACTIONS: [&str; 13] = [
        "G0",
        "G1a",
        "G1b",
        "G1c",
        "G-single",
        "G-nonadjacent",
        WRITE_SKEW,
        "lost-update",
        "non-repeatable-read",
        "internal",
        "incompatible-order",
        WRONG_TOTAL,
        NEGATIVE_VALUE,
    ];

    /// Whether only transactions and banks have this kind of anomaly.
    pub fn is_of_transactions(kind: &str) -> bool {
        OF_TRANSACTIONS.contains(&kind)
    }
}

/// The file in the folder of a broken run of a cluster that has its faults written out.
pub const SCENARIO: &str = "scenario.toml";

/// The log of a deterministic run that has the lines of all hosts, in the order of virtual time.
pub const MERGED_LOG: &str = "cluster.log";

/// The findings and measurements of a history. Times count from the start of the run, in ns.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct History {
    /// The workload's name in scenarios, such as `cas-register`.
    pub workload: String,
    /// What was checked, as short phrases: "no stale reads", "linearizable", "at most one leader".
    pub checked: Vec<String>,
    /// The anomalies, those that the claimed guarantee allows included.
    pub anomalies: Vec<Anomaly>,
    /// The kinds of anomaly that the run had the evidence to count, with `isolation` for all those
    /// of transactions. Any other kind that is not in `anomalies` is unknown, not zero.
    pub counted: Vec<String>,
    /// The status that the scenario's `expect` names, if any.
    pub expected_status: Option<String>,
    /// The quantities that `expect` bounds and that the run did not measure.
    pub unchecked: Vec<String>,
    /// The nodes, in the order of the scenario.
    pub nodes: Vec<String>,
    /// Operations that succeeded.
    pub ok: u64,
    /// Operations that certainly had no effect.
    pub failed: u64,
    /// Operations whose outcome is unknown.
    pub unknown: u64,
    /// Successful operations that change the state.
    pub acknowledged_writes: u64,
    /// Reads that missed an acknowledged write; `None` if the workload cannot show any.
    pub stale: Option<u64>,
    /// Who led when; `None` if nothing observed that.
    pub leaders: Option<Vec<Tenure>>,
    /// The total time with more than one leader; `None` if nothing observed leaders.
    pub split_brain_ns: Option<u64>,
    /// The downtime of the whole service: the longest time without an acknowledged write that
    /// overlaps a fault, from the start of the fault on. It is measured for the clients whose nodes
    /// no fault hit, or for all if there are no such clients.
    pub downtime: Time,
    /// The downtime of each of the record's `faults`, whose own `recovery` is `null`.
    pub downtimes: Vec<Time>,
    /// The longest time without an acknowledged write from the healing of the last fault on.
    pub downtime_after_healing: Time,
    /// The time from the start of the last fault until throughput stays at the steady share of its
    /// level before the first fault; 0 if it never fell below that share.
    pub throughput_recovery: Time,
    /// The share of its earlier level at which throughput counts as recovered.
    pub steady_ppm: u32,
    /// The times of the worst-hit keys or clients, which reports show; `None` in records of earlier
    /// releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub availability: Option<Availability>,
    /// The largest share by which throughput fell below its earlier level after the first fault,
    /// over windows of 20 client periods and at least 100 ms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub throughput_drop_ppm: Option<u64>,
    /// Successful operations per second before the first fault.
    pub steady_per_s: Option<u64>,
    /// The median latency of successful operations before the first fault.
    pub latency_p50_ns: Option<u64>,
    /// The 99th percentile of the latency of successful operations before the first fault.
    pub latency_p99_ns: Option<u64>,
    /// Bytes between nodes per acknowledged write before the first fault, heartbeats included.
    pub bytes_per_write: Option<u64>,
    /// When the load ended. The final read follows it.
    pub load_end_ns: u64,
    /// The length of each of `intervals`.
    pub interval_ns: u64,
    /// The operations of the load by the time of their completion, from time 0 on.
    pub intervals: Vec<Interval>,
    /// What the system or its supervisor did, such as fencing a node.
    pub events: Vec<Event>,
    /// How each client of a cluster fared during the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<ClientTally>,
    /// The nodes of a cluster that exited without a signal of a fault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exits: Vec<NodeExits>,
    /// The last error in the log of the first node that exited or never recovered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_error: Option<LastError>,
    /// Whether another node began to lead during a fault that took the leader of a cluster away;
    /// `None` if no fault did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failover: Option<bool>,
    /// Whether all lost writes were made after healing, the last write of the run included.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lost_after_healing: bool,
    /// Whether a second run of the seed had the same hash and history; `None` if none was made.
    /// Only broken runs of deterministic clusters are made twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeated: Option<bool>,
    /// The pending work that the client reported at the last final read, if it had stopped moving.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stuck: Option<u64>,
    /// The steps of the programs of a deterministic cluster at which faults came.
    #[serde(default, skip_serializing_if = "ProgramSteps::is_empty")]
    pub steps: ProgramSteps,
    /// The optional faults that did not start, in the order of the scenario.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<LeftOutFault>,
    /// The inputs and outputs of an application; `None` if clients performed a workload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application: Option<Application>,
    /// Whether measured CPU time took virtual time. The times of such a run vary.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_charged: bool,
    /// In such a run, the CPU time of a fixed piece of work, which tells how fast the machine was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probe_ns: Option<u64>,
    /// The CPU time that a recovery in virtual time took on its busiest node, and that is in neither
    /// its downtime nor its recovery time; `None` if that is little. It is measured, so it varies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untimed_work_ns: Option<u64>,
    /// What else a reader of the result should know.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The time from starting the nodes until the load could start.
    pub startup_ns: u64,
    /// The real time that the harness spent on building and removing the network and the nodes.
    pub harness_ns: u64,
    /// The folder with the history and the logs, relative to the report; `None` if none is kept.
    pub folder: Option<String>,
}

/// Downtime and recovery time of the worst-hit part of a service: all of it, a key, a client, or a
/// share of the writes.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Availability {
    /// The longest outage that overlaps a fault, from the start of the fault on. Clients of failed
    /// nodes do not count.
    pub downtime: Time,
    /// The downtime of each of the record's `faults`.
    pub downtimes: Vec<Time>,
    /// The longest outage from the healing of the last fault on.
    pub downtime_after_healing: Time,
    /// The longest time from the start of a fault until its outages are over and throughput is
    /// steady.
    pub recovery: Time,
    /// The longest time that any client waited for an acknowledged write or for a read, from the
    /// first fault on.
    pub worst_client: Time,
    /// What was down: "key 3", "client c2" or "some writes"; `None` if it was the whole service, or
    /// nothing.
    pub part: Option<String>,
    /// The share of the writes that failed or waited during the downtime; `None` if that was no
    /// longer than a normal wait.
    pub affected_ppm: Option<u64>,
}

/// An optional fault of a cluster that did not start.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LeftOutFault {
    /// The fault's name in scenarios, such as `process-crash`.
    pub kind: String,
    /// The fault's target as the scenario names it, such as `leader`.
    pub node: String,
    /// The step that it waited for, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    /// Why it did not start.
    pub why: WhyLeftOut,
}

/// Why an optional fault did not start.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WhyLeftOut {
    /// Its step did not come, or that of the fault which it follows.
    NoStep,
    /// A name such as `leader` stood for no host that it can hit.
    NoTarget,
    /// Its nodes were already down.
    TargetDown,
}

impl History {
    /// The times that reports show. A record of an earlier release has those of the whole service.
    pub fn times(&self) -> Cow<'_, Availability> {
        let of_whole = || Availability {
            downtime: self.downtime,
            downtimes: self.downtimes.clone(),
            downtime_after_healing: self.downtime_after_healing,
            recovery: self.throughput_recovery,
            ..Availability::default()
        };
        self.availability.as_ref().map_or_else(|| Cow::Owned(of_whole()), Cow::Borrowed)
    }

    /// The number of anomalies of one [`kind`]; `None` if the run could not count them.
    pub fn count(&self, kind: &str) -> Option<u64> {
        let found = self.anomalies.iter().filter(|anomaly| anomaly.kind == kind);
        let found = found.map(|anomaly| anomaly.count).reduce(u64::saturating_add);
        found.or_else(|| self.counted.iter().any(|counted| counted == kind).then_some(0))
    }

    /// The number of forbidden anomalies that only transactions and banks have.
    pub fn isolation_anomalies(&self) -> Option<u64> {
        let found = self.violations().filter(|anomaly| kind::is_of_transactions(&anomaly.kind));
        let found = found.map(|anomaly| anomaly.count).reduce(u64::saturating_add);
        found.or(self.count(kind::ISOLATION)).or(self.count(kind::WRONG_TOTAL))
    }

    /// The anomalies that the claimed guarantee does not allow.
    pub fn violations(&self) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(|anomaly| !anomaly.allowed)
    }

    /// The size of one of the anomalies: its count, or for split brain its duration in ns.
    pub fn size_of(&self, anomaly: &Anomaly) -> u64 {
        if anomaly.kind == kind::SPLIT_BRAIN {
            self.split_brain_ns.unwrap_or(0)
        } else {
            anomaly.count
        }
    }
}

/// All occurrences of one kind of anomaly.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Anomaly {
    /// `lost`, `stale`, `unexpected`, `duplicated`, `reordered`, `offset-conflict`, `skipped`,
    /// `not-linearizable`, `split-brain`, `custom`, or an anomaly of transactions such as
    /// `G2-item`. In an application it can also be `wrong`.
    pub kind: String,
    /// The output of an application whose rows have the anomaly; `None` in a workload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output: Option<String>,
    /// How often the anomaly occurred.
    pub count: u64,
    /// The finding, in one sentence.
    pub text: String,
    /// Up to five values that were lost or duplicated, such as `7` or `7 in partition 0`. In an
    /// application they are keys, such as `n = 7`. Other anomalies and counters have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<String>,
    /// Whether the claimed guarantee allows it.
    pub allowed: bool,
    /// The operations that prove one occurrence. The last is the one whose result is impossible.
    pub witness: Vec<Operation>,
    /// If the witness is a cycle of transactions instead: why each comes before the next, and the
    /// last before the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cycle: Vec<Dependency>,
}

impl Anomaly {
    /// Whether some of its lost writes were only read, and never acknowledged. Records say that in
    /// the text alone, so it decides words and no verdict.
    pub(crate) fn has_unacknowledged(&self) -> bool {
        self.kind == kind::LOST && self.text.contains("read and then lost: ")
    }
}

/// Why one transaction of a cycle comes before the next.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Dependency {
    /// `ww`, `wr`, `rw`, `session` or `real time`.
    pub kind: String,
    /// One sentence, which calls the transactions T1, T2 and so on.
    pub text: String,
}

/// An operation of a witness.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Operation {
    /// The client's name.
    pub client: String,
    /// The call with its result, shortened: "has(17) → false".
    pub text: String,
    /// When it was invoked.
    pub invoked_ns: u64,
    /// When it completed; `None` if its outcome is unknown.
    pub completed_ns: Option<u64>,
}

/// A time during which a node led.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Tenure {
    /// The node's name.
    pub node: String,
    /// When it was first seen to lead.
    pub from_ns: u64,
    /// When it was last seen to lead.
    pub until_ns: u64,
}

/// The operations that completed in one interval.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Interval {
    /// Operations that succeeded.
    pub ok: u32,
    /// Operations that failed, or whose outcome is unknown.
    pub errors: u32,
    /// The median latency of the successful operations; 0 if there are none.
    pub p50_ns: u64,
    /// The largest latency of a successful operation; 0 if there are none.
    pub max_ns: u64,
    /// Writes that were acknowledged in the interval and lost, in a set, a queue or lists.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub lost: u32,
}

fn is_zero(count: &u32) -> bool {
    *count == 0
}

/// The operations of one client during the load.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClientTally {
    /// The client's name.
    pub name: String,
    /// The node that it belongs to.
    pub node: String,
    /// Operations that succeeded.
    pub ok: u64,
    /// Operations that failed, or whose outcome is unknown.
    pub errors: u64,
    /// Its most frequent error.
    pub error: Option<String>,
}

/// The last line of a node's log that looks like an error.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LastError {
    /// The node's name.
    pub node: String,
    /// The line, without its timestamp.
    pub line: String,
    /// The line with `N` in place of each value. It is part of the run's signature.
    pub kind: String,
}

/// How often a node exited.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodeExits {
    /// The node's name.
    pub node: String,
    /// The number of its exits.
    pub count: u64,
}

/// Something that happened to a node and was no injected fault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Event {
    /// When it happened.
    pub at_ns: u64,
    /// The node's name.
    pub node: String,
    /// What happened, such as "was fenced".
    pub what: String,
}
