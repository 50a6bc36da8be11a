//! Memory: retained tuples stay bounded while every pair is complete.
//!
//! Reports growth: over a long enough stretch, the largest, the median and the least number of
//! retained tuples in the last quarter are each above 1.25 times that of the second quarter and two
//! tuples. All three, because a burst of outputs (a closing window) raises the maximum of the
//! quarter that it falls into and says nothing about growth, while every log that is trimmed too
//! late, or never, does not fall back to where it was either. Judged in the reference run over the
//! whole stream, and in the run from the last R3 on while every pair is complete. A stretch is long
//! enough if it is at least eight times the interval M plus the span W, and four times that and
//! what a trim takes (two saves, six hops, waiting for links, stores and copies); a shorter one is
//! not judged, nor is anything where more comes in than is worked off, nor a stretch in which more
//! comes in later on, as a whole or in its largest burst. The outputs of a join vary with its keys,
//! so growth that the reference run's output rate explains is not judged either, nor growth that
//! longer copies and saves or longer sessions explain, nor a stretch in which checkpoints fail. If
//! a change of parallelism has left a backlog, the stretch before that change is judged instead.

use super::Comparison;
use crate::judge::failed_checkpoints;
use crate::plan::RunPlan;
use crate::plan::reach::span_ns;
use crate::plan::windows::is_session_window;
use crate::world::run::RunLog;
use aftermath_judge::lag::lag;
use aftermath_record::record::{Checker, Time, Witness};
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

/// The result of the check.
pub struct Memory {
    /// Whether it is bounded; `None`: not judged.
    pub bounded: Option<bool>,
    /// Evidence if it is not.
    pub witness: Option<Witness>,
    /// Largest retained memory while a pair was incomplete, tuples.
    pub unpaired_max: u64,
}

pub fn check(case: &Comparison) -> Memory {
    let end = case.run.plan.systems.workload.end_at;
    let unpaired = unpaired(case);
    let after = match &unpaired[..] {
        [] => None,
        _ if case.run.exceeded().is_some() => None,
        intervals => {
            let repaired = intervals.iter().map(|(_, to)| *to).max().unwrap_or(0);
            let recovered = case.recoveries.iter().map(|from| match from.recovery.r3 {
                Time::Ns(r3) => from.at + r3,
                Time::MoreThanNs(_) => Nanos::MAX,
                Time::None => from.at,
            });
            stretch(case.run, case.reference, repaired.max(recovered.max().unwrap_or(0)), end)
        }
    };
    let steady = !case.reference_facts.overloaded && !case.reference_facts.has_idle_branch;
    let judged: Vec<_> = if steady {
        [("reference run", case.reference_facts.memory), ("run", after)]
            .into_iter()
            .filter_map(|(which, stretch)| Some((which, stretch?)))
            .collect()
    } else {
        Vec::new()
    };
    let broken = judged.iter().find(|(_, [second, last])| last.exceeds(second));
    let witness = broken.map(|(which, [second, last])| Witness {
        checker: Checker::Memory,
        subject: format!("retained tuples, {which}"),
        expected: format!(
            "at most {} + 25 % + 2, as in the second quarter (median {}, min {})",
            second.max, second.median, second.min
        ),
        observed: format!(
            "{} in the last quarter (median {}, min {})",
            last.max, last.median, last.min
        ),
        at_ns: None,
    });
    let during = unpaired.iter().map(|(from, to)| case.run.samples_within(*from, *to));
    let retained = during.flat_map(|samples| &case.run.retained[samples]);
    Memory {
        bounded: (!judged.is_empty()).then_some(broken.is_none()),
        witness,
        unpaired_max: retained.copied().max().unwrap_or(0),
    }
}

/// Whether the last quarter has clearly more than the second.
fn grows(second: u64, last: u64) -> bool {
    last * 4 > second * 5 + 8
}

/// Intervals in which a pair of a protected operator was incomplete, or in which a fault held up
/// tuples, so that their senders had to keep them. By start; those that overlap are joined.
fn unpaired(case: &Comparison) -> Vec<(Nanos, Nanos)> {
    let failovers = case.failovers.iter().map(|failover| (failover.at, failover.repaired));
    let held_up = case.faults.iter().filter(|fault| fault.counts() && !fault.kind.kills());
    let held_up = held_up.map(|fault| (fault.hit.at, fault.hit.healed.unwrap_or(Nanos::MAX)));
    let mut intervals: Vec<_> = failovers.chain(held_up).collect();
    intervals.sort_unstable();
    intervals.dedup_by(|(from, to), earlier| {
        let overlap = *from <= earlier.1;
        earlier.1 = if overlap { earlier.1.max(*to) } else { earlier.1 };
        overlap
    });
    intervals
}

/// The second and the last quarter of a stretch.
pub type Stretch = [Quarter; 2];

/// Retained memory over a quarter of a stretch, tuples.
#[derive(Clone, Copy)]
pub struct Quarter {
    max: u64,
    median: u64,
    min: u64,
    /// Outputs of the reference run in this quarter.
    outputs: u64,
    /// The interval, and four times the longest copy of the state and the longest wait for a link
    /// or a device in this quarter, ns. A checkpoint that outlasts the interval delays the next.
    cycle_ns: Nanos,
}

impl Quarter {
    fn exceeds(&self, earlier: &Quarter) -> bool {
        grows(earlier.max, self.max)
            && grows(earlier.median, self.median)
            && grows(earlier.min, self.min)
    }

