//! Forks of a base run. The base run goes from tick to tick and is copied before each tick in which
//! a machine is to fail. The machine fails in the copy only.

use super::failure::{Failure, Lengths, as_faults, templates};
use super::kinds::Faults;
use super::points::{Point, Points, points};
use super::reference::ReferenceRun;
use super::rejoin::{
    Cut, complete, foreseeable, leak_shows_at, outputs_until, quiet_from, rejoined, scenario_over,
    standbys_agree,
};
use super::verdict::{End, Verdict, judge_fork};
use crate::plan::RunPlan;
use crate::world::EventWorld;
use crate::world::machine::{Step, Stripped};
use aftermath_core::seed::Seed;
use aftermath_scenario::config::RunConfig;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// Most forks rejoin their reference run before a sink has delivered so many outputs.
const OUTPUTS_EXPECTED: usize = 384;

/// Everything that the forks of a case share.
pub struct SweepContext {
    /// The scenario's plan with additional faults: for each machine that may fail and each kind of
    /// failure those for first failures, and those for single and second ones. They do nothing
    /// until they are armed.
    pub plan: Rc<RunPlan>,
    /// The number of the scenario's own faults.
    own: usize,
    /// The numbers of the additional faults, by template and by whether it is the first of two.
    planned: BTreeMap<(Failure, bool), Range<usize>>,
    pub(super) faults: Faults,
    pub victims: Vec<NodeId>,
    pub reference: ReferenceRun,
    /// The places of the base run.
    pub points: Points,
    /// When the scenario's own faults are over; `None`: forks must run to their end.
    over: Option<Nanos>,
}

/// Whether the state of a fork equals its reference run's again.
enum Back {
    NotYet,
    /// Since this time, ns.
    Since(Nanos),
    /// Since the first time; at the second one the outputs to compare were counted.
    Cut(Nanos, Nanos, Cut),
}

/// The result of a fork.
pub struct Forked {
    /// `None`: the machine never reached the place at which it was to fail.
    pub verdict: Option<Verdict>,
    /// Whether it stopped early, because it had rejoined its reference run.
    pub early: bool,
    /// When it rejoined its reference run or ended, ns.
    pub until: Nanos,
    /// The handlers of its machines, if they were recorded.
    pub steps: Vec<Step>,
}

impl SweepContext {
    pub fn new(config: &RunConfig, seed: u64, lengths: Lengths) -> SweepContext {
        SweepContext::with(config, seed, lengths, &Faults::default())
    }

    /// The context of a sweep that injects these faults.
    pub fn with(config: &RunConfig, seed: u64, lengths: Lengths, faults: &Faults) -> SweepContext {
        let reference = ReferenceRun::run(&Rc::new(RunPlan::reference(config, Seed(seed))));
        let systems = &reference.log.plan.systems;
        let victims = faults.victims(systems);
        let mut extra = Vec::new();
        let mut planned = BTreeMap::new();
        for (kinds, first_of_two) in [(&faults.first, true), (&faults.last, false)] {
            for template in templates(&victims, kinds) {
                let start = extra.len();
                extra.extend(as_faults(systems, template, lengths, first_of_two));
                planned.insert((template, first_of_two), start..extra.len());
            }
        }
        let mut config = config.clone();
        config.faults.extend(extra.iter().cloned());
        let mut plan = RunPlan::build(&config, Seed(seed), 0);
        let own = plan.faults.len() - extra.len();
        planned.values_mut().for_each(|numbers| *numbers = own + numbers.start..own + numbers.end);
        let armed_later = plan.faults[own..].iter_mut().filter_map(|fault| fault.trigger.as_mut());
        armed_later.for_each(|trigger| trigger.nodes.clear());
        let plan = Rc::new(plan);
        let mut base_run = EventWorld::new(&plan, false);
        record_steps(&mut base_run, &victims);
        let machines = base_run.finish().machines;
        let steps = machines.iter().flat_map(|machine| machine.log.steps.iter().flatten());
        let points = points(&plan, steps);
        let over = match scenario_over(&plan, own) {
            Some(over) if foreseeable(&plan, &reference) => Some(over),
            _ => None,
        };
        SweepContext {
            plan,
            own,
            planned,
            faults: faults.clone(),
            victims,
            reference,
            points,
            over,
        }
    }

    /// A base run that is about to start.
    pub fn base_run(&self) -> BaseRun {
        let world = EventWorld::new(&self.plan, false);
        BaseRun { stripped: vec![Stripped::default(); world.machines().len()], world }
    }

    /// Runs a base run without failures until just before the tick of the place with this number.
    pub(super) fn advance(&self, base_run: &mut BaseRun, number: usize) {
        base_run.advance_to(&self.plan, &self.points.list[number]);
        if self.base_run_is_reference() {
            base_run.strip();
        }
    }

    /// Arms a failure in a world. Returns `false` if it comes too late: after the time at which
    /// everything heals no fault hits.
    pub fn arm(&self, world: &mut EventWorld, failure: Failure, first_of_two: bool) -> bool {
        let numbers = self.planned.get(&(failure.template(), first_of_two));
        let mut numbers = numbers.expect("the sweep has this machine and kind").clone();
        numbers.all(|fault| world.arm(fault, failure.address.node, failure.address.awaited()))
    }

    /// Runs a fork until it rejoins its reference run or ends, and judges it. `failures`: how many failures
    /// must have hit after the first tick.
    pub fn run(&mut self, fork: BaseRun, failures: usize) -> Forked {
        self.run_longer(fork, failures, 0)
    }

