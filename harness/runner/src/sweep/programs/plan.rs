//! Plans the runs of a sweep from the points of a run without faults.

use super::choice::ChosenPoints;
use super::fault::{SweepScope, SweptFault, SweptFaultKind};
use super::impact::is_lock;
use super::long::{self, LongFaults};
use super::survey::{ObservedRun, PointSurvey};
use super::{not_tried, silent, twins};
use aftermath_application::targets::late::LoadTiming;
use aftermath_core::points::{Point, Points, Side};
use aftermath_judge::steps::is_work;
use aftermath_judge::steps::{Step, Steps};
use aftermath_record::program_steps::{PlannedFault, PlannedStep, SweepPlan};
use aftermath_record::words::plural;
use std::collections::BTreeSet;

/// A fault is tried at no more than so many points of a step, apart from those of a series.
const POINTS_OF_STEP_MAX: usize = 6;

/// A step gets at most so many overlaps beyond those.
const OTHER_OVERLAPS_MAX: usize = 20;

/// The plan of one case.
#[derive(Clone)]
pub struct CaseSweepPlan {
    pub table: SweepPlan,
    /// The stratum of each is its index plus one. Those at timers come last.
    pub trials: Vec<SweptFault>,
    /// The number of trials before those at timers.
    pub early_trials: usize,
    /// The nodes whose steps are tried.
    pub nodes: BTreeSet<String>,
    /// The names of the steps that each node made in the run without faults.
    known: BTreeSet<(String, String)>,
    /// The names of the steps with circumstances that no trial meets.
    crowded: BTreeSet<String>,
    /// The names of the steps that timers make after the load.
    pub late: BTreeSet<String>,
    /// Those of them that another load has met.
    awaited: BTreeSet<String>,
}

impl CaseSweepPlan {
    /// The plan for the steps of the load. [`CaseSweepPlan::finish`] says what it leaves out.
    pub fn new(observed: ObservedRun, scope: &SweepScope) -> CaseSweepPlan {
        let points = observed.points;
        let is_chosen = !scope.nodes.is_empty();
        let all = points.list.iter().chain(&points.after_load);
        let mut plan = CaseSweepPlan {
            table: SweepPlan::default(),
            trials: Vec::new(),
            nodes: if is_chosen { scope.nodes.clone() } else { own_programs(observed) },
            known: all.map(|point| (point.node.clone(), point.name())).collect(),
            early_trials: 0,
            crowded: BTreeSet::new(),
            late: BTreeSet::new(),
            awaited: BTreeSet::new(),
        };
        plan.add(observed, scope, LoadTiming::default(), |_| true);
        plan.add_locks(observed, scope);
        plan.trials.sort_by_key(|trial| trial.rank);
        plan.early_trials = plan.trials.len();
        plan
    }

    /// Adds the overlaps just before a node locks a file. Among the other points, these would only
    /// tell more circumstances apart, so they are planned by themselves.
    fn add_locks(&mut self, observed: ObservedRun, scope: &SweepScope) {
        let Points { list, locks, commits, .. } = observed.points;
        if locks.is_empty() || !scope.kinds.contains(&SweptFaultKind::Overlap) {
            return;
        }
        let mut list = [&list[..], locks].concat();
        list.sort_by_key(|point| point.at_ns);
        let points = &Points { list, commits: commits.clone(), ..Points::default() };
        let is_lock = |step: &Step| is_lock(&points.list[step.points[0]]);
        self.add(ObservedRun { points, ..observed }, scope, LoadTiming::default(), is_lock);
    }

    /// Notes a timer with these steps, for which no run has been planned yet.
    pub fn add_unsurveyed(&mut self, names: &BTreeSet<String>) {
        self.table.unsurveyed_timers += 1;
        self.awaited.extend(names.iter().cloned());
    }

