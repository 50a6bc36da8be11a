//! Estimates how many input tuples a scenario needs, if its stream ended before the job caught up.
//!
//! A job that is L behind and has the load ρ catches up in L ρ / (1 − ρ). For example, it runs
//! again at 400 s, 130 s behind and at half load, and so catches up at 530 s.

use crate::judge::failed_checkpoints;
use crate::judge::timeouts::keeps_timing_out;
use crate::world::run::RunLog;
use aftermath_judge::record::Measurements;
use aftermath_record::record::{Disruption, Time};
use aftermath_systems::protocol::{Nanos, OperatorId};

/// The stream should outlast the estimated recovery by this share of it. The judge needs a quarter
/// to know that a recovery is over, and the rest covers errors of the estimate.
const RESERVE: f64 = 0.5;

/// A fault or a planned stop.
struct Incident {
    /// When it began, ns.
    start: Nanos,
    running_again: Time,
    /// When a fault ended that leaves its machines alive, ns.
    healed: Nanos,
    disruption: Disruption,
}

/// The number of tuples for the whole job, with two significant digits. `None` if the job caught up,
/// or if it would not in a longer stream either.
pub(crate) fn tuples_needed(
    run: &RunLog,
    reference: &RunLog,
    measured: &Measurements,
) -> Option<u64> {
    let incident = last_incident(run, measured)?;
    let Time::MoreThanNs(observed) = incident.disruption.recovery_time else { return None };
    let restarts_for_ever = keeps_timing_out(run) || failed_checkpoints::keep_failing(run);
    let load = load(reference);
    if restarts_for_ever || run.exceeded().is_some() || load >= 1.0 {
        return None;
    }
    let systems = &run.plan.systems;
    let resumed = incident.running_again.ns()?.max(incident.healed.saturating_sub(incident.start));
    let behind = measured.source_lag?.peak.at_least_ns()?;
    let catch_up = behind as f64 * load / (1.0 - load);
    // The commit after the catch-up ends the recovery, and the next one shows that it is over.
    let commits = systems.edges.iter().any(|edge| edge.contract.commits);
    let for_commits = if commits { 2 * systems.settings.interval } else { 0 };
    let recovery = (resumed as f64 + catch_up + for_commits as f64).max(observed as f64);
    let length = incident.start as f64 + recovery * (1.0 + RESERVE);
    let growth = length / systems.workload.end_at.max(1) as f64;
    let tuples = systems.workload.tuples().count() as u64 * systems.settings.scale;
    Some(round_up((tuples as f64 * growth.max(1.1)) as u64))
}

/// `None` also if the last fault slows the job for ever.
fn last_incident(run: &RunLog, measured: &Measurements) -> Option<Incident> {
    let mut last = measured.planned_stop.map(|stop| Incident {
        start: stop.at_ns,
        running_again: stop.running_again,
        healed: 0,
        disruption: stop.disruption,
    });
    for (fault, (_, hit)) in measured.faults.iter().zip(run.hits()) {
        let Some(recovery) = fault.recovery.filter(|it| !it.is_of_nuisance) else { continue };
        let planned = &run.plan.faults[hit.fault];
        let healed = if planned.kind.kills() { 0 } else { hit.at.saturating_add(planned.for_ns?) };
        let is_later = last.as_ref().is_none_or(|last| last.start <= hit.at);
        if is_later
            && let Some(disruption) =
                recovery.disruption.filter(|of_fault| *of_fault != Disruption::NONE)
        {
            let running_again = recovery.running_again?;
            last = Some(Incident { start: hit.at, running_again, healed, disruption });
        }
    }
    last
}

/// The share of the time for which the busiest machine works, after any rescaling.
fn load(reference: &RunLog) -> f64 {
    let systems = &reference.plan.systems;
    let mut busiest_ns = 0;
    for (number, operator) in (0..).map(OperatorId).zip(&systems.operators) {
        let busy_times = operator.instances.iter().map(|instance| {
            let log = &reference.nodes[systems.instance(*instance).replicas[0].index()].log;
            log.cpu_ns.saturating_add(log.serializing_ns)
        });
        let busy_ns = match systems.rescale {
            Some(rescale) if rescale.operator == number => {
                busy_times.sum::<Nanos>() / Nanos::from(rescale.to)
            }
            _ => busy_times.max().unwrap_or(0),
        };
        busiest_ns = busiest_ns.max(busy_ns);
    }
    busiest_ns as f64 / systems.workload.end_at.max(1) as f64
}

/// The next number with at most two significant digits.
fn round_up(number: u64) -> u64 {
    let unit = 10_u64.pow(number.checked_ilog10().unwrap_or(0).saturating_sub(1));
    number.div_ceil(unit).saturating_mul(unit)
}
