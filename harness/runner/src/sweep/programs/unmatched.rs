//! Finds the values of `--step` and `--role` that select no run. Beside a value that does select some, a
//! misspelt one would let a sweep pass without the steps that the user had in mind.

use super::fault::step_matches;
use super::settings::ProgramSweepOptions;
use aftermath_core::cluster::ClusterSpec;
use aftermath_record::program_steps::{PlannedStep, SweepPlan};

/// A value of an option that selects no run in any case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UnmatchedOption {
    Step(String),
    Role(String),
}

/// The first such value, given the complete plan of each case.
pub fn first_unmatched(
    options: &ProgramSweepOptions,
    cases: &[(&ClusterSpec, &SweepPlan)],
) -> Option<UnmatchedOption> {
    let is_tried = |is_selected: &dyn Fn(&ClusterSpec, &PlannedStep) -> bool| {
        cases.iter().any(|(spec, plan)| {
            let mut tried = plan.steps.iter().filter(|it| it.faults.iter().any(|it| it.runs > 0));
            tried.any(|step| is_selected(spec, step))
        })
    };
    let has_step = |part: &str| is_tried(&|_, step| step_matches(&step.name, part));
    let has_role = |name: &str| {
        is_tried(&|spec, step| {
            let nodes = spec.expand(&step.role);
            spec.expand(name).iter().any(|node| nodes.contains(node))
        })
    };
    let step = options.steps.iter().find(|part| !has_step(part)).cloned();
    let role = || options.roles.iter().find(|name| !has_role(name)).cloned();
    step.map(UnmatchedOption::Step).or_else(|| role().map(UnmatchedOption::Role))
}