    /// Adds the steps with these names, from a run whose load was changed to meet them.
    pub fn add_late(
        &mut self,
        observed: ObservedRun,
        scope: &SweepScope,
        timing: LoadTiming,
        names: &BTreeSet<String>,
    ) {
        let points = &observed.points.list;
        self.awaited.extend(points.iter().map(Point::name).filter(|name| names.contains(name)));
        let is_late =
            |step: &Step| step.points.iter().any(|it| names.contains(&points[*it].name()));
        self.add(observed, scope, timing, is_late);
    }

    fn add(
        &mut self,
        observed: ObservedRun,
        scope: &SweepScope,
        timing: LoadTiming,
        is_wanted: impl Fn(&Step) -> bool,
    ) {
        let points = &observed.points.list;
        let steps = Steps::of(points, observed.roles);
        let nodes = self.nodes.clone();
        let survey = PointSurvey::new(observed, &steps, &nodes, scope);
        let middle_ns = points.last().map_or(0, |point| (timing.delay_ns + point.at_ns) / 2);
        let mut trials = Vec::new();
        for step in steps.list.iter().filter(|step| is_wanted(step) && scope.selects(&step.name)) {
            let count = survey.in_scope(&step.points).len() as u64;
            if count == 0 {
                continue;
            }
            for kind in SweptFaultKind::ALL {
                let candidates = survey.candidates(step, kind);
                let is_asked = scope.kinds.contains(&kind);
                if candidates.is_empty() || !is_asked && !kind.is_default() {
                    continue;
                }
                if kind.is_long() {
                    let earlier = self.trials.iter().chain(&trials).collect();
                    let every_point = scope.every_point;
                    let faults =
                        LongFaults { observed, survey: &survey, step, earlier, every_point };
                    let mut own = faults.trials(kind);
                    if !own.is_empty() {
                        own.retain(|_| is_asked);
                        self.enter(step, count, kind, own.len() as u64);
                    }
                    trials.extend(own.into_iter().map(|trial| SweptFault { timing, ..trial }));
                    continue;
                }
                let chosen = if !is_asked {
                    ChosenPoints { points: Vec::new(), is_complete: true }
                } else if scope.every_point {
                    ChosenPoints { points: candidates, is_complete: true }
                } else {
                    let circumstances = survey.circumstances_for(kind);
                    let most = POINTS_OF_STEP_MAX + circumstances.series_points(&candidates);
                    // An early input has the most later ones to overlap with, and may create a row.
                    let near_ns = if kind == SweptFaultKind::Overlap { 0 } else { middle_ns };
                    circumstances.choose(&candidates, most, near_ns)
                };
                if !chosen.is_complete {
                    self.crowded.insert(step.name.clone());
                }
                let mut own = survey.trials(step, kind, &chosen.points);
                if kind == SweptFaultKind::Stop && is_asked {
                    own.extend(survey.stop_in_wait(step, own.len()));
                } else if kind == SweptFaultKind::PowerLoss && is_asked {
                    let all = survey.candidates(step, kind);
                    own.extend(survey.partial_losses(step, &all, scope.every_point, own.len()));
                } else if kind == SweptFaultKind::Overlap && is_asked {
                    for others in survey.other_overlaps(step, &chosen.points) {
                        if others.len() > OTHER_OVERLAPS_MAX {
                            self.crowded.insert(step.name.clone());
                        }
                        for (index, form) in others.into_iter().take(OTHER_OVERLAPS_MAX) {
                            own.push(survey.trial(step, kind, index, form, own.len()));
                        }
                    }
                }
                self.enter(step, count, kind, own.len() as u64);
                trials.extend(own.into_iter().map(|trial| SweptFault { timing, ..trial }));
            }
            self.row(step, count);
        }
        long::rank(&mut trials);
        trials.sort_by_key(|trial| trial.rank);
        if !scope.every_point && !scope.has_own_faults {
            trials = twins::merge(trials, points);
            if !scope.has_second_faults {
                trials = silent::merge(trials, observed.points);
            }
        }
        self.trials.extend(trials);
    }

