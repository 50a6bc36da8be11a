//! Says at which steps of their programs the faults of a deterministic cluster came.

use crate::steps::{Roles, Steps, is_idle};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::hosts::{HostAt, HostFault};
use aftermath_core::points::{Action, Point};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::workload::{Recorded, WorkloadPlan};
use aftermath_record::program_steps::{
    PointAction, ProgramSteps, ShownPoint, StepFault, TimedCrash,
};
use aftermath_record::words::plural;
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::nearest;
use std::collections::BTreeSet;

/// A diagram has so many points of a node up to its fault, and so many after it.
const SHOWN_BEFORE: usize = 8;
const SHOWN_AFTER: usize = 16;

/// The part of a record about steps. `cluster` is that of the run, if it has one.
pub fn describe(
    plan: &WorkloadPlan,
    recorded: &Recorded,
    cluster: Option<&ClusterSpec>,
) -> ProgramSteps {
    let Some(spec) = cluster.filter(|spec| spec.deterministic) else {
        return ProgramSteps::default();
    };
    if !plan.follows_steps {
        let timed_crashes = timed_crashes(plan, recorded, &Roles::of(spec));
        return ProgramSteps { timed_crashes, ..ProgramSteps::default() };
    }
    let mut faults = Vec::new();
    let mut shown = BTreeSet::new();
    let points = &recorded.points.list;
    for (number, point) in &recorded.points.triggers {
        let settings = &plan.faults[*number].settings;
        let is_lost_reply = settings.effect() == Effect::Cluster(ClusterEffect::LoseReply);
        faults.push(StepFault {
            fault: settings.entry().name.to_string(),
            at_ns: point.at_ns,
            node: point.node.clone(),
            target: other_target(plan, recorded, *number, &point.node),
            step: point.name(),
            nth: point.nth,
            after: if is_lost_reply { request_of(&point.action) } else { point.action.phrase() },
            before: None,
        });
        let end = points.partition_point(|other| other.at_ns <= point.at_ns);
        let is_own = |index: &usize| points[*index].node == point.node;
        shown.extend((0..end).rev().filter(is_own).take(SHOWN_BEFORE));
        shown.extend((end..points.len()).filter(is_own).take(SHOWN_AFTER));
    }
    sort_by_key(&mut faults, |fault| fault.at_ns);
    let points = shown.into_iter().map(|index| show(&points[index])).collect();
    ProgramSteps { faults, points, ..ProgramSteps::default() }
}

/// What the fault with this number hit, unless that is only `node`. The other nodes of its role
/// follow it in the plan.
fn other_target(
    plan: &WorkloadPlan,
    recorded: &Recorded,
    number: usize,
    node: &str,
) -> Option<String> {
    let settings = &plan.faults[number].settings;
    let is_same = |next: &&HostFault| next.at == HostAt::After(0) && next.settings == *settings;
    let others = plan.faults[number + 1..].iter().take_while(is_same).count();
    let hit = recorded.faults[number..=number + others].iter().map(|fault| fault.place.as_str());
    Some(hit.collect::<Vec<_>>().join(", ")).filter(|target| target != node)
}

/// Says, for each fault whose step never came, what the nodes did instead.
pub fn hints(plan: &WorkloadPlan, recorded: &Recorded) -> Vec<String> {
    let points = &recorded.points.list;
    let mut hints = Vec::new();
    for (fault, injected) in plan.faults.iter().zip(&recorded.faults) {
        let (HostAt::Step { name, nodes, .. }, None) = (&fault.at, injected.at) else { continue };
        let (own, others): (Vec<&Point>, Vec<&Point>) =
            points.iter().partition(|point| nodes.contains(&point.node));
        let is_named = |point: &&&Point| point.name() == *name;
        let own_names: BTreeSet<String> = own.iter().map(|point| point.name()).collect();
        hints.push(if let Some(last) = own.iter().filter(is_named).max_by_key(|point| point.nth) {
            let times = plural(last.nth, "time");
            format!(
                "{} made the step \"{name}\" only {times} during the load; lower `nth`",
                last.node
            )
        } else if let Some(Point { node, .. }) = others.iter().find(is_named) {
            format!("it is {node} that makes the step \"{name}\"; add node = \"{node}\" to `at`")
        } else if let Some(near) = nearest(name, own_names.iter().map(String::as_str)) {
            format!("no node made the step \"{name}\"; did you mean \"{near}\"?")
        } else {
            format!("no node made the step \"{name}\"; `aftermath sweep` lists the steps")
        });
    }
    hints
}

/// The request whose reply is lost at a point. A message that answers none stands for itself.
fn request_of(action: &Action) -> String {
    match action {
        Action::Reply(request, _) => request.to_string(),
        Action::Answer(request) => request.clone(),
        Action::Send(_) | Action::Receive(_) | Action::File(..) => action.to_string(),
    }
}

fn show(point: &Point) -> ShownPoint {
    let action = match point.action {
        Action::Send(_) | Action::Answer(_) => PointAction::Send,
        Action::Receive(_) | Action::Reply(..) => PointAction::Receive,
        Action::File(..) => PointAction::File,
    };
    ShownPoint {
        at_ns: point.at_ns,
        node: point.node.clone(),
        action,
        peer: point.peer.as_ref().map(|peer| peer.host.clone()),
        text: point.action.to_string(),
    }
}

/// One entry for each node that a crash at a planned time has met running.
fn timed_crashes(plan: &WorkloadPlan, recorded: &Recorded, roles: &Roles) -> Vec<TimedCrash> {
    let mut crashes = Vec::new();
    for (planned, injected) in plan.faults.iter().zip(&recorded.faults) {
        let is_crash = matches!(planned.settings.effect(), Effect::Crash { .. });
        if !is_crash || injected.effects.is_empty() || recorded.points.is_cut {
            continue;
        }
        for node in injected.place.split(", ").filter(|host| roles.is_node(host)) {
            crashes.push(timed_crash(recorded, roles, node, injected.until));
        }
    }
    crashes
}

/// A node passes no point while it is down, so its last one before `restart_ns` preceded the crash.
fn timed_crash(recorded: &Recorded, roles: &Roles, node: &str, restart_ns: Nanos) -> TimedCrash {
    let own = recorded.points.list.iter().filter(|point| point.node == node);
    let points: Vec<Point> = own.take_while(|point| point.at_ns < restart_ns).cloned().collect();
    let steps = Steps::of(&points, roles);
    let last_step = (0..points.len()).rev().find_map(|point| steps.step_of(point));
    TimedCrash {
        role: roles.role(node).to_string(),
        after: last_step.map(|step| steps.list[step].name.clone()),
        was_idle: is_idle(&points, &recorded.history),
        steps: steps.list.len() as u64,
    }
}
