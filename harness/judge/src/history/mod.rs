//! Judges a run by its history. There is no reference run: the workload's checker says what is
//! right.
//!
//! | question | file |
//! |---|---|
//! | Which anomalies does the history have? | `anomalies` |
//! | Which nodes lack or repeat writes? | `replicas` |
//! | Which of the missing writes does the system still hold? | `stuck` |
//! | What is missing for the run to hold? | `evidence` |
//! | What were throughput and latency? | `load` |
//! | How long was the whole service down? | `downtime` |
//! | When were only some keys or clients down? | `parts` |
//! | When did throughput recover? | `recovery` |
//! | Which downtime and recovery time follow from these? | `availability` |
//! | How much work is missing from these times? | `untimed` |
//! | When were writes lost, and how did each client and node fare? | `tally` |
//! | At which steps of real programs did the faults come? | `steps` |
//! | Which calls does the sequence diagram of a fault show? | `diagram` |
//! | Which acknowledgement of a worker came too early? | `early_ack` |
//! | Which faults did not start, and why? | `missed` |

mod anomalies;
mod availability;
mod commits;
mod diagram;
mod downtime;
mod early_ack;
mod evidence;
mod load;
mod missed;
mod parts;
mod recovery;
mod replicas;
mod stalls;
mod steps;
mod stuck;
mod tally;
#[cfg(test)]
mod tests;
mod untimed;

use crate::record::{Measurements, RunDescription, RunId, build};
use crate::service::{injected, unreached};
use crate::status::{AfterHealing, Findings};
use aftermath_core::check::{Checker, Operation, Rules};
use aftermath_core::hash::TraceHash;
use aftermath_core::hosts::{Capabilities, RunError};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_record::history::{Event, History, Tenure, kind};
use aftermath_record::record::{
    Claimed, Counts, DETERMINISTIC, Fault, Guarantee, REAL, Record, SERVICE, Unreached, ValueClass,
};
use aftermath_record::words;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_scenario::service_setting;
use anomalies::Checked;
pub use anomalies::{finding, shorten, witness};
pub use diagram::{show_point, shown_points};
use downtime::Gaps;
pub use downtime::longest;
pub use early_ack::mark_early_acknowledgement;
pub use evidence::ended;
use load::Load;
use std::hash::{Hash, Hasher};
pub use untimed::untimed_work_ns;

/// A run of a workload.
pub struct HistoryRun<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    pub plan: &'a LoadPlan,
    /// What the backend observed, or why the run has no result.
    pub result: &'a Result<Recorded, RunError>,
    /// The folder with the history and the logs, relative to the report; `None` if none is kept.
    pub folder: Option<String>,
}

/// Judges a run and writes its record.
pub fn record(run: &HistoryRun, id: RunId) -> Record {
    let hosts = &run.case.config.service.hosts;
    judge(run, id, hosts.capabilities(), hosts.checker())
}

