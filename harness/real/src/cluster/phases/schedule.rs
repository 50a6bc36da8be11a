//! Decides when faults start and heal, and when the load ends.
//!
//! A fault of a role is planned as one fault for each of its nodes. Such faults form a group, which
//! is injected at one instant. Each group has a thread, so that a slow fault delays no other.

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
    let starts: Vec<OnceLock<Instant>> = faults.iter().map(|_| OnceLock::new()).collect();
    let numbers: Vec<usize> = (0..faults.len()).collect();
    let groups = numbers.chunk_by(|one, next| are_one_group(&faults[*one], &faults[*next]));
    let unhealed = in_parallel(groups, |group| {
        run_group(run, group, &starts).unwrap_or_else(|error| {
            // Other groups may be waiting for the start of this one.
            run.abort(error);
            Vec::new()
        })
    });
    end_load(run);
    unhealed.into_iter().try_for_each(heal)
}

/// Whether two faults differ in their target only, as those of one role do.
fn are_one_group(one: &HostFault, other: &HostFault) -> bool {
    matches!(one.at, HostAt::Instant(_))
        && one.at == other.at
        && one.settings == other.settings
        && one.for_ns == other.for_ns
}

/// Waits until a group of faults is due, injects it, and heals it after its duration. A group
/// without a duration is returned instead. `starts` has the start of each fault of the plan, once
/// that is known.
fn run_group<'r>(
    run: &'r Run,
    group: &[usize],
    starts: &[OnceLock<Instant>],
) -> Result<Vec<Active<'r>>> {
    let due = wait_for_turn(run, group[0], starts);
    let injected = inject_at(run, group, due)?;
    // A group that has found no target counts as started, so that later faults still come.
    let started = injected.first().map_or_else(Instant::now, |fault| fault.started);
    for number in group {
        let _ = starts[*number].set(started);
    }
    in_parallel(&injected, Active::complete).into_iter().collect::<Result<()>>()?;
    if !injected.iter().all(Active::is_momentary) {
        let Some(for_ns) = run.plan.faults[group[0]].for_ns else { return Ok(injected) };
        sleep_until(started + Duration::from_nanos(for_ns));
    }
    heal(injected)?;
    Ok(Vec::new())
}

/// Waits for the faults that must start before this one, and returns when it is due.
fn wait_for_turn(run: &Run, number: usize, starts: &[OnceLock<Instant>]) -> Instant {
    let faults = &run.plan.faults;
    match faults[number].at {
        HostAt::Instant(ns) => {
            // Faults of one instant start in the order of the plan.
            for earlier in (0..number).filter(|earlier| faults[*earlier].at == faults[number].at) {
                starts[earlier].wait();
            }
            run.instant(ns)
        }
        HostAt::After(ns) => {
            let previous = if number == 0 { run.instant(0) } else { *starts[number - 1].wait() };
            previous + Duration::from_nanos(ns)
        }
        HostAt::Mark { .. } | HostAt::Point { .. } => unreachable!("the plan has been validated"),
    }
}

/// Injects a group when it is due. If it names the leader or a follower, the leader probes are
/// started a little earlier, so that their answers are there in time.
fn inject_at<'r>(run: &'r Run, group: &[usize], due: Instant) -> Result<Vec<Active<'r>>> {
    sleep_until(due - WARM_UP);
    let is_aimed = group.iter().any(|number| needs_leader(&run.plan.faults[*number].place));
    let _interest = is_aimed.then(|| run.watch_leaders());
    sleep_until(due);
    faults::inject(run, group)
}

fn heal(group: Vec<Active>) -> Result<()> {
    in_parallel(group, Active::heal).into_iter().collect()
}

/// Lets the load run for its length and for `workload.after` from now, and then stops the clients.
fn end_load(run: &Run) {
    let workload = &run.plan.workload;
    let after_ns = if run.plan.faults.is_empty() { 0 } else { run.now_ns() + workload.after_ns };
    sleep_until(run.instant(workload.length_ns.max(after_ns)));
    run.is_load_over.store(true, Ordering::SeqCst);
    run.sample_peer_bytes();
    run.recorded.lock().load_end_ns = run.now_ns();
}
