//! The steps that try every stage of a checkpoint, and other offsets from the windows.
//!
//! The first round brackets a checkpoint as a whole, at the offset that the seed drew. A loss may lie
//! within it, in a stage of 100 ms. These steps have the slowest detection, and come in this order:
//!
//! 1. The end and the start of each stage of the busiest target, after an early close.
//! 2. The offsets from the windows that give the longest times: see `late_results`.
//! 3. The worst of these steps on other instances.
//! 4. The stages of other machines, and of the other checkpoints of the cycle.
//! 5. Instants and offsets from all over the cycle.
//!
//! If the steps do not suffice for the first two, they are partial. So they are if a transaction's
//! timeout is within reach, nothing was lost, and a stage of another machine was left out.

use super::Search;
use crate::dataflow::stepping::curve::{FOLLOWED, Point};
use crate::dataflow::stepping::offsets::Close;
use crate::dataflow::stepping::stages::{Border, Stages};
use aftermath_record::format::step::Step;
use aftermath_record::quantity::Number;
use aftermath_scenario::sections::SinkKind;
use aftermath_systems::protocol::Nanos;

/// Multiples of these irrational shares, in millionths, spread evenly over a square.
const SPREAD: [u128; 2] = [754_878, 569_840];

impl Search<'_> {
    /// Makes runs without a weight until there are `count` runs in all.
    pub(super) fn second_round(&mut self, count: usize) {
        let first = self.runs.len();
        let targets = self.target_nodes();
        let mut run = self.protocol_points(None);
        let close = Close::first(self.config, &run, targets[0], &self.cycle);
        let is_phase_fixed = self.config.cluster.timing.phases.checkpoint.is_some();
        let phase = match close {
            Some(close) if !is_phase_fixed => Some(close.early_phase(&run, &self.cycle)),
            _ => None,
        };
        if phase.is_some() {
            run = self.protocol_points(phase);
        }
        let stages = Stages::of(&run, &targets, close, &self.cycle);

        let ends = stages.essential.iter().map(|border| border.before);
        let instants = ends.chain(stages.essential.iter().map(|border| border.after));
        let essential = instants.map(|at| self.slow_step(at, phase)).collect();
        let mut are_all_tried = self.make_new(essential, count);
        if let (Some(close), Some(phase)) = (close, phase) {
            if self.config.has_sink(SinkKind::Append) {
                are_all_tried &= self.delay_close(close, &run, &stages, phase, count);
            }
            if self.config.has_sink(SinkKind::Transactional) {
                are_all_tried &= self.delay_commit(close, &run, count);
            }
        }

        // Other instances get at most half of the steps that are left.
        let half_of_rest = (self.runs.len() + count).div_ceil(2);
        self.make_new(self.peaks_on_other_instances(first), half_of_rest);
        let further = in_turns(&stages.elsewhere, &stages.repeated);
        let ends = further.iter().map(|border| border.before);
        let instants = ends.chain(further.iter().map(|border| border.after));
        self.make_new(instants.map(|at| self.slow_step(at, phase)).collect(), count);
        if self.may_hide_timeout() {
            let ends = stages.elsewhere.iter().map(|border| self.slow_step(border.before, phase));
            are_all_tried &= self.make_new(ends.collect(), count);
        }
        for nth in 1..=count - self.runs.len() {
            self.make(self.spread_step(nth, phase.is_some()));
        }

        for run in &mut self.runs[first..] {
            run.record.step.as_mut().expect("every run is a step").is_partial |= !are_all_tried;
        }
    }

    /// Whether a fault at another instant might lose a transaction, although none has so far.
    fn may_hide_timeout(&self) -> bool {
        let mut records = self.runs.iter().map(|run| &run.record);
        records.clone().any(|record| record.conditions.timeout_in_reach.is_some())
            && records.all(|record| record.counts.lost == 0)
    }

    /// The worst steps from number `first` on, repeated on the other instances, the busiest first.
    fn peaks_on_other_instances(&self, first: usize) -> Vec<Step> {
        let mut peaks = Vec::new();
        for quantity in FOLLOWED {
            let value = |number: &usize| {
                quantity.read(&self.runs[*number].record).map_or(0, Number::at_least)
            };
            let highest = (first..self.runs.len()).max_by_key(value);
            peaks.extend(highest.filter(|number| value(number) > 0));
        }
        let mut steps = Vec::new();
        for shift in self.shifts.iter().rev().skip(1).copied() {
            for number in peaks.iter().copied() {
                let peak = self.runs[number].record.step.expect("every run is a step");
                if peak.checkpoint_phase_ns.is_some() {
                    // All instances take their checkpoints at that phase.
                    steps.push(Step { instance_shift: shift, ..peak });
                } else {
                    let values = Default::default();
                    let point =
                        Point { step: number, at: peak.at_ns, shift: peak.instance_shift, values };
                    steps.push(self.repeated(&point, shift, self.ages.slowest));
                }
            }
        }
        steps
    }

    /// The nth of the steps that spread evenly over the cycle, and over the offsets if these vary.
    fn spread_step(&self, nth: usize, moves_checkpoints: bool) -> Step {
        let part = |whole: Nanos, share: u128| {
            (nth as u128 * share % 1_000_000 * u128::from(whole) / 1_000_000) as Nanos
        };
        let at = self.cycle.start + part(self.span(), SPREAD[0]);
        let phase = part(self.config.cluster.timing.interval.ns(), SPREAD[1]);
        self.slow_step(at, moves_checkpoints.then_some(phase))
    }
}

/// The first of each list, then the second of each, and so on.
fn in_turns(one: &[Border], other: &[Border]) -> Vec<Border> {
    let ranks = 0..one.len().max(other.len());
    ranks.flat_map(|rank| one.get(rank).into_iter().chain(other.get(rank))).copied().collect()
}
