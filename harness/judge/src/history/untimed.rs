//! Finds out whether a recovery in virtual time did much work that took no time.
//!
//! Unless a scenario has computing charged, a job replays an hour of input in an instant, and its
//! recovery time is that of its restart alone. The tracer measures the CPU time all the same, so the
//! result can say how much is missing.

use aftermath_core::computing::Sample;
use aftermath_core::workload::Recorded;
use aftermath_record::history::History;
use aftermath_record::summary::noise::LEAST_UNTIMED_NS;
use aftermath_systems::protocol::Nanos;

/// Work is not reported if it takes less than one part in so many of the recovery time.
const PARTS: u64 = 10;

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
        let before = run.usage.during(0..at_ns);
        let during = run.usage.during(at_ns..at_ns + recovery_ns);
        for (node, name) in run.nodes.iter().enumerate() {
            let mut work_ns = cpu_ns(during, node);
            // A node that the fault has spared also goes on with its usual work.
            if !fault.place.split(", ").any(|hit| hit == name) {
                let usual_ns = u128::from(cpu_ns(before, node)) * u128::from(recovery_ns);
                work_ns = work_ns.saturating_sub((usual_ns / u128::from(at_ns.max(1))) as u64);
            }
            most_ns = most_ns.max(work_ns);
        }
    }
    (most_ns >= LEAST_UNTIMED_NS.max(recovery_ns / PARTS)).then_some(most_ns)
}

fn cpu_ns(samples: &[Sample], node: usize) -> Nanos {
    samples.iter().filter(|sample| sample.node == node).map(|sample| sample.cpu_ns).sum()
}
