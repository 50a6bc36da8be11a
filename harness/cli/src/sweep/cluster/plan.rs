//! Plans the runs of a sweep from the points of a run without faults.

use super::choice::Chosen;
use super::not_tried;
use super::survey::Survey;
use super::trial::{Kind, Scope, Trial};
use aftermath_core::points::{Point, Points, Side};
use aftermath_record::program_steps::{PlannedFault, PlannedStep, SweepPlan};
use aftermath_record::words::plural;
use aftermath_runner::steps::{Roles, Step, Steps};
use std::collections::BTreeSet;

/// A fault is tried at no more than so many points of a step, apart from those of a series.
const POINTS_OF_STEP_MAX: usize = 6;

/// The plan of one case.
pub struct Plan {
    pub table: SweepPlan,
    /// The first trial of every step and kind comes before the second of any.
    pub trials: Vec<Trial>,
    /// The nodes whose steps are tried.
    pub nodes: BTreeSet<String>,
    /// The names of the steps that each node made in the run without faults.
    known: BTreeSet<(String, String)>,
}

impl Plan {
    pub fn new(points: &Points, roles: &Roles, scope: &Scope) -> Plan {
        let steps = Steps::of(&points.list, roles);
        let is_chosen = !scope.nodes.is_empty();
        let nodes = if is_chosen { scope.nodes.clone() } else { own_programs(&points.list, roles) };
        let survey = Survey::new(points, &steps, &nodes, scope);
        let middle_ns = points.list.last().map_or(0, |point| point.at_ns / 2);
        let (swept, mut others): (Vec<&Step>, Vec<&Step>) =
            steps.list.iter().partition(|step| !survey.in_scope(&step.points).is_empty());
        let (selected, unselected): (Vec<&Step>, Vec<&Step>) =
            swept.into_iter().partition(|step| scope.selects(step));

        let mut table = SweepPlan::default();
        let mut trials = Vec::new();
        let mut crowded = BTreeSet::new();
        for step in &selected {
            let mut faults = Vec::new();
            for kind in Kind::ALL {
                let candidates = survey.candidates(step, kind);
                let is_asked = scope.kinds.contains(&kind);
                if candidates.is_empty() || !is_asked && !Kind::DEFAULT.contains(&kind) {
                    continue;
                }
                let chosen = if !is_asked {
                    Chosen { points: Vec::new(), is_complete: true }
                } else if scope.every_point {
                    Chosen { points: candidates, is_complete: true }
                } else {
                    let most = POINTS_OF_STEP_MAX + survey.circumstances.series_points(&candidates);
                    survey.circumstances.choose(&candidates, most, middle_ns)
                };
                if !chosen.is_complete {
                    crowded.insert(&step.name);
                }
                let runs = chosen.points.len() as u64;
                faults.push(PlannedFault { fault: kind.name().to_string(), runs });
                trials.extend(survey.trials(step, kind, &chosen.points));
            }
            let count = survey.in_scope(&step.points).len() as u64;
            let Step { role, name, .. } = step;
            table.steps.push(PlannedStep { role: role.clone(), name: name.clone(), count, faults });
        }
        trials.sort_by_key(|trial| trial.rank);

        others.retain(|step| !roles.is_stand_in(&step.role));
        table.not_tried.extend(not_tried::other_roles(&others));
        if !unselected.is_empty() {
            let steps = plural(unselected.len() as u64, "step");
            table.not_tried.push(format!("{steps} that --step leaves out"));
        }
        table.not_tried.extend(not_tried::other_kinds(&table.steps, scope));
        table.not_tried.extend(not_tried::without_disk(&table.steps, scope));
        if !scope.every_point {
            table.not_tried.extend(not_tried::other_points(&table.steps, crowded.len()));
        }
        table.not_tried.extend(not_tried::beyond_the_load(points, &nodes));
        let all = points.list.iter().chain(&points.after_load);
        let known = all.map(|point| (point.node.clone(), point.name())).collect();
        Plan { table, trials, nodes, known }
    }

    /// Whether the node of a point also made its step in the run without faults.
    pub fn knows(&self, point: &Point) -> bool {
        self.known.contains(&(point.node.clone(), point.name()))
    }
}

/// The nodes of all roles but backing services. A backing service, such as a worker's database,
/// is one of `[servers]`. Outside an application, so is a role that answers the nodes of another role
/// and sends requests to none.
fn own_programs(points: &[Point], roles: &Roles) -> BTreeSet<String> {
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
    points.iter().map(|point| &point.node).filter(is_own).cloned().collect()
}
