//! Decides which outputs a fault delayed or lost.
//!
//! A run is compared with its *reference run*, which has the same inputs and no faults. Every
//! output of the reference run is *expected*, and it is *due* at the time at which it arrived
//! there. [`affected`] lists the expected outputs that arrived late or not at all, and
//! [`disruption`](super::disruption) turns that list into downtime and recovery time.
//!
//! Three more terms are used below:
//!
//! - The *lag* of an output is the time from its latest input to its arrival.
//! - Its *route* is the path of instances that it takes through a dataflow, or its key in a
//!   service. Outputs of one route queue behind each other.
//! - Its *neighbours* are the outputs that take the same route at about the same time.
//!
//! # When an output is late
//!
//! An output that arrives after it was due need not be late. Outputs wait for buffers, checkpoints
//! and commits, and a failover shifts the rhythm of these for the rest of the run. An output that
//! just caught a commit in the reference run may now just miss one, long after the system has
//! recovered. So each output has three deadlines, which the caller works out from the lags of the
//! reference run. The better a fault explains a delay, the stricter the deadline that applies:
//!
//! | Deadline | Allows the lag of | Applies to |
//! |---|---|---|
//! | own | the output itself, plus the wait for a buffer or commit | an output that was caught in a fault or its failover |
//! | route | its slowest neighbours | an output that queued behind a late one of its route |
//! | global | the slowest output of all routes | every output |
//!
//! An output is **late** if it arrives after it was due, after the first fault began, and after at
//! least one of the deadlines that apply to it.
//!
//! No single deadline would do. With only the route deadline, a checkpoint that stalls some
//! neighbours for 500 ms would hide an outage of 400 ms. Nor can the route deadline apply to every
//! output: on a quiet route, the few neighbours may all have been lucky in the reference run.
//!
//! # Example
//!
//! Six outputs take one route, and each has a lag of 100 ms in the reference run. Their own
//! deadlines allow a lag of 200 ms, their route deadlines 500 ms, and their global deadlines
//! 800 ms. A fault begins at 200 ms, and the failover is over at 500 ms. Below, `o` is an input and
//! `>` the arrival of its output.
//!
//! ```text
//! ms     0         1000      2000      3000   lag  strictest deadline       verdict
//!        |         |         |         |
//! fault    ####
//! A      o>                                   100  global, 800              on time
//! B         o--->                             400  own, 200: in the fault   late
//! C            o----->                        600  route, 500: behind B     late
//! D                o--->                      400  route, 500: behind C     on time
//! E                     o----->               600  global, 800              on time
//! F                            o-------->     900  global, 800              late
//! ```
//!
//! B and D are equally slow, but only B was caught in the fault. C and E are equally slow too, but
//! only the input of C came while a late output was still under way.

use aftermath_systems::protocol::Nanos;

/// What became of an expected output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// Its first copy arrived at this instant, ns.
    Arrived(Nanos),
    /// It was lost, or its input was rejected.
    Lost,
    /// The run ended while it could still have arrived.
    Pending,
}

/// An output of the reference run, with its deadlines and its fate in the judged run. All times are
/// instants, ns.
#[derive(Clone, Copy, Debug)]
pub struct ExpectedOutput {
    /// The number of the output's route. Routes are numbered from 0.
    pub route: usize,
    /// When the output's latest input was scheduled to enter the system.
    pub scheduled: Nanos,
    /// When the output arrives without faults.
    pub due: Nanos,
    /// The latest arrival if the output is as fast as in the reference run, but has bad luck with
    /// buffers and commits.
    pub own_deadline: Nanos,
    /// The latest arrival if the output is as slow as its neighbours in the reference run.
    pub route_deadline: Nanos,
    /// The latest arrival if the output is as slow as the slowest of all routes in the reference
    /// run.
    pub global_deadline: Nanos,
    pub fate: Fate,
}

/// The times of a fault that had an effect. All are instants, ns.
#[derive(Clone, Copy, Debug)]
pub struct FaultSpan {
    /// When the fault began.
    pub from: Nanos,
    /// When the system had dealt with the fault, because it had failed over or the fault had ended.
    /// Later inputs cannot be caught in the fault.
    pub answered: Nanos,
    /// When the instance that the fault stopped was replaced or restarted, if that is known.
    pub replaced: Option<Nanos>,
}

