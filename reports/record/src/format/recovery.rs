//! How long a run was disrupted by a fault or by a rescaling.

use crate::format::time::Time;
use serde::{Deserialize, Serialize};

/// The recovery from one fault, measured at the sink from the start of the fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Recovery {
    /// R1, the time to the first output that descends from a failover or restart after the fault.
    pub r1: Time,
    /// R2, the time to the first new output that descends from that failover or restart.
    pub r2: Time,
    /// R3, the time to the first new output from which on no lag exceeds the worst lag of the
    /// reference run by more than 50 us.
    pub r3: Time,
    /// The longest gap between new outputs that overlaps the time from the fault to R3.
    pub silence_ns: u64,
    /// The largest lag of a new output.
    pub peak_lag_ns: u64,
    /// Whether a new output was late, for input that is replayed at its own timestamps. `None` if
    /// inputs come at an even rate, where the peak lag decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late: Option<bool>,
    /// The phase from the fault until the machine is back, if no spare replaced it.
    pub down: Time,
    /// The phase from the fault until the machine is suspected. It does not apply if the machine
    /// was back first.
    pub detect: Time,
    /// The phase in which the streams are redirected to the new leader.
    pub redirect: Time,
    /// The rest of the failover or restart: requesting state, reading and loading it, and waiting
    /// for the other tasks of a region. It does not apply if there is nothing to restore.
    pub restore: Time,
    /// The phase from the restore to the first new output.
    pub replay: Time,
    /// The phase from the first new output to R3.
    pub catch_up: Time,
    /// Downtime and recovery time. `None` if the reference run has no outputs to compare with, and
    /// in old records, for which reports use `silence_ns` and `r3` instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disruption: Option<Disruption>,
    /// Time until the job processed input again, whether or not an output showed it; 0 if the job
    /// never stopped. `None` for services, and in records of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub running_again: Option<Time>,
    /// Whether the fault is a lasting nuisance that leaves no backlog, such as some packet loss. Its
    /// times are then those of the run without the other faults, and theirs do not include it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_of_nuisance: bool,
}

impl Recovery {
    /// The downtime. That of an old record is the silence, capped at R3, and a lower bound if no
    /// output ended it.
    pub fn downtime(&self) -> Time {
        match (self.disruption, self.r3) {
            (Some(disruption), _) => disruption.downtime,
            (None, Time::Ns(r3)) => Time::Ns(self.silence_ns.min(r3)),
            (None, Time::MoreThanNs(_)) => Time::Ns(self.silence_ns),
            (None, Time::None) => Time::MoreThanNs(self.silence_ns),
        }
    }

    /// The recovery time. That of an old record is R3.
    pub fn recovery_time(&self) -> Time {
        self.disruption.map_or(self.r3, |disruption| disruption.recovery_time)
    }
}

/// What a fault did to the outputs, each compared with itself in the reference run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Disruption {
    /// How long output stopped: the longest period in which results should have arrived from an
    /// instance, or for a key of a service, and none did.
    pub downtime: Time,
    /// Time from the start of the fault to the last late output; a lower bound if the stream ended
    /// or the next fault began first. In a stream job, only the outputs of a backlog count.
    pub recovery_time: Time,
    /// Outputs that were late or are missing.
    pub affected: u64,
    /// Outputs that were due from the first late or missing one until the end of the recovery.
    pub due: u64,
}

impl Disruption {
    /// No output was late or is missing.
    pub const NONE: Disruption =
        Disruption { downtime: Time::None, recovery_time: Time::None, affected: 0, due: 0 };

    /// The same, with times that the true ones exceed.
    #[must_use]
    pub fn as_lower_bound(self) -> Disruption {
        let bound = |time: Time| Time::MoreThanNs(time.at_least_ns().unwrap_or(0));
        Disruption {
            downtime: bound(self.downtime),
            recovery_time: bound(self.recovery_time),
            ..self
        }
    }
}

/// The cost of rescaling: an operator stopped with a savepoint, and resumed with a different number
/// of instances.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Rescaling {
    /// The downtime.
    pub stopped: Time,
    /// Time from the end of the downtime until lag was back to normal.
    pub catch_up: Time,
    /// Modelled bytes of state that the new instances read.
    pub moved_bytes: u64,
}

/// The stop of a job for a rescaling. The reference run stops too, so outputs are compared with the
/// lag that they had before.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedStop {
    /// When the savepoint was triggered. The times of the stop count from then.
    pub at_ns: u64,
    /// Time until the job processed input again.
    pub running_again: Time,
    /// Downtime and recovery time.
    pub disruption: Disruption,
}