fn judge(run: &HistoryRun, id: RunId, backend: Capabilities, custom: Option<Checker>) -> Record {
    let HistoryRun { case, plan, result, .. } = *run;
    let nothing = Recorded::default();
    let recorded =
        result.as_ref().ok().filter(|recorded| recorded.impossible.is_none()).unwrap_or(&nothing);
    let load = Load::new(plan, recorded);
    let mut checked = Checked::new(&load, custom.as_ref());
    let stuck = stuck::count(recorded);
    if stuck.is_some() {
        stuck::excuse_missing(&mut checked);
    }
    let evidence = evidence::collect(&load, result, backend, &checked);
    let faults = faults(plan, recorded);
    let unreached = unreached(&plan.faults, &recorded.faults);
    let witnesses = checked.witnesses();
    let history = History {
        workload: plan.workload().model.name().to_string(),
        checked: checked.guarantees,
        anomalies: checked.anomalies,
        counted: checked.counted,
        split_brain_ns: checked.split_brain_ns,
        stuck,
        ..measure(&load, &faults, backend.is_simulated(), outline(run, recorded))
    };
    let mut history = History { stale: history.count(kind::STALE), ..history };
    history.notes.extend(checked.notes);
    history.untimed_work_ns = untimed_work_ns(&history, recorded);
    if history.count(kind::LOST) > Some(0) {
        mark_lost(&mut history, &load);
        mark_early_acknowledgement(&mut history);
    }
    let count = |kind| history.count(kind).unwrap_or(0);
    let counts = Counts {
        expected: history.acknowledged_writes,
        delivered: history.ok,
        lost: count(kind::LOST),
        pending: checked.pending,
        duplicates: count(kind::DUPLICATED),
        unexpected: count(kind::UNEXPECTED),
        reordered: count(kind::REORDERED),
        ..Counts::default()
    };
    let wrong_results =
        [kind::STALE, kind::SKIPPED, kind::UNEXPECTED, kind::NOT_LINEARIZABLE, kind::CUSTOM];
    let has_wrong_results = wrong_results.into_iter().any(|kind| count(kind) > 0)
        || history.violations().any(|anomaly| kind::is_of_transactions(&anomaly.kind));
    let claimed = claimed(plan.workload().rules);
    let observed = Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: if has_wrong_results { ValueClass::Diverges } else { ValueClass::Same },
        settles: !matches!(evidence.after_healing, AfterHealing::Never(_)),
        ..claimed
    };
    let violations: Vec<_> = history.violations().map(finding).collect();
    // An idle run is excused from measuring what `expect` bounds. A broken one must not be.
    let is_broken = !violations.is_empty() || !evidence.system_failures.is_empty();
    let is_broken = is_broken || !observed.settles;
    let idle = case.no_faults().unwrap_or_else(|| idle(plan, recorded, &faults, &unreached));
    let findings = Findings {
        violations,
        broken_claims: Vec::new(),
        beyond_claims: false,
        idle: if is_broken { Vec::new() } else { idle },
        unfinished: None,
        evidence,
        claimed: Claimed::Guarantee(claimed),
        observed,
    };
    let measured = Measurements {
        counts,
        faults,
        unreached,
        must_reach: recorded.must_reach.clone(),
        computer: recorded.computer.clone(),
        history: Some(Box::new(history)),
        witnesses,
        length_ns: recorded.length_ns,
        trace_hash: hash(recorded),
        ..Measurements::default()
    };
    build(description(run, recorded, backend, id), measured, findings)
}

/// Which run a record is of, and how to repeat it.
pub fn description<'a>(
    run: &HistoryRun<'a>,
    recorded: &Recorded,
    backend: Capabilities,
    id: RunId,
) -> RunDescription<'a> {
    let HistoryRun { scenario, case, .. } = *run;
    RunDescription {
        options: case.config.shown_options(),
        world: world(backend),
        setting: service_setting(case, scenario.folder()),
        version: recorded.version.clone(),
        schedule: case.generated.as_ref().and_then(|generated| generated.schedule.clone()),
        ..RunDescription::of_case(scenario, case.into(), id)
    }
}

/// The parts of a history section that do not depend on what the operations mean.
pub fn outline(run: &HistoryRun, recorded: &Recorded) -> History {
    let HistoryRun { case, plan, result, .. } = *run;
    let load = Load::new(plan, recorded);
    let count = |is: fn(&Operation) -> bool| recorded.history.iter().filter(|op| is(op)).count();
    let latencies = load.steady_latencies();
    let (interval_ns, intervals) = load.intervals();
    let events = recorded.events.iter().cloned();
    let left_out = missed::left_out(plan, recorded);
    let mut missed_notes = missed::hints(plan, recorded, case.config.cluster());
    missed_notes.extend(missed::notes(&left_out));
    History {
        expected_status: case.expect.status.map(|status| words::status(status).to_string()),
        nodes: result.as_ref().map(|recorded| recorded.nodes.clone()).unwrap_or_default(),
        ok: count(Operation::is_ok) as u64,
        failed: count(Operation::is_fail) as u64,
        unknown: count(Operation::is_unknown) as u64,
        acknowledged_writes: load.acknowledged_writes().count() as u64,
        latency_p50_ns: load::percentile(&latencies, 50),
        latency_p99_ns: load::percentile(&latencies, 99),
        load_end_ns: recorded.load_end_ns,
        interval_ns,
        intervals,
        events: events
            .map(|event| Event { at_ns: event.at_ns, node: event.node, what: event.what })
            .collect(),
        exits: tally::exits(&load),
        steps: steps::describe(plan, recorded, case.config.cluster()),
        notes: recorded.notes.iter().cloned().chain(missed_notes).collect(),
        left_out,
        is_charged: recorded.usage.is_charged(),
        probe_ns: recorded.usage.probe_ns,
        startup_ns: recorded.startup_ns,
        harness_ns: recorded.harness_ns,
        folder: run.folder.clone(),
        ..History::default()
    }
}

fn world(backend: Capabilities) -> &'static str {
    match (backend.virtual_time, backend.supervises) {
        (false, _) => REAL,
        (true, true) => DETERMINISTIC,
        (true, false) => SERVICE,
    }
}