/// An output that was late or is missing, and the time in which it was *overdue*.
///
/// To save memory, one entry stands for consecutive outputs of a route that have the same times and
/// fate, such as the results of one window.
#[derive(Clone, Copy, Debug)]
pub struct Affected {
    pub route: usize,
    /// The number of outputs that this entry stands for.
    pub count: u32,
    /// When the output was due, or the start of the first fault if that is later, ns.
    pub due: Nanos,
    /// When the wait for the output ended, ns. A late output is overdue until it arrives, a pending
    /// one until the run ends, and a lost one until the system's next chance to deliver an output.
    pub until: Nanos,
    pub fate: Fate,
    /// Whether the run ended before the route was known to be back to normal. The recovery time is
    /// then only a lower bound.
    pub is_unresolved: bool,
    /// Whether the previous output of the route was late or is missing too.
    pub(crate) continues_streak: bool,
    /// Whether the output arrived with a delay that need not be a backlog.
    pub(crate) is_slight: bool,
}

/// The pace and the end of a run, which limit what can be known about a recovery.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// The time between two inputs, ns; 0 if the inputs are not evenly spaced.
    pub period: Nanos,
    /// When the last input that has an expected output was scheduled, ns.
    pub last_input: Nanos,
    /// When the run ended, ns.
    pub length: Nanos,
}

impl Timing {
    /// Whether trouble that lasted from `from` to `until` may have ended only because the inputs
    /// did. Call this for trouble after which no output showed a recovery.
    ///
    /// That is assumed unless the inputs went on for more than a quarter of the trouble's length.
    /// For example, trouble from 2 s to 6 s reaches the end if the last input came by 7 s. If the
    /// inputs went on for longer, the troubled route just had nothing more to deliver.
    pub fn reaches_the_end(&self, from: Nanos, until: Nanos) -> bool {
        let inputs_went_on_for = self.last_input.saturating_sub(until);
        let trouble_lasted = until.saturating_sub(from);
        inputs_went_on_for <= trouble_lasted / 4
    }
}

/// Lists the outputs that were late or are missing, in the order in which they were due.
///
/// `expected` must be in that order too, and `faults` in the order of their starts. `routes` is the
/// number of routes.
pub fn affected(
    expected: impl Iterator<Item = ExpectedOutput>,
    routes: usize,
    faults: &[FaultSpan],
    timing: Timing,
) -> Vec<Affected> {
    affected_and_graded(expected, routes, faults, timing, |_, _| false)
}

/// Lists the [`affected`] outputs, and asks `is_slight` about each late one and its arrival.
pub(crate) fn affected_and_graded(
    expected: impl Iterator<Item = ExpectedOutput>,
    routes: usize,
    faults: &[FaultSpan],
    timing: Timing,
    is_slight: impl Fn(&ExpectedOutput, Nanos) -> bool,
) -> Vec<Affected> {
    let Some(first_fault) = faults.first() else { return Vec::new() };
    let mut states = vec![RouteState::default(); routes];
    let mut list = Vec::new();
    for output in expected {
        let ExpectedOutput { route, fate, .. } = output;
        let state = &mut states[route];
        // No time before the first fault can be blamed on a fault.
        let due = output.due.max(first_fault.from);
        let until = match fate {
            Fate::Arrived(at) if at > due && misses_a_deadline(&output, at, state, faults) => {
                state.last_late_arrival = state.last_late_arrival.max(Some(at));
                at
            }
            Fate::Arrived(_) => {
                state.streak = None;
                continue;
            }
            Fate::Lost => next_chance_to_deliver(due, faults, timing),
            Fate::Pending => due.max(timing.length),
        };
        let entry = Affected {
            route,
            count: 1,
            due,
            until,
            fate,
            is_unresolved: fate == Fate::Pending,
            continues_streak: state.streak.is_some(),
            is_slight: matches!(fate, Fate::Arrived(at) if is_slight(&output, at)),
        };
        state.append(entry, &mut list);
    }
    list.shrink_to_fit();
    // A route that still has a streak never delivered an output on time again.
    for streak in states.iter().filter_map(|state| state.streak) {
        let last = &mut list[streak.last_entry];
        last.is_unresolved |= timing.reaches_the_end(streak.first_due, last.until);
    }
    list
}

/// Whether an output that arrived at `at` missed one of the deadlines that apply to it.
fn misses_a_deadline(
    output: &ExpectedOutput,
    at: Nanos,
    route: &RouteState,
    faults: &[FaultSpan],
) -> bool {
    at > output.global_deadline
        || (at > output.route_deadline && queued_behind_a_late_output(output, route))
        || (at > output.own_deadline && was_caught_in_a_fault(output, at, faults))
}

