//! Where a step puts the fault: its instant, its target, and the phases of the timers.

use aftermath_record::format::step::Step;
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, RunConfig};
use aftermath_scenario::values::Time;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{InstanceId, Nanos};

/// The configuration in which the stepped fault has the instant, target and phases of one step.
pub(super) fn placed(config: &RunConfig, step: Step) -> RunConfig {
    let mut placed = with_checkpoint_phase(config, step.checkpoint_phase_ns);
    let Some(number) = config.stepped_fault() else { return placed };
    placed.cluster.timing.phases.heartbeat = Some(Time(step.heartbeat_phase_ns));
    let fault = &mut placed.faults[number];
    fault.at = FaultAt::Instant(Time(step.at_ns));
    fault.place = shifted(config, &fault.place, step.instance_shift);
    placed
}

/// The configuration with checkpoints at this phase, if one is given. Acknowledgements move with
/// them, unless the scenario fixes their phase: some strategies have no other checkpoints.
pub(super) fn with_checkpoint_phase(config: &RunConfig, phase: Option<Nanos>) -> RunConfig {
    let mut moved = config.clone();
    if let Some(phase) = phase {
        let phases = &mut moved.cluster.timing.phases;
        phases.checkpoint = Some(Time(phase));
        phases.ack.get_or_insert(Time(phase));
    }
    moved
}

/// The same targets, each moved on by `shift` instances of its operator.
fn shifted(config: &RunConfig, place: &FaultPlace, shift: u16) -> FaultPlace {
    if shift == 0 {
        return place.clone();
    }
    let mut targets = place.targets().to_vec();
    for target in &mut targets {
        let instances = config.parallelism.get(&target.operator).copied().unwrap_or(1);
        // An instance that only a rescaling adds has no counterpart to move to.
        if target.instance < instances {
            target.instance = (target.instance + shift) % instances;
        }
    }
    FaultPlace::nodes(targets)
}

/// The instances that a fault hits after a shift. For a fault of links, these are all instances of
/// the operators at its ends.
pub(super) fn targets(
    config: &RunConfig,
    plan: &Plan,
    fault: &FaultConfig,
    shift: u16,
) -> Vec<InstanceId> {
    let place = shifted(config, &fault.place, shift);
    let mut instances = Vec::new();
    for operator in &plan.operators {
        let named = place.targets().iter().filter(|target| target.operator == operator.name);
        instances.extend(named.map(|target| operator.instances[usize::from(target.instance)]));
        if place.ends().into_iter().flatten().any(|end| end.operator == operator.name) {
            instances.extend(&operator.instances);
        }
    }
    instances
}

/// The shifts that a fault may take, from that with the least loaded targets to that with the most.
pub(super) fn shifts_by_load(
    config: &RunConfig,
    reference: &RunLog,
    fault: &FaultConfig,
) -> Vec<u16> {
    let plan = &reference.plan.systems;
    let mut shifts: Vec<u16> = (0..config.stepped_instances(fault)).collect();
    shifts.sort_by_cached_key(|shift| load(reference, &targets(config, plan, fault, *shift)));
    shifts
}

/// The events that the first replicas of these instances handle without faults.
fn load(reference: &RunLog, instances: &[InstanceId]) -> u64 {
    let plan = &reference.plan.systems;
    let leaders = instances.iter().map(|instance| plan.instance(*instance).replicas[0]);
    leaders.map(|node| reference.nodes[node.index()].handlers).sum()
}
