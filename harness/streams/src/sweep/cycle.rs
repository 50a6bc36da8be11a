//! The protocol points of one cycle of a run, for a fault that is stepped through it.
//!
//! A sweep fails a machine in every handler. A stepped fault has a few dozen runs, so it leaves out
//! the handlers that only pass the stream on. The others are found by what they do, and a strategy
//! need not mark them.

use crate::plan::RunPlan;
use crate::world::EventWorld;
use crate::world::machine::Step;
use aftermath_core::sorting::sort_by_key;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// The ticks after which the machines' steps are sifted, so that they never take much memory.
const TICKS_AT_ONCE: usize = 1_000;

/// A handler that [begins a stage](Step::begins_a_stage) of a protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CyclePoint {
    /// When it runs, ns.
    pub at: Nanos,
    pub node: NodeId,
    /// Equal for the handlers of one machine that have the same kinds of event and effects.
    pub kind: usize,
}

pub struct CyclePoints {
    pub plan: Rc<RunPlan>,
    /// In the order of time.
    pub points: Vec<CyclePoint>,
    /// For each machine, the instants at which it passed tuples on, ns.
    pub outputs: Vec<Vec<Nanos>>,
}

impl CyclePoints {
    /// Runs a plan until the end of `cycle`, and returns what follows the start of that cycle.
    pub fn of(plan: &Rc<RunPlan>, cycle: &Range<Nanos>) -> CyclePoints {
        let mut world = EventWorld::new(plan, false);
        let mut runs = true;
        while runs && world.next_tick_end() <= cycle.start {
            runs = world.step().is_none();
        }
        world.logs_mut().for_each(|log| log.steps = Some(Vec::new()));
        let mut points = Vec::new();
        let mut outputs = vec![Vec::new(); plan.systems.nodes.len()];
        let mut kinds = BTreeMap::new();
        while runs {
            runs = (0..TICKS_AT_ONCE).all(|_| world.now() < cycle.end && world.step().is_none());
            let steps = world.logs_mut().flat_map(|log| log.steps.replace(Vec::new())).flatten();
            for step in steps.filter(|step| cycle.start < step.at && step.at <= cycle.end) {
                let node = NodeId(step.handler.node);
                if step.has_outputs {
                    outputs[node.index()].push(step.at);
                }
                if step.begins_a_stage() {
                    let Step { at, event, mut effects, .. } = step;
                    effects.dedup();
                    let new_kind = kinds.len();
                    let kind = *kinds.entry((node, event, effects)).or_insert(new_kind);
                    points.push(CyclePoint { at, node, kind });
                }
            }
        }
        sort_by_key(&mut points, |point| point.at);
        CyclePoints { plan: Rc::clone(plan), points, outputs }
    }
}
