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
    let timed_end_ns = schedule.run_timed_groups(&timed);
    end_load(&schedule, timed_end_ns);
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
        let unhealed = in_parallel(self.groups(numbers), |group| self.run_or_abort(group));
        self.unhealed.lock().extend(unhealed);
    }

    /// The same for the faults that wait for no step. Returns when the last of them was over.
    ///
    /// A thread is started only when its group is almost due, and this thread sleeps in between. So a
    /// deterministic run is the same until then with and without that group, which lets a race
    /// survive when shrinking removes later faults.
    fn run_timed_groups(&self, numbers: &[usize]) -> Option<u64> {
        let run = self.run;
        let mut groups = Vec::new();
        let mut earliest_ns = 0;
        for group in self.groups(numbers) {
            if let HostAt::Instant(ns) = run.plan.faults[group[0]].at {
                earliest_ns = ns;
            }
            groups.push((earliest_ns, group));
        }
        groups.sort_by_key(|(earliest_ns, _)| *earliest_ns);

        thread::scope(|scope| {
            let mut threads = Vec::new();
            for (earliest_ns, group) in groups {
                sleep_until(run.instant(earliest_ns) - WARM_UP);
                threads.push(scope.spawn(move || (self.run_or_abort(group), run.now_ns())));
            }
            sleep_until(run.instant(run.plan.times().length_ns));
            let mut last_end_ns = None;
            for thread in threads {
                let (unhealed, end_ns) = thread.join().expect("a panic ends the process");
                self.unhealed.lock().push(unhealed);
                last_end_ns = last_end_ns.max(Some(end_ns));
            }
            last_end_ns
        })
    }

    fn groups<'n>(&self, numbers: &'n [usize]) -> impl Iterator<Item = &'n [usize]> {
        let faults = &self.run.plan.faults;
        numbers.chunk_by(|one, next| are_one_group(&faults[*one], &faults[*next]))
    }

    fn run_or_abort(&self, group: &[usize]) -> Vec<Active<'static>> {
        run_group(self.run, group, &self.starts).unwrap_or_else(|error| {
            // Other groups may be waiting for the start of this one.
            self.run.abort(error);
            Vec::new()
        })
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
    // A group that was left out counts as started, so that later faults still come.
    let started = injected.first().map_or_else(Instant::now, |fault| fault.started);
    for number in group {
        let _ = starts[*number].set(started);
    }
    if matches!(run.plan.faults[group[0]].at, HostAt::Step { .. }) {
        thread::sleep(halt_time(run.plan.faults[group[0]].for_ns, started));
        Order::Resume(group[0]).give();
    }
    in_parallel(&injected, Active::complete).into_iter().collect::<Result<()>>()?;
    if !injected.iter().all(Active::is_momentary) {
        let Some(for_ns) = run.plan.faults[group[0]].for_ns else { return Ok(injected) };
        wait_out(run, &run.plan.faults[group[0]], started + Duration::from_nanos(for_ns));
    }
    heal(injected)?;
    Ok(Vec::new())
}

/// Waits for the end of a fault. An application that reconnects without a pause would make millions
/// of attempts during a long one, so it is slowed down.
fn wait_out(run: &Run, fault: &HostFault, end: Instant) {
    if !(fault.is_long() && run.spec.deterministic && run.spec.application.is_some()) {
        return sleep_until(end);
    }
    Order::SlowRediallers.give();
    sleep_until(end);
    if let Some(host) = (Order::ReleaseRediallers.give() as usize).checked_sub(1) {
        let name = run.nodes.get(host).map_or("a client", |node| node.name());
        run.doubt_slowed_retries(&format!("{name} reconnected"));
    }
}

/// How long the node of a step stays halted from now on. A short fault must not last longer than it
/// is meant to, so the halt ends with it.
fn halt_time(for_ns: Option<u64>, started: Instant) -> Duration {
    match for_ns.map(Duration::from_nanos) {
        Some(length) if length < HALT => length.saturating_sub(started.elapsed()),
        Some(_) | None => HALT,
    }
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

/// Lets the load run for its length, until the last window of a step is over, and for
/// `workload.after` beyond the last fault. Then it stops the clients. A step that has not come by then starts no fault.
fn end_load(schedule: &Schedule, timed_end_ns: Option<u64>) {
    let run = schedule.run;
    let times = run.plan.times();
    let after_ns = timed_end_ns.map_or(0, |end_ns| end_ns + times.after_ns);
    let windows_ns = run.plan.faults.iter().filter_map(window_end_ns).max().unwrap_or(0);
    sleep_until(run.instant(times.length_ns.max(after_ns).max(windows_ns)));
    if watches_points(&run.spec, &run.plan) {
        outlast_chains(schedule);
    }
    run.is_load_over.store(true, Ordering::SeqCst);
    run.sample_peer_bytes();
    run.recorded.lock().load_end_ns = run.now_ns();
}

/// The end of the window in which a fault waits for its step, if it has one.
fn window_end_ns(fault: &HostFault) -> Option<u64> {
    let HostAt::Step { during: Some(window), .. } = &fault.at else { return None };
    Some(window.end)
}

/// Waits until `workload.after` has passed since the end of each chain. Another step may come at
/// any moment, so only the simulator can say that none has.
fn outlast_chains(schedule: &Schedule) {
    let run = schedule.run;
    let begun = Instant::now();
    let after = Duration::from_nanos(run.plan.times().after_ns);
    loop {
        let chains = schedule.finished_chains.load(Ordering::SeqCst);
        if chains > 0 {
            let last_ns = run.recorded.lock().faults.iter().map(|fault| fault.until).max();
            sleep_until(run.instant(last_ns.unwrap_or(0) + run.plan.times().after_ns));
        }
        if Order::EndLoad(chains).give() == 1 {
            return;
        }
        // Frequent polls would be most of the cost of a fault that lasts for minutes.
        thread::sleep(HALT.max((begun.elapsed() / 100).min(after)));
    }
}
