//! Chooses the steps of one seed, each from the results of those before it.
//!
//! Two thirds of the steps trace the [`Curve`] of an instance with the median load and an average
//! detection. They have weights, and give the mean. The others move the curve's peaks to the
//! busiest instance and the slowest detection, its lowest point to the opposite, and then try the
//! remaining instances.

use super::curve::{Curve, FOLLOWED, Point};
use super::landmarks::{Landmark, Landmarks};
use super::placement::{Detection, heartbeat_phase, shifts_by_load, targets};
use crate::dataflow::world::run::RunLog;
use crate::subject::JudgedRun;
use aftermath_record::format::step::Step;
use aftermath_record::quantity::Number;
use aftermath_scenario::config::{FaultConfig, RunConfig};
use aftermath_systems::protocol::{InstanceId, Nanos};
use std::ops::Range;

/// Makes all steps of the stepped fault of `config` with `run`, and returns them in their order.
/// Each record has its [`Step`].
pub(super) fn make_steps(
    config: &RunConfig,
    reference: &RunLog,
    run: &dyn Fn(u32, Step) -> JudgedRun,
) -> Vec<JudgedRun> {
    let fault = &config.faults[config.stepped_fault().expect("the case has a stepped fault")];
    let cycle = config.stepped_instants(fault).expect("the fault is stepped");
    let count = fault.at.runs_of_seed().expect("the fault is stepped") as usize;
    let shifts = shifts_by_load(config, reference, fault);
    let has_extremes = shifts.len() > 1 || config.cluster.timing.phases.heartbeat.is_none();
    let weighted = if has_extremes { count - count / 3 } else { count };
    let mut search = Search { config, reference, fault, cycle, shifts, run, runs: Vec::new() };
    let curve = search.trace_curve(weighted);
    search.try_extremes(&curve, count);
    let mut runs = search.runs;
    for (number, weight_ppm) in curve.weights() {
        runs[number].record.step.as_mut().expect("every run is a step").weight_ppm = weight_ppm;
    }
    runs
}

struct Search<'a> {
    config: &'a RunConfig,
    reference: &'a RunLog,
    fault: &'a FaultConfig,
    cycle: Range<Nanos>,
    /// The shifts of the target, the least loaded first.
    shifts: Vec<u16>,
    run: &'a dyn Fn(u32, Step) -> JudgedRun,
    runs: Vec<JudgedRun>,
}

