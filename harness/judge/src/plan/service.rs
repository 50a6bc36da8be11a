//! Plans a run of a service or a cluster: its inputs or its workload, and its faults.

use super::instants::{Instants, Ordinal, each_with_instant, with_instants};
use super::workload::{instants, payloads};
use aftermath_core::cluster::{FOLLOWER, LEADER};
use aftermath_core::computing::Charging;
use aftermath_core::faults::Effect;
use aftermath_core::hosts::{HostAt, HostFault, HostPlace, HostsPlan, Input, PointKind};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, Traffic};
use aftermath_record::words::seconds;
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, PointNodes, ServiceConfig};
use aftermath_systems::protocol::{MILLISECOND, Nanos, Payload, SECOND};

/// A run may last so long after everything should be over, ns.
const OVERTIME: Nanos = 60 * SECOND;

/// The default time for a cluster to recover and complete the final read, ns.
const CLUSTER_DRAIN: Nanos = 30 * SECOND;

/// The same for a simulated service, where waiting costs little, ns.
const SERVICE_DRAIN: Nanos = 130 * SECOND;

/// The run without faults.
pub fn service_reference(config: &ServiceConfig, seed: Seed) -> HostsPlan {
    let inputs = inputs(config, seed);
    let end = inputs.last().map_or(config.warm_up_ns, |input| input.due);
    let quiet_ns = config.drain_within_ns.unwrap_or(SECOND);
    let waits = config.patience_ns.saturating_add(quiet_ns);
    HostsPlan {
        variant: config.variant.unwrap_or_default().to_string(),
        seed: seed.0,
        inputs,
        latency_ns: config.latency_ns,
        faults: Vec::new(),
        patience_ns: config.patience_ns,
        quiet_ns,
        default_drain: config.drain_within_ns.is_none(),
        longest_ns: end.saturating_add(waits).saturating_add(OVERTIME),
    }
}

/// The run with faults. `hosts` are the names of its hosts: a fault on another name hits the host
/// that has set this mark last.
pub fn service_run(
    config: &ServiceConfig,
    seed: Seed,
    stratum: u32,
    hosts: &[String],
) -> HostsPlan {
    let mut plan = service_reference(config, seed);
    plan.faults = faults(config, seed, stratum, |name| {
        let is_host = hosts.iter().any(|host| host == name);
        vec![if is_host { HostPlace::Host(name.into()) } else { HostPlace::Marked(name.into()) }]
    });
    let mut instants = instants_of(config, seed, stratum);
    for fault in &config.faults {
        let instant = instants.next(fault);
        let ends = if instant == Nanos::MAX { 0 } else { instant };
        let ends =
            ends.saturating_add(fault.at.repeats_for()).saturating_add(fault.for_ns.unwrap_or(0));
        let grace_ns = match fault.settings.effect() {
            Effect::Terminate { grace_ns } => grace_ns,
            _ => 0,
        };
        plan.longest_ns = plan.longest_ns.saturating_add(ends).saturating_add(grace_ns);
    }
    plan
}

/// A run under a workload. A role as the target of a fault becomes its nodes; the backend resolves
/// the ends of links, `leader` and `follower` when the fault starts.
pub fn load_run(config: &ServiceConfig, traffic: Traffic, seed: Seed, stratum: u32) -> LoadPlan {
    let faults = faults(config, seed, stratum, |name| match config.cluster() {
        _ if [LEADER, FOLLOWER].contains(&name) => vec![HostPlace::Marked(name.into())],
        Some(cluster) => cluster.expand(name).into_iter().map(HostPlace::Host).collect(),
        None => vec![HostPlace::Host(name.into())],
    });
    let default_drain_ns = if config.cluster().is_some() { CLUSTER_DRAIN } else { SERVICE_DRAIN };
    let observes_steps =
        config.cluster().is_some_and(|spec| spec.deterministic && spec.observes_steps);
    LoadPlan {
        variant: config.variant.unwrap_or_default().to_string(),
        seed: seed.0,
        traffic,
        start_ns: config.warm_up_ns,
        latency_ns: config.latency_ns,
        follows_steps: observes_steps
            || faults.iter().any(|fault| matches!(fault.at, HostAt::Step { .. })),
        observes_points: false,
        charging: Charging::Like(config.charges.run.clone()),
        faults,
        timeout_ns: config.patience_ns,
        drain_ns: config.drain_within_ns.unwrap_or(default_drain_ns),
        default_drain: config.drain_within_ns.is_none(),
    }
}

/// The faults of a run, one for each host or link and for each repetition. `hosts` resolves the
/// name of a target.
fn faults(
    config: &ServiceConfig,
    seed: Seed,
    stratum: u32,
    hosts: impl Fn(&str) -> Vec<HostPlace>,
) -> Vec<HostFault> {
    let mut instants = instants_of(config, seed, stratum);
    let mut faults = Vec::new();
    let mut follows_optional_step = false;
    for fault in &config.faults {
        if !matches!(fault.at, FaultAt::After { .. }) {
            follows_optional_step = fault.is_optional && fault.at.is_awaited();
        }
        // A fault cannot come without the step that it follows, so it is as optional as that one.
        let is_optional = fault.is_optional || follows_optional_step;
        let first = instants.next(fault);
        for instant in fault.at.repetitions().map(|delay| first.saturating_add(delay)) {
            for (nth, place) in places(fault, &hosts).into_iter().enumerate() {
                // Hosts of one fault are hit at the same instant. A cluster knows that instant, unless
                // the fault waits for a step.
                let follows = nth > 0 && (config.cluster().is_none() || instant == Nanos::MAX);
                let at = if follows { HostAt::After(0) } else { at(config, fault, instant) };
                let settings = fault.settings.clone();
                let for_ns = fault.for_ns;
                let draws = fault.draws.map(|first| first + nth as u64);
                faults.push(HostFault { settings, place, at, for_ns, is_optional, draws });
            }
        }
    }
    faults
}

