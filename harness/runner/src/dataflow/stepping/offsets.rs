//! The offsets between checkpoints and windows at which a fault costs most.
//!
//! Windows close on the clock, and checkpoints count from the start of the job, so a real job can
//! have any offset. These are the extremes:
//!
//! ```text
//!              cut                 cut  complete             caught up
//! checkpoints ──┬───────────────────┬──────┬─────────────────────┬──▶
//! early close    ▲ close                  ✕ fault
//! late close                              ✕▲
//! last close                              ✕                     ▲
//! at a barrier                     ▲      ✕
//! ```
//!
//! After an *early close*, the results wait longest in their transaction, and most of them are
//! repeated. A *late close* is due just after the fault, and waits for the longest replay, which
//! gives the longest downtime. A *last close* is due just before the job has caught up, and gives the
//! longest recovery time: see `catch_up`. Behind a transactional sink, a close *at a barrier* takes the
//! place of these two, because its results have the least time to reach their commit.

use aftermath_judge::lag::COMMIT_TOLERANCE;
use aftermath_scenario::config::RunConfig;
use aftermath_streams::sweep::CyclePoints;
use aftermath_systems::context::next_on_grid;
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::ops::Range;

/// One close of the job's longest window.
#[derive(Clone, Copy)]
pub(super) struct Close {
    /// The time until the next close, ns.
    pub period: Nanos,
    /// The end of the window, ns.
    end: Nanos,
    /// When the target passes its results on, ns. A watermark may make that later than the end.
    pub at: Nanos,
    /// When the first results have reached every sink, ns.
    at_sink: Nanos,
}

impl Close {
    /// The first close of the cycle that a fault of `target` can precede; `None` without windows.
    pub fn first(
        config: &RunConfig,
        run: &CyclePoints,
        target: NodeId,
        cycle: &Range<Nanos>,
    ) -> Option<Close> {
        let (period, phase) = config.window_closes().pop_last()?;
        let end = next_on_grid(cycle.start, period, phase);
        let delay_at = |node: NodeId| {
            // The results of a window that ends with the cycle come after it, and those of the
            // previous window stand in for them.
            let ends = [Some(end), end.checked_sub(period)].into_iter().flatten();
            let mut delays = ends.filter_map(|end| time_to_output(run, node, end));
            delays.find(|delay| *delay < period).unwrap_or(0)
        };
        let systems = &run.plan.systems;
        let nodes = (0..systems.nodes.len() as u16).map(NodeId);
        let sinks =
            nodes.filter(|node| matches!(systems.operator_of(*node).role, OperatorRole::Sink));
        let at = end + delay_at(target);
        let at_sink = sinks.map(|sink| end + delay_at(sink)).fold(at, Nanos::max);
        let back = if at > cycle.end && at > cycle.start + period { period } else { 0 };
        Some(Close {
            period,
            end: end.saturating_sub(back),
            at: at - back,
            at_sink: at_sink - back,
        })
    }

    /// The time from an instant to the next close, ns.
    pub fn wait_from(self, instant: Nanos) -> Nanos {
        (self.at + self.period - instant % self.period) % self.period
    }

    /// The phase of checkpoints that makes a close early, so that the next checkpoint is in `cycle`.
    pub fn early_phase(self, run: &CyclePoints, cycle: &Range<Nanos>) -> Nanos {
        let interval = run.plan.systems.settings.interval;
        // The barrier must enter the job ahead of the input that closes the window.
        let closing_input = self.end.max(self.at.saturating_sub(passage_ns(run)));
        let ahead = closing_input.saturating_sub(run.plan.longest_latency_ns() + run.plan.tick_ns);
        let earlier_closes = (ahead + interval).saturating_sub(cycle.start) / self.period;
        (ahead + interval - earlier_closes * self.period) % interval
    }

    /// When a checkpoint must start for this close to come just before its barrier, ns.
    pub fn barrier(self, run: &CyclePoints) -> Nanos {
        let plan = &run.plan;
        let interval = plan.systems.settings.interval;
        // Results at the very barrier may wait for the next commit without counting as late.
        let tolerated = interval / COMMIT_TOLERANCE + 2 * plan.tick_ns + plan.longest_jitter_ns();
        self.at_sink + passage_ns(run) + tolerated
    }

    /// The phase of checkpoints that makes this close late: the stage that ends at `stage_end` under
    /// `phase` then ends just after the close.
    pub fn late_phase(self, run: &CyclePoints, phase: Nanos, stage_end: Nanos) -> Nanos {
        let interval = run.plan.systems.settings.interval;
        // A barrier waits behind other tuples at another phase, and may be faster there.
        let wanted_end = self.at + passage_ns(run);
        (phase + wanted_end + interval - stage_end % interval) % interval
    }
}

/// The time from an instant until a machine next passes a tuple on, ns.
fn time_to_output(run: &CyclePoints, node: NodeId, from: Nanos) -> Option<Nanos> {
    let outputs = &run.outputs[node.index()];
    outputs.get(outputs.partition_point(|at| *at < from)).map(|next| next - from)
}

/// The time in which a tuple crosses all tasks of a job that has no backlog, ns.
fn passage_ns(run: &CyclePoints) -> Nanos {
    let tasks = run.plan.systems.operators.iter().filter(|operator| operator.operator().is_some());
    tasks.map(|task| task.service_ns + run.plan.longest_latency_ns()).sum()
}
