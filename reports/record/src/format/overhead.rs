//! What fault tolerance and bounded buffers cost a stream job.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Network traffic of one cause.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Traffic {
    /// The number of messages.
    pub messages: u64,
    /// The total modelled size of the messages.
    pub bytes: u64,
}

/// The cost of fault tolerance, measured in the reference run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Overhead {
    /// Traffic by cause (`tuple`, `copy`, `state`, `log`, `ack`, `trim`, `heartbeat`, …) of the
    /// whole pipeline. `tuple` is the dataflow itself, everything else is overhead.
    pub traffic: BTreeMap<String, Traffic>,
    /// The network overhead: extra bytes other than heartbeats, as a share of the tuple bytes of
    /// one hop.
    pub bytes_per_hop_ppm: u64,
    /// All extra bytes, as a share of all tuple bytes.
    pub bytes_ppm: u64,
    /// Saves to storage.
    pub saves: u64,
    /// Modelled bytes of the saves to storage. `None` for services, and in records of earlier
    /// releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved_bytes: Option<u64>,
    /// Parts of checkpoints, one for each task that took one.
    ///
    /// It counts how often `checkpoint-cut` was marked.
    #[serde(default)]
    pub checkpoints: u64,
    /// The CPU time of all nodes.
    pub cpu_ns: u64,
    /// The mean lag of outputs.
    pub lag_mean_ns: u64,
    /// The 99th percentile of the lag of outputs, by nearest rank. `None` without outputs, and in
    /// records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag_p99_ns: Option<u64>,
    /// The largest lag of an output.
    pub lag_max_ns: u64,
    /// Largest number of retained tuples, all nodes together.
    pub retained_max: u64,
    /// The machines of operators, standbys, spares and coordinators. `None` for services, and in
    /// records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machines: Option<u64>,
    /// The steady rate of all traffic but tuples, in modelled bytes. `None` for services, in
    /// records of earlier releases, and if the stream ends before the first checkpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes_per_s: Option<u64>,
    /// The steady rate of saves to storage, in modelled bytes. `None` in the same runs as
    /// `bytes_per_s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved_bytes_per_s: Option<u64>,
    /// The CPU time of sinks for each output: its write, the lookup of its id and its share of a
    /// commit. `None` if the scenario gives sinks no costs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sink_cpu_per_output_ns: Option<u64>,
    /// The size of the ids that idempotent sinks keep in the steady state. `None` without
    /// `sink.retention`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sink_ids_bytes: Option<u64>,
}

impl Overhead {
    /// Messages that carry, confirm or co-ordinate checkpoints (`state`, `log`, `ack`, `trim`,
    /// `marker`, `control`) for each checkpoint cut, in thousandths; `None`: none was cut.
    pub fn messages_per_checkpoint_milli(&self) -> Option<u64> {
        let causes = ["state", "log", "ack", "trim", "marker", "control"];
        let messages = causes.iter().filter_map(|cause| self.traffic.get(*cause));
        let messages: u64 = messages.map(|traffic| traffic.messages).sum();
        (messages * 1000).checked_div(self.checkpoints)
    }
}

/// The effects of bounded buffers, measured in the run with its faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BackPressure {
    /// The longest time by which a source emitted an input late.
    pub source_lag_ns: u64,
    /// The total time that inputs waited for credits, at the machine where it is longest.
    pub blocked_ns: u64,
    /// The most items in the input queue of one machine.
    pub queue: u64,
    /// The mean time from the trigger of a checkpoint until it is complete, or without triggers the
    /// mean time of a save. `None` if there was no checkpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint_ns: Option<u64>,
    /// The mean time from the trigger of a checkpoint until the last task has all its barriers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub barrier_delay_ns: Option<u64>,
    /// The modelled size of a checkpoint: the mean size of a task's save, summed over tasks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint_bytes: Option<u64>,
}
