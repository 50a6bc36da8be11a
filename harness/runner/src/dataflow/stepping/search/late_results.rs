//! The steps that move checkpoints against windows so that results come as late as they can.
//!
//! Each search begins with a fault at the end of the last stages of a checkpoint, one of which has
//! the longest replay, and so the longest downtime. It then looks for the longest recovery time.
//! `offsets` has a picture.

use super::Search;
use crate::dataflow::stepping::catch_up::CatchUp;
use crate::dataflow::stepping::offsets::Close;
use crate::dataflow::stepping::stages::Stages;
use aftermath_record::format::step::Step;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_streams::sweep::CyclePoints;
use aftermath_systems::protocol::Nanos;

/// The most stages at whose end a fault is tried.
const STAGES_MAX: usize = 3;

/// The most steps that look for the last close.
const LAST_CLOSES_MAX: usize = 4;

/// The first fault that misses a commit is located to one part in so many of its recovery time.
const ACCURACY: u64 = 30;

impl Search<'_> {
    /// Tries late closes and then the last one, for a sink that shows results at once. `run` and
    /// `stages` have their checkpoints at `phase`. Returns whether `count` runs in all sufficed.
    pub(super) fn delay_close(
        &mut self,
        close: Close,
        run: &CyclePoints,
        stages: &Stages,
        phase: Nanos,
        count: usize,
    ) -> bool {
        let at = close.at.saturating_sub(run.plan.tick_ns).clamp(self.cycle.start, self.cycle.end);
        let phases =
            self.last_ends(stages).into_iter().map(|end| close.late_phase(run, phase, end));
        let late: Vec<Step> = phases.map(|phase| self.slow_step(at, Some(phase))).collect();
        if !self.make_new(late.clone(), count) {
            return false;
        }
        let Some(worst) = late.into_iter().max_by_key(|step| self.recovery_time(*step)) else {
            return true;
        };
        let mut catch_up = CatchUp::new(self.recovery_time(worst), close.period);
        for _ in 0..LAST_CLOSES_MAX {
            let Some(due) = catch_up.next_close() else { break };
            let Some(step) = self.ahead_of_close(worst, due, close.period) else { break };
            if !self.make_new(vec![step], count) {
                return false;
            }
            catch_up.add(due, self.recovery_time(step));
        }
        true
    }

    /// Tries a close just before a barrier, for a sink that commits. The results then need the replay
    /// of a whole interval, and miss most commits. The recovery ends with a commit, so it is longest
    /// after the earliest fault that misses as many. Returns whether `count` runs in all sufficed.
    pub(super) fn delay_commit(&mut self, close: Close, run: &CyclePoints, count: usize) -> bool {
        let interval = self.config.cluster.timing.interval.ns();
        let late = self.steps_after_barrier(close, run);
        if !self.make_new(late.clone(), count) {
            return false;
        }
        let Some(&worst) = late.iter().max_by_key(|step| self.recovery_time(**step)) else {
            return true;
        };
        // A later stage has a longer replay, so it may miss a commit that the worst one reaches.
        let later = late.into_iter().filter(|step| step.at_ns > worst.at_ns);
        let later: Vec<Step> =
            later.filter(|step| self.recovery_time(*step) > interval / 2).collect();
        let Some(worst) = self.at_earlier_checkpoint(worst, &later, close.period, count) else {
            return false;
        };
        let recovery = self.recovery_time(worst);
        // A fault so much earlier misses as many commits, and one a whole interval earlier does not.
        let mut missing = 0;
        let mut in_time = interval;
        // A recovery within half an interval has missed no commit.
        while recovery > interval / 2 && in_time - missing > (recovery + missing) / ACCURACY + 1 {
            let earlier = missing.midpoint(in_time);
            let step = self.with_earlier_fault(worst, earlier, close.period);
            if !self.make_new(vec![step], count) {
                return false;
            }
            if self.recovery_time(step) + interval / 2 > recovery + earlier {
                missing = earlier;
            } else {
                in_time = earlier;
            }
        }
        true
    }

    /// The steps at the last stages of a checkpoint whose barrier comes just after a close.
    fn steps_after_barrier(&self, close: Close, run: &CyclePoints) -> Vec<Step> {
        let interval = self.config.cluster.timing.interval.ns();
        let barrier = close.barrier(run);
        let phase = barrier % interval;
        let points = self.protocol_points(Some(phase));
        let stages = Stages::of(&points, &self.target_nodes(), Some(close), &self.cycle);
        // The stages may be those after another close of the cycle. If the window is no multiple of
        // the interval, their checkpoint starts so much too late for that close.
        let too_late = match stages.essential.first() {
            Some(last) if self.span() >= close.period => {
                let start = last.after.saturating_sub((last.after + interval - phase) % interval);
                (start + close.period - barrier % close.period) % close.period
            }
            _ => 0,
        };
        let phase = (phase + interval - too_late % interval) % interval;
        let steps = self.last_ends(&stages).into_iter().map(|end| self.slow_step(end, Some(phase)));
        steps.map(|step| self.with_earlier_fault(step, too_late, close.period)).collect()
    }

    /// Repeats a step at the same stage of earlier checkpoints of its window. If a recovery outlasts
    /// an interval, such a fault still delays the results, and for longer. Where it does not, the
    /// `later_stages` are tried. Returns the step with the longest recovery, or `None` if `count`
    /// runs in all did not suffice.
    fn at_earlier_checkpoint(
        &mut self,
        last: Step,
        later_stages: &[Step],
        window: Nanos,
        count: usize,
    ) -> Option<Step> {
        let interval = self.config.cluster.timing.interval.ns();
        let mut worst = last;
        // The results are late after a fault so many checkpoints earlier, and on time after so many.
        let mut late = 0;
        let has_missed_a_commit = self.recovery_time(last) > interval / 2;
        let mut on_time = if has_missed_a_commit { window.div_ceil(interval) } else { 1 };
        while on_time - late > late / ACCURACY + 1 {
            // Most jobs recover within a few intervals, so the distance doubles before it is halved.
            let earlier = (2 * late + 1).min(late.midpoint(on_time));
            let mut delaying = None;
            for stage in [last].iter().chain(later_stages) {
                let step = self.with_earlier_fault(*stage, earlier * interval, window);
                if !self.make_new(vec![step], count) {
                    return None;
                }
                if self.recovery_time(step) > earlier * interval + interval / 2 {
                    delaying = Some(step);
                    break;
                }
            }
            let Some(step) = delaying else {
                on_time = earlier;
                continue;
            };
            late = earlier;
            // Of two that end after as many commits, the earlier fault has had more time to spare.
            if self.recovery_time(step) + interval / 2 > self.recovery_time(worst) {
                worst = step;
            }
        }
        Some(worst)
    }

    /// Moves the fault of a step back against its checkpoints and its window. A fault that would
    /// precede the cycle goes to a later window, and the checkpoints move along with it.
    fn with_earlier_fault(&self, step: Step, by: Nanos, window: Nanos) -> Step {
        let interval = self.config.cluster.timing.interval.ns();
        // Only a move by whole windows keeps the distance to their close.
        let span = self.span();
        let stride = if span >= window { span - span % window } else { span };
        let carried = (self.cycle.start + by).saturating_sub(step.at_ns).next_multiple_of(stride);
        let at = step.at_ns + carried - by;
        self.slow_step(at, step.checkpoint_phase_ns.map(|phase| (phase + carried) % interval))
    }

    /// The ends of the last stages of a checkpoint. Of stages that end within a hundredth of the
    /// interval, the first stands for all, because the checkpoint may survive a fault in the others.
    fn last_ends(&self, stages: &Stages) -> Vec<Nanos> {
        let alike = self.config.cluster.timing.interval.ns() / 100;
        let mut ends: Vec<Nanos> =
            stages.essential.iter().rev().map(|border| border.before).collect();
        ends.dedup_by(|end, previous| end.abs_diff(*previous) < alike);
        ends.into_iter().rev().take(STAGES_MAX).collect()
    }

    /// Moves the fault and the checkpoints of a late step together, so that a window closes `due`
    /// after the fault. `None` if the steps cover too little of a window for that.
    fn ahead_of_close(&self, late: Step, due: Nanos, period: Nanos) -> Option<Step> {
        let interval = self.config.cluster.timing.interval.ns();
        let later = late.at_ns + period - due % period;
        let at = self.cycle.start + (later - self.cycle.start) % period;
        let phase = (late.checkpoint_phase_ns? + at + interval - late.at_ns % interval) % interval;
        (at <= self.cycle.end).then(|| self.slow_step(at, Some(phase)))
    }

    /// The time from the fault of a step that has been made to its last late output, ns.
    fn recovery_time(&self, step: Step) -> Nanos {
        let run = self.runs.iter().find(|run| run.record.step == Some(step));
        run.and_then(|run| Quantity::CaughtUp.read(&run.record)).map_or(0, Number::at_least)
    }
}
