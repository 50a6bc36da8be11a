//! Chooses the few points at which the long faults of an application are tried.
//!
//! One retry survives a fault that hits one call, and no lease expires in a second. These faults last for
//! minutes, or hit the recovery itself. Each costs more than a short one, and its outcome depends little on
//! the input, so only the first input that makes a step gets them. The later inputs then come meanwhile.
//!
//! | fault | where |
//! |---|---|
//! | `outage` | at the first call of a role to each server, at each call that changes something, and once for each database or broker while all is idle |
//! | `slow-call` | at each call that changes something, at the first write of a transaction, and at the first of several changes to files |
//! | `long-crash` | after each call that changes something, and after the last of several changes to files |
//! | `restart-error` | after the first change of each role, and after its first delivery from a server; `recovery` then plans the calls that fail |

use super::fault::{FaultForm, SweptFault, SweptFaultKind};
use super::impact::{CallImpact, follows_write, host_of};
use super::survey::{ObservedRun, PointSurvey};
use aftermath_core::points::{Action, Point};
use aftermath_judge::steps::Step;
use std::collections::BTreeSet;

/// An input gets a fault at no more than so many calls with one name.
const CALLS_MAX: usize = 3;

/// Plans the long faults of one step.
pub struct LongFaults<'a> {
    pub observed: ObservedRun<'a>,
    pub survey: &'a PointSurvey<'a>,
    pub step: &'a Step,
    /// The trials of the steps before it.
    pub earlier: Vec<&'a SweptFault>,
    pub every_point: bool,
}

impl LongFaults<'_> {
    pub fn trials(&self, kind: SweptFaultKind) -> Vec<SweptFault> {
        let Step { role, name, .. } = self.step;
        let is_of_step = |it: &&SweptFault| (it.kind, &it.role, &it.step) == (kind, role, name);
        if !self.every_point && self.earlier.iter().any(is_of_step) {
            return Vec::new();
        }
        let mut chosen = self.survey.candidates(self.step, kind);
        let first = chosen.first().copied();
        if !self.every_point || kind == SweptFaultKind::RestartError {
            let input_of = |index: usize| self.observed.inputs.current(self.point(index).at_ns);
            if kind == SweptFaultKind::RestartError {
                // Most is left to recover when a node has just claimed work.
                let claims = self.survey.claims(&self.step.role);
                let is_needed = self.earlier_of_role(kind).count() < claims.len();
                chosen.retain(|index| is_needed && claims.contains(index));
            } else {
                chosen.retain(|index| self.is_telling(kind, *index));
            }
            let input = chosen.first().map(|index| input_of(*index));
            chosen.retain(|index| Some(input_of(*index)) == input);
            // The turns of a loop follow the same step.
            let mut seen = BTreeSet::new();
            chosen.retain(|index| seen.insert(self.survey.previous(*index).map(Point::name)));
            chosen.truncate(CALLS_MAX);
        }
        let mut trials = self.survey.trials(self.step, kind, &chosen);
        if let Some(index) = first.filter(|index| self.needs_idle_restart(kind, *index)) {
            trials.push(self.survey.trial(self.step, kind, index, FaultForm::Idle, trials.len()));
        }
        trials
    }

    fn point(&self, index: usize) -> &Point {
        &self.observed.points.list[index]
    }

    fn earlier_of_role(&self, kind: SweptFaultKind) -> impl Iterator<Item = &&SweptFault> {
        self.earlier.iter().filter(move |it| it.kind == kind && it.role == self.step.role)
    }

    fn is_telling(&self, kind: SweptFaultKind, index: usize) -> bool {
        let points = &self.observed.points.list;
        let point = &points[index];
        let impact = self.survey.impact(self.step, kind, index);
        let changes = impact <= CallImpact::Changes;
        let is_own = |other: &&Point| other.node == point.node;
        let is_of_file = |other: &Point| matches!(other.action, Action::File(..));
        match kind {
            SweptFaultKind::Outage => {
                let is_first_call = self.step.points.first() == Some(&index)
                    && self
                        .earlier_of_role(kind)
                        .all(|trial| host_of(&trial.point) != host_of(point));
                changes || is_first_call
            }
            SweptFaultKind::SlowCall if is_of_file(point) => {
                changes && !points[..index].iter().rfind(is_own).is_some_and(is_of_file)
            }
            // Others wait for the locks of a commit, but can overtake a transaction that has none yet.
            SweptFaultKind::SlowCall => {
                changes || impact == CallImpact::Uncommitted && !follows_write(points, index)
            }
            SweptFaultKind::LongCrash if is_of_file(point) => {
                changes && !points[index + 1..].iter().find(is_own).is_some_and(is_of_file)
            }
            _ => changes,
        }
    }

    /// Whether a point calls a database or a broker that no trial restarts while all is idle.
    fn needs_idle_restart(&self, kind: SweptFaultKind, index: usize) -> bool {
        let roles = self.observed.roles;
        let server = host_of(self.point(index));
        let restarts_it =
            |trial: &&SweptFault| trial.form == FaultForm::Idle && host_of(&trial.point) == server;
        kind == SweptFaultKind::Outage
            && server.is_some_and(|server| !roles.is_stand_in(roles.role(server)))
            && !self.earlier.iter().any(restarts_it)
    }
}

/// Leaves the rank 0, and so a place in the first pass, only to the likeliest trial of each long fault.
pub fn rank(trials: &mut [SweptFault]) {
    for kind in SweptFaultKind::ALL.into_iter().filter(|kind| kind.is_long()) {
        let mut own = Vec::from_iter(trials.iter_mut().filter(|trial| trial.kind == kind));
        own.sort_by_key(|trial| (trial.rank, trial.impact));
        own.into_iter().skip(1).for_each(|trial| trial.rank += 1);
    }
}
