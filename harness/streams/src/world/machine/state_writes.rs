//! The state that a machine saves or sends to a standby, as steady rates.
//!
//! Dividing all bytes by the length of a run would depend on that length: a short stream has one
//! checkpoint more or less, and its first one holds the whole state although later ones may hold
//! only changes. So a rate is measured from the first write to the last:
//!
//! ```text
//! time, s    0     60    120   180   200
//! written    5 GB  1 GB  1 GB  1 GB  |      3 GB in 180 s, and not 8 GB in 200 s
//! ```

use super::Machine;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{Cause, Nanos, NodeId, SECOND, Scope};

/// The writes to one destination. Instants are in ns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Meter {
    first_at: Option<Nanos>,
    last_at: Nanos,
    /// The bytes that were written at the first instant.
    first_bytes: u64,
    later_bytes: u64,
}

impl Meter {
    fn add(&mut self, now: Nanos, bytes: u64) {
        let is_first = *self.first_at.get_or_insert(now) == now;
        let sum = if is_first { &mut self.first_bytes } else { &mut self.later_bytes };
        *sum = sum.saturating_add(bytes);
        self.last_at = now;
    }

    /// The steady rate, bytes per second; `None` without any write.
    pub fn bytes_per_s(&self, plan: &Plan) -> Option<f64> {
        let measured_ns = self.last_at - self.first_at?;
        let interval = plan.settings.interval;
        let half_of_stream = steady_until(plan) / 2;
        let (bytes, ns) = if measured_ns == 0 {
            // A single write is either the only checkpoint of a short stream, or not periodic.
            (self.first_bytes, interval.max(half_of_stream))
        } else {
            (self.later_bytes, measured_ns.max(interval.min(half_of_stream)))
        };
        Some(bytes as f64 * SECOND as f64 / ns.max(1) as f64)
    }
}

/// What a machine has written while the job was steady.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StateWrites {
    pub to_disk: Meter,
    pub to_store: Meter,
    pub to_machines: Meter,
    /// The machines that were sent state, at any time.
    pub standbys: Vec<NodeId>,
}

/// When the steady state ends, ns: with the input, or with a rescaling, after which other machines
/// write the same state.
fn steady_until(plan: &Plan) -> Nanos {
    let end = plan.workload.end_at;
    match plan.rescale {
        // An early rescaling leaves too few checkpoints before it, so those after it count.
        Some(rescale) if steady_from(plan) == 0 => end.min(rescale.at),
        _ => end,
    }
}

/// When the steady state begins, ns: at once, or after a rescaling that comes early.
fn steady_from(plan: &Plan) -> Nanos {
    let interval = plan.settings.interval;
    match plan.rescale {
        // The savepoint is cut within an interval, and is no ordinary checkpoint.
        Some(rescale) if rescale.at < interval.saturating_mul(2) => {
            rescale.at.saturating_add(interval)
        }
        _ => 0,
    }
}

impl Machine {
    fn is_in_steady_state(&self, now: Nanos) -> bool {
        let systems = &self.plan.systems;
        (steady_from(systems)..=steady_until(systems)).contains(&now)
    }

    pub(super) fn meter_save(&mut self, now: Nanos, scope: Scope, bytes: u64) {
        if self.is_in_steady_state(now) {
            let writes = &mut self.log.state_writes;
            match scope {
                Scope::Local => writes.to_disk.add(now, bytes),
                Scope::Shared => writes.to_store.add(now, bytes),
            }
        }
    }

    /// Meters the part of a message to `to` that has this cause.
    pub(super) fn meter_message(&mut self, now: Nanos, to: NodeId, cause: Cause, bytes: u64) {
        if cause == Cause::State && !self.log.state_writes.standbys.contains(&to) {
            self.log.state_writes.standbys.push(to);
        }
        if matches!(cause, Cause::State | Cause::Log) && self.is_in_steady_state(now) {
            self.log.state_writes.to_machines.add(now, bytes);
        }
    }
}