fn mark_lost(history: &mut History, load: &Load) {
    let lost = load.data_type().lost_writes(&load.recorded.history);
    history.lost_after_healing = tally::follow_healing(load, &lost);
    // Writes after the load count in its last interval.
    let last = history.intervals.len().saturating_sub(1);
    for write in lost {
        let at = (write.completed_ns / history.interval_ns.max(1)) as usize;
        history.intervals.get_mut(at.min(last)).into_iter().for_each(|it| it.lost += 1);
    }
}

fn claimed(rules: Rules) -> Guarantee {
    Guarantee {
        gap: rules.may_lose,
        duplicates: rules.may_duplicate,
        value: ValueClass::Same,
        state_same: true,
        memory_bounded: None,
        settles: true,
    }
}

/// Adds to the [`outline`] of a workload what else needs no checker.
fn measure(load: &Load, faults: &[Fault], is_exact: bool, mut outline: History) -> History {
    let gaps = Gaps::new(load, 0);
    let downtimes: Vec<_> = faults
        .iter()
        .map(|fault| gaps.during(fault.at_ns, downtime::window_end(fault, faults)))
        .collect();
    let leaders = load.recorded.leaders.as_ref().map(|tenures| {
        let tenures = tenures.iter().cloned();
        tenures.map(|tenure| Tenure {
            node: tenure.node,
            from_ns: tenure.from_ns,
            until_ns: tenure.until_ns,
        })
    });
    outline.notes.extend(commits::wrong_interval(load, faults));
    History {
        leaders: leaders.map(Iterator::collect),
        downtime: downtime::longest(&downtimes),
        downtimes,
        downtime_after_healing: gaps.after_healing(),
        throughput_recovery: recovery::throughput_recovery(load, is_exact),
        availability: Some(availability::availability(load, faults, is_exact)),
        steady_ppm: load.plan.workload().steady_ppm,
        throughput_drop_ppm: load.throughput_drop_ppm(),
        steady_per_s: load.steady_per_s(),
        bytes_per_write: load.bytes_per_write(),
        clients: tally::clients(load),
        failover: if is_exact { None } else { tally::failover(load) },
        ..outline
    }
}

/// The faults that were injected, in the order of their start.
pub fn faults(plan: &LoadPlan, recorded: &Recorded) -> Vec<Fault> {
    let planned = plan.faults.iter().zip(&recorded.faults);
    let mut faults: Vec<Fault> = planned.filter_map(|(plan, hit)| injected(plan, hit)).collect();
    sort_by_key(&mut faults, |fault| fault.at_ns);
    faults
}

/// Why the schedule was not tested: a fault was never injected, or none had an effect.
pub fn idle(
    plan: &LoadPlan,
    recorded: &Recorded,
    faults: &[Fault],
    unreached: &[Unreached],
) -> Vec<String> {
    let mut reasons: Vec<String> = unreached.iter().map(words::not_injected).collect();
    let required = plan.faults.iter().filter(|fault| !fault.is_optional).count();
    if faults.len() + unreached.len() < required.max(1).min(plan.faults.len()) {
        reasons.push("the run ended before every fault was injected".to_string());
    }
    if !faults.is_empty() && faults.iter().all(|fault| fault.met.is_empty()) {
        reasons.push("no fault had an effect; aim it at a node or a link in use".to_string());
    } else if has_only_failed_actions(recorded) {
        reasons.push("every action failed, and no other fault had an effect".to_string());
    }
    reasons
}

fn has_only_failed_actions(recorded: &Recorded) -> bool {
    let is_action = |number: usize| recorded.actions.iter().any(|attempt| attempt.fault == number);
    let mut faults = recorded.faults.iter().enumerate();
    !recorded.actions.is_empty()
        && recorded.actions.iter().all(|attempt| attempt.failure.is_some())
        && faults.all(|(number, fault)| is_action(number) || fault.effects.is_empty())
}

/// A hash of the history, and of the calls and packets of a deterministic cluster.
pub fn hash(recorded: &Recorded) -> String {
    let mut hash = TraceHash::default();
    if let Some(of_calls) = recorded.hash {
        hash.write_u64(of_calls);
    }
    for operation in &recorded.history {
        let Operation { client, call, invoked_ns, completed_ns, .. } = operation;
        (client, &call.f, &call.key, &call.value, invoked_ns, completed_ns).hash(&mut hash);
        (operation.result(), operation.is_fail()).hash(&mut hash);
    }
    format!("{:016x}", hash.finish())
}
