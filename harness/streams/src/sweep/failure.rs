//! Failures: where a machine fails and how, and the same as a fault of a scenario.

use super::kinds::FAULTS;
use super::points::Address;
use aftermath_core::faults::{self, FaultSettings};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, LinkEnd, Target};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::operator::mix;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::BTreeSet;

/// The delay of a redelivered message is drawn from the message and the number of the fault's
/// random stream. Consecutive handlers take so many streams in turn, or they would all repeat a
/// message at the same instant.
const STREAMS: u64 = 4;

/// The number of the first of these streams, far from those of the scenario's own faults.
const FIRST_STREAM: u64 = 1_000;

/// How long machines fail, ns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Lengths {
    /// The first of two failures.
    pub first_ns: Nanos,
    /// The second of two failures, or a single one.
    pub last_ns: Nanos,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Failure {
    pub address: Address,
    /// Its number in [`FAULTS`].
    pub kind: usize,
}

impl Failure {
    /// A failure that differs from this one only in its place on the machine. The same fault of a
    /// plan serves for both.
    pub(super) fn template(self) -> Failure {
        let handler = self.address.handler % streams(self.kind);
        let address = Address { handler, incarnation: 1, effect: 0, ..self.address };
        Failure { address, ..self }
    }
}

fn streams(kind: usize) -> u64 {
    if FAULTS[kind] == FaultKind::Redelivery { STREAMS } else { 1 }
}

/// The [templates](Failure::template) of all failures of these machines and kinds.
pub fn templates(victims: &[NodeId], kinds: &[usize]) -> Vec<Failure> {
    let mut all = Vec::new();
    for (node, kind) in victims.iter().flat_map(|node| kinds.iter().map(|kind| (*node, *kind))) {
        let address = |handler| Address { node, handler, incarnation: 1, effect: 0 };
        all.extend((0..streams(kind)).map(|handler| Failure { address: address(handler), kind }));
    }
    all
}

/// Failures as faults of a scenario.
pub fn written(systems: &Plan, failures: &[Failure], lengths: Lengths) -> Vec<FaultConfig> {
    let one = |(nth, failure): (usize, &Failure)| {
        as_faults(systems, *failure, lengths, nth + 1 < failures.len())
    };
    failures.iter().enumerate().flat_map(one).collect()
}

/// One fault; for a redelivery, two for each operator with which the machine exchanges messages. The
/// second of these is for the processes that another failure restarts.
pub fn as_faults(
    systems: &Plan,
    failure: Failure,
    lengths: Lengths,
    first_of_two: bool,
) -> Vec<FaultConfig> {
    let Failure { address, kind } = failure;
    let for_ns = if first_of_two { lengths.first_ns } else { lengths.last_ns };
    let node = systems.node(address.node);
    let instance = systems.instance(node.instance);
    let operator = systems.operator(instance.operator).name.clone();
    let index = instance.index;
    let replica = node.replica;
    let target = Target { operator: operator.clone(), instance: index, replica: Some(replica) };
    let machine = LinkEnd { operator, instance: Some(index), replica: Some(replica) };
    let fault = FaultConfig {
        settings: (faults::of(FAULTS[kind]).default)(),
        place: FaultPlace::nodes(vec![target]),
        at: FaultAt::Address {
            node: machine.clone(),
            incarnation: address.incarnation,
            handler: address.handler,
            effect: address.effect,
        },
        for_ns: Some(for_ns),
        draws: None,
        is_optional: false,
        per_month: None,
    };
    if FAULTS[kind] != FaultKind::Redelivery {
        return vec![fault];
    }
    // Some copies come after a recovery and two checkpoints.
    let checkpoints = systems.settings.interval.saturating_mul(2).min(systems.workload.end_at);
    let within = checkpoints + lengths.last_ns;
    let settings = fault.settings.clone().delaying_all(within);
    // A new process gets its copies before the answers to its hello.
    let round_trip = within.min(2 * systems.settings.heartbeat_delay);
    let streams = 2 * u64::from(address.node.0) + u64::from(first_of_two);
    let draws = Some(FIRST_STREAM + streams * STREAMS + address.handler % STREAMS);
    let on_links = |operator: &str| {
        let peer = LinkEnd { operator: operator.to_string(), instance: None, replica: None };
        let place = FaultPlace::BothWays { between: [machine.clone(), peer] };
        let later = FaultConfig { settings: settings.clone(), place, draws, ..fault.clone() };
        let at_restart = FaultConfig {
            settings: FaultSettings::redelivering_at_restart(round_trip),
            for_ns: Some(for_ns + within - round_trip),
            ..later.clone()
        };
        [later, at_restart]
    };
    peers(systems, address.node).into_iter().flat_map(on_links).collect()
}

/// The operators with whose machines a machine exchanges messages.
fn peers(systems: &Plan, node: NodeId) -> BTreeSet<&str> {
    let own = systems.node(node).instance;
    let mut instances = systems.neighbours(own);
    if let Some(region) = systems.region_of(node) {
        if region.coordinator == own {
            instances.extend(&region.instances)
        } else {
            instances.push(region.coordinator)
        }
    }
    instances.extend((systems.instance(own).replicas.len() > 1).then_some(own));
    let name = |instance| systems.operator(systems.instance(instance).operator).name.as_str();
    instances.into_iter().map(name).collect()
}

/// A number drawn from the seed and the failures.
pub fn draw(seed: u64, failures: &[Failure]) -> u64 {
    failures.iter().fold(mix(0, seed), |hash, failure| {
        let address = failure.address;
        let place = u64::from(address.node.0) << 32 | u64::from(address.incarnation);
        [place, address.handler, address.effect, failure.kind as u64].into_iter().fold(hash, mix)
    })
}
