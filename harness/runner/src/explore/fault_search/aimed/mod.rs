//! The aimed order: the likeliest faults first, and then faults in what earlier runs have reached.
//!
//! The search goes in rounds. The schedules of a round are chosen before any of them runs, and its
//! runs are studied in their order, so the number of threads changes nothing.
//!
//! | step | file |
//! |---|---|
//! | list the moments of a run | `moments` |
//! | rate the faults that could start at each | `candidates` |
//! | choose the next one | `queue`, one for each aim |
//! | add it to the faults of that run | `schedule` |
//! | list the requests of the first run, and the steps of their handlers | `requests` |
//! | end each round with aborted requests and repeated faults | `leaks` |
//! | remove the faults that a failure does not need | `prune` |
//!
//! `cluster` has the same search for real programs.

mod candidates;
pub(super) mod cluster;
mod leaks;
mod moments;
mod prune;
mod queue;
mod requests;
mod schedule;
#[cfg(test)]
mod tests;

pub(super) use prune::prune;

use super::coverage::Tried;
use super::{Budget, Run, Search};
use crate::subject::activity::Activity;
use aftermath_core::seed::{Draw, Seed};
use aftermath_judge::threads::in_order;
use aftermath_record::record::{Fault, Status};
use aftermath_scenario::config::{FaultConfig, Swarm};
use aftermath_systems::protocol::{Nanos, SECOND};
use candidates::{Aim, Candidate, Offer, Source};
use queue::Queues;
use schedule::Base;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

/// The aims of the first runs.
const OPENING: [Aim; 5] = [Aim::Send, Aim::File, Aim::Send, Aim::File, Aim::Send];
/// The aims of later runs, in a cycle. One without candidates is skipped.
const CYCLE: [Aim; 12] = {
    use Aim::*;
    [
        Message, DiskError, Other, Recovery, File, Reconnect, Send, Recovery, File, DiskError,
        Other, File,
    ]
};
/// After the opening, one of so many runs has a random schedule, for bugs that no aim expects.
const RANDOM: usize = 4;
/// The fewest and the most runs of a round. Between them, a round adds a quarter to the runs.
const ROUND: (usize, usize) = (8, 64);
/// A round ends with one search for leaks for every so many of its other runs, while any is left.
const RUNS_PER_LEAK_SEARCH: usize = 4;
/// The aims of those runs. No later run adds a fault to them, so they never change the other runs.
const LEAK_AIMS: [Aim; 2] = [Aim::Request, Aim::Repetition];
/// The seeds that join the search in each round.
const SEEDS_PER_ROUND: usize = 2;
/// How long after the planned end of the load a fault may start, if the service is still busy.
const OVERTIME: Nanos = 20 * SECOND;

/// Makes the runs, up to the first that is broken.
pub(super) fn runs(search: &Search, budget: &Budget) -> (Vec<Run>, Tried) {
    let mut aimer = Aimer::new(search.swarm, search.seed);
    let mut seeds = search.seeds();
    let mut runs = Vec::<Run>::new();
    let mut aims = Vec::<Option<Aim>>::new();
    let mut studied = 0;
    let mut leak_searches = VecDeque::new();
    // The number of runs without the searches for leaks.
    let mut ordinary = 0;
    let mut random = (0..).map(|nth| search.random(nth));
    while runs.len() < budget.runs && !runs.last().is_some_and(Run::is_broken) {
        let plain = seeds.by_ref().take(SEEDS_PER_ROUND).map(|seed| (seed, &[][..], &[][..]));
        let new = runs.iter().zip(&aims).skip(studied);
        let new = new.filter(|(_, aim)| aim.is_none_or(|aim| !LEAK_AIMS.contains(&aim)));
        let open = new.map(|(run, _)| run).filter(|run| {
            run.record.status == Status::Held && run.faults.len() < search.swarm.most as usize
        });
        let open = open.map(|run| (run.record.run.seed, &run.faults[..], &run.record.faults[..]));
        let bases = Vec::from_iter(plain.chain(open));
        // In parts, since a survey has every packet of its run.
        for bases in bases.chunks(budget.jobs.saturating_mul(2)) {
            let survey = |index: usize| search.survey(bases[index].0, bases[index].1);
            let surveys = in_order(bases.len(), budget.jobs, survey, |_| false);
            for ((seed, faults, injected), activity) in bases.iter().zip(surveys) {
                let Some(run) = activity else { continue };
                aimer.study(*seed, faults, injected, &run);
                if *seed == search.seed && faults.is_empty() {
                    let latency_ns = search.fault_free.config.latency_ns;
                    leak_searches =
                        leaks::faults(&run, search.swarm, latency_ns, budget.lets_clients_vanish);
                }
            }
        }
        studied = runs.len();
        let left = budget.runs - runs.len();
        let size = (ordinary / 4).clamp(ROUND.0, ROUND.1).min(left);
        let mut round = Vec::new();
        for nth in ordinary..ordinary + size {
            let is_random = nth >= OPENING.len() && (nth + 1).is_multiple_of(RANDOM);
            let (aim, schedule) = if is_random { None } else { aimer.next() }.unzip();
            aims.push(aim);
            round.extend(schedule.or_else(|| random.next().map(with_disk_options)));
        }
        ordinary += size;
        let added = (size / RUNS_PER_LEAK_SEARCH).min(left - size).min(leak_searches.len());
        for (aim, fault) in leak_searches.drain(..added) {
            aims.push(Some(aim));
            round.push((search.seed, vec![fault]));
        }
        let run = |index: usize| search.run(round[index].0, round[index].1.clone());
        runs.extend(in_order(round.len(), budget.jobs, run, Run::is_broken));
    }
    let tried = aimer.tried(&aims[..runs.len()]);
    (runs, tried)
}

