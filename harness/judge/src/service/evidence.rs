//! Collects the evidence that a run of a service or an engine needs in order to be held.

use super::ServiceRun;
use crate::ledger::WITNESSES_MAX;
use crate::status::Evidence;
use aftermath_core::hosts::{Exit, HostEnd, InjectedFault, RunError, RunResult};
use aftermath_record::record::Counts;
use aftermath_record::words::{client_error, plural, seconds};
use aftermath_systems::protocol::Nanos;

const IN_REFERENCE: &str = "in the reference run, ";

/// Collects the evidence from both runs. `run` and `reference` are empty if either has no result.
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
        undecided: judged.outliving_state.iter().cloned().collect(),
        ..Evidence::of_stream(counts)
    };
    for (result, prefix) in [(judged.run, ""), (judged.reference, IN_REFERENCE)] {
        add_failures(&mut evidence, judged, result, prefix);
    }
    evidence
}

/// Adds what went wrong in one of the two runs. `prefix` says in which.
fn add_failures(
    evidence: &mut Evidence,
    judged: &ServiceRun,
    result: &Result<RunResult, RunError>,
    prefix: &str,
) {
    match result {
        Ok(RunResult { impossible: Some(why), .. }) => {
            evidence.harness_failure.get_or_insert(format!("{prefix}{why}"));
        }
        Ok(result) => {
            for end in &result.ended {
                if !is_idle_exit(judged, result, end) {
                    evidence.system_failures.push(format!("{prefix}{}", ended(result, end)));
                }
            }
            if let Some(pending) = &result.pending {
                evidence.pending.get_or_insert(format!("{prefix}{}", pending.why));
            }
        }
        Err(why) => {
            let text = format!("{prefix}the run has no result: {why}");
            // A supervisor outlives the system, and reports the system's failures in `ended`.
            if judged.capabilities().supervises || why.is_unsupported() {
                evidence.harness_failure.get_or_insert(text);
            } else {
                evidence.system_failures.push(text);
            }
        }
    }
}

/// Whether a simulated host only shut down because it had no more work, which is no failure.
///
/// The host must have ended in the same way in the reference run, where a panic must be at the same
/// place in the code. An error just after a fault is a failed recovery, even if the host was idle.
fn is_idle_exit(judged: &ServiceRun, result: &RunResult, end: &HostEnd) -> bool {
    let quiet_ns = judged.plan.quiet_ns;
    let Ok(reference) = judged.reference else { return false };
    let is_recovering = result.faults.iter().any(|fault| {
        targets(fault, &end.host)
            && (fault.until..fault.until.saturating_add(quiet_ns)).contains(&end.at)
    });
    let happens_without_faults = reference.ended.iter().any(|other| {
        other.host == end.host && other.exit == end.exit && is_idle(reference, other.at, quiet_ns)
    });
    judged.capabilities().virtual_time
        && is_idle(result, end.at, quiet_ns)
        && (end.exit == Exit::Success || !is_recovering)
        && happens_without_faults
}

/// Whether the last output of a run is at least `quiet_ns` old at this instant.
fn is_idle(result: &RunResult, at: Nanos, quiet_ns: Nanos) -> bool {
    result.outputs.last().is_some_and(|last| at >= last.at + quiet_ns)
}

/// Whether a fault hit this host or one of its links.
fn targets(fault: &InjectedFault, host: &str) -> bool {
    fault.place.split([' ', ',']).any(|name| name == host)
}

/// Describes the end of a host: "host a ended at 0.500 s although no fault had targeted it:
/// returned Err(AddrInUse)".
pub fn ended(result: &RunResult, end: &HostEnd) -> String {
    let HostEnd { at, host, why, .. } = end;
    let mut earlier =
        result.faults.iter().filter(|fault| fault.at.is_some_and(|start| start <= *at));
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

/// Why the reference run does not say which outputs are right, with a hint; `None` if it does.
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
    let place = match config.engine() {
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
