//! The part of a record that describes a run of an application: its inputs, each of its outputs, and
//! what an input costs. The record's own `counts` are the sums over the outputs.

use crate::format::counts::{Counts, Guarantee};
use crate::format::time::Time;
use serde::{Deserialize, Serialize};

/// The value of `History::workload` in the record of an application.
pub const WORKLOAD: &str = "application";

/// What a run of an application showed.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Application {
    /// The inputs that the scenario has.
    pub offered: u64,
    /// The inputs that were acknowledged. Only their outputs are required.
    pub acknowledged: u64,
    /// The inputs that were sent again, because the outcome of an attempt was unknown.
    pub resent: u64,
    /// The inputs that the fault `redelivery` sent again.
    pub redelivered: u64,
    /// The outputs, in the order of their names.
    pub outputs: Vec<Output>,
    /// What the violations mean for the inputs: "orders-3 is in charges, but has no row in orders".
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<String>,
    /// What to write in the scenario if the application is meant to behave as it did.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remedies: Vec<String>,
    /// The tables, streams and calls that the inputs change, and that no output names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unwatched: Vec<String>,
    /// The work that the servers still held at the end, as phrases that begin with a count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held: Vec<String>,
    /// What they held in places or states whose names suggest that the program has given it up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub given_up: Vec<String>,
    /// For how long nothing had changed when the run ended. A later redelivery was not seen.
    pub quiet_ns: u64,
    /// The cost of the inputs in the reference run; `None` in real time, where nothing counts it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<Cost>,
}

/// One output, compared with the same output of the reference run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Output {
    /// Its name in the scenario.
    pub name: String,
    /// The guarantee that the scenario declares for it.
    pub claimed: Guarantee,
    /// Whether that guarantee also covers the inputs that were resent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub end_to_end: bool,
    /// The guarantee that the run showed; `None` if its rows could not be judged, or some may still
    /// come.
    pub observed: Option<Guarantee>,
    /// The numbers of its rows; `None` if they could not be compared.
    pub counts: Option<Counts>,
    /// The rows that are repeated or changed only because an input was resent: a run without faults
    /// that gets the input twice has them too. They are in `counts` only if `end_to_end` is set.
    pub from_resends: u64,
    /// The columns whose values are not compared, because they differ between the reference runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// The columns in which its wrong rows differ.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub wrong_columns: Vec<String>,
    /// The longest time for which a row was overdue and nothing new arrived for its key: 0 if no row
    /// was late, and none if the run has no fault or no time could be measured.
    pub downtime: Time,
    /// The longest time from the start of a fault to the last late row: 0 if no row was late, and
    /// none if the run has no fault or no time could be measured.
    pub recovery_time: Time,
    /// The time between two reads of the output. Its times are no more exact than that.
    pub period_ns: u64,
    /// If the output was discovered, the lines that add it to a scenario.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub definition: Vec<String>,
}

/// What the application did from its first input to its last output, without faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Cost {
    /// The inputs of the reference run. It is never 0.
    pub inputs: u64,
    /// The requests that the application's own programs sent to other nodes, polls included.
    pub calls: u64,
    /// The syncs of files, on all nodes and servers.
    pub syncs: u64,
    /// The bytes that the application's own programs sent to other nodes and received from them.
    pub bytes: u64,
    /// The bytes that all nodes and servers wrote to files; `None` in records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved_bytes: Option<u64>,
    /// The CPU time of all nodes and servers; `None` unless computing is charged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu_ns: Option<u64>,
    /// The 99th percentile of the time from an input to its rows; `None` if no row names an input.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency_p99_ns: Option<u64>,
}
