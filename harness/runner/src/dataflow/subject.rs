//! A case under one recovery strategy, as a [`Subject`].

use super::aim::{self, aim};
use super::judge::checkers::Comparison;
use super::judge::record::{Context, record_with};
use super::judge::timeline::{dataflow, timeline};
use super::plan::RunPlan;
pub use super::sharing::ReferenceRun;
use super::sharing::{LastReference, SharedReference, is_built_in};
use super::world::run::{RunLog, run_beside_reference, run_with_passages};
use super::world::{HOSTS_MAX, agreement, trace};
use crate::judge::record::RunId;
use crate::judge::status::mark_different;
use crate::plan::WHOLE;
use crate::subject::{Cleared, JudgedRun, Size, Subject};
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::Heading;
use aftermath_scenario::config::{Case, InputConfig, RunConfig, Scenario, Worlds};
use aftermath_systems::protocol::Nanos;
use std::ops::Range;
use std::rc::Rc;

/// A case under one strategy. Its settings are taken as they are: see
/// [`drawn_case`](super::drawn::drawn_case).
pub struct StrategySubject<'a> {
    scenario: &'a Scenario,
    case: &'a Case,
    worlds: Worlds,
    last_reference: LastReference,
}

/// Makes one run in the event world and judges it.
pub fn judge(scenario: &Scenario, case: &Case, id: RunId) -> (Record, RunLog) {
    let (run, log) = StrategySubject::new(scenario, case, Worlds::Events).run_and_log(id);
    (run.record, log)
}

impl Subject for StrategySubject<'_> {
    /// Checks that turmoil can run so many machines.
    fn preflight(&self, _id: RunId) -> Result<Cleared, RunError> {
        if self.worlds == Worlds::Events {
            return Ok(Cleared::AllSeeds);
        }
        let Case { name, strategy, config, draws, .. } = self.case;
        let machines = RunPlan::reference(config, Seed(0)).systems.nodes.len();
        if machines > HOSTS_MAX {
            return Err(RunError::from(format!(
                "case `{name}` under {strategy} has {machines} machines, but the turmoil world \
                 supports at most {HOSTS_MAX} (the cost of a tick is cubic in their number); use \
                 `--world events`"
            )));
        }
        Ok(if draws.is_some() { Cleared::ThisSeed } else { Cleared::AllSeeds })
    }

    fn run(&self, id: RunId) -> JudgedRun {
        self.run_and_log(id).0
    }

    fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        let plan = aim::plan(&self.case.config, Seed(id.seed), id.stratum.unwrap_or(0));
        let (log, _) = agreement::run(self.worlds.of_seed(id.seed), &plan, true);
        Ok((format!("{:016x}", log.hash), trace::render(&log, &WHOLE)))
    }

    fn timeline(&self, id: RunId, stretch: Option<&Range<Nanos>>) -> Option<Timeline> {
        let reference = &self.reference(id.seed);
        let timeline = if reference.log.exceeded().is_some() {
            Timeline { dataflow: dataflow(&reference.log.plan.systems, &[]), ..Timeline::default() }
        } else {
            let run = run_with_passages(&self.plan(id, reference));
            timeline(&Comparison::new(&run, &reference.log, reference.facts()), stretch)
        };
        let summary = self.case.config.strategy.summary;
        let strategy = summary.split_once(": ").map_or(summary, |(short, _)| short).to_string();
        Some(Timeline { strategy, ..timeline })
    }

    fn to_toml(&self, heading: &Heading) -> String {
        aftermath_scenario::write(heading, &self.case.config)
    }
}

