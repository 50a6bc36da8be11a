//! Says at which steps of their programs the faults of a deterministic cluster came.

use super::diagram::shown_points;
use crate::steps::{Roles, Steps, is_idle};
use aftermath_core::check::Operation;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::hosts::{HostAt, HostFault};
use aftermath_core::points::{Action, Point};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_record::program_steps::{ProgramSteps, StepFault, TimedCrash};
use aftermath_record::words::time;
use aftermath_systems::protocol::Nanos;

/// A diagram has the points around at most this many faults, which are the last ones.
const SHOWN_FAULTS: usize = 4;

/// The part of a record about steps. `cluster` is that of the run, if it has one.
pub fn describe(
    plan: &LoadPlan,
    recorded: &Recorded,
    cluster: Option<&ClusterSpec>,
) -> ProgramSteps {
    let Some(spec) = cluster.filter(|spec| spec.deterministic) else {
        return ProgramSteps::default();
    };
    if !plan.has_fault_at_step() {
        let timed_crashes = timed_crashes(plan, recorded, &Roles::of(spec));
        return ProgramSteps { timed_crashes, ..ProgramSteps::default() };
    }
    let mut faults = Vec::new();
    let mut triggers: Vec<&Point> = Vec::new();
    for (number, point) in &recorded.points.triggers {
        let target = hit_hosts(plan, recorded, *number);
        if target.is_empty() {
            continue;
        }
        triggers.push(point);
        let settings = &plan.faults[*number].settings;
        let fails_request = settings.effect().fails_request();
        faults.push(StepFault {
            fault: settings.entry().name.to_string(),
            at_ns: point.at_ns,
            node: point.node.clone(),
            target: Some(target).filter(|target| *target != point.node),
            step: point.name(),
            nth: point.nth,
            after: if fails_request { request_of(&point.action) } else { point.action.phrase() },
            before: None,
            manner: manner(plan, spec, recorded, *number),
        });
    }
    sort_by_key(&mut faults, |fault| fault.at_ns);
    sort_by_key(&mut triggers, |point| point.at_ns);
    let last_triggers = &triggers[triggers.len().saturating_sub(SHOWN_FAULTS)..];
    let points = shown_points(&recorded.points.list, last_triggers);
    ProgramSteps { faults, points, ..ProgramSteps::default() }
}

/// What the fault with this number hit; empty if it was left out. The other nodes of its role
/// follow it in the plan.
fn hit_hosts(plan: &LoadPlan, recorded: &Recorded, number: usize) -> String {
    let settings = &plan.faults[number].settings;
    let is_same = |next: &&HostFault| next.at == HostAt::After(0) && next.settings == *settings;
    let others = plan.faults[number + 1..].iter().take_while(is_same).count();
    let started = recorded.faults[number..=number + others].iter().filter(|hit| hit.at.is_some());
    started.map(|fault| fault.place.as_str()).collect::<Vec<_>>().join(", ")
}

/// How the fault with this number was set, if its name does not say all.
fn manner(
    plan: &LoadPlan,
    spec: &ClusterSpec,
    recorded: &Recorded,
    number: usize,
) -> Option<String> {
    let fault = &plan.faults[number];
    if let Effect::Cluster(ClusterEffect::ErrorReply { after_effect }) = fault.settings.effect() {
        let first = format!("{} its effect", if after_effect { "after" } else { "before" });
        let further = fault.for_ns.map(|ns| format!(", and to all calls for {}", time(ns as f64)));
        return Some(first + &further.unwrap_or_default());
    }
    // A sweep makes the outage of a server from a lost request and a stop.
    let next = plan.faults.get(number + 1).filter(|next| next.at == HostAt::After(0));
    let stop = next.filter(|next| matches!(next.settings.effect(), Effect::Terminate { .. }));
    if let Some(length) =
        stop.and_then(long_time).filter(|_| fault.settings.effect().fails_request())
    {
        return Some(format!("and {} was down for {length}", recorded.faults[number + 1].place));
    }
    if matches!(fault.settings.effect(), Effect::Crash { .. }) {
        return long_time(fault).map(|length| format!("and stayed down for {length}"));
    }
    let pair = recorded.application.overlaps.iter().find(|pair| pair.fault == number)?;
    let rival = &spec.application.as_ref()?.messages[pair.rival].id;
    let rival = if pair.held == pair.rival { "its copy" } else { rival };
    Some(match long_time(fault) {
        Some(length) => format!("for {length}, while {rival} came in"),
        None => format!("while {rival} came in"),
    })
}

fn long_time(fault: &HostFault) -> Option<String> {
    fault.for_ns.filter(|_| fault.is_long()).map(|ns| time(ns as f64))
}

/// The request that fails at a point. A message that answers none stands for itself.
fn request_of(action: &Action) -> String {
    match action {
        Action::Reply(request, _) => request.to_string(),
        Action::Answer(request) => request.clone(),
        Action::Send(_) | Action::Receive(_) | Action::File(..) | Action::Log(_) => {
            action.to_string()
        }
    }
}

/// One entry for each node that a crash at a planned time has met running.
fn timed_crashes(plan: &LoadPlan, recorded: &Recorded, roles: &Roles) -> Vec<TimedCrash> {
    // A run that has observed all of its points must get the same record as one that has not.
    let points = recorded.points.before_faults(&recorded.faults);
    let mut crashes = Vec::new();
    for (planned, injected) in plan.faults.iter().zip(&recorded.faults) {
        let is_crash = matches!(planned.settings.effect(), Effect::Crash { .. });
        if !is_crash || injected.effects.is_empty() || recorded.points.is_cut {
            continue;
        }
        for node in injected.place.split(", ").filter(|host| roles.is_node(host)) {
            crashes.push(timed_crash(&points, &recorded.history, roles, node, injected.until));
        }
    }
    crashes
}

/// A node passes no point while it is down, so its last one before `restart_ns` preceded the crash.
fn timed_crash(
    points: &[Point],
    history: &[Operation],
    roles: &Roles,
    node: &str,
    restart_ns: Nanos,
) -> TimedCrash {
    let own = points.iter().filter(|point| point.node == node);
    let points: Vec<Point> = own.take_while(|point| point.at_ns < restart_ns).cloned().collect();
    let steps = Steps::of(&points, roles);
    let last_step = (0..points.len()).rev().find_map(|point| steps.step_of(point));
    TimedCrash {
        role: roles.role(node).to_string(),
        after: last_step.map(|step| steps.list[step].name.clone()),
        was_idle: is_idle(&points, history),
        steps: steps.list.len() as u64,
    }
}
