//! The part of a record that describes a run which is judged by its history. It has all that the
//! report draws, so that no real run has to be repeated.

use crate::record::Time;
use serde::{Deserialize, Serialize};

/// The findings and measurements of a history. Times count from the start of the run, in ns.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct History {
    /// The workload's name in scenarios, such as `cas-register`.
    pub workload: String,
    /// What was checked, as short phrases: "no lost writes", "linearizable", "at most one leader".
    pub checked: Vec<String>,
    /// The anomalies, those that the claimed guarantee allows included.
    pub anomalies: Vec<Anomaly>,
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
    /// Stale reads; `None` if the workload cannot show any.
    pub stale: Option<u64>,
    /// Who led when; `None` if nothing observed that.
    pub leaders: Option<Vec<Tenure>>,
    /// The total time with more than one leader; `None` if nothing observed leaders.
    pub split_brain_ns: Option<u64>,
    /// The longest time without an acknowledged write that starts during a fault, for the clients
    /// whose nodes no fault hit, or for all if there are no such clients.
    pub downtime: Time,
    /// The same for gaps that start after the last fault has healed.
    pub downtime_after_healing: Time,
    /// The time from the start of the last fault until throughput stays at the steady share of its
    /// level before the first fault.
    pub throughput_recovery: Time,
    /// Successful operations per second before the first fault.
    pub steady_per_s: Option<u64>,
    /// The median latency of successful operations before the first fault.
    pub latency_p50_ns: Option<u64>,
    /// Their 99th percentile.
    pub latency_p99_ns: Option<u64>,
    /// Bytes between nodes per acknowledged write before the first fault, heartbeats included.
    pub bytes_per_write: Option<u64>,
    /// The length of each of `intervals`.
    pub interval_ns: u64,
    /// The operations of the load by the time of their completion, from time 0 on.
    pub intervals: Vec<Interval>,
    /// What the system or its supervisor did, such as fencing a node.
    pub events: Vec<Event>,
    /// The time from starting the nodes until the load could start.
    pub startup_ns: u64,
    /// The real time that the harness spent on building and removing the network and the nodes.
    pub harness_ns: u64,
    /// The folder with the history and the logs, relative to the report; `None` if none is kept.
    pub folder: Option<String>,
}

/// All cases of one kind of anomaly.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Anomaly {
    /// `lost`, `stale`, `unexpected`, `duplicated`, `reordered`, `not-linearizable`, `split-brain`
    /// or `custom`.
    pub kind: String,
    /// The number of cases.
    pub count: u64,
    /// The finding, in one sentence.
    pub text: String,
    /// Whether the claimed guarantee allows it.
    pub allowed: bool,
    /// The operations that prove one case. The last is the one whose result is impossible.
    pub witness: Vec<Operation>,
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
    /// Those that succeeded.
    pub ok: u32,
    /// Those that failed, or whose outcome is unknown.
    pub errors: u32,
    /// The median latency of the successful ones; 0 if there are none.
    pub p50_ns: u64,
    /// Their largest latency; 0 if there are none.
    pub max_ns: u64,
}

/// Something that happened to a node and was no injected fault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Event {
    /// When it happened.
    pub at_ns: u64,
    /// The node's name.
    pub node: String,
    /// "was fenced".
    pub what: String,
}