impl<'a> StrategySubject<'a> {
    pub fn new(scenario: &'a Scenario, case: &'a Case, worlds: Worlds) -> StrategySubject<'a> {
        StrategySubject { scenario, case, worlds, last_reference: LastReference::default() }
    }

    /// The same, with the reference run of the previous case of `shared`, if that is alike.
    pub fn sharing(
        scenario: &'a Scenario,
        case: &'a Case,
        worlds: Worlds,
        shared: &SharedReference,
    ) -> StrategySubject<'a> {
        StrategySubject { scenario, case, worlds, last_reference: shared.of(&case.config, worlds) }
    }

    /// The reference run of a seed. It is made once for consecutive runs of that seed.
    pub fn reference(&self, seed: u64) -> Rc<ReferenceRun> {
        self.known_reference(seed).unwrap_or_else(|| self.keep(seed, self.without_faults(seed)))
    }

    fn keep(&self, seed: u64, reference: ReferenceRun) -> Rc<ReferenceRun> {
        let reference = Rc::new(reference);
        self.last_reference.replace(Some((seed, Rc::clone(&reference))));
        reference
    }

    /// The last reference run, if it is also that of this case and seed.
    fn known_reference(&self, seed: u64) -> Option<Rc<ReferenceRun>> {
        let (_, mut reference) = self.last_reference.take().filter(|(last, _)| *last == seed)?;
        let config = &self.case.config;
        if reference.log.plan.reads != config.cluster.sink.reads {
            let log = &mut Rc::get_mut(&mut reference)?.log;
            if log.nodes.iter().any(|node| node.log.sink_got_an_id_twice) {
                return None;
            }
            let workload = log.plan.systems.workload.clone();
            log.plan = Rc::new(RunPlan::reference_with(config, Seed(seed), workload));
        }
        self.last_reference.replace(Some((seed, Rc::clone(&reference))));
        Some(reference)
    }

    fn without_faults(&self, seed: u64) -> ReferenceRun {
        let plan = Rc::new(RunPlan::reference(&self.case.config, Seed(seed)));
        let (log, difference) = agreement::run(self.worlds.of_seed(seed), &plan, false);
        ReferenceRun::new(log, difference.map(|text| format!("in the reference run:\n{text}")))
    }

    /// Makes a run in the event world together with its reference run, unless that is known. Both
    /// begin as one run, which is then copied, and only our strategies are known to copy well.
    fn beside_reference(&self, id: RunId) -> Option<RunLog> {
        let config = &self.case.config;
        let seed = Seed(id.seed);
        let can_fork = config.aimed_swarm().is_none() && is_built_in(config);
        if !can_fork || self.known_reference(id.seed).is_some() {
            return None;
        }
        let bare = Rc::new(RunPlan::reference(config, seed));
        let workload = bare.systems.workload.clone();
        let plan = RunPlan::with_workload(config, seed, id.stratum.unwrap_or(0), None, workload);
        let (log, reference) = run_beside_reference(&Rc::new(plan), &bare);
        self.keep(id.seed, ReferenceRun::new(reference, None));
        Some(log)
    }

    fn plan(&self, id: RunId, reference: &ReferenceRun) -> Rc<RunPlan> {
        let config = &self.case.config;
        let seed = Seed(id.seed);
        let build = || {
            let workload = reference.log.plan.systems.workload.clone();
            Rc::new(RunPlan::with_workload(config, seed, id.stratum.unwrap_or(0), None, workload))
        };
        self.aimed(id, reference).map_or_else(build, |log| log.plan)
    }

    /// The run in the event world, if the swarm is aimed: it comes with the schedule.
    fn aimed(&self, id: RunId, reference: &ReferenceRun) -> Option<RunLog> {
        let config = &self.case.config;
        Some(aim(config, config.aimed_swarm()?, Seed(id.seed), &reference.log).log)
    }

    /// Makes a run and judges it. Also returns its log.
    pub fn run_and_log(&self, id: RunId) -> (JudgedRun, RunLog) {
        let &StrategySubject { scenario, case, worlds, .. } = self;
        let worlds = worlds.of_seed(id.seed);
        let is_fast = worlds == Worlds::Events;
        let known = if is_fast { self.beside_reference(id) } else { None };
        let reference = &self.reference(id.seed);
        let known = known.or_else(|| if is_fast { self.aimed(id, reference) } else { None });
        let (log, difference) = match known {
            Some(log) => (log, None),
            None => agreement::run(worlds, &self.plan(id, reference), false),
        };
        let context = Context { scenario, case, worlds };
        let mut record = record_with(&context, id, &log, (&reference.log, reference.facts()));
        let difference = difference.or_else(|| reference.difference.clone());
        if difference.is_some() {
            mark_different(&mut record);
        }
        let size = size(&case.config, &log.plan, record.length_ns);
        (JudgedRun { record, size, difference, timeline: None }, log)
    }
}

fn size(config: &RunConfig, plan: &RunPlan, length_ns: u64) -> Size {
    let written = plan.drawn.as_ref().map_or(&config.faults, |drawn| &drawn.faults);
    let tasks = plan.systems.operators.iter().filter(|operator| operator.operator().is_some());
    Size {
        faults: written.len() as u64,
        tuples: plan.systems.workload.tuples().count() as u64,
        keys: match config.input {
            InputConfig::Generated { keys, .. } => Some(u64::from(keys)),
            _ => None,
        },
        operators: tasks.count() as u64,
        machines: plan.systems.nodes.len() as u64,
        length_ns,
    }
}
