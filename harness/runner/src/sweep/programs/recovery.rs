//! Plans the second faults of `--second`, from the points of a run with the first.
//!
//! They come at each step that the run without faults did not have, and at each step of the failed
//! node until it waits for work again. Those steps may have their usual names, and still belong to
//! code that runs only after a restart.

use super::fault::{SweepScope, SweptFault, SweptFaultKind};
use super::impact::only_prepares;
use super::plan::CaseSweepPlan;
use super::survey::{ObservedRun, PointSurvey};
use aftermath_core::points::{Action, Point, Points};
use aftermath_judge::steps::is_work;
use aftermath_judge::steps::{Steps, WAIT_NS};
use std::collections::BTreeSet;

/// A second fault is tried at no more than so many points of a step, since its runs multiply with
/// those of the first.
const POINTS_OF_STEP_MAX: usize = 2;

/// A run after its first fault.
pub struct RecoveryRun<'a> {
    plan: &'a CaseSweepPlan,
    observed: ObservedRun<'a>,
    points: &'a Points,
    steps: Steps<'a>,
    /// The point of the first fault.
    first: &'a Point,
}

impl<'a> RecoveryRun<'a> {
    pub fn new(plan: &'a CaseSweepPlan, observed: ObservedRun<'a>, first: &'a Point) -> Self {
        let ObservedRun { points, roles, .. } = observed;
        RecoveryRun { plan, observed, points, steps: Steps::of(&points.list, roles), first }
    }

    /// Whether the recovery went on after the load, when no second fault can come. A node that is
    /// slow to start may not even have begun it.
    pub fn outlasts_load(&self) -> bool {
        let mut late = self.points.after_load.iter().filter(|it| is_work(it, &self.plan.nodes));
        !self.is_back() || late.any(|point| !self.plan.knows(point))
    }

    /// Whether the failed node may make a call of its recovery after the load, as a delayed reaper does.
    pub fn has_late_call(&self) -> bool {
        let is_new = |point: &&Point| {
            let is_known = self.plan.knows(point) || self.later().any(|(_, it)| is_same(it, point));
            point.node == self.first.node && !is_known
        };
        let mut late = self.points.after_load.iter().filter(is_new);
        !self.is_back() || late.any(|it| matches!(it.action, Action::Send(_)) && !only_prepares(it))
    }

    /// Whether the failed node has done any of its usual work again during the load.
    fn is_back(&self) -> bool {
        self.later().any(|(_, point)| self.is_usual_step_of_failed_node(point))
    }

    /// The second faults of `restart-error`: a lost request at each step of the failed node's recovery.
    /// Its usual steps count only until it is sent new work. A reply does not end them, since a recovery
    /// may read and change its tables with the usual statements. The loss of a `BEGIN` or a ping is much
    /// like that of the request after it.
    pub fn failed_calls(&self, scope: &SweepScope) -> Vec<SweptFault> {
        let mut own = self.later().filter(|(_, point)| point.node == self.first.node);
        let input = own.find(|(_, point)| matches!(point.action, Action::Receive(_)));
        let input_ns = input.map(|(_, point)| point.at_ns);
        let mut trials = self.trials(scope, &[SweptFaultKind::LostRequest].into());
        trials.retain(|SweptFault { point, rank, .. }| {
            let is_early = input_ns.is_none_or(|input_ns| point.at_ns < input_ns);
            let is_of_restart = is_early || !self.plan.knows(point);
            *rank == 0 && point.node == self.first.node && is_of_restart && !only_prepares(point)
        });
        trials.sort_by_key(|trial| trial.impact);
        trials
    }

    /// The trials of these kinds of fault. The first of every step comes before the second of any.
    pub fn trials(&self, scope: &SweepScope, kinds: &BTreeSet<SweptFaultKind>) -> Vec<SweptFault> {
        let mut survey = PointSurvey::new(self.observed, &self.steps, &self.plan.nodes, scope);
        survey.circumstances.ignore_backlogs();
        let recovery = self.own_points();
        let mut trials = Vec::new();
        for step in &self.steps.list {
            for kind in kinds {
                let mut candidates = survey.candidates(step, *kind);
                // A crash at the reply seldom differs from one at its request.
                let is_kept = |index: usize| !kind.kills() || self.steps.step_of(index).is_some();
                candidates.retain(|index| recovery.contains(index) && is_kept(*index));
                // The earliest one finds what the first fault has left behind.
                let Some(earliest) = candidates.first().copied() else { continue };
                let mut chosen =
                    survey.circumstances.choose(&candidates, POINTS_OF_STEP_MAX, 0).points;
                chosen.retain(|index| *index != earliest);
                chosen.insert(0, earliest);
                chosen.truncate(POINTS_OF_STEP_MAX);
                trials.extend(survey.trials(step, *kind, &chosen));
                if *kind == SweptFaultKind::PowerLoss {
                    trials.extend(survey.partial_losses(step, &candidates, false, chosen.len()));
                }
            }
        }
        trials.sort_by_key(|trial| trial.rank);
        trials
    }

    /// The points after the first fault, with their indices.
    fn later(&self) -> impl Iterator<Item = (usize, &'a Point)> {
        self.points.list.iter().enumerate().filter(|(_, point)| point.at_ns > self.first.at_ns)
    }

    fn is_usual_step_of_failed_node(&self, point: &Point) -> bool {
        point.node == self.first.node && self.plan.knows(point)
    }

    /// The indices of the points that belong to the recovery.
    fn own_points(&self) -> BTreeSet<usize> {
        let new = self.later().filter(|(_, point)| !self.plan.knows(point));
        let mut own: BTreeSet<usize> = new.map(|(index, _)| index).collect();
        let mut previous_ns = None;
        for (index, point) in self.later().filter(|(_, point)| point.node == self.first.node) {
            let step = self.steps.step_of(index);
            let is_input = step.is_some_and(|step| self.steps.list[step].is_input);
            let has_waited = previous_ns.is_some_and(|at_ns| point.at_ns - at_ns >= WAIT_NS);
            if is_input && has_waited && self.plan.knows(point) {
                break;
            }
            own.insert(index);
            previous_ns = Some(point.at_ns);
        }
        own
    }
}

fn is_same(one: &Point, other: &Point) -> bool {
    one.node == other.node && one.name() == other.name()
}
