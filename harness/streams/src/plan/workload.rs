//! The inputs of a dataflow, and the source and partition of each.
//!
//! Watermarks are inputs too, so that they are logged and replayed with the tuples, and every run
//! has the same ones. Here all inputs are in order; `intake` applies the faults that change that.

use super::sample::{self, source_partition};
use aftermath_core::seed::Seed;
use aftermath_judge::admission;
use aftermath_judge::plan::workload::{instants, payloads};
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::sources::{partition_periods, weights};
use aftermath_scenario::values::Span;
use aftermath_systems::plan::{Input, Workload};
use aftermath_systems::protocol::{Nanos, OperatorId, Payload};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The memory of an input while it is drawn, bytes.
const DRAWN_BYTES: u64 = 100;

/// A source, and one of its instances.
pub(super) type Partition = (OperatorId, u16);

pub fn build(config: &RunConfig, seed: Seed) -> Workload {
    admission::reserve(config.input.tuples() * DRAWN_BYTES);
    let mut turns = Sources::new(config);
    let sampled = sample::payloads(config, seed, std::iter::repeat_with(|| turns.take_turn()));
    let (payloads, symbols) = match sampled {
        Some(sampled) => (sampled, Vec::new()),
        None => payloads(&config.input, seed),
    };
    let phase = || {
        let pinned = config.cluster.timing.phases.tuple.map(Span::ns);
        let spacing = config.pace.spacing().unwrap_or(0);
        pinned.unwrap_or_else(|| seed.stream("phase/tuple").below(spacing))
    };
    let instants = instants(&config.input, config.pace, phase, payloads.len());
    let end_at = instants[payloads.len()];
    let replayable = config.cluster.source.replayable;
    let inputs = Vec::with_capacity(payloads.len());
    let mut workload = Workload { inputs, symbols, end_at, replayable, ..Workload::default() };
    let mut sources = Sources::new(config);
    let mut watermarks = Watermarks::new(config);
    let has_sources = sources.0.len() > 1;
    let has_partitions = sources.0.iter().any(|source| source.partitions > 1);
    let mut add = |scheduled, payload, (source, partition): Partition| {
        workload.inputs.push(Input { scheduled, payload });
        workload.sources.extend(has_sources.then_some(source));
        workload.partitions.extend(has_partitions.then_some(partition));
    };
    for (number, (payload, scheduled)) in (0..).zip(payloads.into_iter().zip(instants)) {
        // Inputs are left out after all are drawn and assigned, so the others stay the same.
        let partition = sources.next(&payload);
        if config.kept.contains(number) {
            watermarks.until(scheduled, &mut add);
            watermarks.note(partition, scheduled);
            add(scheduled, payload, partition);
        }
    }
    watermarks.until(end_at.saturating_sub(1), &mut add);
    workload.inputs.shrink_to_fit();
    workload
}

/// The number of inputs that are scheduled at these instants.
pub(crate) fn inputs_within(workload: &Workload, instants: RangeInclusive<Nanos>) -> usize {
    let inputs = &workload.inputs;
    let spacing = (workload.end_at / inputs.len().max(1) as u64).max(1);
    let before = |at: Nanos| {
        // Most streams are even, so the instant gives the place to within a few inputs.
        let guess = (at / spacing).min(inputs.len() as u64) as usize;
        let start = guess.saturating_sub(3);
        let near = &inputs[start..inputs.len().min(guess + 4)];
        let found = near.partition_point(|input| input.scheduled < at);
        if 0 < found && found < near.len() {
            start + found
        } else {
            inputs.partition_point(|input| input.scheduled < at)
        }
    };
    before(instants.end().saturating_add(1)).saturating_sub(before(*instants.start()))
}

struct Source {
    id: OperatorId,
    partitions: u16,
    weight: i128,
    /// How far it is behind its share.
    credit: i128,
}

/// Sources take turns in proportion to their weights, as evenly as possible.
struct Sources(Vec<Source>);

