//! Which outputs a fault delayed or lost, each compared with itself in the reference run.
//!
//! A failover shifts the phases of buffers, checkpoints and commits for good, so an output may take
//! as long as its neighbours do: the outputs that take the same route at about the same time. Sparse
//! outputs have too few neighbours to show every phase. An output that is slower than its neighbours, but not
//! than the slowest of all routes, is therefore late only if a fault explains it: its input was due
//! before the fault was answered, or before a late output of its route arrived. In the first case
//! it need only be slower than itself, or the stall of a checkpoint would hide a shorter outage.

use aftermath_systems::protocol::Nanos;

/// What became of an output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    Arrived(Nanos),
    /// It was lost, or its input was rejected.
    Lost,
    /// The run ended while it could still have arrived.
    Pending,
}

/// An output that the system owes. All times are instants, ns.
#[derive(Clone, Copy, Debug)]
pub struct ExpectedOutput {
    /// The number of its path through a dataflow, or of its key.
    pub route: usize,
    /// When its latest input was due.
    pub scheduled: Nanos,
    /// When it arrives without faults.
    pub due: Nanos,
    /// When it arrives at the latest if only the phases of buffers and commits differ.
    pub own_deadline: Nanos,
    /// When it arrives at the latest if it takes as long as its neighbours.
    pub route_deadline: Nanos,
    /// When it arrives at the latest if it takes as long as the slowest of all routes.
    pub global_deadline: Nanos,
    pub fate: Fate,
}

/// A fault that had an effect. All times are instants, ns.
#[derive(Clone, Copy, Debug)]
pub struct FaultSpan {
    pub from: Nanos,
    /// Inputs that are due until then may meet the fault or the failover.
    pub answered: Nanos,
    /// When the instance that it stopped was replaced or restarted, if that is known.
    pub replaced: Option<Nanos>,
}

/// An output that was late or is missing, or a burst of them with the same route and times.
#[derive(Clone, Copy, Debug)]
pub struct Affected {
    pub route: usize,
    pub count: u32,
    /// From when on it was owed, ns.
    pub due: Nanos,
    /// Until when it was owed, ns.
    pub until: Nanos,
    pub fate: Fate,
    /// Whether the stream ended before its route was seen to be back to normal.
    pub is_unresolved: bool,
}

/// The times of a run that bound what can be known, ns.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// The time between two inputs; 0 if they come at their own times.
    pub period: Nanos,
    /// When the last input with an output was due.
    pub last_input: Nanos,
    /// When the run ended.
    pub length: Nanos,
}

impl Timing {
    /// Whether trouble that lasted from `from` to `until`, with no sign of recovery, may have ended
    /// only because the stream did. Otherwise its route had nothing more to deliver.
    pub fn reaches_the_end(&self, from: Nanos, until: Nanos) -> bool {
        self.last_input.saturating_sub(until) <= until.saturating_sub(from) / 4
    }
}

/// The state of a route while its outputs are read.
#[derive(Clone, Copy, Default)]
struct Backlog {
    /// The last arrival of a late output, ns.
    cleared: Option<Nanos>,
    /// Since the last output that was on time: when the first was due, and the index of the last.
    streak: Option<(Nanos, usize)>,
}

/// The late and missing outputs. Outputs and faults are in the order of time, as is the result.
pub fn affected(
    owed: impl Iterator<Item = ExpectedOutput>,
    routes: usize,
    faults: &[FaultSpan],
    timing: Timing,
) -> Vec<Affected> {
    let Some(first_fault) = faults.first().map(|fault| fault.from) else { return Vec::new() };
    let mut backlogs = vec![Backlog::default(); routes];
    let mut list: Vec<Affected> = Vec::new();
    for output in owed {
        let backlog = &mut backlogs[output.route];
        let due = output.due.max(first_fault);
        let until = match output.fate {
            Fate::Arrived(at) if at > due && is_late(&output, at, backlog, faults) => {
                backlog.cleared = backlog.cleared.max(Some(at));
                at
            }
            Fate::Arrived(_) => {
                backlog.streak = None;
                continue;
            }
            // Nothing ends the wait for a lost output but the next chance to deliver one.
            Fate::Lost => {
                let begun = faults.iter().filter(|fault| fault.from <= due);
                begun.filter_map(|fault| fault.replaced).fold(due + timing.period, Nanos::max)
            }
            Fate::Pending => due.max(timing.length),
        };
        let route = output.route;
        let fate = output.fate;
        let last = backlog.streak.map(|(_, last)| &mut list[last]);
        if let Some(burst) = last.filter(|it| (it.due, it.until, it.fate) == (due, until, fate)) {
            burst.count += 1;
            continue;
        }
        backlog.streak = Some((backlog.streak.map_or(due, |(since, _)| since), list.len()));
        let is_unresolved = fate == Fate::Pending;
        list.push(Affected { route, count: 1, due, until, fate, is_unresolved });
    }
    list.shrink_to_fit();
    for (since, last) in backlogs.iter().filter_map(|backlog| backlog.streak) {
        let last = &mut list[last];
        last.is_unresolved |= timing.reaches_the_end(since, last.until);
    }
    list
}

fn is_late(output: &ExpectedOutput, at: Nanos, backlog: &Backlog, faults: &[FaultSpan]) -> bool {
    let is_queued = || backlog.cleared.is_some_and(|cleared| output.scheduled <= cleared);
    let meets = |fault: &FaultSpan| fault.from < at && output.scheduled <= fault.answered;
    at > output.global_deadline
        || (at > output.route_deadline && is_queued())
        || (at > output.own_deadline && faults.iter().any(meets))
}

/// The lag of an output without faults.
#[derive(Clone, Copy)]
pub struct LagSample {
    pub route: usize,
    pub scheduled: Nanos,
    pub lag: Nanos,
}

/// For each output, the lag that its neighbours reach both before and after it, within one or two times
/// `every`, ns. That is the peak of a lag that rises and falls with some period, but the output's
/// own lag if a backlog grows or shrinks. The samples are in the order of time.
pub fn lags_of_neighbours(samples: &[LagSample], routes: usize, every: Nanos) -> Vec<Nanos> {
    let mut lags = recent_peaks(samples.iter(), routes, every);
    let after = recent_peaks(samples.iter().rev(), routes, every);
    lags.iter_mut().zip(after.iter().rev()).for_each(|(lag, after)| *lag = *after.min(lag));
    lags
}

/// For each sample, the largest lag of its route so far, in its stretch of time and the one before.
fn recent_peaks<'a>(
    samples: impl Iterator<Item = &'a LagSample>,
    routes: usize,
    every: Nanos,
) -> Vec<Nanos> {
    let mut peaks: Vec<(u64, Nanos, Nanos)> = vec![(0, 0, 0); routes];
    let peak = |sample: &LagSample| {
        let (stretch, current, previous) = &mut peaks[sample.route];
        let now = sample.scheduled / every.max(1);
        if now != *stretch {
            *previous = if now.abs_diff(*stretch) == 1 { *current } else { 0 };
            *stretch = now;
            *current = 0;
        }
        *current = sample.lag.max(*current);
        Nanos::max(*current, *previous)
    };
    samples.map(peak).collect()
}

// Earlier releases exported these names.
#[doc(hidden)]
pub use self::{ExpectedOutput as Owed, lags_of_neighbours as lags_of_likes};