impl Search<'_> {
    /// Makes `count` runs: at both ends of the cycle, around landmarks, and where doubt remains.
    fn trace_curve(&mut self, count: usize) -> Curve {
        let shift = self.median_shift();
        let mut known = vec![self.cycle.start, self.cycle.end];
        // At least half of the other runs are left for the jumps that no landmark shows.
        for landmark in self.landmarks(shift).into_iter().take((count - 2) / 4) {
            for at in [landmark.before, landmark.after] {
                if !known.contains(&at) {
                    known.push(at);
                }
            }
        }
        let mut curve = Curve::default();
        for number in 0..count {
            let at = known.get(number).copied().unwrap_or_else(|| curve.next_instant());
            let record = &self.make(self.step(at, shift, Detection::Average)).record;
            let values = FOLLOWED.map(|quantity| quantity.read(record).map_or(0, Number::at_least));
            curve.add(Point { step: number, at, values });
        }
        curve
    }

    /// Makes runs without a weight until there are `count` runs in all.
    fn try_extremes(&mut self, curve: &Curve, count: usize) {
        for step in self.extremes(curve) {
            let is_new = self.runs.iter().all(|run| run.record.step != Some(step));
            if is_new && self.runs.len() < count {
                self.make(step);
            }
        }
        let left = (count - self.runs.len()) as u64;
        for part in 0..left {
            let at = self.cycle.start + self.span() / (2 * left) * (2 * part + 1);
            self.make(self.step(at, self.busiest_shift(), Detection::Slowest));
        }
    }

    /// The steps that may give the best or the worst case, the most promising first.
    fn extremes(&self, curve: &Curve) -> Vec<Step> {
        let busiest = self.busiest_shift();
        let idlest = self.shifts[0];
        let peaks: Vec<Nanos> =
            (0..FOLLOWED.len()).filter_map(|quantity| curve.highest(quantity)).collect();
        let slowest = |at, shift| self.step(self.like(at, shift), shift, Detection::Slowest);
        let mut steps: Vec<Step> = peaks.iter().map(|peak| slowest(*peak, busiest)).collect();
        if let Some(lowest) = curve.lowest() {
            steps.push(self.step(self.like(lowest, idlest), idlest, Detection::Fastest));
        }
        // A peak that lies at no landmark is where the restart begins to miss a commit. A slower
        // detection moves that instant forward.
        let landmarks = self.landmarks(self.median_shift());
        let is_landmark = |at| landmarks.iter().any(|mark| at == mark.before || at == mark.after);
        let half_heartbeat = self.config.cluster.timing.heartbeat.ns() / 2;
        for peak in peaks.iter().filter(|peak| !is_landmark(**peak)) {
            steps.push(slowest(self.moved_back(*peak, half_heartbeat), busiest));
        }
        let mut others = self.shifts.iter().rev().skip(1);
        for landmark in self.landmarks(busiest).iter().take(self.runs.len()) {
            steps.push(self.step(landmark.before, busiest, Detection::Slowest));
            steps.extend(others.next().zip(peaks.last()).map(|(shift, at)| slowest(*at, *shift)));
        }
        for shift in others {
            steps.extend(peaks.last().map(|at| slowest(*at, *shift)));
        }
        steps
    }

    /// The instant that is to the target of `shift` what `at` is to that of the curve. Instances
    /// that no coordinator ties together take their checkpoints at different phases.
    fn like(&self, at: Nanos, shift: u16) -> Nanos {
        let plan = &self.reference.plan.systems;
        let interval = self.config.cluster.timing.interval.ns();
        let phase = |shift| {
            let instance = plan.instance(*self.targets(shift).first()?);
            plan.region_of(instance.replicas[0]).is_none().then_some(instance.checkpoint_phase)
        };
        match (phase(self.median_shift()), phase(shift)) {
            // The windows of all instances close together.
            (Some(of_curve), Some(own)) if interval >= self.span() => {
                self.moved_back(at, (of_curve + interval - own) % interval)
            }
            _ => at,
        }
    }

    /// An earlier instant. One before the start of the cycle continues from its end.
    fn moved_back(&self, at: Nanos, by: Nanos) -> Nanos {
        let by = by % self.span();
        if at - self.cycle.start >= by { at - by } else { at + self.span() - by }
    }

    fn make(&mut self, step: Step) -> &JudgedRun {
        let number = self.runs.len();
        self.runs.push((self.run)(number as u32, step));
        &self.runs[number]
    }

    fn step(&self, at_ns: Nanos, instance_shift: u16, detection: Detection) -> Step {
        Step {
            at_ns,
            instance_shift,
            heartbeat_phase_ns: heartbeat_phase(self.config, self.fault, at_ns, detection),
            weight_ppm: 0,
            has_other_faults: self.config.faults.len() > 1,
        }
    }

    fn landmarks(&self, shift: u16) -> Vec<Landmark> {
        let &Search { config, reference, .. } = self;
        Landmarks { config, reference, cycle: self.cycle.clone() }.of(&self.targets(shift))
    }

    fn targets(&self, shift: u16) -> Vec<InstanceId> {
        targets(self.config, &self.reference.plan.systems, self.fault, shift)
    }

    fn median_shift(&self) -> u16 {
        self.shifts[self.shifts.len() / 2]
    }

    fn busiest_shift(&self) -> u16 {
        self.shifts[self.shifts.len() - 1]
    }

    fn span(&self) -> Nanos {
        self.cycle.end - self.cycle.start
    }
}
