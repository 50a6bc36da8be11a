//! Holds a run to its [`Limits`](crate::plan::Limits). A machine that has grown asks for a census,
//! which takes place after its tick, when all machines are in the same state in both worlds.
//!
//! Traces and the messages of diagrams have limits of their own, and a count of their own: a run
//! must end at the same event whether it is observed or not.

use super::Machines;
use super::machine::{Exceeded, Footprint, Part, record_bytes};
use aftermath_judge::admission;
use aftermath_systems::protocol::{Cause, Nanos, OperatorId};

const INPUT_BYTES: usize = 32;
/// A line of a trace, a message of a diagram or a step of a sweep.
const OBSERVED_BYTES: u64 = 150;
/// Machines may overdraw the memory by this fraction of the limit. So a run that grows slowly is
/// ended by a census, which knows the cause better than one machine does.
const OVERDRAFT_FRACTION: i64 = 16;

impl Machines {
    /// Adds up the run, and divides the memory that is left. Returns the limit that is exceeded.
    pub(super) fn census(&mut self, now: Nanos) -> Option<Exceeded> {
        let systems = &self.plan.systems;
        let limits = &self.plan.limits;
        let inputs = &systems.workload.inputs;
        let own: Vec<Footprint> = self.list.iter().map(|machine| machine.footprint(now)).collect();
        let mut all = Footprint::default();
        own.iter().for_each(|footprint| all.merge(footprint));
        all.add(Part::State, self.store.bytes() as i64);
        all.add(Part::Inputs, (inputs.len() * INPUT_BYTES) as i64);
        if all.sum(&Part::RESULTS) > limits.results_bytes as i64 {
            return Some(Exceeded::Results(all.largest(&Part::RESULTS)));
        }
        // A run shares these with its reference run.
        let records = inputs.last().map_or(0, |input| inputs.len() * record_bytes(&input.payload));
        all.add(Part::Inputs, records as i64);
        let used = all.sum(&Part::ALL);
        let limit = limits.memory_bytes as i64;
        if used > limit {
            return Some(Exceeded::Memory(all.largest(&Part::ALL)));
        }
        admission::reserve(used.unsigned_abs());
        // The instances of an operator tend to grow in the same tick.
        let left = limit - used + limit / OVERDRAFT_FRACTION;
        for (machine, footprint) in self.list.iter_mut().zip(own) {
            let instances = systems.operator_of(machine.id).instances.len() as i64;
            machine.allow(footprint, left / instances);
        }
        self.too_much_traffic()
    }

    pub(super) fn too_much_traffic(&self) -> Option<Exceeded> {
        let systems = &self.plan.systems;
        let limits = &self.plan.limits;
        let resent = self.list.iter().map(|machine| machine.log.traffic.messages(Cause::Resend));
        if resent.sum::<u64>() > limits.resent {
            return Some(Exceeded::Resent);
        }
        let (busiest, _) =
            (0..).map(OperatorId).zip(&systems.operators).find(|(_, operator)| {
                let nodes =
                    operator.instances.iter().flat_map(|id| &systems.instance(*id).replicas);
                let sent =
                    nodes.map(|node| self.list[node.index()].log.traffic.messages(Cause::Tuple));
                sent.sum::<u64>() > limits.tuples_of_edge * operator.outputs.len() as u64
            })?;
        Some(Exceeded::TuplesOfEdge(busiest))
    }

    /// Ends the trace, and drops the messages for diagrams, if all machines together have too many.
    pub(super) fn count_observed(&mut self, now: Nanos) {
        let logs = || self.list.iter().map(|machine| &machine.log);
        let lines: u64 = logs().map(|log| log.trace_lines).sum();
        let passages: u64 = logs().map(|log| log.passages_kept()).sum();
        let steps: usize = logs().filter_map(|log| log.steps.as_ref()).map(Vec::len).sum();
        admission::reserve((lines + passages + steps as u64) * OBSERVED_BYTES);
        let limits = &self.plan.limits;
        let lacks_passages = passages > limits.passages || logs().any(|log| log.passages.is_none());
        for log in self.list.iter_mut().map(|machine| &mut machine.log) {
            if lines > limits.trace_lines {
                log.trace_ended.get_or_insert(now);
            }
            if lacks_passages {
                log.passages = None;
            }
        }
    }
}