/// Whether the output's input came while an earlier, late output of its route was still under way.
fn queued_behind_a_late_output(output: &ExpectedOutput, route: &RouteState) -> bool {
    route.last_late_arrival.is_some_and(|arrival| output.scheduled <= arrival)
}

/// Whether the output was under way at any time between the start of a fault and the answer to it.
pub(crate) fn was_caught_in_a_fault(
    output: &ExpectedOutput,
    at: Nanos,
    faults: &[FaultSpan],
) -> bool {
    faults.iter().any(|fault| fault.from < at && output.scheduled <= fault.answered)
}

/// When the wait for a lost output ends, ns.
///
/// The output never arrives, but the system is not down for ever. It could deliver again when the
/// next input comes, or when the instances that had failed by `due` are replaced, if that is later.
fn next_chance_to_deliver(due: Nanos, faults: &[FaultSpan], timing: Timing) -> Nanos {
    let next_input = due + timing.period;
    let earlier_faults = faults.iter().filter(|fault| fault.from <= due);
    earlier_faults.filter_map(|fault| fault.replaced).fold(next_input, Nanos::max)
}

/// What [`affected`] remembers about the outputs of one route so far.
#[derive(Clone, Copy, Default)]
struct RouteState {
    /// The latest arrival of a late output, ns.
    last_late_arrival: Option<Nanos>,
    /// `None` if the route's last output was on time.
    streak: Option<Streak>,
}

/// The affected outputs of a route since its last output that was on time.
#[derive(Clone, Copy)]
struct Streak {
    /// When the first of them was due, ns.
    first_due: Nanos,
    /// The index of the last of them in the list of affected outputs.
    last_entry: usize,
}

impl RouteState {
    /// Adds one output of this route to the list, or counts it in the streak's last entry if that
    /// has the same times and fate.
    fn append(&mut self, output: Affected, list: &mut Vec<Affected>) {
        let mut first_due = output.due;
        if let Some(streak) = self.streak {
            let last = &mut list[streak.last_entry];
            if last.due == output.due && last.until == output.until && last.fate == output.fate {
                last.count += 1;
                last.is_slight &= output.is_slight;
                return;
            }
            first_due = streak.first_due;
        }
        self.streak = Some(Streak { first_due, last_entry: list.len() });
        list.push(output);
    }
}

/// The lag of one output in the reference run.
#[derive(Clone, Copy)]
pub struct LagSample {
    pub route: usize,
    /// When the output's latest input was scheduled, ns.
    pub scheduled: Nanos,
    pub lag: Nanos,
}

/// For each sample, the lag of its slowest neighbours, ns. Route deadlines are made from these.
///
/// The samples must be in the order of time. Time is cut into slices of `slice` ns, and the
/// neighbours of a sample are those of its route in its own slice and the two adjacent ones.
///
/// A lag counts only if it is reached both before and after the sample, which itself belongs to
/// both sides. So a lag that rises and falls with each commit gives its peak, whereas a backlog
/// that grows or shrinks gives each sample no more than its own lag:
///
/// ```text
///           rising and falling             growing
/// lag       50  10  30  50  10  30  50     10  20  30  40
/// result    50  50  50  50  50  50  50     10  20  30  40
/// ```
pub fn lags_of_neighbours(samples: &[LagSample], routes: usize, slice: Nanos) -> Vec<Nanos> {
    let mut lags = recent_peaks(samples.iter(), routes, slice);
    let peaks_after = recent_peaks(samples.iter().rev(), routes, slice);
    for (lag, peak_after) in lags.iter_mut().zip(peaks_after.iter().rev()) {
        *lag = Nanos::min(*lag, *peak_after);
    }
    lags
}

/// For each sample, the largest lag of its route so far, in its slice of time and the one visited
/// before. The samples may run forwards or backwards in time.
fn recent_peaks<'a>(
    samples: impl Iterator<Item = &'a LagSample>,
    routes: usize,
    slice: Nanos,
) -> Vec<Nanos> {
    let mut peaks = vec![RecentPeak::default(); routes];
    samples
        .map(|sample| peaks[sample.route].add(sample.scheduled / slice.max(1), sample.lag))
        .collect()
}

/// The largest lags of one route in two adjacent slices of time.
#[derive(Clone, Copy, Default)]
struct RecentPeak {
    /// The number of the current slice.
    slice: u64,
    in_current: Nanos,
    in_previous: Nanos,
}

