//! Chooses the steps of one seed, each from the results of those before it.
//!
//! Most steps trace the [`Curve`] of an instance under an average detection, and give the mean.
//! Instances can differ in their load and in the phase of their checkpoints, so a case with enough
//! steps has several curves. The other steps have no weight. They repeat the peaks of the curves
//! with the slowest detection and on other instances, and the lowest point with the fastest.
//!
//! That is the first round. Users keep the numbers of its steps in commands and baselines, so it must
//! go on choosing the same ones. `second_round` follows it with more steps that have no weight.

mod late_results;
mod second_round;

use super::curve::{Curve, FOLLOWED, Point};
use super::extent::{SteppedInstants, stepped_instants};
use super::heartbeat::{self, Ages};
use super::landmarks::{Landmark, Landmarks};
use super::placement::{shifts_by_load, targets, with_checkpoint_phase};
use crate::subject::JudgedRun;
use aftermath_core::seed::Seed;
use aftermath_record::format::step::Step;
use aftermath_record::quantity::Number;
use aftermath_scenario::config::{Case, EXTREME_STEPS, FaultConfig, RunConfig};
use aftermath_streams::plan::RunPlan;
use aftermath_streams::sweep::CyclePoints;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::ops::Range;
use std::rc::Rc;

/// Makes all steps of the stepped fault of `case` with `run`, and returns them in their order. Each
/// record has its [`Step`].
pub(super) fn make_steps(
    case: &Case,
    seed: Seed,
    reference: &RunLog,
    run: &dyn Fn(u32, Step) -> JudgedRun,
) -> Vec<JudgedRun> {
    let config = &case.config;
    let fault = &config.faults[config.stepped_fault().expect("the case has a stepped fault")];
    let SteppedInstants { range: cycle, is_whole_cycle } =
        stepped_instants(config, fault, reference);
    let count = case.first_steps().expect("the fault is stepped") as usize;
    let shifts = shifts_by_load(config, reference, fault);
    let traced =
        (count.saturating_sub(EXTREME_STEPS) / config.steps_of_curve()).clamp(1, shifts.len());
    let has_extremes = shifts.len() > 1 || config.cluster.timing.phases.heartbeat.is_none();
    let extremes = if has_extremes { EXTREME_STEPS.min(count / 3) } else { 0 };
    let mut search = Search {
        config,
        seed,
        reference,
        fault,
        cycle,
        shifts,
        ages: Ages::of(config, fault),
        is_partial: config.faults.len() > 1 || !is_whole_cycle,
        run,
        runs: Vec::new(),
    };
    let steps_of_curve = (count - extremes) / (traced * search.ages.typical.len());
    let mut points = Vec::new();
    let mut weights = Vec::new();
    for typical in search.ages.typical.clone() {
        let mut weight_left = typical.weight_ppm;
        for nth in 0..traced {
            // Each curve stands for an equal share of the instances, and is that of their median.
            let shift = search.shifts[search.shifts.len() * (2 * nth + 1) / (2 * traced)];
            let curve = search.trace_curve(shift, typical.age, steps_of_curve);
            let weight = weight_left / (traced - nth) as u32;
            weight_left -= weight;
            weights.extend(curve.weights(weight));
            points.extend(curve.points());
        }
    }
    search.try_extremes(&points, count);
    search.second_round(case.steps().expect("the fault is stepped") as usize);
    let mut runs = search.runs;
    for (number, weight_ppm) in weights {
        runs[number].record.step.as_mut().expect("every run is a step").weight_ppm = weight_ppm;
    }
    runs
}

struct Search<'a> {
    config: &'a RunConfig,
    seed: Seed,
    reference: &'a RunLog,
    fault: &'a FaultConfig,
    cycle: Range<Nanos>,
    /// The shifts of the target, the least loaded first.
    shifts: Vec<u16>,
    ages: Ages,
    is_partial: bool,
    run: &'a dyn Fn(u32, Step) -> JudgedRun,
    runs: Vec<JudgedRun>,
}

