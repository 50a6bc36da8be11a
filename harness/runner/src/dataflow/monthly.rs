//! Adds up what the failures of one seed cost in a month.
//!
//! Suppose that each of three machines is lost twice a month, and that the output then stops for a
//! mean of 4 s, 5 s and 1 s. The downtime is 2 × (4 + 5 + 1) = 20 s. Failures are taken to be so rare
//! that they do not overlap.

use crate::subject::JudgedRun;
use aftermath_record::format::monthly::{MONTH_NS, Monthly};
use aftermath_record::record::{Record, Status, Time};
use aftermath_streams::world::run::RunLog;

/// The runs of one failure.
pub(super) struct Tried<'a> {
    /// How often it happens in a month.
    pub per_month: f64,
    pub runs: &'a [JudgedRun],
}

/// `None` if some run shows no result, or cannot tell the cost of its failure from that of the
/// `nuisances` that are in every run.
pub(super) fn monthly(failures: &[Tried], nuisances: usize, reference: &RunLog) -> Option<Monthly> {
    let counted = || failures.iter().filter(|failure| failure.per_month > 0.0);
    let records = || counted().flat_map(|failure| failure.runs).map(|run| &run.record);
    let has_result = |record: &Record| {
        let apart =
            record.faults.iter().filter(|it| it.recovery.is_none_or(|it| it.is_of_nuisance));
        record.status != Status::Inconclusive && !record.is_unproven() && apart.count() >= nuisances
    };
    if !records().all(has_result) {
        return None;
    }
    let sum = |value: &dyn Fn(&Record) -> u64| {
        let costs = counted().map(|failure| failure.per_month * mean(failure.runs, value));
        // Without the allowance, a rounding error could add one to a whole number.
        (costs.sum::<f64>() - 1e-6).ceil() as u64
    };
    let downtime =
        sum(&|record| downtimes(record).filter_map(Time::at_least_ns).max().unwrap_or(0));
    let downtime = downtime.min(MONTH_NS);
    let is_open = records().flat_map(downtimes).any(|time| matches!(time, Time::MoreThanNs(_)));
    let alone = |record: &Record| record.conditions.nuisances.unwrap_or_default();
    let inputs = |record: &Record| record.counts.inputs.unwrap_or_default();
    let are_inputs_known = records().all(|record| !inputs(record).is_partial);
    Some(Monthly {
        downtime: if is_open { Time::MoreThanNs(downtime) } else { Time::Ns(downtime) },
        paused_ns: (paused_share(reference) * MONTH_NS as f64) as u64,
        lost: sum(&|record| {
            record.counts.shown_lost(record.observed).saturating_sub(alone(record).lost)
        }),
        duplicates: sum(&|record| {
            record.counts.duplicates.saturating_sub(alone(record).duplicates)
        }),
        inputs_missing: are_inputs_known
            .then(|| sum(&|it| inputs(it).missing.saturating_sub(alone(it).inputs_missing))),
        inputs_repeated: are_inputs_known
            .then(|| sum(&|it| inputs(it).repeated.saturating_sub(alone(it).inputs_repeated))),
    })
}

/// The downtimes of the faults of a run, without those of the nuisances beside them.
fn downtimes(record: &Record) -> impl Iterator<Item = Time> {
    let recoveries = record.faults.iter().filter_map(|fault| fault.recovery);
    recoveries.filter(|recovery| !recovery.is_of_nuisance).map(|recovery| recovery.downtime())
}

/// The mean over runs, each with its weight.
fn mean(runs: &[JudgedRun], value: &dyn Fn(&Record) -> u64) -> f64 {
    let weight = |run: &JudgedRun| f64::from(run.record.weight_ppm());
    let total: f64 = runs.iter().map(|run| weight(run) * value(&run.record) as f64).sum();
    total / runs.iter().map(weight).sum::<f64>()
}

/// The share of the time for which checkpoints pause the leader that they pause most. It is taken
/// over whole intervals, because a short stream has only a few.
fn paused_share(reference: &RunLog) -> f64 {
    let systems = &reference.plan.systems;
    let share = |stalls: &[(u64, u64)]| {
        let stalls = &stalls[..stalls.partition_point(|(at, _)| *at < systems.workload.end_at)];
        let paused =
            |stalls: &[(u64, u64)]| stalls.iter().map(|(at, until)| until - at).sum::<u64>();
        match stalls {
            [first, .., last] => paused(&stalls[1..]) as f64 / (last.1 - first.1).max(1) as f64,
            _ => paused(stalls) as f64 / systems.settings.interval as f64,
        }
    };
    let leaders = systems.instances.iter().map(|instance| instance.replicas[0].index());
    leaders.map(|node| share(&reference.nodes[node].log.stalls)).fold(0.0, f64::max)
}
