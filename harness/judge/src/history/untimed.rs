//! Finds out whether a recovery in virtual time did much work that took no time.
//!
//! Unless a scenario has computing charged, a job replays an hour of input in an instant, and its
//! recovery time is that of its restart alone. The tracer measures the CPU time all the same, so the
//! result can say how much is missing.

use aftermath_core::computing::Sample;
use aftermath_core::workload::Recorded;
use aftermath_record::application::WORKLOAD;
use aftermath_record::history::History;
use aftermath_record::summary::noise::least_untimed_ns;
use aftermath_systems::protocol::{Nanos, SECOND};

/// The work of an application counts for this long after a fault has healed, even if no row was late. A
/// free replay can end before the next commit is due, where a real one would delay it, ns.
const RESTART_NS: Nanos = 3 * SECOND;

/// The most CPU time that one node took for a recovery; `None` if that was charged, or is little.
pub fn untimed_work_ns(history: &History, run: &Recorded) -> Option<Nanos> {
    if run.usage.is_charged() {
        return None;
    }
    let times = history.times();
    let recovery_ns = times.recovery.at_least_ns().max(times.downtime.at_least_ns())?;
    let mut most_ns = 0;
    for fault in &run.faults {
        let Some(at_ns) = fault.at else { continue };
        let recovered_ns = at_ns + recovery_ns;
        let mut end_ns = recovered_ns;
        if history.workload == WORKLOAD {
            end_ns = end_ns.max(fault.until.saturating_add(RESTART_NS));
        }
        let before = run.usage.during(0..at_ns);
        let during = run.usage.during(at_ns..end_ns);
        for (node, name) in run.nodes.iter().enumerate() {
            // A node also does its usual work, except while it recovers.
            let is_hit = fault.place.split(", ").any(|hit| hit == name);
            let usual_from_ns = if is_hit { recovered_ns.max(fault.until) } else { at_ns };
            let usual_for_ns = end_ns.saturating_sub(usual_from_ns);
            let usual_ns = u128::from(cpu_ns(before, node)) * u128::from(usual_for_ns)
                / u128::from(at_ns.max(1));
            most_ns = most_ns.max(cpu_ns(during, node).saturating_sub(usual_ns as u64));
        }
    }
    (most_ns >= least_untimed_ns(recovery_ns)).then_some(most_ns)
}

fn cpu_ns(samples: &[Sample], node: usize) -> Nanos {
    samples.iter().filter(|sample| sample.node == node).map(|sample| sample.cpu_ns).sum()
}
