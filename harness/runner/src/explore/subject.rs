//! Subjects of campaigns: a strategy in the simulated world, which is here, or a service
//! (`service.rs`). A `Block` in `campaign.rs` chooses it.

use super::aim::aim;
use crate::dataflow::judge::checkers::{Comparison, TwinFacts};
use crate::dataflow::judge::record::{Context, record};
use crate::dataflow::judge::story::{dataflow, story};
use crate::dataflow::plan::RunPlan;
use crate::dataflow::world::agreement;
use crate::dataflow::world::run::{RunLog, run_with_passages};
use crate::judge::record::RunId;
use crate::judge::status::mark_different;
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_record::story::Story;
use aftermath_scenario::config::{Case, Scenario, Worlds};
use aftermath_systems::protocol::Nanos;
use std::ops::Range;
use std::rc::Rc;

pub trait Subject {
    /// The outputs without faults, and all else that runs with faults are compared with.
    type Expected;

    /// Runs a seed without faults, or computes the outputs of such a run.
    fn expected(&self, seed: u64) -> Self::Expected;

    /// Runs a seed with faults and judges it.
    fn run(&self, id: RunId, expected: &Self::Expected) -> JudgedRun;

    /// Runs a seed again and tells what went between the machines around its fault, or in this
    /// stretch of time.
    fn tell(&self, id: RunId, expected: &Self::Expected, stretch: Option<&Range<Nanos>>) -> Story;
}

pub struct JudgedRun {
    pub record: Record,
    /// How the two worlds differ, if both ran it and do.
    pub difference: Option<String>,
    /// The timeline of a real run, which cannot be repeated to draw it.
    pub story: Option<Story>,
}

impl JudgedRun {
    /// A run of which only the record is kept.
    pub fn of(record: Record) -> JudgedRun {
        JudgedRun { record, difference: None, story: None }
    }
}

/// A case under one strategy.
pub struct StrategySubject<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a Case,
    pub worlds: Worlds,
}

/// The run without faults.
pub struct Twin {
    pub log: RunLog,
    /// How the two worlds differ, if both ran it and do.
    pub difference: Option<String>,
}

impl Subject for StrategySubject<'_> {
    type Expected = Twin;

    fn expected(&self, seed: u64) -> Twin {
        let plan = Rc::new(RunPlan::twin(&self.case.config, Seed(seed)));
        let (log, difference) = agreement::run(self.worlds.of_seed(seed), &plan, false);
        let difference = difference.map(|text| format!("in the reference run:\n{text}"));
        Twin { log, difference }
    }

    fn run(&self, id: RunId, twin: &Twin) -> JudgedRun {
        self.run_and_log(id, twin).0
    }

    fn tell(&self, id: RunId, twin: &Twin, stretch: Option<&Range<Nanos>>) -> Story {
        let story = if twin.log.exceeded().is_some() {
            Story { dataflow: dataflow(&twin.log.plan.systems, &[]), ..Story::default() }
        } else {
            let facts = TwinFacts::of(&twin.log);
            let run = run_with_passages(&self.plan(id, twin));
            story(&Comparison::new(&run, &twin.log, &facts), stretch)
        };
        let summary = self.case.config.strategy.summary;
        let strategy = summary.split_once(": ").map_or(summary, |(short, _)| short).to_string();
        Story { strategy, ..story }
    }
}

impl StrategySubject<'_> {
    fn plan(&self, id: RunId, twin: &Twin) -> Rc<RunPlan> {
        let (config, seed) = (&self.case.config, Seed(id.seed));
        let build = || {
            let workload = twin.log.plan.systems.workload.clone();
            Rc::new(RunPlan::with_workload(config, seed, id.stratum.unwrap_or(0), None, workload))
        };
        self.aimed(id, twin).map_or_else(build, |log| log.plan)
    }

    /// The run in the event world, if the swarm is aimed: it comes with the schedule.
    fn aimed(&self, id: RunId, twin: &Twin) -> Option<RunLog> {
        let config = &self.case.config;
        Some(aim(config, config.aimed_swarm()?, Seed(id.seed), &twin.log).log)
    }

    pub fn run_and_log(&self, id: RunId, twin: &Twin) -> (JudgedRun, RunLog) {
        let &StrategySubject { scenario, case, worlds } = self;
        let worlds = worlds.of_seed(id.seed);
        let known = if worlds == Worlds::Events { self.aimed(id, twin) } else { None };
        let (log, difference) = match known {
            Some(log) => (log, None),
            None => agreement::run(worlds, &self.plan(id, twin), false),
        };
        let context = Context { scenario, case, worlds };
        let mut record = record(&context, id, &log, &twin.log);
        let difference = difference.or_else(|| twin.difference.clone());
        if difference.is_some() {
            mark_different(&mut record);
        }
        (JudgedRun { difference, ..JudgedRun::of(record) }, log)
    }
}
