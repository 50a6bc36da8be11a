//! Says what a sweep leaves out, and which option would add it. Each function returns clauses for
//! the list below the table.

use super::fault::{SweepScope, SweptFaultKind};
use aftermath_core::points::Points;
use aftermath_judge::steps::{Roles, Step};
use aftermath_record::program_steps::PlannedStep;
use aftermath_record::words::{distinct, list, plural};
use std::collections::BTreeSet;

/// A list of steps in a sentence has at most so many names.
const NAMES_MAX: usize = 3;

/// Says which roles have steps that are not tried. `steps` is sorted by role.
pub fn other_roles(steps: &[&Step]) -> Vec<String> {
    let of_roles = steps.chunk_by(|one, next| one.role == next.role);
    let clause = |steps: &[&Step]| {
        let role = &steps[0].role;
        format!("{} of {role}: sweep them with --role {role}", plural(steps.len() as u64, "step"))
    };
    of_roles.map(clause).collect()
}

/// Says which kinds of fault apply to some step and are not tried.
pub fn other_kinds(steps: &[PlannedStep], scope: &SweepScope) -> Vec<String> {
    let left_out = SweptFaultKind::ALL
        .into_iter()
        .filter(|kind| kind.is_default() && !scope.kinds.contains(kind));
    let applying = left_out.filter(|kind| steps.iter().any(|step| applies(*kind, step)));
    let names: Vec<String> = applying.map(|kind| kind.name().into()).collect();
    let mut clauses = Vec::new();
    if !names.is_empty() {
        clauses.push(format!("{}, which --faults leaves out", list(names)));
    }
    if !scope.kinds.contains(&SweptFaultKind::Pause) {
        clauses.push("pauses that outlast a lease: add --pause 60s".to_string());
    }
    clauses
}

/// Says which roles lose no power because they seem to write nothing. Stores into a mapped file
/// are no points, so only the user can know.
pub fn without_disk(steps: &[PlannedStep], scope: &SweepScope) -> Option<String> {
    let roles = roles_without(SweptFaultKind::PowerLoss, steps);
    let is_missed = !roles.is_empty() && !scope.has_named_kinds;
    is_missed.then(|| format!("power loss of {}, where no write to a file was seen", list(roles)))
}

/// Says which roles get no SIGTERM, because it would only kill them.
pub fn without_handler(steps: &[PlannedStep], scope: &SweepScope) -> Option<String> {
    let roles = roles_without(SweptFaultKind::Stop, steps);
    let is_missed = !roles.is_empty() && scope.kinds.contains(&SweptFaultKind::Stop);
    is_missed.then(|| {
        format!(
            "process-stop of {}, where no handler makes SIGTERM differ from a crash",
            list(roles)
        )
    })
}

/// Says which of the other kinds of fault fit no step.
pub fn without_steps(steps: &[PlannedStep], scope: &SweepScope, roles: &Roles) -> Vec<String> {
    let why = |kind: SweptFaultKind| match kind {
        SweptFaultKind::LostReply => Some("no step has a reply"),
        SweptFaultKind::LostRequest => Some("no step sends a request"),
        SweptFaultKind::ErrorReply => Some("no step calls a stand-in"),
        SweptFaultKind::Overlap if roles.is_application => Some("no step can be held up"),
        SweptFaultKind::Overlap => Some("it needs [inputs]"),
        _ if kind.is_long() && !roles.is_application => Some("it needs [inputs]"),
        SweptFaultKind::Outage => Some("no step calls a server"),
        SweptFaultKind::SlowCall => Some("no step that changes something can be held up"),
        SweptFaultKind::LongCrash | SweptFaultKind::RestartError => {
            Some("no step changes anything")
        }
        SweptFaultKind::Crash
        | SweptFaultKind::PowerLoss
        | SweptFaultKind::Stop
        | SweptFaultKind::MachineLoss
        | SweptFaultKind::Pause => None,
    };
    let unused = scope.kinds.iter().filter(|kind| !steps.iter().any(|step| applies(**kind, step)));
    unused.filter_map(|kind| Some(format!("{}, since {}", kind.name(), why(*kind)?))).collect()
}

fn applies(kind: SweptFaultKind, step: &PlannedStep) -> bool {
    step.faults.iter().any(|planned| planned.fault == kind.name())
}

/// The roles to none of whose steps a kind of fault applies.
fn roles_without(kind: SweptFaultKind, steps: &[PlannedStep]) -> Vec<String> {
    let mut roles = distinct(steps.iter().map(|step| step.role.clone()));
    roles.retain(|role| !steps.iter().any(|step| step.role == *role && applies(kind, step)));
    roles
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

/// Says that the long faults were tried only at some steps.
pub fn long_faults_at_reads(steps: &[PlannedStep]) -> Option<String> {
    let kinds = [SweptFaultKind::Outage, SweptFaultKind::SlowCall, SweptFaultKind::LongCrash];
    let is_tried = |kind: &SweptFaultKind| steps.iter().any(|step| applies(*kind, step));
    let clause = "long faults at reads and within transactions: add --every-point";
    kinds.iter().any(is_tried).then(|| clause.to_string())
}

/// Says what lies outside the listed part of the load: the steps with these names, and what was cut.
pub fn beyond_the_load(points: &Points, names: &BTreeSet<String>) -> Vec<String> {
    let mut clauses = Vec::new();
    if !names.is_empty() {
        let count = plural(names.len() as u64, "step");
        let mut shown: Vec<&str> = names.iter().take(NAMES_MAX).map(String::as_str).collect();
        shown.extend((names.len() > NAMES_MAX).then_some("…"));
        let shown = shown.join("; ");
        clauses.push(format!(
            "{count} seen only after the load ({shown}): add inputs, or raise `workload.length`"
        ));
    }
    if points.is_cut {
        let kept = points.list.len();
        clauses.push(format!("all that follows the first {kept} points: lower `workload.length`"));
    }
    clauses
}