/// The same faults without anything that the seed decides.
pub fn settled_service(config: &ServiceConfig, seed: Seed, stratum: u32) -> Vec<FaultConfig> {
    let instants = instants_of(config, seed, stratum);
    if config.cluster().is_some_and(|spec| spec.deterministic) {
        // Only the same plan gives the same run, so the faults keep their order.
        return each_with_instant(&config.faults, instants)
            .into_iter()
            .map(|(_, fault)| fault)
            .collect();
    }
    with_instants(&config.faults, instants)
}

/// The mark or point that a fault waits for, for people: `2nd leads of a`.
pub fn awaited(fault: &HostFault) -> Option<String> {
    if let (HostAt::Point { kind, nth }, HostPlace::Host(host)) = (&fault.at, &fault.place) {
        return Some(format!("{} {} of {host}", Ordinal(*nth), kind.noun()));
    }
    if let HostAt::Step { name, nodes, nth, during } = &fault.at {
        let window = during.as_ref().map_or_else(String::new, |window| {
            format!(" between {} and {}", seconds(window.start), seconds(window.end))
        });
        return Some(format!("{} \"{name}\" of {}{window}", Ordinal(*nth), nodes.join(" or ")));
    }
    let HostAt::Mark { name, host, nth } = &fault.at else { return None };
    let host = host.as_ref().map_or(String::new(), |host| format!(" of {host}"));
    Some(format!("{} {name}{host}", Ordinal(*nth)))
}

fn instants_of(config: &ServiceConfig, seed: Seed, stratum: u32) -> Instants {
    Instants::new(config.pace, MILLISECOND, seed, stratum)
}

fn inputs(config: &ServiceConfig, seed: Seed) -> Vec<Input> {
    let (payloads, symbols) = payloads(&config.input, seed);
    let instants = instants(&config.input, config.pace, || 0, payloads.len());
    let input = |(payload, due): (Payload, Nanos)| {
        let Payload::Pair { key, value } = payload else { return Input::default() };
        let key = symbols.get(key as usize).cloned().unwrap_or_else(|| key.to_string());
        Input { due: config.warm_up_ns.saturating_add(due), key, value: value.to_string() }
    };
    let all = payloads.into_iter().zip(instants).map(input).enumerate();
    let kept = all.filter(|(number, _)| config.kept.contains(*number as u64));
    kept.map(|(_, input)| input).collect()
}

fn at(config: &ServiceConfig, fault: &FaultConfig, instant: Nanos) -> HostAt {
    match &fault.at {
        FaultAt::Step { step, node, nth, during } => HostAt::Step {
            name: step.clone(),
            nodes: triggering_nodes(config, fault, node),
            nth: nth.unwrap_or(1),
            during: during.map(|[from, to]| from.ns()..to.ns()),
        },
        FaultAt::Mark { mark, node, nth } => HostAt::Mark {
            name: mark.clone(),
            host: node.0.first().map(|host| host.operator.clone()),
            nth: nth.unwrap_or(1),
        },
        FaultAt::Send { send } => HostAt::Point { kind: PointKind::Send, nth: *send },
        FaultAt::FileOperation { file_operation } => {
            HostAt::Point { kind: PointKind::File, nth: *file_operation }
        }
        // The fault before waits for a mark.
        FaultAt::After { after } if instant == Nanos::MAX => HostAt::After(after.ns()),
        _ => HostAt::Instant(instant),
    }
}

/// The nodes whose steps a fault waits for: those that `at` names, or else its targets. If a
/// target depends on the step, any node can make it.
fn triggering_nodes(
    config: &ServiceConfig,
    fault: &FaultConfig,
    named: &PointNodes,
) -> Vec<String> {
    let Some(cluster) = config.cluster() else { return Vec::new() };
    match named.0.first() {
        Some(node) => cluster.expand(&node.operator),
        None if fault.place.names().any(|name| cluster.is_relative_to_step(name)) => {
            cluster.nodes().map(|(node, _)| node).collect()
        }
        None => {
            let targets = fault.place.targets().iter();
            targets.flat_map(|target| cluster.expand(&target.operator)).collect()
        }
    }
}

fn places(fault: &FaultConfig, hosts: impl Fn(&str) -> Vec<HostPlace>) -> Vec<HostPlace> {
    let place = &fault.place;
    if fault.settings.effect().splits_nodes() {
        let nodes: Vec<String> = place.targets().iter().map(|node| node.operator.clone()).collect();
        return vec![HostPlace::Link { from: nodes.clone(), to: nodes, both_ways: true }];
    }
    if let FaultPlace::Nodes { node } = place {
        return node.as_slice().iter().flat_map(|target| hosts(&target.operator)).collect();
    }
    let [from, to] = place.ends().map(|end| end.iter().map(|end| end.operator.clone()).collect());
    vec![HostPlace::Link { from, to, both_ways: place.is_both_ways() }]
}
