//! The run without faults. Forks are compared with its states at the same input position, with its
//! outputs, and with the part of its log that belongs to the fork.

use crate::judge::checkers::{ReferenceFacts, shortest_stretch};
use crate::plan::RunPlan;
use crate::world::machine::{Machine, MachineLog, Stripped};
use crate::world::run::RunLog;
use crate::world::{EventWorld, Finished};
use aftermath_core::hash::TraceHash;
use aftermath_judge::outputs::Delivery;
use aftermath_systems::operator::Digest;
use aftermath_systems::plan::InstancePlan;
use aftermath_systems::protocol::{ChannelId, Nanos, SemanticId};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::rc::Rc;

pub struct ReferenceRun {
    /// Its log. [`ReferenceRun::open`] decides which outputs are in it.
    pub log: RunLog,
    pub reference_facts: ReferenceFacts,
    /// The outputs of each node. Only sinks have any.
    pub outputs: Vec<Vec<Delivery>>,
    /// The node of each output, and its number there.
    index: BTreeMap<SemanticId, (usize, usize)>,
    /// Whether no two outputs have the same id.
    is_unique: bool,
    /// For each instance, its states at the ends of ticks, by input position; both are hashes.
    states: Vec<BTreeMap<u64, u64>>,
    /// The channels that were trimmed, with the number of machines that trimmed them.
    pub trimmed: BTreeMap<ChannelId, usize>,
    /// The end of the last tick, ns.
    pub length_ns: Nanos,
    /// The shortest stretch over which memory is judged, ns.
    pub stretch_ns: Nanos,
}

impl ReferenceRun {
    pub fn run(plan: &Rc<RunPlan>) -> ReferenceRun {
        let systems = &plan.systems;
        let mut states = vec![BTreeMap::new(); systems.instances.len()];
        let mut world = EventWorld::new(plan, false);
        let ended = loop {
            let ended = world.step();
            for (instance, states) in systems.instances.iter().zip(&mut states) {
                if let Some(digest) = leading(instance, world.machines()) {
                    states.insert(position(&digest), digest.state);
                }
            }
            if let Some(ended) = ended {
                break ended;
            }
        };
        let length_ns = world.now();
        let machines = world.into_machines();
        let outputs: Vec<_> = machines.iter().map(|m| m.log.deliveries.clone()).collect();
        let numbered = outputs.iter().enumerate().flat_map(|(node, outputs)| {
            outputs.iter().enumerate().map(move |(nth, output)| (output.semantic, (node, nth)))
        });
        let index: BTreeMap<_, _> = numbered.collect();
        let is_unique = index.len() == outputs.iter().map(Vec::len).sum::<usize>();
        let log = RunLog::of(plan, Finished { ended, at: length_ns, machines }, Vec::new());
        let reference_facts = ReferenceFacts::of(&log);
        let trimmed = trimming(log.nodes.iter().map(|node| &node.log), 0);
        let stretch_ns = shortest_stretch(plan, 0);
        ReferenceRun {
            log,
            reference_facts,
            outputs,
            index,
            is_unique,
            states,
            trimmed,
            length_ns,
            stretch_ns,
        }
    }

    /// The node of an output, and its number there.
    pub fn find(&self, output: &SemanticId) -> Option<(usize, usize)> {
        self.index.get(output).copied()
    }

    /// A function that finds the numbers of a node's outputs. It is fast for outputs that come in the
    /// reference run's order, from `next` on.
    pub fn numbers(
        &self,
        node: usize,
        mut next: usize,
    ) -> impl FnMut(&SemanticId) -> Option<usize> {
        let own = &self.outputs[node];
        let is_unique = self.is_unique;
        move |output| {
            if !is_unique || own.get(next).is_none_or(|expected| expected.semantic != *output) {
                next = self.find(output).filter(|(at, _)| *at == node)?.1;
            }
            next += 1;
            Some(next - 1)
        }
    }

    /// Whether an instance had this state at this position.
    pub fn has_been(&self, instance: usize, digest: &Digest) -> bool {
        self.states[instance].get(&position(digest)) == Some(&digest.state)
    }

    /// Whether an instance had another state at this position.
    pub fn contradicts(&self, instance: usize, digest: &Digest) -> bool {
        self.states[instance].get(&position(digest)).is_some_and(|state| *state != digest.state)
    }

    /// Puts these outputs into the log: those of each node from `from` until `until`, and others.
    /// Returns the others.
    pub fn open(
        &mut self,
        from: &[Stripped],
        until: &[usize],
        others: impl Iterator<Item = (usize, usize)>,
    ) -> Vec<Delivery> {
        let others: Vec<Delivery> =
            others.map(|(node, nth)| self.outputs[node][nth].clone()).collect();
        let window = &mut self.log.deliveries;
        window.clear();
        window.extend(others.iter().cloned());
        for ((outputs, from), until) in self.outputs.iter().zip(from).zip(until) {
            window.extend(outputs.get(from.outputs..*until).unwrap_or_default().iter().cloned());
        }
        window.sort_by_key(|output| output.at);
        others
    }

    /// Puts all outputs into the log.
    pub fn open_whole(&mut self) {
        let nothing = vec![Stripped::default(); self.outputs.len()];
        let all: Vec<usize> = self.outputs.iter().map(Vec::len).collect();
        self.open(&nothing, &all, std::iter::empty());
    }
}

/// The channels that were trimmed after an instant, ns, with the number of machines that trimmed
/// them. A leader also makes its standby trim, if that retains the same tuples.
pub fn trimming<'a>(
    logs: impl Iterator<Item = &'a MachineLog>,
    since: Nanos,
) -> BTreeMap<ChannelId, usize> {
    let mut machines = BTreeMap::new();
    for log in logs {
        let recent = log.trims.iter().rev().take_while(|(at, ..)| *at > since);
        let channels: BTreeSet<ChannelId> = recent.map(|(_, channel, _)| *channel).collect();
        for channel in channels {
            *machines.entry(channel).or_default() += 1;
        }
    }
    machines
}

/// The state of the leading replica of an instance, if exactly one leads.
pub fn leading(instance: &InstancePlan, machines: &[Machine]) -> Option<Digest> {
    let mut leading = instance.replicas.iter().map(|node| &machines[node.index()]);
    let leader = leading.find(|machine| machine.is_primary())?;
    if leading.any(Machine::is_primary) { None } else { leader.digest() }
}

fn position(digest: &Digest) -> u64 {
    let mut hash = TraceHash::default();
    digest.position.hash(&mut hash);
    hash.finish()
}