impl Sources {
    fn new(config: &RunConfig) -> Sources {
        let operators = (0..).map(OperatorId).zip(&config.graph.operators);
        let sources = operators.filter(|(_, spec)| spec.inputs.is_empty()).zip(weights(config));
        let sources = sources.map(|((id, spec), weight)| Source {
            id,
            partitions: config.instances(spec.name),
            weight: weight as i128,
            credit: 0,
        });
        Sources(sources.collect())
    }

    /// The index of the source that emits the next input.
    fn take_turn(&mut self) -> usize {
        for source in &mut self.0 {
            source.credit += source.weight;
        }
        let total: i128 = self.0.iter().map(|source| source.weight).sum();
        let next = self.0.iter_mut().enumerate().min_by_key(|(_, source)| -source.credit);
        let (index, source) = next.expect("a dataflow has a source");
        source.credit -= total;
        index
    }

    /// The partition of the next input, which follows from its key.
    fn next(&mut self, payload: &Payload) -> Partition {
        let index = self.take_turn();
        let source = &self.0[index];
        (source.id, source_partition(payload.key(0).unwrap_or(0), source.partitions))
    }
}

/// A partition emits a watermark in each period in which it had input, and again once it is idle.
pub(super) struct Watermarks {
    every: Nanos,
    idle_timeout: Nanos,
    next: Nanos,
    /// The partitions whose watermarks some operator reads.
    partitions: BTreeMap<Partition, Activity>,
}

/// When a partition has input, ns.
#[derive(Clone, Copy)]
enum Activity {
    Last(Option<Nanos>),
    /// In a sample, the period of the whole job's input. The sampled keys alone would look idle.
    Every(Nanos),
}

impl Watermarks {
    pub fn new(config: &RunConfig) -> Watermarks {
        let source = &config.cluster.source;
        let graph = &config.graph;
        let every = source.watermark_every.ns();
        let idle_timeout = source.idle_timeout.ns();
        let operators = (0..).map(OperatorId).zip(&graph.operators);
        let sources = operators.filter(|(_, spec)| spec.inputs.is_empty());
        let sources = sources.zip(partition_periods(config));
        let sources =
            sources.filter(|((_, spec), _)| every > 0 && graph.needs_watermarks(spec.name));
        let partitions = sources.flat_map(|((id, spec), period)| {
            let activity =
                if config.scale > 1 { Activity::Every(period) } else { Activity::Last(None) };
            (0..config.instances(spec.name)).map(move |index| ((id, index), activity))
        });
        Watermarks { every, idle_timeout, next: every, partitions: partitions.collect() }
    }

    pub fn note(&mut self, partition: Partition, at: Nanos) {
        if let Some(Activity::Last(last)) = self.partitions.get_mut(&partition) {
            *last = Some(at);
        }
    }

    /// Adds the watermarks that are due up to an instant.
    pub fn until(&mut self, end: Nanos, add: &mut impl FnMut(Nanos, Payload, Partition)) {
        while self.next <= end && !self.partitions.is_empty() {
            for (partition, activity) in &self.partitions {
                let last = match *activity {
                    Activity::Last(last) => last,
                    Activity::Every(period) => Some((self.next - 1) / period * period),
                };
                let silence = self.next - last.unwrap_or(0);
                let is_active = last.is_some() && silence <= self.every;
                if is_active || (self.idle_timeout > 0 && silence >= self.idle_timeout) {
                    add(self.next, Payload::Watermark, *partition);
                }
            }
            self.next += self.every;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inputs_are_counted_in_even_uneven_and_empty_streams() {
        let even = Vec::from_iter((0..30).map(|nth| 1 + 3 * nth));
        let uneven = Vec::from_iter((0..30).map(|nth| nth * nth / 10));
        for instants in [even, uneven, vec![40; 30], Vec::new()] {
            let input = |at: &Nanos| Input { scheduled: *at, payload: Payload::Watermark };
            let inputs = instants.iter().map(input).collect();
            let workload = Workload { inputs, end_at: 91, ..Workload::default() };
            for from in 0..100 {
                for until in 0..100 {
                    let within = instants.iter().filter(|at| (from..=until).contains(*at));
                    assert_eq!(inputs_within(&workload, from..=until), within.count());
                }
            }
        }
    }
}
