//! What a change of each quantity means to a gate, and which quantities people read first.

use super::outputs::without_output;
use super::value::quantity;
use aftermath_record::quantity::Quantity;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Nature {
    /// Outputs or operations that went wrong. Less is better.
    Harm,
    /// A time or an overhead. Less is better.
    Cost,
    /// More is better.
    Benefit,
    /// What the run tested. After any change, its other numbers answer another question.
    Scope,
    /// Neither more nor less is clearly better.
    Neutral,
    /// It follows from other quantities, which are judged in its place.
    Derived,
}

impl Nature {
    /// The nature of the values with this name. One that is not listed is neutral, so that no
    /// change of it passes as an improvement.
    pub fn of(name: &str) -> Nature {
        use Quantity as Q;
        let Some(quantity) = quantity(name) else {
            // The traffic of one cause. Tuples are the job itself, and no overhead.
            let is_overhead = name.starts_with("overhead.") && !name.ends_with(".tuple");
            return if is_overhead { Nature::Cost } else { Nature::Neutral };
        };
        match quantity {
            Q::Lost
            | Q::Duplicates
            | Q::Wrong
            | Q::Unexpected
            | Q::Reordered
            | Q::Outdated
            | Q::Refused
            | Q::Pending
            | Q::FromResends
            | Q::Stale
            | Q::Nonlinearizable
            | Q::IsolationAnomalies
            | Q::WriteSkew
            | Q::SplitBrain => Nature::Harm,
            Q::Expected | Q::FaultsStruck | Q::FaultsMet | Q::FaultsUnreached => Nature::Scope,
            Q::Delivered
            | Q::Handlers
            | Q::Length
            | Q::RetainedUnpaired
            | Q::CaughtUp
            | Q::TuplesNeeded => Nature::Derived,
            Q::Restarts
            | Q::RescaleMoved
            | Q::Affected
            | Q::BytesPerHopPpm
            | Q::BytesPpm
            | Q::Saves
            | Q::SavedBytes
            | Q::MessagesPerCheckpoint
            | Q::RetainedMax
            | Q::ThroughputDrop
            | Q::BytesPerWrite
            | Q::CallsPerInput
            | Q::SyncsPerInput
            | Q::BytesPerInput
            | Q::SavedBytesPerInput
            | Q::Queue
            | Q::Machines
            | Q::OverheadBytesPerS
            | Q::SavedBytesPerS
            | Q::PeakSourceBacklog
            | Q::CheckpointBytes => Nature::Cost,
            _ if quantity.is_benefit() => Nature::Benefit,
            _ if quantity.is_time() => Nature::Cost,
            _ => Nature::Neutral,
        }
    }
}

/// The values that people read, in that order: what arrived comes before what it costs.
const LEADING: [&str; 27] = [
    "status",
    "observed",
    "claimed",
    "lost",
    "wrong",
    "unexpected",
    "duplicates",
    "reordered",
    "from_resends",
    "stale",
    "nonlinearizable",
    "isolation.anomalies",
    "split_brain",
    "output.stopped",
    "output.normal_again",
    "recovery.untimed_work",
    "overhead.bytes_per_hop_ppm",
    "overhead.bytes_per_write",
    "overhead.calls_per_input",
    "overhead.syncs_per_input",
    "overhead.bytes_per_input",
    "overhead.saved_bytes_per_input",
    "overhead.cpu_per_input",
    "overhead.row_latency",
    "overhead.saved_bytes",
    "overhead.lag_p99",
    "latency.p99",
];

pub fn is_leading(name: &str) -> bool {
    LEADING.contains(&without_output(name))
}

/// The place of a quantity in a list of changes.
pub fn place(name: &str) -> usize {
    LEADING.iter().position(|known| *known == without_output(name)).unwrap_or(LEADING.len())
}