/// A seed, and the faults to run it with.
type Schedule = (u64, Vec<FaultConfig>);

fn with_disk_options((seed, mut faults): Schedule) -> Schedule {
    for fault in &mut faults {
        fault.settings = fault.settings.clone().with_disk_options();
    }
    (seed, faults)
}

/// What the search has learnt from its runs.
struct Aimer<'a> {
    swarm: &'a Swarm,
    draw: Draw,
    queues: Queues<Aim, (Rc<Base>, Candidate)>,
    /// The shapes and situations of the runs without faults.
    ordinary: BTreeSet<String>,
}

impl Aimer<'_> {
    fn new(swarm: &Swarm, seed: u64) -> Aimer<'_> {
        let draw = Seed(seed).stream("swarm/aimed");
        Aimer { swarm, draw, queues: Queues::new(&OPENING, &CYCLE), ordinary: BTreeSet::new() }
    }

    /// Queues the faults that could be added to a run.
    fn study(&mut self, seed: u64, faults: &[FaultConfig], injected: &[Fault], run: &Activity) {
        let steps = moments::steps(run, injected);
        let messages = moments::messages(run);
        if faults.is_empty() {
            let known = steps.iter().flat_map(|step| [&step.shape, &step.situation]);
            self.ordinary.extend(known.cloned());
        }
        // A workload goes on until its faults are over.
        let busy_until = if run.has_source { run.active_until } else { Nanos::MAX };
        let base = Rc::new(Base {
            seed,
            faults: faults.to_vec(),
            has_peers: run.nodes > 1,
            busy_from: messages.first().map_or(0, |message| message.at),
            latest: busy_until.min(self.swarm.span().end.saturating_add(OVERTIME)),
        });
        // An earlier fault would change the steps that a trigger counts.
        let triggered = injected.iter().filter(|fault| fault.point.is_some());
        let earliest = triggered.map(|fault| fault.at_ns).max().unwrap_or(0);
        let topology = run.topology().targeted(self.swarm);
        let source = Source {
            topology: &topology,
            faults: injected.iter().filter(|fault| !fault.met.is_empty()).collect(),
            steps: &steps,
            messages: &messages,
            ordinary: &self.ordinary,
        };
        for kind in self.swarm.kinds() {
            for Offer { aim, situation, weight, candidate } in source.offers(kind) {
                if candidate.at >= earliest && base.admits(&candidate, self.swarm) {
                    let group = format!("{} {situation}", kind.name);
                    let offered = (Rc::clone(&base), candidate);
                    self.queues.offer(aim, group, weight, offered, &mut self.draw);
                }
            }
        }
    }

    /// The next schedule; `None` if no aim has a candidate.
    fn next(&mut self) -> Option<(Aim, Schedule)> {
        self.queues.next(&mut self.draw, |aim, (base, candidate), draw| {
            let faults = base.extend((aim, &candidate), self.swarm, draw)?;
            Some((aim, (base.seed, faults)))
        })
    }

    /// `aims` has one entry for each run: `None` for a random schedule.
    fn tried(&self, aims: &[Option<Aim>]) -> Tried {
        let count = |aim: Aim| aims.iter().filter(|of_run| **of_run == Some(aim)).count();
        let leak_aims = LEAK_AIMS.iter().filter(|aim| count(**aim) > 0);
        let all_aims = self.queues.aims().chain(leak_aims);
        Tried::Aims {
            runs: all_aims.map(|aim| (aim.words(), count(*aim))).collect(),
            situations: self.queues.tried(),
        }
    }
}
