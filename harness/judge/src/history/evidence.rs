//! Collects the evidence that a run of a workload needs in order to be held.

use super::anomalies::{Checked, shorten};
use super::load::Load;
use super::stuck;
use crate::status::{AfterHealing, Evidence};
use aftermath_core::check::Operation;
use aftermath_core::hosts::{Capabilities, HostEnd, RunError};
use aftermath_core::workload::{Absence, LongOutage, LostNode, Recorded};
use aftermath_record::words::{list, seconds, time};

pub fn collect(
    load: &Load,
    result: &Result<Recorded, RunError>,
    backend: Capabilities,
    checked: &Checked,
) -> Evidence {
    let recorded = load.recorded;
    let mut evidence = Evidence {
        harness_failure: None,
        cut_at_limit: None,
        system_failures: recorded.ended.iter().map(|end| ended(recorded, end)).collect(),
        reference_problem: None,
        reference_is_partial: false,
        is_history: true,
        accepted: load.acknowledged_writes().count() as u64,
        rejection: writes(load).next().map(|write| shorten(write.to_string())),
        delivered: recorded.history.iter().filter(|operation| operation.is_ok()).count() as u64,
        after_healing: after_healing(load, backend),
        pending: recorded.pending.clone(),
        stuck: stuck::count(recorded).map(stuck::reason),
        undecided: checked.undecided.clone(),
        uncounted_inputs: None,
    };
    match result {
        Ok(recorded) => evidence.harness_failure.clone_from(&recorded.impossible),
        // A supervisor outlives the system, and reports the system's failures in `ended`.
        Err(why) if backend.supervises || why.is_unsupported() => {
            evidence.harness_failure = Some(format!("the run has no result: {why}"));
        }
        Err(why) => evidence.system_failures.push(format!("the run has no result: {why}")),
    }
    evidence
}

/// Every attempt to write.
fn writes<'a>(load: &Load<'a>) -> impl Iterator<Item = &'a Operation> + use<'a> {
    let model = load.plan.workload().model;
    load.recorded.history.iter().filter(move |operation| model.writes(&operation.call))
}

/// Why a node that has ended by itself is a failure.
pub fn ended(recorded: &Recorded, end: &HostEnd) -> String {
    let HostEnd { at, host, why, .. } = end;
    let mut earlier =
        recorded.faults.iter().filter(|other| other.at.is_some_and(|start| start <= *at));
    if earlier.any(|fault| fault.place.split([' ', ',']).any(|name| name == host)) {
        format!("node {host} failed to recover, at {}: {why}", seconds(*at))
    } else {
        format!("node {host} ended at {} although no fault had targeted it: {why}", seconds(*at))
    }
}

/// Whether the system served at the end. An earlier write after healing is not enough, because
/// healing itself can bring a system down.
fn after_healing(load: &Load, backend: Capabilities) -> AfterHealing {
    let recorded = load.recorded;
    let plan = load.plan;
    let healed = load.healed_ns.unwrap_or(0);
    let is_late = |write: &&Operation| {
        write.invoked_ns >= healed && write.completed_ns >= recorded.load_end_ns
    };
    let last = writes(load).filter(is_late).last();
    let is_served = last.is_some_and(|write| plan.workload().model.is_acknowledged_write(write));
    // A cluster that is down for good says more than one of its nodes does.
    if let Some(Absence::Permanent(nodes)) = &recorded.absence
        && recorded.long_outage != Some(LongOutage::Permanent)
    {
        return never_rejoined(nodes, healed);
    }
    if let Some(LongOutage::Ended { at_ns }) = recorded.long_outage {
        return AfterHealing::NotSeen(format!(
            "the faults healed at {}, and no write was acknowledged within `drain_within`; a new \
             client was served {} after healing; raise `drain_within`, or let the client reconnect",
            seconds(healed),
            time(at_ns.saturating_sub(healed) as f64)
        ));
    }
    if is_served {
        return with_all_nodes(recorded, backend, healed);
    }
    let since = match load.healed_ns {
        Some(at) => format!("the faults healed at {}", seconds(at)),
        None => format!("the load ended at {}", seconds(recorded.load_end_ns)),
    };
    let Some(last) = last else {
        return AfterHealing::NotSeen(format!("{since}, and no write was tried at the end"));
    };
    let acknowledged = load.acknowledged_writes().map(|write| write.completed_ns).max();
    let down_from = acknowledged.unwrap_or(0).max(healed);
    let waited = last.completed_ns.saturating_sub(down_from);
    let symptom = format!(
        "{since}, and no write was acknowledged in the last {} of the run; the last was {}",
        time(waited as f64),
        shorten(last.to_string())
    );
    match &recorded.long_outage {
        Some(LongOutage::Permanent) => return never_recovered(recorded, backend, &symptom),
        Some(LongOutage::Excused(why)) => {
            return AfterHealing::NotSeen(format!("{symptom}; {why}"));
        }
        Some(LongOutage::Ended { .. }) | None => {}
    }
    // Real time is too short to tell a slow recovery from none. The write that is in flight when
    // the load ends may be the last to succeed, hence the margin.
    let is_ample = waited.saturating_add(plan.timeout_ns) >= AfterHealing::AMPLE_NS;
    if backend.is_simulated() && is_ample && acknowledged.is_some() && load.healed_ns.is_some() {
        AfterHealing::Never(format!("the service never recovered: {symptom}"))
    } else {
        AfterHealing::NotSeen(format!("{symptom}; if recovery is only slow, raise `drain_within`"))
    }
}

/// Whether all nodes were back in time, in a system that served at the end.
fn with_all_nodes(recorded: &Recorded, backend: Capabilities, healed: u64) -> AfterHealing {
    if let Some(Absence::Ended { nodes, at_ns }) = &recorded.absence {
        return AfterHealing::NotSeen(format!(
            "{} did not get ready within `drain_within`, but only {} after the faults healed; \
             raise `drain_within`",
            list(nodes.clone()),
            time(at_ns.saturating_sub(healed) as f64)
        ));
    }
    if recorded.not_ready.is_empty() {
        return AfterHealing::Served;
    }
    let when = if backend.is_simulated() { "again after a restart" } else { "after the faults" };
    let advice = match &recorded.absence {
        Some(Absence::Excused(why)) => why,
        _ => "see the log, or raise `drain_within`",
    };
    let nodes = list(recorded.not_ready.clone());
    AfterHealing::NotSeen(format!("{nodes} did not get ready {when}; {advice}"))
}

fn never_rejoined(nodes: &[LostNode], healed: u64) -> AfterHealing {
    let mut clauses = Vec::new();
    for LostNode { name, exits } in nodes {
        let state = match exits {
            Some(exits) => format!("it had exited {exits} times, and kept failing"),
            None => "it was still not ready".to_string(),
        };
        clauses.push(format!(
            "node {name} never recovered: 15 minutes after the faults healed at {}, {state}",
            seconds(healed)
        ));
    }
    AfterHealing::Never(clauses.join("; "))
}

fn never_recovered(recorded: &Recorded, backend: Capabilities, symptom: &str) -> AfterHealing {
    let system = if backend.is_simulated() { "service" } else { "cluster" };
    let mut why = format!("the {system} never recovered, not even for a new client: {symptom}");
    if !recorded.not_ready.is_empty() {
        why += &format!("; {} did not get ready", list(recorded.not_ready.clone()));
    }
    AfterHealing::Never(why)
}
