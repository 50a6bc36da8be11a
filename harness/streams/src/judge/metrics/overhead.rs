//! Measures what protection costs while nothing fails, on the reference run.

use super::machines::machines;
use crate::plan::added_state::ids_kept;
use crate::world::machine::{Counters, MachineLog, Meter, StateWrites};
use crate::world::run::RunLog;
use aftermath_judge::lag::{mean_lag, p99_lag, worst_lag};
use aftermath_record::record::{Overhead, Traffic};
use aftermath_scenario::sections::Reads;
use aftermath_systems::protocol::{Cause, OperatorId, SECOND};
use std::collections::BTreeMap;

const MILLION: u128 = 1_000_000;

/// Adds up the traffic, saves, CPU time and lag of the reference run.
pub fn overhead(reference: &RunLog) -> Overhead {
    let mut all = Counters::default();
    let mut hop = Counters::default();
    for node in &reference.nodes {
        all.merge(&node.log.traffic);
        hop.merge(&node.log.hop_traffic);
    }
    // The figure per hop is compared with closed forms, which leave out heartbeats and end markers.
    let hop_extra = bytes_except(&hop, &[Cause::Tuple, Cause::Heartbeat, Cause::Marker]);
    let all_extra = bytes_except(&all, &[Cause::Tuple]);
    let mut traffic = BTreeMap::new();
    for cause in Cause::ALL.iter() {
        let of_cause = Traffic { messages: all.messages(*cause), bytes: all.bytes(*cause) };
        if of_cause != Traffic::default() {
            traffic.insert(cause.name().to_string(), of_cause);
        }
    }
    let saved = reference.nodes.iter().map(|node| node.log.saved_bytes);
    let to_disks = steady_rate(reference, |writes| writes.to_disk);
    let to_store = steady_rate(reference, |writes| writes.to_store);
    let to_standbys = steady_rate(reference, |writes| writes.to_machines);
    // A stream that ends before the first checkpoint must not make checkpoints look free.
    let has_state_writes = to_disks.or(to_store).or(to_standbys).is_some();
    let are_rates_known = has_state_writes || !takes_checkpoints(reference);
    let total = |rates: &[Option<f64>]| {
        are_rates_known.then(|| rates.iter().flatten().sum::<f64>().round() as u64)
    };
    Overhead {
        traffic,
        bytes_per_hop_ppm: ppm(hop_extra, hop.bytes(Cause::Tuple)),
        bytes_ppm: ppm(all_extra, all.bytes(Cause::Tuple)),
        checkpoints: reference.nodes.iter().map(|node| cuts(&node.log)).sum(),
        saves: reference.nodes.iter().map(|node| node.log.saves).sum(),
        saved_bytes: Some(saved.fold(0, u64::saturating_add)),
        cpu_ns: reference.nodes.iter().map(|node| node.log.cpu_ns + node.log.serializing_ns).sum(),
        lag_mean_ns: mean_lag(&reference.deliveries),
        lag_p99_ns: p99_lag(&reference.deliveries),
        lag_max_ns: worst_lag(&reference.deliveries),
        retained_max: reference.retained.iter().copied().max().unwrap_or(0),
        machines: Some(machines(reference)),
        bytes_per_s: total(&[to_store, to_standbys, Some(rate_without_state(reference, &all))]),
        saved_bytes_per_s: total(&[to_disks, to_store]),
        sink_cpu_per_output_ns: sink_cpu_per_output(reference),
        sink_ids_bytes: sink_ids_bytes(reference),
    }
}

/// The CPU time of all sinks for each output of the whole job, ns.
fn sink_cpu_per_output(reference: &RunLog) -> Option<u64> {
    let systems = &reference.plan.systems;
    let instances = reference.plan.sinks.keys().flat_map(|sink| &systems.operator(*sink).instances);
    let machines = instances.flat_map(|instance| &systems.instance(*instance).replicas);
    let cpu_ns: u64 = machines.map(|node| reference.nodes[node.index()].log.cpu_ns).sum();
    let outputs = (reference.deliveries.len() as u64).saturating_mul(systems.settings.scale);
    (cpu_ns > 0 && outputs > 0).then(|| cpu_ns.div_ceil(outputs))
}

/// The ids that idempotent sinks keep for their retention, at the rate of this stream, bytes.
fn sink_ids_bytes(reference: &RunLog) -> Option<u64> {
    let systems = &reference.plan.systems;
    let sinks = reference.plan.sinks.iter().filter(|(_, sink)| sink.reads == Reads::Idempotent);
    let sizes = sinks.filter_map(|(id, sink)| {
        let retention = sink.retention?.ns();
        let instance = systems.operator(*id).instances[0];
        let outputs = reference.deliveries.iter().filter(|it| it.route.sink == instance.0).count();
        let ids = ids_kept(outputs as u64, systems.workload.end_at, retention);
        Some(ids.saturating_mul(systems.settings.entry_bytes))
    });
    sizes.reduce(u64::saturating_add)
}

/// The rate at which all machines write state to one kind of destination, bytes per second; `None`
/// if none does.
fn steady_rate(reference: &RunLog, meter: fn(&StateWrites) -> Meter) -> Option<f64> {
    let systems = &reference.plan.systems;
    let meters = reference.nodes.iter().map(|node| meter(&node.log.state_writes));
    meters.filter_map(|meter| meter.bytes_per_s(systems)).reduce(|sum, rate| sum + rate)
}

/// The rate of the overhead that is no state, bytes per second.
fn rate_without_state(reference: &RunLog, traffic: &Counters) -> f64 {
    let mut rate = 0.0;
    for cause in Cause::ALL {
        let sent_for_ns = match cause {
            Cause::Tuple | Cause::State | Cause::Log => continue,
            // Timers go on while the run waits for its last outputs.
            Cause::Heartbeat | Cause::Ack | Cause::Trim => reference.length_ns,
            _ => reference.plan.systems.workload.end_at,
        };
        rate += traffic.bytes(cause) as f64 * SECOND as f64 / sent_for_ns.max(1) as f64;
    }
    rate
}

fn takes_checkpoints(reference: &RunLog) -> bool {
    let plan = &reference.plan;
    (0..).map(OperatorId).zip(&plan.systems.operators).any(|(number, operator)| {
        operator.protected && plan.strategy(number).checkpoints_are_incremental().is_some()
    })
}

/// The bytes that were sent for any cause but these.
fn bytes_except(counters: &Counters, except: &[Cause]) -> u64 {
    let causes = Cause::ALL.iter().filter(|cause| !except.contains(cause));
    causes.map(|cause| counters.bytes(*cause)).sum()
}

/// A share in parts per million; 0 if the whole is 0.
fn ppm(part: u64, whole: u64) -> u64 {
    (u128::from(part) * MILLION).checked_div(u128::from(whole)).unwrap_or(0) as u64
}

/// The mark of a task that cuts its part of a checkpoint.
const CUT: &str = "checkpoint-cut";

/// How often a machine has cut its part of a checkpoint.
fn cuts(log: &MachineLog) -> u64 {
    log.marks.iter().filter(|mark| mark.name == CUT).count() as u64
}