    /// The row of a step. A new one comes after the others of its role.
    fn row(&mut self, Step { role, name, .. }: &Step, count: u64) -> &mut PlannedStep {
        let rows = &mut self.table.steps;
        let place = rows.iter().position(|row| (&row.role, &row.name) == (role, name));
        let place = place.unwrap_or_else(|| {
            let place =
                rows.iter().rposition(|row| row.role == *role).map_or(rows.len(), |it| it + 1);
            let row =
                PlannedStep { role: role.clone(), name: name.clone(), count, faults: Vec::new() };
            rows.insert(place, row);
            place
        });
        &mut rows[place]
    }

    /// Adds so many runs to a cell of the table.
    fn enter(&mut self, step: &Step, count: u64, kind: SweptFaultKind, runs: u64) {
        let faults = &mut self.row(step, count).faults;
        match faults.iter_mut().find(|planned| planned.fault == kind.name()) {
            Some(planned) => planned.runs += runs,
            None => faults.push(PlannedFault { fault: kind.name().to_string(), runs }),
        }
    }

    /// Lists what is not tried, given the run that the plan was made from.
    pub fn finish(&mut self, ObservedRun { points, roles, .. }: ObservedRun, scope: &SweepScope) {
        let steps = Steps::of(&points.list, roles);
        let is_swept =
            |step: &&Step| step.points.iter().any(|it| self.nodes.contains(&points.list[*it].node));
        let (swept, mut others): (Vec<&Step>, Vec<&Step>) = steps.list.iter().partition(is_swept);
        others.retain(|step| !roles.is_stand_in(&step.role));
        let unselected = swept.iter().filter(|step| !scope.selects(&step.name)).count();

        let SweepPlan { steps: rows, not_tried, shared, .. } = &mut self.table;
        *shared = self.trials.iter().map(|trial| trial.stands_for.len() as u64).sum();
        not_tried.extend(not_tried::other_roles(&others));
        if unselected > 0 {
            not_tried.push(format!("{} that --step leaves out", plural(unselected as u64, "step")));
        }
        not_tried.extend(not_tried::other_kinds(rows, scope));
        not_tried.extend(not_tried::without_disk(rows, scope));
        not_tried.extend(not_tried::without_handler(rows, scope));
        not_tried.extend(not_tried::without_steps(rows, scope, roles));
        if !scope.every_point {
            not_tried.extend(not_tried::other_points(rows, self.crowded.len()));
            not_tried.extend(not_tried::long_faults_at_reads(rows));
        }
        let after_load = points.after_load.iter().filter(|point| is_work(point, &self.nodes));
        let mut late: BTreeSet<String> =
            after_load.map(Point::name).chain(self.late.clone()).collect();
        late.retain(|name| !self.awaited.contains(name) && scope.selects(name));
        not_tried.extend(not_tried::beyond_the_load(points, &late));
    }

    /// Whether the node of a point also made its step in the run without faults.
    pub fn knows(&self, point: &Point) -> bool {
        self.known.contains(&(point.node.clone(), point.name()))
    }
}

/// The nodes of all roles but backing services. A backing service, such as a worker's database,
/// is one of `[servers]`. Outside an application, so is a role that answers the nodes of another role
/// and sends requests to none.
fn own_programs(ObservedRun { points: all, roles, .. }: ObservedRun) -> BTreeSet<String> {
    let points = &all.list;
    let mut requesting = BTreeSet::new();
    let mut serving = BTreeSet::new();
    for point in points {
        let Some(peer) = point.peer.as_ref().filter(|peer| roles.is_node(&peer.host)) else {
            continue;
        };
        let roles_of_side = if peer.side == Side::Client { &mut serving } else { &mut requesting };
        roles_of_side.insert(roles.role(&point.node));
    }
    let is_own = |node: &&String| {
        let role = roles.role(node);
        let only_answers = serving.contains(role) && !requesting.contains(role);
        !roles.is_server(node) && (roles.is_application || !only_answers)
    };
    // A node of an application may do all its work on a timer.
    let late = if roles.is_application { all.after_load.as_slice() } else { &[] };
    points.iter().chain(late).map(|point| &point.node).filter(is_own).cloned().collect()
}