    /// The same, but the fork is not compared with its reference run until so much later, ns.
    pub(super) fn run_longer(&mut self, fork: BaseRun, failures: usize, by: Nanos) -> Forked {
        let quiet_from = |world: &EventWorld| Some(quiet_from(&self.plan, self.over?, world)? + by);
        let BaseRun { mut world, stripped } = fork;
        // A copied list has no spare room, so it would be moved again and again as it grows.
        for (log, outputs) in world.logs_mut().zip(&self.reference.outputs) {
            log.deliveries.reserve(outputs.len().min(OUTPUTS_EXPECTED));
        }
        let last_input = self.plan.systems.workload.end_at;
        // Any message that was sent has arrived after this time.
        let settles = self.reference.reference_facts.lag_normal_ns + self.plan.tick_ns;
        let mut first = true;
        let mut quiet: Option<Nanos> = None;
        let mut back = Back::NotYet;
        let (end, until) = loop {
            let ended = world.step();
            let now = world.now();
            if std::mem::take(&mut first) {
                if self.injected_failures(&world) < failures {
                    return Forked { verdict: None, early: false, until: now, steps: Vec::new() };
                }
                quiet = quiet_from(&world);
            }
            if let Some(ended) = ended {
                break (End::FullRun(ended), now);
            }
            match &back {
                Back::NotYet if now < last_input && quiet.is_some_and(|quiet| now >= quiet) => {
                    // A machine may have come back later than it was to.
                    quiet = quiet_from(&world);
                    if quiet.is_some_and(|quiet| now >= quiet) {
                        quiet = quiet.max(Some(leak_shows_at(&self.plan, &self.reference, &world)));
                    }
                    if quiet.is_some_and(|quiet| now >= quiet)
                        && rejoined(&self.plan, &self.reference, &world, &stripped)
                        && (self.faults.is_default() || standbys_agree(&self.reference, &world))
                    {
                        back = Back::Since(now);
                    }
                }
                // Wrong outputs that were sent before have arrived.
                Back::Since(since) if now >= since + settles => {
                    let since = *since;
                    back = Back::NotYet;
                    if let Some(mut cut) = outputs_until(&self.reference, &world) {
                        if complete(&self.reference, &world, &stripped, &mut cut) {
                            break (End::Rejoined(cut), since);
                        }
                        back = Back::Cut(since, now, cut);
                    }
                }
                // Outputs before the cut that are still missing are lost.
                Back::Cut(since, at, cut) if now >= at + settles => {
                    break (End::Rejoined(cut.clone()), *since);
                }
                _ => {}
            }
        };
        let early = matches!(end, End::Rejoined(_));
        let logs = world.logs_mut();
        let steps = logs.filter_map(|log| log.steps.take()).flatten().collect();
        let verdict =
            judge_fork((&self.plan, self.own), &mut self.reference, &stripped, world, end);
        Forked { verdict: Some(verdict), early, until, steps }
    }

    /// How many failures have hit.
    fn injected_failures(&self, world: &EventWorld) -> usize {
        let hits = world.machines().iter().flat_map(|machine| &machine.log.hits);
        // A failure on links consists of several faults. All machines note their start.
        let begun = world.machines()[0].log.begun.keys();
        let is_first = |fault: &&usize| self.planned.values().any(|range| range.start == **fault);
        hits.filter(|hit| hit.fault >= self.own).count() + begun.filter(is_first).count()
    }

    /// A redelivery in the plan lengthens the default `drain_within`, also of the forks without
    /// one. Then a run from the start must be given the same, ns.
    pub(super) fn drain_within_ns(&self) -> Option<Nanos> {
        self.faults.redelivers().then_some(self.plan.drain_within_ns)
    }

    /// The number of the scenario's own faults. Those of the sweep follow them in every plan.
    pub(super) fn own_faults(&self) -> usize {
        self.own
    }

    /// Whether the base run has no faults, so that it equals its reference run.
    pub fn base_run_is_reference(&self) -> bool {
        self.own == 0
    }
}

/// A run without the failures of the sweep.
#[derive(Clone)]
pub struct BaseRun {
    pub world: EventWorld,
    /// How much was dropped from each log.
    stripped: Vec<Stripped>,
}

impl BaseRun {
    /// Runs until just before the tick in which a place is reached.
    pub fn advance_to(&mut self, plan: &RunPlan, point: &Point) {
        let tick_end = point.at.div_ceil(plan.tick_ns) * plan.tick_ns;
        while self.world.next_tick_end() < tick_end && self.world.step().is_none() {}
    }

    /// Stops hashing events. Only an audit reads the hash.
    pub(super) fn skip_hashes(&mut self) {
        self.world.logs_mut().for_each(|log| log.skips_hash = true);
    }

    /// Drops recorded outputs and samples. They equal the reference run's, and copies get cheaper.
    pub fn strip(&mut self) {
        for (log, stripped) in self.world.logs_mut().zip(&mut self.stripped) {
            let more = log.strip();
            stripped.outputs += more.outputs;
            stripped.samples += more.samples;
        }
    }
}

/// Makes these machines record their handlers.
pub fn record_steps(world: &mut EventWorld, victims: &[NodeId]) {
    for (node, log) in world.logs_mut().enumerate() {
        if victims.contains(&NodeId(node as u16)) {
            log.steps = Some(Vec::new());
        }
    }
}