impl RecentPeak {
    /// Adds a lag in the slice with this number, and returns the peak of both slices.
    fn add(&mut self, slice: u64, lag: Nanos) -> Nanos {
        if slice != self.slice {
            let is_adjacent = slice.abs_diff(self.slice) == 1;
            self.in_previous = if is_adjacent { self.in_current } else { 0 };
            self.in_current = 0;
            self.slice = slice;
        }
        self.in_current = self.in_current.max(lag);
        self.in_current.max(self.in_previous)
    }
}

#[cfg(test)]
mod tests {
    //! No rule depends on the unit of time, so these tests count in ms, as the examples do.

    use super::*;

    const FAULT: FaultSpan = FaultSpan { from: 200, answered: 500, replaced: None };
    const TIMING: Timing = Timing { period: 100, last_input: 9_000, length: 10_000 };

    /// An output with the deadlines of the module's example.
    fn output(scheduled: Nanos, fate: Fate) -> ExpectedOutput {
        ExpectedOutput {
            route: 0,
            scheduled,
            due: scheduled + 100,
            own_deadline: scheduled + 200,
            route_deadline: scheduled + 500,
            global_deadline: scheduled + 800,
            fate,
        }
    }

    /// From when until when each affected output was overdue.
    fn overdue(outputs: &[ExpectedOutput], fault: FaultSpan) -> Vec<(Nanos, Nanos)> {
        let list = affected(outputs.iter().copied(), 2, &[fault], TIMING);
        list.iter().map(|output| (output.due, output.until)).collect()
    }

    fn neighbours(lags: &[Nanos], spacing: Nanos) -> Vec<Nanos> {
        let samples: Vec<_> = (0..)
            .zip(lags)
            .map(|(nth, &lag)| LagSample { route: 0, scheduled: nth * spacing, lag })
            .collect();
        lags_of_neighbours(&samples, 1, 300)
    }

    #[test]
    fn b_c_and_f_are_late_in_the_example() {
        let a_to_f = [(0, 100), (300, 700), (600, 1200), (1000, 1400), (1500, 2100), (2200, 3100)];
        let outputs = a_to_f.map(|(input, arrival)| output(input, Fate::Arrived(arrival)));
        assert_eq!(overdue(&outputs, FAULT), [(400, 700), (700, 1200), (2300, 3100)]);
    }

    #[test]
    fn an_output_does_not_queue_behind_one_of_another_route() {
        let b = output(300, Fate::Arrived(700));
        let c = ExpectedOutput { route: 1, ..output(600, Fate::Arrived(1200)) };
        assert_eq!(overdue(&[b, c], FAULT), [(400, 700)]);
    }

    #[test]
    fn a_lost_output_is_overdue_until_the_next_input_or_the_replacement() {
        let lost = [output(200, Fate::Lost)];
        assert_eq!(overdue(&lost, FAULT), [(300, 400)]);
        assert_eq!(overdue(&lost, FaultSpan { replaced: Some(480), ..FAULT }), [(300, 480)]);
    }

    #[test]
    fn a_pending_output_is_overdue_until_the_run_ends() {
        assert_eq!(overdue(&[output(200, Fate::Pending)], FAULT), [(300, 10_000)]);
    }

    #[test]
    fn outputs_with_the_same_times_share_an_entry() {
        let burst = [output(300, Fate::Arrived(700)); 3];
        let list = affected(burst.into_iter(), 1, &[FAULT], TIMING);
        assert_eq!(list.len(), 1);
        assert_eq!(list[0].count, 3);
    }

    #[test]
    fn trouble_reaches_the_end_unless_inputs_go_on_for_over_a_quarter_of_it() {
        assert!(Timing { last_input: 7_000, ..TIMING }.reaches_the_end(2_000, 6_000));
        assert!(!Timing { last_input: 7_001, ..TIMING }.reaches_the_end(2_000, 6_000));
    }

    #[test]
    fn neighbours_allow_a_recurring_peak_but_not_a_growing_backlog() {
        assert_eq!(neighbours(&[50, 10, 30, 50, 10, 30, 50], 100), [50; 7]);
        assert_eq!(neighbours(&[10, 20, 30, 40], 100), [10, 20, 30, 40]);
    }

    #[test]
    fn outputs_two_slices_apart_are_no_neighbours() {
        assert_eq!(neighbours(&[50, 10, 50], 300), [50, 50, 50]);
        assert_eq!(neighbours(&[50, 10, 50], 600), [50, 10, 50]);
    }
}
