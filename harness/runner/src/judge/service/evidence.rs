//! Collects the evidence that a run of a service or an engine needs in order to be held.

use super::ServiceRun;
use crate::judge::ledger::WITNESSES_MAX;
use crate::judge::status::Evidence;
use aftermath_core::hosts::{Exit, HostEnd, InjectedFault, RunResult};
use aftermath_record::record::Counts;
use aftermath_record::words::{client_error, plural, seconds};

const IN_REFERENCE: &str = "in the reference run, ";

pub fn collect(
    judged: &ServiceRun,
    run: &RunResult,
    reference: &RunResult,
    counts: &Counts,
) -> Evidence {
    let mut evidence = Evidence {
        accepted: (0..run.sent.len() as u64).filter(|input| run.accepted(*input)).count() as u64,
        rejection: run.rejection_from(0).map(|(_, why)| client_error(why)),
        after_healing: judged.after_healing.clone(),
        reference_problem: reference_problem(judged, reference, counts),
        ..Evidence::of_stream(counts)
    };
    for (result, prefix) in [(judged.run, ""), (judged.reference, IN_REFERENCE)] {
        match result {
            Ok(RunResult { impossible: Some(why), .. }) => {
                evidence.harness_failure.get_or_insert(format!("{prefix}{why}"));
            }
            Ok(seen) => {
                let ends = seen.ended.iter().filter(|end| !is_idle_exit(judged, seen, end));
                let ends = ends.map(|end| format!("{prefix}{}", ended(seen, end)));
                evidence.system_failures.extend(ends);
                if let Some(pending) = &seen.pending {
                    evidence.pending.get_or_insert(format!("{prefix}{}", pending.why));
                }
            }
            // A supervisor outlives the system, and reports the system's failures in `ended`.
            Err(why) if judged.capabilities().supervises || why.is_unsupported() => {
                evidence
                    .harness_failure
                    .get_or_insert(format!("{prefix}the run has no result: {why}"));
            }
            Err(why) => {
                evidence.system_failures.push(format!("{prefix}the run has no result: {why}"))
            }
        }
    }
    evidence
}

/// Whether a simulated host only shuts down once it has no work, as it does without a fault. A panic
/// must be at the same place in the code, and a failure just after a fault is a failed recovery.
fn is_idle_exit(judged: &ServiceRun, seen: &RunResult, end: &HostEnd) -> bool {
    let quiet_ns = judged.plan.quiet_ns;
    let is_idle = |run: &RunResult, other: &HostEnd| {
        let busy_until = run.outputs.last().map(|output| output.at + quiet_ns);
        (&other.host, other.exit) == (&end.host, end.exit)
            && busy_until.is_some_and(|at| other.at >= at)
    };
    let is_recovering = seen.faults.iter().any(|fault| {
        targets(fault, &end.host)
            && (fault.until..fault.until.saturating_add(quiet_ns)).contains(&end.at)
    });
    let in_reference =
        |reference: &RunResult| reference.ended.iter().any(|end| is_idle(reference, end));
    judged.capabilities().virtual_time
        && is_idle(seen, end)
        && (end.exit == Exit::Success || !is_recovering)
        && judged.reference.as_ref().is_ok_and(in_reference)
}

fn targets(fault: &InjectedFault, host: &str) -> bool {
    fault.place.split([' ', ',']).any(|name| name == host)
}

/// "host a ended at 0.500 s although no fault had targeted it: returned Err(AddrInUse)".
pub fn ended(seen: &RunResult, end: &HostEnd) -> String {
    let HostEnd { at, host, why, .. } = end;
    let mut earlier = seen.faults.iter().filter(|fault| fault.at.is_some_and(|start| start <= *at));
    if earlier.any(|fault| targets(fault, host)) {
        format!("host {host} failed to recover, at {}: {why}", seconds(*at))
    } else {
        format!("host {host} ended at {} although no fault had targeted it: {why}", seconds(*at))
    }
}

/// Whether aggregates differ from those of the reference run, which accepted other inputs.
pub fn aggregates_differ(judged: &ServiceRun, counts: &Counts) -> bool {
    let Some((run, reference)) = judged.observed() else { return false };
    judged.case.config.aggregates
        && counts.lost + counts.wrong + counts.unexpected > 0
        && (0..run.sent.len() as u64).any(|input| run.accepted(input) != reference.accepted(input))
}

fn reference_problem(
    judged: &ServiceRun,
    reference: &RunResult,
    counts: &Counts,
) -> Option<String> {
    let config = &judged.case.config;
    if aggregates_differ(judged, counts) {
        let why = "the reference run accepted other inputs, so the aggregates cannot be compared; \
                   let the client retry until each input is accepted";
        return Some(why.to_string());
    }
    if judged.run.as_ref().is_ok_and(|run| !run.unstable_values.is_empty()) {
        let why = "values were not compared, because they differ between two reference runs; \
                   write only the reproducible part into `value`";
        return Some(why.to_string());
    }
    if reference.pending.is_some() {
        return None;
    }
    let with_output = reference.inputs_with_output();
    let dropped: Vec<u64> = (0..reference.sent.len() as u64)
        .filter(|input| reference.accepted(*input) && !with_output.contains(input))
        .collect();
    if config.filters || config.aggregates || dropped.is_empty() {
        let is_empty = with_output.is_empty() && counts.delivered > 0;
        return is_empty.then(|| "the reference run has no output to compare with".to_string());
    }
    let first: Vec<String> = dropped.iter().take(WITNESSES_MAX).map(u64::to_string).collect();
    let more = if dropped.len() > first.len() { ", …" } else { "" };
    let place = match config.engine {
        Some(_) => "[engine]",
        None => "[service], or call `.filters()` or `.aggregates()`",
    };
    Some(format!(
        "{} had no output even without a fault ({}{more}); if that is intended, set \
         `filters = true` or `aggregates = true` in {place}",
        plural(dropped.len() as u64, "accepted input"),
        first.join(", ")
    ))
}
