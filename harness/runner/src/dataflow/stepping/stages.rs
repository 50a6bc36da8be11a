//! The stages of a checkpoint, and the instants that test each.
//!
//! A stage is the time between two protocol points of a machine. Under checkpoint-rollback, a task
//! with a transactional sink has these:
//!
//! ```text
//! ────┬──────────┬────────────┬──────────────────────────┬────▶
//!    cut       saved    acknowledged    (recorded)   committed
//! ```
//!
//! A fault does the same anywhere within a stage, apart from the age of what it interrupts. So one
//! step lies at the end of each stage, just before the next point. Another lies at its start, where a
//! lost machine takes the messages of that point with it.

use super::offsets::Close;
use aftermath_streams::sweep::{CyclePoint, CyclePoints};
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A kind of point that comes more often in one interval belongs to the stream, such as the logging
/// of each tuple. Its first point stands for all.
const REPEATS_MAX: usize = 8;

/// The instants around a protocol point, ns.
#[derive(Clone, Copy)]
pub(super) struct Border {
    /// The end of the stage before the point.
    pub before: Nanos,
    /// The start of the stage after it.
    pub after: Nanos,
}

/// The borders of the stages of a cycle.
#[derive(Default)]
pub(super) struct Stages {
    /// Those of the targets in one checkpoint, the latest first, and one of every other kind.
    pub essential: Vec<Border>,
    /// Those of the targets in the other checkpoints.
    pub repeated: Vec<Border>,
    /// Those of other machines in the one checkpoint, with coordinators first. They matter to a
    /// failure that is detected before the checkpoint is over.
    pub elsewhere: Vec<Border>,
}

/// The place of a point among the checkpoints of a cycle. The least is the most promising.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Turn {
    /// The time from the previous checkpoint to the next close of a window, ns.
    wait_for_close: Nanos,
    /// The number of the checkpoint. The last of a cycle is the same as the first.
    number: u64,
}

impl Stages {
    /// The stages for a fault of `targets`, of which there is at least one.
    pub fn of(
        run: &CyclePoints,
        targets: &[NodeId],
        close: Option<Close>,
        cycle: &Range<Nanos>,
    ) -> Stages {
        let systems = &run.plan.systems;
        let interval = systems.settings.interval;
        let phase = checkpoint_phase(run, targets[0]);
        let turn_of = |point: &CyclePoint| {
            let number = (point.at + interval - phase) / interval;
            let previous = (phase + number * interval).saturating_sub(2 * interval);
            Turn {
                wait_for_close: close.map_or(0, |close| close.wait_from(previous)),
                number: number % (cycle.end - cycle.start).div_ceil(interval),
            }
        };
        let mut points = with_borders(run, cycle);
        let mut repeats: BTreeMap<(Turn, usize), usize> = BTreeMap::new();
        for (point, _) in &points {
            *repeats.entry((turn_of(point), point.kind)).or_default() += 1;
        }
        points.sort_by_key(|(point, _)| {
            let is_coordinator =
                matches!(systems.operator_of(point.node).role, OperatorRole::Coordinator);
            let since_checkpoint = (point.at + interval - phase) % interval;
            (turn_of(point), !is_coordinator, interval - since_checkpoint)
        });
        let own = points.iter().find(|(point, _)| targets.contains(&point.node));
        let best_turn = own.or(points.first()).map(|(point, _)| turn_of(point));
        let mut stages = Stages::default();
        let mut seen = BTreeSet::new();
        for (point, border) in points {
            let turn = turn_of(&point);
            let is_new_kind = seen.insert(point.kind);
            if !is_new_kind && repeats[&(turn, point.kind)] > REPEATS_MAX {
                continue;
            }
            match (targets.contains(&point.node), is_new_kind || Some(turn) == best_turn) {
                (true, true) => stages.essential.push(border),
                (true, false) => stages.repeated.push(border),
                (false, true) => stages.elsewhere.push(border),
                (false, false) => {}
            }
        }
        stages
    }
}

/// The phase of the timer that starts the checkpoints of a machine: its own, or its coordinator's.
fn checkpoint_phase(run: &CyclePoints, node: NodeId) -> Nanos {
    let systems = &run.plan.systems;
    let own = systems.node(node).instance;
    let mut neighbours = systems.neighbours(own).into_iter();
    // A source or a sink takes part in the checkpoints of the tasks beside it.
    let task = match systems.operator_of(node).role {
        OperatorRole::Source | OperatorRole::Sink => neighbours.next().unwrap_or(own),
        OperatorRole::Task(_) | OperatorRole::Coordinator => own,
    };
    let region = systems.region_of(systems.instance(task).replicas[0]);
    systems.instance(region.map_or(task, |region| region.coordinator)).checkpoint_phase
}

/// Each point of a run with the instants around it.
fn with_borders(run: &CyclePoints, cycle: &Range<Nanos>) -> Vec<(CyclePoint, Border)> {
    let tick = run.plan.tick_ns;
    // Each step has its own phase of heartbeats, and so draws another jitter for each message.
    let margin = tick + 2 * run.plan.longest_jitter_ns();
    let mut last_points = BTreeMap::new();
    let mut bordered = Vec::new();
    for point in &run.points {
        let previous = last_points.insert(point.node, point.at).unwrap_or(cycle.start);
        let length = point.at - previous;
        // A stage of one tick needs only one step.
        let before = if length <= tick { previous } else { point.at - margin.min(length / 2) };
        bordered.push((*point, Border { before, after: point.at }));
    }
    bordered
}
