//! Finds the steps that an application makes only after its inputs, such as a checkpoint every 10 s,
//! and changes the load so that a fault can come there.
//!
//! The inputs are delayed until they flow before and after such a step. A timer that the inputs
//! themselves start moves with them, and the load is then made to last until it has fired.

use aftermath_core::application::Application;
use aftermath_core::points::Point;
use aftermath_core::workload::Recorded;
use aftermath_judge::steps::{Roles, Steps, is_work};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The late steps within this time belong to one timer, ns.
const GROUP_NS: Nanos = SECOND;

/// The maximum number of timers that a sweep waits for.
pub const TIMERS_MAX: usize = 4;

/// A new step that comes this soon after the last input is a part of the work on it, ns.
const AT_ONCE_NS: Nanos = 50 * MILLISECOND;

/// The load goes on for this long after a late step, ns.
const MARGIN_NS: Nanos = 500 * MILLISECOND;

/// How the load is changed so that it meets a step which comes late.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LoadTiming {
    /// All inputs come this much later, ns.
    pub delay_ns: Nanos,
    /// The load lasts at least this long, ns.
    pub length_ns: Nanos,
}

/// The steps of one timer.
pub struct LateTimer {
    /// When the first of them came.
    at_ns: Nanos,
    /// Their names.
    pub steps: BTreeSet<String>,
}

/// The timers of the swept nodes that fired only after the load, the earliest first. Only the
/// steps whose names are selected count.
pub fn timers(
    run: &Recorded,
    roles: &Roles,
    nodes: &BTreeSet<String>,
    is_selected: impl Fn(&str) -> bool,
) -> Vec<LateTimer> {
    let mut timers: Vec<LateTimer> = Vec::new();
    for point in late_points(run, roles, nodes).into_iter().filter(|it| is_selected(&it.name())) {
        if timers.iter().any(|timer| timer.steps.contains(&point.name())) {
            continue;
        }
        match timers.last_mut().filter(|timer| point.at_ns - timer.at_ns < GROUP_NS) {
            Some(timer) => _ = timer.steps.insert(point.name()),
            None => timers.push(LateTimer { at_ns: point.at_ns, steps: [point.name()].into() }),
        }
    }
    timers
}

/// The points after the load that the last input does not explain, in the order of time. A checkpoint
/// may make the same calls as the work on an input, so those count too, unless they are polls.
fn late_points<'r>(run: &'r Recorded, roles: &Roles, nodes: &BTreeSet<String>) -> Vec<&'r Point> {
    let points = &run.points;
    let probe_ns = run.application.probe_ns.unwrap_or(run.load_end_ns);
    let sent = run.history.iter().map(|attempt| attempt.invoked_ns);
    let work_ns = run.load_end_ns - sent.filter(|ns| *ns < run.load_end_ns).max().unwrap_or(0);
    let steps = Steps::of(&points.list, roles);
    let polls = steps.list.iter().filter(|step| step.is_poll).flat_map(|step| &step.points);
    let polls: BTreeSet<String> = polls.map(|index| points.list[*index].name()).collect();

    let new = points.after_load.iter().filter(|point| point.at_ns > probe_ns + AT_ONCE_NS);
    let repeated = points.after_break.iter().filter(|point| {
        let name = point.name();
        point.at_ns > probe_ns + work_ns
            && !polls.contains(&name)
            && points.after_load.iter().all(|first| first.name() != name)
    });
    let mut late: Vec<&Point> = new.chain(repeated).filter(|it| is_work(it, nodes)).collect();
    late.sort_by_key(|point| point.at_ns);
    late
}

impl LateTimer {
    /// The load whose middle input comes just before this timer fires.
    pub fn timing(&self, application: &Application) -> LoadTiming {
        around(self.at_ns, application)
    }

    /// A better load, if the steps of a run with this timing have not come among its inputs. An idle
    /// program may make them earlier than one that has worked.
    pub fn corrected(
        &self,
        timing: LoadTiming,
        run: &Recorded,
        application: &Application,
    ) -> Option<LoadTiming> {
        let times = |points: &[Point]| -> Vec<Nanos> {
            let own = points.iter().filter(|point| self.steps.contains(&point.name()));
            own.map(|point| point.at_ns).collect()
        };
        if let Some(last_ns) = times(&run.points.after_load).last() {
            let length_ns = (last_ns + MARGIN_NS).next_multiple_of(MILLISECOND);
            return Some(LoadTiming { length_ns, ..timing });
        }
        let first_input_ns = timing.delay_ns + application.messages[0].due_ns;
        let last_ns = *times(&run.points.list).last()?;
        (last_ns < first_input_ns).then(|| around(last_ns, application))
    }
}

fn around(at_ns: Nanos, application: &Application) -> LoadTiming {
    let middle = &application.messages[application.messages.len().saturating_sub(2) / 2];
    let delay_ns = at_ns.saturating_sub(middle.due_ns + AT_ONCE_NS);
    LoadTiming { delay_ns: delay_ns - delay_ns % MILLISECOND, length_ns: 0 }
}
