//! A case under one recovery strategy, as a [`Subject`].

pub use aftermath_streams::sharing::ReferenceRun;
pub use aftermath_streams::subject::{StrategySubject, judge};

use crate::subject::{Cleared, JudgedRun, Subject};
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::WHOLE;
use aftermath_judge::record::RunId;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::Heading;
use aftermath_scenario::config::{Case, Worlds};
use aftermath_streams::aim;
use aftermath_streams::judge::checkers::Comparison;
use aftermath_streams::judge::timeline::{dataflow, timeline};
use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::run::run_with_passages;
use aftermath_streams::world::{HOSTS_MAX, agreement, trace};
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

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
        self.judged_run(id)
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
