//! Decides when faults start and heal, and when the load ends.
//!
//! A fault of a role is planned as one fault for each of its nodes. Such faults form a group, which
//! is injected at one instant. Each group has a thread, so that a slow fault delays no other.
//!
//! A fault that waits for a step forms a chain with the faults that follow it by `after`.

use crate::cluster::faults::{self, Active, needs_leader};
use crate::cluster::node::leaders::WARM_UP;
use crate::cluster::run::Run;
use crate::cluster::threads::{Lock, in_parallel, sleep_until};
use crate::cluster::virtual_time::orders::{Order, watches_points};
use crate::error::Result;
use aftermath_core::hosts::{HostAt, HostFault};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

/// A node stays halted at its step for this long after a fault has started. A pause or a stop goes
/// through the node's agent, which must have sent the signal before the program goes on.
const HALT: Duration = Duration::from_millis(10);

/// The faults of a run, and how far they have got.
struct Schedule {
    run: &'static Run,
    /// The start of each fault of the plan, once that is known.
    starts: Vec<OnceLock<Instant>>,
    /// The number of chains that started at a step and have done all that they do during the load.
    finished_chains: AtomicUsize,
    /// The faults that heal when the load ends.
    unhealed: Lock<Vec<Vec<Active<'static>>>>,
}

/// Injects all faults, ends the load, and heals the faults that have no duration.
pub fn inject_all(run: &'static Run) -> Result<()> {
    let faults = &run.plan.faults;
    let schedule = Arc::new(Schedule {
        run,
        starts: faults.iter().map(|_| OnceLock::new()).collect(),
        finished_chains: AtomicUsize::new(0),
        unhealed: Lock::default(),
    });
    if run.plan.follows_steps {
        let schedule = Arc::clone(&schedule);
        thread::spawn(move || follow_steps(&schedule));
    }
    let timed: Vec<usize> =
        (0..faults.len()).filter(|last| !is_in_chain(&faults[..=*last])).collect();
    schedule.run_groups(&timed);
    end_load(&schedule, !timed.is_empty());
    let unhealed = std::mem::take(&mut *schedule.unhealed.lock());
    unhealed.into_iter().try_for_each(heal)
}

/// Whether the last of these faults waits for a step, or follows one that does.
fn is_in_chain(faults: &[HostFault]) -> bool {
    let first = faults.iter().rfind(|fault| !matches!(fault.at, HostAt::After(_)));
    first.is_some_and(|fault| matches!(fault.at, HostAt::Step { .. }))
}

/// Starts each chain when its step comes. This one thread waits for all steps, however many faults
/// the plan has, so that a fault changes nothing in a run before it starts.
fn follow_steps(schedule: &Arc<Schedule>) -> ! {
    loop {
        let first = Order::AwaitStep.give() as usize;
        let schedule = Arc::clone(schedule);
        thread::spawn(move || {
            let faults = &schedule.run.plan.faults;
            let follows = |number: &usize| matches!(faults[*number].at, HostAt::After(_));
            let followers = (first + 1..faults.len()).take_while(follows);
            let chain: Vec<usize> = [first].into_iter().chain(followers).collect();
            schedule.run_groups(&chain);
            schedule.finished_chains.fetch_add(1, Ordering::SeqCst);
        });
    }
}

impl Schedule {
    /// Runs the faults with these numbers, and returns when those that have a duration have healed.
    fn run_groups(&self, numbers: &[usize]) {
        let run = self.run;
        let faults = &run.plan.faults;
        let groups = numbers.chunk_by(|one, next| are_one_group(&faults[*one], &faults[*next]));
        let unhealed = in_parallel(groups, |group| {
            run_group(run, group, &self.starts).unwrap_or_else(|error| {
                // Other groups may be waiting for the start of this one.
                run.abort(error);
                Vec::new()
            })
        });
        self.unhealed.lock().extend(unhealed);
    }
}

/// Whether two faults differ in their target only, as those of one role do.
fn are_one_group(one: &HostFault, next: &HostFault) -> bool {
    let is_same_instant = matches!(one.at, HostAt::Instant(_)) && one.at == next.at;
    let follows_at_once = next.at == HostAt::After(0) && one.place != next.place;
    (is_same_instant || follows_at_once)
        && one.settings == next.settings
        && one.for_ns == next.for_ns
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
    if matches!(run.plan.faults[group[0]].at, HostAt::Step { .. }) {
        thread::sleep(HALT);
        Order::Resume(group[0]).give();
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
        HostAt::Step { .. } => Instant::now(),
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

/// Lets the load run for its length, and for `workload.after` beyond the last fault. Then it stops
/// the clients. A step that has not come by then starts no fault.
fn end_load(schedule: &Schedule, has_timed_faults: bool) {
    let run = schedule.run;
    let workload = &run.plan.workload;
    let after_ns = if has_timed_faults { run.now_ns() + workload.after_ns } else { 0 };
    sleep_until(run.instant(workload.length_ns.max(after_ns)));
    if watches_points(&run.spec, &run.plan) {
        outlast_chains(schedule);
    }
    run.is_load_over.store(true, Ordering::SeqCst);
    run.sample_peer_bytes();
    run.recorded.lock().load_end_ns = run.now_ns();
}

/// Waits until `workload.after` has passed since the end of each chain. Another step may come at
/// any moment, so only the simulator can say that none has.
fn outlast_chains(schedule: &Schedule) {
    let run = schedule.run;
    loop {
        let chains = schedule.finished_chains.load(Ordering::SeqCst);
        if chains > 0 {
            let last_ns = run.recorded.lock().faults.iter().map(|fault| fault.until).max();
            sleep_until(run.instant(last_ns.unwrap_or(0) + run.plan.workload.after_ns));
        }
        if Order::EndLoad(chains).give() == 1 {
            return;
        }
        thread::sleep(HALT);
    }
}
