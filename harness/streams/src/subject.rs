//! Makes and judges the runs of a case under one recovery strategy.

use crate::aim::aim;
use crate::judge::record::{Context, record_with};
use crate::plan::RunPlan;
use crate::sharing::{LastReference, ReferenceRun, SharedReference, is_built_in};
use crate::world::agreement;
use crate::world::run::{RunLog, run_beside_reference};
use aftermath_core::seed::Seed;
use aftermath_judge::judged_run::{JudgedRun, Size};
use aftermath_judge::record::RunId;
use aftermath_judge::status::mark_different;
use aftermath_record::record::Record;
use aftermath_scenario::config::{Case, InputConfig, RunConfig, Scenario, Worlds};
use std::rc::Rc;

/// A case under one strategy. Its settings are taken as they are: see
/// [`drawn_case`](super::drawn::drawn_case).
pub struct StrategySubject<'a> {
    scenario: &'a Scenario,
    pub case: &'a Case,
    pub worlds: Worlds,
    last_reference: LastReference,
}

/// Makes one run in the event world and judges it.
pub fn judge(scenario: &Scenario, case: &Case, id: RunId) -> (Record, RunLog) {
    let (run, log) = StrategySubject::new(scenario, case, Worlds::Events).run_and_log(id);
    (run.record, log)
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

    /// Supplies the reference run of a seed, so that the next run of that seed need not make it.
    pub fn set_reference(&self, seed: u64, reference: Rc<ReferenceRun>) {
        self.last_reference.replace(Some((seed, reference)));
    }

    fn keep(&self, seed: u64, reference: ReferenceRun) -> Rc<ReferenceRun> {
        let reference = Rc::new(reference);
        self.set_reference(seed, Rc::clone(&reference));
        reference
    }

    /// The last reference run, if it is also that of this case and seed.
    fn known_reference(&self, seed: u64) -> Option<Rc<ReferenceRun>> {
        let (_, mut reference) = self.last_reference.take().filter(|(last, _)| *last == seed)?;
        let config = &self.case.config;
        if config.cluster.sinks.is_empty()
            && !reference.log.plan.has_reader(config.cluster.sink.reads)
        {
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

    /// The plan of a run, with the faults that its seed draws.
    pub fn plan(&self, id: RunId, reference: &ReferenceRun) -> Rc<RunPlan> {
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

    /// Makes a run and judges it.
    pub fn judged_run(&self, id: RunId) -> JudgedRun {
        self.run_and_log(id).0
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
        tuples: plan.input_count(),
        keys: match config.input {
            InputConfig::Generated { keys, .. } => Some(u64::from(keys)),
            _ => None,
        },
        operators: tasks.count() as u64,
        machines: plan.systems.nodes.len() as u64,
        length_ns,
    }
}
