//! Ends the run of an application whose program logs without a pause.
//!
//! In virtual time, each second of such a loop costs several seconds of CPU time, and a run waits for
//! minutes. A program may retry like that while a fault lasts, so only the rest of the run counts.

use crate::cluster::run::Run;
use crate::error::Error;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// A window is flooded if a log has grown by more than this many lines in it.
const LINES_MAX: usize = 20_000;

/// The flooded windows in a row that end the load of a reference run, and any other part of a run.
/// There a program may still be waiting for another to start.
const REFERENCE_WINDOWS: u32 = 2;
const WINDOWS: u32 = 20;

const WINDOW: Duration = Duration::from_millis(500);

pub struct Floods {
    window_start: Instant,
    /// For each node, its lines at the start of the window, and its flooded windows in a row.
    nodes: Vec<(usize, u32)>,
}

impl Floods {
    pub fn new(run: &Run) -> Floods {
        let is_watched = run.spec.deterministic && run.spec.application.is_some();
        let count = if is_watched { run.nodes.len() } else { 0 };
        Floods { window_start: Instant::now(), nodes: vec![(0, 0); count] }
    }

    pub fn watch(&mut self, run: &Run) {
        if self.nodes.is_empty() || self.window_start.elapsed() < WINDOW {
            return;
        }
        self.window_start = Instant::now();
        let has_no_fault = run.is_waiting_out.load(Ordering::SeqCst);
        let is_reference = run.plan.application().is_some_and(|plan| plan.is_reference);
        let has_load = run.load_start.get().is_some();
        let limit = if is_reference && has_load { REFERENCE_WINDOWS } else { WINDOWS };
        for (node, (known, windows)) in run.nodes.iter().zip(&mut self.nodes) {
            let lines = node.host.log.line_count();
            let is_flooded = has_no_fault && lines - *known > LINES_MAX;
            *known = lines;
            *windows = if is_flooded { *windows + 1 } else { 0 };
            if *windows >= limit {
                run.abort(Error::Setup(format!(
                    "the node {} logs without a pause, so the run would take hours; let it sleep \
                     before it tries again; {}",
                    node.name(),
                    node.host.log_ending()
                )));
            }
        }
    }
}
