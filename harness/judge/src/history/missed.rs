//! Says which faults of a cluster did not start, and why.

use crate::plan::awaited;
use crate::steps::Roles;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::{HostAt, LeftOut};
use aftermath_core::points::{LOG_PREFIX, Point};
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_record::history::{LeftOutFault, WhyLeftOut};
use aftermath_record::words::{plural, seconds};
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::nearest;
use std::collections::BTreeMap;
use std::ops::Range;

/// The optional faults that did not start.
pub fn left_out(plan: &LoadPlan, recorded: &Recorded) -> Vec<LeftOutFault> {
    let mut faults = Vec::new();
    for (fault, injected) in plan.faults.iter().zip(&recorded.faults) {
        if !fault.is_optional || injected.at.is_some() {
            continue;
        }
        faults.push(LeftOutFault {
            kind: fault.settings.entry().name.to_string(),
            node: injected.place.clone(),
            point: awaited(fault),
            why: match injected.left_out {
                None => WhyLeftOut::NoStep,
                Some(LeftOut::NoTarget) => WhyLeftOut::NoTarget,
                Some(LeftOut::TargetDown) => WhyLeftOut::TargetDown,
            },
        });
    }
    faults
}

/// One note for each reason for which optional faults were left out. The notes have no counts, so
/// that a thousand runs of a search share them.
pub fn notes(left_out: &[LeftOutFault]) -> Vec<String> {
    let mut notes = Vec::new();
    for (why, words) in [
        (WhyLeftOut::NoStep, "whose step did not come"),
        (WhyLeftOut::NoTarget, "that found no target"),
        (WhyLeftOut::TargetDown, "whose target was down"),
    ] {
        if left_out.iter().any(|fault| fault.why == why) {
            notes.push(format!("left out optional faults {words}"));
        }
    }
    notes
}

/// Says, for each fault at a step that the run is missing, what the nodes did instead.
pub fn hints(plan: &LoadPlan, recorded: &Recorded, cluster: Option<&ClusterSpec>) -> Vec<String> {
    let Some(spec) = cluster else { return Vec::new() };
    let has_any_started = recorded.faults.iter().any(|fault| fault.at.is_some());
    let mut steps = None;
    let mut hints = Vec::new();
    for (fault, injected) in plan.faults.iter().zip(&recorded.faults) {
        let HostAt::Step { name, nodes, during, .. } = &fault.at else { continue };
        if injected.at.is_some() || fault.is_optional && has_any_started {
            continue;
        }
        let hint = if injected.left_out.is_some() {
            format!("the step \"{name}\" came, but the fault found no {} to hit", injected.place)
        } else {
            let steps = steps.get_or_insert_with(|| points_by_step(recorded, &Roles::of(spec)));
            // The scenario may have quoted a log line with its values.
            let name = recorded.points.step_names.get(name).unwrap_or(name);
            hint(steps, name, nodes, during.as_ref())
        };
        hints.push(hint);
    }
    hints
}

/// The points of the load, by each name under which a fault can wait for them.
type PointsByStep<'a> = BTreeMap<String, Vec<&'a Point>>;

fn points_by_step<'a>(recorded: &'a Recorded, roles: &Roles) -> PointsByStep<'a> {
    let mut steps = PointsByStep::new();
    for point in
        recorded.points.list.iter().chain(&recorded.points.log_lines).chain(&recorded.points.locks)
    {
        steps.entry(point.name()).or_default().push(point);
        if let Some(peer) = &point.peer {
            steps.entry(point.action.name(Some(roles.role(&peer.host)))).or_default().push(point);
        }
    }
    steps
}

/// Explains why `nodes` did not make the step with this name often enough.
fn hint(
    steps: &PointsByStep,
    name: &str,
    nodes: &[String],
    during: Option<&Range<Nanos>>,
) -> String {
    let Some(points) = steps.get(name) else { return unknown_step(steps, name, nodes) };
    let Some(first) = points.iter().find(|point| nodes.contains(&point.node)) else {
        let node = &points[0].node;
        return format!(
            "it is {node} that makes the step \"{name}\"; add node = \"{node}\" to `at`"
        );
    };
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for point in points {
        if nodes.contains(&point.node) && during.is_none_or(|span| span.contains(&point.at_ns)) {
            *counts.entry(&point.node).or_default() += 1;
        }
    }
    let Some((node, count)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
        return format!(
            "{} made the step \"{name}\" only outside the window, first at {}; change `during`",
            first.node,
            seconds(first.at_ns)
        );
    };
    let times = plural(count, "time");
    let span = if during.is_some() { "in the window" } else { "during the load" };
    format!("{node} made the step \"{name}\" only {times} {span}; lower `nth`")
}

/// Suggests a step of `nodes` in place of a name that no step has.
fn unknown_step(steps: &PointsByStep, name: &str, nodes: &[String]) -> String {
    let own: Vec<&str> = (steps.iter())
        .filter(|(_, points)| points.iter().any(|point| nodes.contains(&point.node)))
        .map(|(step, _)| step.as_str())
        .collect();
    // People tend to quote a message without the level and the logger in front of it.
    let message = name.strip_prefix(LOG_PREFIX);
    let longer =
        message.and_then(|message| own.iter().copied().find(|step| step.contains(message)));
    match longer.or_else(|| nearest(name, own.iter().copied())) {
        Some(near) => format!("no node made the step \"{name}\"; did you mean \"{near}\"?"),
        None if message.is_some() => format!(
            "no node made the step \"{name}\"; copy a line that a node logs during the load"
        ),
        None => format!("no node made the step \"{name}\"; `aftermath sweep` lists the steps"),
    }
}
