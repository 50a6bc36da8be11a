//! When faults start and heal, and when the load ends. Each group of faults has a thread.

use crate::cluster::faults::{self, Active, needs_leader};
use crate::cluster::node::leaders::WARM_UP;
use crate::cluster::run::Run;
use crate::cluster::threads::{in_parallel, sleep_until};
use crate::error::Result;
use aftermath_core::hosts::{HostAt, HostFault};
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Injects all faults, ends the load, and heals the faults that have no duration.
pub fn inject_all(run: &Run) -> Result<()> {
    let faults = &run.plan.faults;
    let workload = &run.plan.workload;
    let starts: Vec<OnceLock<Instant>> = faults.iter().map(|_| OnceLock::new()).collect();
    let numbers = Vec::from_iter(0..faults.len());
    let groups = numbers.chunk_by(|a, b| are_one_fault(&faults[*a], &faults[*b]));
    let lasting = in_parallel(groups, |group| {
        inject(run, group, &starts).unwrap_or_else(|why| {
            run.abort(why);
            Vec::new()
        })
    });
    let after_ns = if faults.is_empty() { 0 } else { run.now_ns() + workload.after_ns };
    sleep_until(run.instant(workload.length_ns.max(after_ns)));
    run.is_load_over.store(true, Ordering::SeqCst);
    run.sample_peer_bytes();
    run.recorded.lock().load_end_ns = run.now_ns();
    lasting.into_iter().try_for_each(heal)
}

/// Whether two faults differ in their target only, as those of one role do.
fn are_one_fault(a: &HostFault, b: &HostFault) -> bool {
    matches!(a.at, HostAt::Instant(_))
        && (&a.at, &a.settings, a.for_ns) == (&b.at, &b.settings, b.for_ns)
}

fn heal(group: Vec<Active>) -> Result<()> {
    in_parallel(group, Active::heal).into_iter().collect()
}

/// Returns the faults if they last until the load ends.
fn inject<'r>(
    run: &'r Run,
    group: &[usize],
    starts: &[OnceLock<Instant>],
) -> Result<Vec<Active<'r>>> {
    let number = group[0];
    let fault = &run.plan.faults[group[0]];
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
    sleep_until(due - WARM_UP);
    let is_aimed = group.iter().any(|number| needs_leader(&run.plan.faults[*number].place));
    let interest = is_aimed.then(|| run.watch_leaders());
    sleep_until(due);
    let all = faults::inject(run, group)?;
    drop(interest);
    let started = all.first().map_or_else(Instant::now, |active| active.started);
    group.iter().for_each(|number| _ = starts[*number].set(started));
    in_parallel(&all, Active::complete).into_iter().collect::<Result<()>>()?;
    match fault.for_ns {
        _ if all.iter().all(Active::is_momentary) => {}
        Some(ns) => sleep_until(started + Duration::from_nanos(ns)),
        None => return Ok(all),
    }
    heal(all).map(|()| Vec::new())
}
