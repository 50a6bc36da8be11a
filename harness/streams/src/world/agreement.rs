//! Runs a plan in both worlds and compares the two logs exactly: outputs, the record, hash and
//! state of every machine, and how and when the run ended. Verdicts and recovery times are computed
//! from the log alone, so they agree as well.

use crate::plan::RunPlan;
use crate::world::run::{NodeLog, RunLog, run_in};
use crate::world::{World, trace};
use aftermath_scenario::config::Worlds;
use std::rc::Rc;

/// Runs a plan in one world or both. Of both, the log is the event world's. The text describes how
/// the turmoil world differs, if it does.
pub fn run(worlds: Worlds, plan: &Rc<RunPlan>, traced: bool) -> (RunLog, Option<String>) {
    match worlds {
        Worlds::Events => (run_in(World::Events, plan, traced), None),
        Worlds::Turmoil => (run_in(World::Turmoil, plan, traced), None),
        Worlds::Both | Worlds::Sample => {
            let events = run_in(World::Events, plan, traced);
            let turmoil = run_in(World::Turmoil, plan, traced);
            let differs = differences(&events, &turmoil);
            let told = differs.map(|what| what + &first_event(plan));
            (events, told)
        }
    }
}

/// Describes how two logs of one plan differ, one difference a line.
pub fn differences(events: &RunLog, turmoil: &RunLog) -> Option<String> {
    let mut lines = String::new();
    let mut compare = |what: &str, a: String, b: String| {
        if a != b {
            lines += &format!("{what}: {a} in the event world, {b} on turmoil\n");
        }
    };
    let how = |run: &RunLog| format!("{:?} at {} ns", run.ended, run.length_ns);
    compare("end", how(events), how(turmoil));
    let pairs = events.nodes.iter().zip(&turmoil.nodes);
    for (plan, (a, b)) in events.plan.systems.nodes.iter().zip(pairs) {
        let node = |node: &NodeLog| {
            format!(
                "hash {:016x} over {} events, {} frames lost, leader: {}, state {:?}",
                node.hash, node.handlers, node.log.frames_lost, node.is_primary, node.digest
            )
        };
        compare(&plan.name, node(a), node(b));
        if a.log != b.log {
            compare(&plan.name, "one log".into(), "a different log".into());
        }
    }
    if events.deliveries != turmoil.deliveries {
        let outputs = |run: &RunLog| format!("{} outputs", run.deliveries.len());
        compare("outputs", outputs(events), format!("{} that differ", outputs(turmoil)));
    }
    (!lines.is_empty()).then_some(lines)
}

/// Runs both worlds again, traced, and shows the first event in which they differ.
fn first_event(plan: &Rc<RunPlan>) -> String {
    let [events, turmoil] = [World::Events, World::Turmoil].map(|world| run_in(world, plan, true));
    match trace::differing_events(&events, &turmoil) {
        Some((a, b)) => format!("first event that differs\nevents:\n{a}\nturmoil:\n{b}\n"),
        None => "all events are identical\n".to_string(),
    }
}
