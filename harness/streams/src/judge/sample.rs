//! Scales the counts of a sample of the keys to the whole job, and estimates how far its times may
//! be off. Times, bytes and CPU time need no scaling, because each simulated tuple has the costs of
//! all that it stands for.

use crate::plan::sample::{has_random_load, tuple_gap_ns};
use crate::world::run::RunLog;
use aftermath_judge::record::Measurements;
use aftermath_record::record::Fault;
use aftermath_scenario::config::{InputConfig, RunConfig};
use aftermath_systems::dataflow::OperatorSpec;
use aftermath_systems::plan::OperatorPlan;
use aftermath_systems::protocol::{Cause, Nanos};

const MILLION: u64 = 1_000_000;
/// A smaller error of the times is not worth a sentence in the result, ppm.
const ERROR_MIN_PPM: u64 = 100_000;
/// A balanced instance may be this many tuples ahead of its share.
const BALANCED_LEAD: u64 = 2;
/// The busiest instance with a random load is rarely more standard deviations ahead than this.
const DEVIATIONS: u64 = 3;

pub(super) fn scale_counts(measured: &mut Measurements, scale: u64) {
    let Measurements {
        counts,
        conditions,
        faults,
        back_pressure,
        planned_stop,
        overhead,
        retained_unpaired,
        ..
    } = measured;
    let mut numbers = vec![
        &mut counts.expected,
        &mut counts.delivered,
        &mut counts.unique,
        &mut counts.lost,
        &mut counts.pending,
        &mut counts.duplicates,
        &mut counts.wrong,
        &mut counts.unexpected,
        &mut counts.reordered,
        &mut overhead.retained_max,
        retained_unpaired,
    ];
    if let Some(inputs) = &mut counts.inputs {
        numbers.extend([&mut inputs.missing, &mut inputs.repeated, &mut inputs.unexplained]);
        numbers.push(&mut inputs.lost_outputs);
    }
    if let Some(cost) = &mut conditions.nuisances {
        numbers.extend([&mut cost.lost, &mut cost.duplicates]);
        numbers.extend([&mut cost.inputs_missing, &mut cost.inputs_repeated]);
    }
    numbers.extend(back_pressure.as_mut().map(|it| &mut it.queue));
    let disruptions = faults.iter_mut().filter_map(|it| it.recovery.as_mut()?.disruption.as_mut());
    let disruptions = disruptions.chain(planned_stop.as_mut().map(|stop| &mut stop.disruption));
    numbers.extend(disruptions.flat_map(|it| [&mut it.affected, &mut it.due]));
    let of_tuples = [Cause::Tuple, Cause::Copy, Cause::Resend].map(Cause::name);
    let traffic =
        overhead.traffic.iter_mut().filter(|(cause, _)| of_tuples.contains(&cause.as_str()));
    numbers.extend(traffic.map(|(_, traffic)| &mut traffic.messages));
    numbers.into_iter().for_each(|number| *number *= scale);
}

/// By how much the downtime or the recovery time of a sample may differ from that of the whole job,
/// ppm. Returns `None` if the run is no sample, or if the error is small.
pub(super) fn time_error_ppm(
    config: &RunConfig,
    reference: &RunLog,
    faults: &[Fault],
) -> Option<u64> {
    if config.scale == 1 {
        return None;
    }
    let mut errors = Vec::new();
    for disruption in faults.iter().filter_map(|fault| fault.recovery?.disruption) {
        if let Some(downtime) = disruption.downtime.ns() {
            // An outage shows only when the next sampled tuple of an instance is due.
            errors.extend(ppm(tuple_gap_ns(config), downtime));
        }
        let Some(recovery) = disruption.recovery_time.ns() else { continue };
        for (spec, operator) in config.graph.operators.iter().zip(&reference.plan.systems.operators)
        {
            let load_ppm = load_ppm(reference, operator);
            let excess = excess_work(config, spec, operator.service_ns, recovery);
            // Only the idle share of the processor's time can work off the excess.
            let idle = part_of(recovery, MILLION.saturating_sub(load_ppm));
            errors.extend(ppm(excess, idle));
        }
    }
    errors.into_iter().max().filter(|error| *error >= ERROR_MIN_PPM)
}

/// The CPU time that an instance may need beyond its share in a recovery of this length, ns.
fn excess_work(config: &RunConfig, spec: &OperatorSpec, service: Nanos, recovery: Nanos) -> Nanos {
    let InputConfig::Generated { keys, .. } = config.input else { return 0 };
    if service == 0 {
        return 0;
    }
    let mut tuples = BALANCED_LEAD;
    if has_random_load(config, spec) {
        // The number of tuples is about Poisson-distributed, and the instance may have one key more
        // than its share.
        let served = recovery / service;
        let one_key = served * u64::from(config.instances(spec.name)) / u64::from(keys);
        tuples += DEVIATIONS * served.isqrt() + one_key;
    }
    tuples.saturating_mul(service)
}

/// The load of the busiest machine of an operator without faults, ppm.
fn load_ppm(reference: &RunLog, operator: &OperatorPlan) -> u64 {
    let systems = &reference.plan.systems;
    let nodes = operator.instances.iter().flat_map(|id| &systems.instance(*id).replicas);
    let cpu_ns = nodes.map(|node| reference.nodes[node.index()].log.cpu_ns).max().unwrap_or(0);
    ppm(cpu_ns, systems.workload.end_at).unwrap_or(0)
}

/// A share in parts per million; `None` if the whole is 0.
fn ppm(part: Nanos, whole: Nanos) -> Option<u64> {
    let share = (u128::from(part) * u128::from(MILLION)).checked_div(whole.into())?;
    Some(share.try_into().unwrap_or(u64::MAX))
}

fn part_of(whole: Nanos, share_ppm: u64) -> Nanos {
    (u128::from(whole) * u128::from(share_ppm) / u128::from(MILLION)) as Nanos
}
