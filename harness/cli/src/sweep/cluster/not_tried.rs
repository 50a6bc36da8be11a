//! Says what a sweep leaves out, and which option would add it. Each function returns clauses for
//! the list below the table.

use super::trial::{Kind, Scope};
use aftermath_core::points::{Point, Points, Side};
use aftermath_record::program_steps::PlannedStep;
use aftermath_record::words::{distinct, list, plural};
use aftermath_runner::steps::Step;
use std::collections::BTreeSet;

/// A list of steps in a sentence has at most so many names.
const NAMES_MAX: usize = 3;

/// Says which roles have steps that are not tried. `steps` is sorted by role.
pub fn other_roles(steps: &[&Step]) -> Vec<String> {
    let of_roles = steps.chunk_by(|one, next| one.role == next.role);
    let clause = |steps: &[&Step]| {
        let role = &steps[0].role;
        format!("{} of {role}: add --role {role}", plural(steps.len() as u64, "step"))
    };
    of_roles.map(clause).collect()
}

/// Says which kinds of fault apply to some step and are not tried.
pub fn other_kinds(steps: &[PlannedStep], scope: &Scope) -> Vec<String> {
    let applies = |kind: &Kind| {
        steps.iter().flat_map(|step| &step.faults).any(|planned| planned.fault == kind.name())
    };
    let left_out = Kind::DEFAULT.into_iter().filter(|kind| !scope.kinds.contains(kind));
    let names: Vec<String> = left_out.filter(applies).map(|kind| kind.name().into()).collect();
    let mut clauses = Vec::new();
    if !names.is_empty() {
        clauses.push(format!("{}, which --faults leaves out", list(names)));
    }
    if !scope.kinds.contains(&Kind::Pause) {
        clauses.push("pauses that outlast a lease: add --pause 60s".to_string());
    }
    clauses
}

/// Says which roles lose no power because they seem to write nothing. Stores into a mapped file
/// are no points, so only the user can know.
pub fn without_disk(steps: &[PlannedStep], scope: &Scope) -> Option<String> {
    let has_disk = |step: &PlannedStep| {
        step.faults.iter().any(|planned| planned.fault == Kind::PowerLoss.name())
    };
    let roles = distinct(steps.iter().filter(|step| !has_disk(step)).map(|step| step.role.clone()));
    let is_missed = !roles.is_empty() && !scope.has_named_kinds;
    is_missed.then(|| format!("power loss of {}, where no write to a file was seen", list(roles)))
}

/// Says that not every point was tried. `crowded` is the number of steps with circumstances that no
/// trial meets.
pub fn other_points(steps: &[PlannedStep], crowded: usize) -> Option<String> {
    let is_sampled = |step: &PlannedStep| step.count > 1;
    if crowded > 0 {
        let steps = plural(crowded as u64, "step");
        return Some(format!("some of the many paths through {steps}: add --every-point"));
    }
    let clause = "further inputs that take the same paths: add --every-point";
    steps.iter().any(is_sampled).then(|| clause.to_string())
}

/// Says which steps of the swept nodes lie outside the listed part of the load.
pub fn beyond_the_load(points: &Points, nodes: &BTreeSet<String>) -> Vec<String> {
    let names: BTreeSet<String> = work_after_load(points, nodes).map(Point::name).collect();
    let mut clauses = Vec::new();
    if !names.is_empty() {
        let count = plural(names.len() as u64, "step");
        let mut shown: Vec<&str> = names.iter().take(NAMES_MAX).map(String::as_str).collect();
        shown.extend((names.len() > NAMES_MAX).then_some("…"));
        let shown = shown.join("; ");
        clauses
            .push(format!("{count} seen only after the load ({shown}): raise `workload.length`"));
    }
    if points.is_cut {
        let kept = points.list.len();
        clauses.push(format!("all that follows the first {kept} points: lower `workload.length`"));
    }
    clauses
}

/// The first point of each step with which a swept node has changed something only after the load.
/// What a node does for the final reads of the clients is no part of its work.
pub fn work_after_load<'a>(
    points: &'a Points,
    nodes: &BTreeSet<String>,
) -> impl Iterator<Item = &'a Point> {
    points.after_load.iter().filter(|point| {
        let is_for_client = point.peer.as_ref().is_some_and(|peer| peer.side == Side::Client);
        nodes.contains(&point.node) && point.action.has_effect() && !is_for_client
    })
}