impl Search<'_> {
    /// Makes `count` runs: at both ends of the cycle, around landmarks, and where doubt remains.
    fn trace_curve(&mut self, shift: u16, age: Nanos, count: usize) -> Curve {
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
        for nth in 0..count {
            let at = known.get(nth).copied().unwrap_or_else(|| curve.next_instant());
            let step = self.runs.len();
            let record = &self.make(self.step(at, shift, age)).record;
            let values = FOLLOWED.map(|quantity| quantity.read(record).map_or(0, Number::at_least));
            curve.add(Point { step, at, shift, values });
        }
        curve
    }

    /// Makes runs without a weight until there are `count` runs in all.
    fn try_extremes(&mut self, points: &[Point], count: usize) {
        for step in self.extremes(points) {
            let is_new = self.runs.iter().all(|run| run.record.step != Some(step));
            if is_new && self.runs.len() < count {
                self.make(step);
            }
        }
        let left = (count - self.runs.len()) as u64;
        for part in 0..left {
            let at = self.cycle.start + self.span() / (2 * left) * (2 * part + 1);
            self.make(self.step(at, self.busiest_shift(), self.ages.slowest));
        }
    }

    /// The steps that may give the best or the worst case, the most promising first.
    fn extremes(&self, points: &[Point]) -> Vec<Step> {
        let busiest = self.busiest_shift();
        let mut peaks: Vec<Point> = Vec::new();
        for quantity in 0..FOLLOWED.len() {
            let highest = points.iter().max_by_key(|point| point.values[quantity]);
            peaks.extend(highest.filter(|point| point.values[quantity] > 0));
        }
        let slowest = |peak: &Point, shift| self.repeated(peak, shift, self.ages.slowest);
        let mut steps: Vec<Step> = peaks.iter().map(|peak| slowest(peak, peak.shift)).collect();
        if let Some(lowest) = points.iter().min_by_key(|point| point.values) {
            steps.push(self.repeated(lowest, self.shifts[0], self.ages.fastest));
        }
        let mut untraced = self.shifts.clone();
        untraced.retain(|shift| points.iter().all(|point| point.shift != *shift));
        if untraced.pop_if(|shift| *shift == busiest).is_some() {
            steps.extend(peaks.iter().map(|peak| slowest(peak, busiest)));
        }
        // A peak at no landmark is where the restart begins to miss a commit, a trim or the close
        // of a window. A slower detection makes that instant earlier.
        let half_heartbeat = self.config.cluster.timing.heartbeat.ns() / 2;
        for peak in peaks.iter().rev().filter(|peak| !self.is_at_landmark(peak)) {
            let earlier = Point { at: self.moved_back(peak.at, half_heartbeat), ..*peak };
            steps.push(slowest(&earlier, peak.shift));
        }
        let mut others = untraced.into_iter().rev();
        for landmark in self.landmarks(busiest).iter().take(EXTREME_STEPS) {
            steps.push(self.step(landmark.before, busiest, self.ages.slowest));
            steps.extend(others.next().zip(peaks.last()).map(|(shift, peak)| slowest(peak, shift)));
        }
        for shift in others {
            steps.extend(peaks.last().map(|peak| slowest(peak, shift)));
        }
        steps
    }

    fn is_at_landmark(&self, point: &Point) -> bool {
        let landmarks = self.landmarks(point.shift);
        landmarks.iter().any(|landmark| [landmark.before, landmark.after].contains(&point.at))
    }

    /// The step that repeats a point with another target or age of the heartbeat. Instances that no
    /// coordinator ties together take their checkpoints at different phases, so the instant moves
    /// with the target, unless the cycle is that of a window, which all of them close together.
    fn repeated(&self, point: &Point, shift: u16, age: Nanos) -> Step {
        let interval = self.config.cluster.timing.interval.ns();
        let at = match (self.checkpoint_phase(point.shift), self.checkpoint_phase(shift)) {
            (Some(of_point), Some(own)) if interval >= self.span() => {
                self.moved_back(point.at, (of_point + interval - own) % interval)
            }
            _ => point.at,
        };
        self.step(at, shift, age)
    }

    /// The phase of the first target's checkpoints, if it takes them on its own.
    fn checkpoint_phase(&self, shift: u16) -> Option<Nanos> {
        let plan = &self.reference.plan.systems;
        let instance = plan.instance(*self.targets(shift).first()?);
        plan.region_of(instance.replicas[0]).is_none().then_some(instance.checkpoint_phase)
    }

    /// An earlier instant. One before the start of the cycle continues from its end.
    fn moved_back(&self, at: Nanos, by: Nanos) -> Nanos {
        let by = by % self.span();
        if at - self.cycle.start >= by { at - by } else { at + self.span() - by }
    }

    /// The protocol points of the cycle without faults, with checkpoints at this phase.
    fn protocol_points(&self, phase: Option<Nanos>) -> CyclePoints {
        let plan = match phase {
            Some(_) => {
                Rc::new(RunPlan::reference(&with_checkpoint_phase(self.config, phase), self.seed))
            }
            None => Rc::clone(&self.reference.plan),
        };
        CyclePoints::of(&plan, &self.cycle)
    }

    /// The machines that the fault hits at the busiest shift. Instances of one operator have the same
    /// stages, so the first stands for all.
    fn target_nodes(&self) -> Vec<NodeId> {
        let plan = &self.reference.plan.systems;
        let mut instances = self.targets(self.busiest_shift());
        instances.dedup_by_key(|instance| plan.instance(*instance).operator);
        let named = self.fault.place.targets().first().and_then(|target| target.replica);
        let mut nodes = Vec::new();
        for instance in instances {
            let replicas = &plan.instance(instance).replicas;
            nodes.push(*replicas.get(usize::from(named.unwrap_or(0))).unwrap_or(&replicas[0]));
        }
        nodes
    }

    /// A step on the busiest target with the slowest detection.
    fn slow_step(&self, at: Nanos, checkpoint_phase_ns: Option<Nanos>) -> Step {
        Step { checkpoint_phase_ns, ..self.step(at, self.busiest_shift(), self.ages.slowest) }
    }

    /// Makes those of the steps that are new, until there are `count` runs in all. Returns whether
    /// none was left out.
    fn make_new(&mut self, steps: Vec<Step>, count: usize) -> bool {
        for step in steps {
            if self.runs.iter().any(|run| run.record.step == Some(step)) {
                continue;
            }
            if self.runs.len() >= count {
                return false;
            }
            self.make(step);
        }
        true
    }

    fn make(&mut self, step: Step) -> &JudgedRun {
        let number = self.runs.len();
        self.runs.push((self.run)(number as u32, step));
        &self.runs[number]
    }

    fn step(&self, at_ns: Nanos, instance_shift: u16, age: Nanos) -> Step {
        Step {
            at_ns,
            instance_shift,
            heartbeat_phase_ns: heartbeat::phase(self.config, at_ns, age),
            checkpoint_phase_ns: None,
            weight_ppm: 0,
            is_partial: self.is_partial,
        }
    }

    fn landmarks(&self, shift: u16) -> Vec<Landmark> {
        let &Search { config, reference, .. } = self;
        Landmarks { config, reference, cycle: self.cycle.clone() }.of(&self.targets(shift))
    }

    fn targets(&self, shift: u16) -> Vec<InstanceId> {
        targets(self.config, &self.reference.plan.systems, self.fault, shift)
    }

    fn busiest_shift(&self) -> u16 {
        self.shifts[self.shifts.len() - 1]
    }

    fn span(&self) -> Nanos {
        self.cycle.end - self.cycle.start
    }
}
