//! When faults start and heal, and when the load ends. Each fault has a thread.

use super::faults::Active;
use super::run::Run;
use super::sync::{in_parallel, sleep_until};
use aftermath_core::hosts::HostAt;
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Injects all faults, ends the load, and heals the faults that have no duration.
pub fn inject_all(run: &Run) -> Result<(), String> {
    let (faults, workload) = (&run.plan.faults, &run.plan.workload);
    let starts: Vec<OnceLock<Instant>> = faults.iter().map(|_| OnceLock::new()).collect();
    let lasting = in_parallel(0..faults.len(), |number| {
        inject(run, number, &starts).unwrap_or_else(|why| {
            run.abort(why);
            None
        })
    });
    let after_ns = if faults.is_empty() { 0 } else { run.now_ns() + workload.after_ns };
    sleep_until(run.instant(workload.length_ns.max(after_ns)));
    run.is_load_over.store(true, Ordering::SeqCst);
    run.sample_peer_bytes();
    run.recorded.lock().load_end_ns = run.now_ns();
    lasting.into_iter().flatten().try_for_each(Active::heal)
}

/// Returns the fault if it lasts until the load ends.
fn inject<'r>(
    run: &'r Run,
    number: usize,
    starts: &[OnceLock<Instant>],
) -> Result<Option<Active<'r>>, String> {
    let fault = &run.plan.faults[number];
    let due = match fault.at {
        HostAt::Instant(ns) => {
            // Faults of one instant start in the order of the plan.
            let earlier = (0..number).filter(|other| run.plan.faults[*other].at == fault.at);
            earlier.for_each(|other| _ = starts[other].wait());
            run.instant(ns)
        }
        HostAt::After(ns) => {
            let previous = number.checked_sub(1).map_or(run.instant(0), |n| *starts[n].wait());
            previous + Duration::from_nanos(ns)
        }
        HostAt::Mark { .. } | HostAt::Point { .. } => unreachable!("the plan has been validated"),
    };
    sleep_until(due);
    let active = Active::start(run, number)?;
    starts[number].get_or_init(|| active.as_ref().map_or_else(Instant::now, |on| on.started));
    let Some(active) = active else { return Ok(None) };
    active.complete()?;
    match fault.for_ns {
        _ if active.is_momentary() => {}
        Some(ns) => sleep_until(active.started + Duration::from_nanos(ns)),
        None => return Ok(Some(active)),
    }
    active.heal().map(|()| None)
}