    /// Whether slower saves explain the growth since `earlier`: a state that grows takes longer.
    fn follows_saves(&self, earlier: &Quarter) -> bool {
        let [max, median, min] = [earlier.max, earlier.median, earlier.min]
            .map(|retained| retained.saturating_mul(self.cycle_ns) / earlier.cycle_ns.max(1));
        !self.exceeds(&Quarter { max, median, min, ..*earlier })
    }

    /// Whether more outputs explain the growth since `earlier`. They never do if memory no longer
    /// falls back to the earlier maximum. If it stays above the earlier median, they must explain
    /// the new median.
    fn follows_outputs(&self, earlier: &Quarter) -> bool {
        let [max, median, min] = [earlier.max, earlier.median, earlier.min]
            .map(|retained| retained * self.outputs / earlier.outputs.max(1));
        if self.min <= earlier.median {
            !self.exceeds(&Quarter { max, median, min, ..*earlier })
        } else {
            self.min <= earlier.max && self.median <= median
        }
    }
}

/// Whether senders still retain a backlog in these instants because the job was stopped for another
/// parallelism: it resumed less than `trimmed_ns` before, or its outputs still lag.
fn catches_up(run: &RunLog, reference: &RunLog, instants: Range<Nanos>, trimmed_ns: Nanos) -> bool {
    let mut marks = run.nodes.iter().flat_map(|node| &node.log.marks);
    if marks.any(|mark| mark.name == "rescaled" && mark.at + trimmed_ns > instants.start) {
        return true;
    }
    let worst = |run: &RunLog, instants: Range<Nanos>| {
        run.deliveries.iter().filter(|output| instants.contains(&output.at)).map(lag).max()
    };
    let before = run.plan.systems.rescale.and_then(|rescale| worst(reference, 0..rescale.at));
    before.is_some_and(|before| worst(run, instants).is_some_and(|now| grows(before, now)))
}

/// The shortest stretch over which memory is judged, ns. `waiting`: the longest that anything has
/// waited for its link, its device or a copy of the state.
pub fn shortest_stretch(plan: &RunPlan, waiting: Nanos) -> Nanos {
    let systems = &plan.systems;
    // Two saves and two large messages may each have to wait.
    let trimmed_within = 2 * plan.longest_save_ns() + 6 * plan.longest_latency_ns() + 4 * waiting;
    let cycle = systems.settings.interval + span_ns(systems);
    // The second quarter must begin after the first trim.
    (8 * cycle).max(4 * (cycle + trimmed_within))
}

/// Judges [from, to), if that is long enough.
pub fn stretch(run: &RunLog, reference: &RunLog, from: Nanos, to: Nanos) -> Option<Stretch> {
    let stalls = run.nodes.iter().flat_map(|node| &node.log.stalls).map(|(at, until)| until - at);
    let waiting = stalls.fold(run.longest_wait_ns, Nanos::max);
    let shortest = shortest_stretch(&run.plan, waiting);
    if to.saturating_sub(from) < shortest {
        return None;
    }
    let quarter = (to - from) / 4;
    if failed_checkpoints::aborts(run).any(|at| (from + quarter..to).contains(&at)) {
        return None;
    }
    let inputs = &run.plan.systems.workload.inputs;
    let before = |at: Nanos| inputs.partition_point(|input| input.scheduled < at) as u64;
    let sent = |nth: u64| before(from + (nth + 1) * quarter) - before(from + nth * quarter);
    if grows(sent(1), sent(2).max(sent(3))) {
        return None;
    }
    if run.plan.is_uneven {
        let cycle = run.plan.systems.settings.interval + span_ns(&run.plan.systems);
        let burst = |nth: u64| {
            let to = from + (nth + 1) * quarter;
            let from = from + nth * quarter;
            let inside = before(from) as usize..before(to) as usize;
            let last = |first: usize| before(inputs[first].scheduled.saturating_add(cycle));
            inside.map(|first| last(first) - first as u64).max().unwrap_or(0)
        };
        if grows(burst(1), burst(3)) {
            return None;
        }
    }
    let outputs_before = |at| reference.deliveries.partition_point(|output| output.at < at) as u64;
    let of = |from: Nanos, to: Nanos| {
        let inside = run.samples_within(from, to);
        let mut retained = run.retained[inside.clone()].to_vec();
        retained.sort_unstable();
        let waiting = run.waiting[inside].iter().copied().max().unwrap_or(0);
        let stalls = run.nodes.iter().flat_map(|node| &node.log.stalls);
        let copies = stalls.filter(|(at, _)| (from..to).contains(at));
        let copying = copies.map(|(at, until)| until - at).max().unwrap_or(0);
        Quarter {
            max: retained.last().copied().unwrap_or(0),
            min: retained.first().copied().unwrap_or(0),
            median: retained.get(retained.len() / 2).copied().unwrap_or(0),
            outputs: outputs_before(to) - outputs_before(from),
            cycle_ns: run.plan.systems.settings.interval + 4 * (waiting + copying),
        }
    };
    let second = of(from + quarter, from + 2 * quarter);
    let last = of(to - quarter, to);
    if !last.exceeds(&second) {
        return Some([second, last]);
    }
    if last.follows_outputs(&second) || last.follows_saves(&second) {
        return None;
    }
    // The oldest open session holds its inputs back, and its age varies by chance. Only a leak
    // keeps the memory above all of its earlier values.
    if run.plan.systems.graph.operators.iter().any(is_session_window) && last.min <= second.max {
        return None;
    }
    match run.plan.systems.rescale.filter(|rescale| rescale.at < to) {
        Some(rescale) if catches_up(run, reference, to - quarter..to, shortest / 4) => {
            stretch(run, reference, from, rescale.at)
        }
        _ => Some([second, last]),
    }
}
