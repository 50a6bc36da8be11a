//! Ends the recovery of a stream job when its backlog is gone.
//!
//! [`lateness`](super::lateness) finds every output that was slower than usual. Two kinds of them
//! show no backlog, and so do not prolong a recovery:
//!
//! ```text
//! lag        |\
//!            | \
//!            |  \             ripple
//!            |   \____________/\_________   lasting rise
//!     _______|
//!          fault  ^ the recovery ends
//! ```
//!
//! - A **lasting rise** is a higher lag that a route keeps until the stream ends, as when the spare
//!   is 2 ms further away. The lag must have stopped changing, and the route's queues must have run
//!   empty. Without the second condition, a job with no spare capacity would seem to have recovered,
//!   because a backlog that never shrinks gives a constant lag too.
//! - A **ripple** is a short queue that forms and passes while no fault holds anything up, as when
//!   an input waits for a redelivered copy to be dropped.
//!
//! Where the run shows neither for certain, the outputs count as backlog. Downtime is not affected.
//!
//! Under packet loss, a ripple can be as long as a few retransmissions. Such *noise* is not the
//! fault's doing at all, so it counts for neither time. The recovery then ends when the lag of a route
//! first returns to normal. A later delay prolongs it only if it exceeds the noise, or if a leader
//! changed during it.

use crate::disruption::Account;
use crate::lateness::{
    Affected, ExpectedOutput, Fate, FaultSpan, Timing, affected_and_graded, was_caught_in_a_fault,
};
use aftermath_record::record::Disruption;
use aftermath_systems::protocol::Nanos;

/// The fewest arrivals of a route that can show a constant lag.
const ARRIVALS_MIN: usize = 4;

/// The most late outputs in a row that count as a ripple if the stream ends during them. More may
/// be the start of a backlog that grows slowly.
const LAST_RIPPLE_MAX: usize = 10;

/// What tells the backlog of a job from its other delays.
#[derive(Clone)]
pub struct Settling {
    /// The start of the last part of the stream, which shows the lag that the job keeps, ns.
    pub tail_from: Nanos,
    /// No output that is due before this instant shows that lag, because a fault was still to begin
    /// or to end, ns.
    pub calm_from: Nanos,
    /// For each part, whether its queues ran empty after `tail_from`.
    pub has_drained: Vec<bool>,
    /// The faults that can hold outputs up. An output that is caught in one is no ripple.
    pub holdups: Vec<FaultSpan>,
    /// The longest delay in a ripple, ns.
    pub ripple: Nanos,
    /// The part of `ripple` that output buffers can cause without any queue, ns.
    pub buffers: Nanos,
    /// Two lags that differ by no more than this are the same, ns.
    pub margin: Nanos,
    /// By how much a lasting nuisance can make a ripple longer, ns.
    pub noise: Nanos,
    /// The instants at which leaders changed, ns. A delay across one is no noise.
    pub changes: Vec<Nanos>,
}

/// The result for one run.
#[derive(Default)]
pub struct Settled {
    /// The disruption by each fault.
    pub disruptions: Vec<Disruption>,
    /// The largest lasting rise of any route, ns.
    pub latency_rise: Option<Nanos>,
}

/// The lasting rise of one route; all zero if it has none.
#[derive(Clone, Copy, Default)]
struct Rise {
    /// The extra lag, ns.
    by: Nanos,
    /// The start of the fault that caused it, ns.
    since: Nanos,
    /// Whether it makes outputs late at the end of the stream. Otherwise the deadlines have room
    /// for it already.
    misses_deadlines: bool,
}

/// The last arrivals of one route, newest first.
#[derive(Clone, Default)]
struct Tail {
    extra_lags: Vec<Nanos>,
    oldest_arrival: Option<Nanos>,
    misses_deadlines: bool,
}

/// Consecutive late or missing outputs of one route.
struct Spell {
    entries: usize,
    is_ripple: bool,
    /// Until when its outputs were overdue, ns.
    until: Nanos,
}

impl Settling {
    /// Measures the disruption by each fault. `extra_lag` returns by how much the nth output of the
    /// account was slower than usual, apart from its luck with commits, ns.
    pub fn measure(
        &self,
        account: &Account,
        faults: &[FaultSpan],
        extra_lag: &dyn Fn(usize) -> Nanos,
    ) -> Settled {
        let timing = account.timing();
        let routes = account.parts.len();
        let rises = self.rises(account, faults, timing, extra_lag);
        let is_slight = |output: &ExpectedOutput, at: Nanos| {
            at <= output.route_deadline + self.longest_ripple(output, at)
                && !was_caught_in_a_fault(output, at, &self.holdups)
        };
        let mut late = affected_and_graded(account.expected(), routes, faults, timing, is_slight);
        self.mark_remaining_backlog(&mut late, account);
        let mut disruptions = account.disruptions_by(faults, &late, timing);

        let latency_rise = rises.iter().map(|rise| rise.by).filter(|by| *by > 0).max();
        if latency_rise.is_some() {
            let raised = account.expected().map(|output| rises[output.route].apply(output));
            // A fault that never ends is part of the new normal.
            let mut holdups = self.holdups.clone();
            for endless in holdups.iter_mut().filter(|fault| fault.answered >= self.tail_from) {
                endless.answered = endless.replaced.unwrap_or(endless.from);
            }
            late = affected_and_graded(raised, routes, faults, timing, |output, at| {
                let slack = self.longest_ripple(output, at) + rises[output.route].unapplied(output);
                at <= output.route_deadline + slack && !was_caught_in_a_fault(output, at, &holdups)
            });
            self.mark_remaining_backlog(&mut late, account);
        }
        if latency_rise.is_some() || late.iter().any(|output| output.is_slight) {
            self.remove_ripples(&mut late, routes, faults);
            if self.noise > 0 {
                disruptions = account.disruptions_by(faults, &late, timing);
            }
            account.end_with_backlog(&mut disruptions, faults, &late);
        }
        Settled { disruptions, latency_rise }
    }

    /// The longest delay in a ripple, for an output that arrived at `at`, ns.
    fn longest_ripple(&self, output: &ExpectedOutput, at: Nanos) -> Nanos {
        let meets_a_change = self.changes.iter().any(|it| (output.scheduled..at).contains(it));
        self.ripple + if meets_a_change { 0 } else { self.noise }
    }

    fn route_has_drained(&self, account: &Account, route: usize) -> bool {
        account.parts[route].iter().all(|part| self.has_drained[*part])
    }

    /// Marks the late outputs of routes that still have a queue when the stream ends. Outputs on time
    /// between them show no recovery, because the last ones before each commit are always on time.
    fn mark_remaining_backlog(&self, late: &mut [Affected], account: &Account) {
        for output in late.iter_mut().filter(|output| output.until >= self.tail_from) {
            if !self.route_has_drained(account, output.route) {
                output.is_unresolved = true;
                output.is_slight = false;
            }
        }
    }

    /// The lasting rise of each route.
    fn rises(
        &self,
        account: &Account,
        faults: &[FaultSpan],
        timing: Timing,
        extra_lag: &dyn Fn(usize) -> Nanos,
    ) -> Vec<Rise> {
        let mut rises = vec![Rise::default(); account.parts.len()];
        if self.calm_from > self.tail_from {
            return rises;
        }
        for (route, mut tail) in self.tails(account, timing, extra_lag).into_iter().enumerate() {
            if self.route_has_drained(account, route)
                && let Some(by) = self.constant_rise(&mut tail.extra_lags)
            {
                rises[route] = Rise { by, since: 0, misses_deadlines: tail.misses_deadlines };
            }
        }
        if rises.iter().any(|rise| rise.by > 0) {
            date_rises(&mut rises, account, faults, extra_lag);
        }
        rises
    }

    /// The tail of each route. That of a route with few outputs reaches back before `tail_from`.
    fn tails(
        &self,
        account: &Account,
        timing: Timing,
        extra_lag: &dyn Fn(usize) -> Nanos,
    ) -> Vec<Tail> {
        let mut tails = vec![Tail::default(); account.parts.len()];
        let mut too_short = 0;
        for nth in (0..account.count).rev() {
            let output = (account.nth)(nth);
            let is_early = output.due < self.tail_from;
            if output.due < self.calm_from || (is_early && too_short == 0) {
                break;
            }
            let Fate::Arrived(at) = output.fate else { continue };
            let tail = &mut tails[output.route];
            if is_early && (tail.oldest_arrival.is_none() || tail.extra_lags.len() >= ARRIVALS_MIN)
            {
                continue;
            }
            tail.misses_deadlines |= at > output.own_deadline;
            let newer_arrival = tail.oldest_arrival.replace(at);
            too_short += usize::from(newer_arrival.is_none());
            // The end of the stream flushes windows and transactions, and heals faults.
            if newer_arrival != Some(at) && at <= timing.last_input {
                tail.extra_lags.push(extra_lag(nth));
                too_short -= usize::from(tail.extra_lags.len() == ARRIVALS_MIN);
            }
        }
        tails
    }

    /// The typical extra lag, if three quarters of the arrivals have one, and it is the same within
    /// a tenth in the older and the newer half of them, ns.
    fn constant_rise(&self, extra_lags: &mut [Nanos]) -> Option<Nanos> {
        let count = extra_lags.len();
        let slower = extra_lags.iter().filter(|lag| **lag > self.margin).count();
        if count < ARRIVALS_MIN || 4 * slower < 3 * count {
            return None;
        }
        let (newer, older) = extra_lags.split_at_mut(count / 2);
        let [newer, older] = [newer, older].map(|half| *half.select_nth_unstable(half.len() / 2).1);
        let rise = newer.min(older);
        (newer.abs_diff(older) <= self.margin + rise / 10).then_some(rise)
    }

    /// Leaves only the outputs that were part of a backlog.
    fn remove_ripples(&self, late: &mut Vec<Affected>, routes: usize, faults: &[FaultSpan]) {
        let mut spells: Vec<Spell> = Vec::new();
        let mut latest_spell = vec![0; routes];
        let mut spell_of = Vec::with_capacity(late.len());
        for output in late.iter() {
            // Between two windows, a backlog can end without any output on time that shows it. A
            // delay that buffers do not explain may still be the rest of that backlog.
            let is_only_buffered = output.is_slight && output.until < output.due + self.buffers;
            let follows_a_backlog = |previous: &Spell| {
                !previous.is_ripple && is_only_buffered && output.due > previous.until + self.ripple
            };
            if !output.continues_streak || follows_a_backlog(&spells[latest_spell[output.route]]) {
                latest_spell[output.route] = spells.len();
                spells.push(Spell { entries: 0, is_ripple: true, until: 0 });
            }
            spell_of.push(latest_spell[output.route]);
            let spell = &mut spells[latest_spell[output.route]];
            spell.entries += 1;
            spell.until = spell.until.max(output.until);
            let may_grow =
                output.is_unresolved && spell.entries > LAST_RIPPLE_MAX && self.noise == 0;
            spell.is_ripple &= output.is_slight && !may_grow;
        }

        let mut backlog_from = 0;
        let mut backlog_until = 0;
        let mut spell_of = spell_of.into_iter();
        late.retain_mut(|output| {
            let spell = &mut spells[spell_of.next().expect("each output has a spell")];
            // On a quiet route, the end of a backlog may delay just one output a little.
            spell.is_ripple &= output.due > backlog_until;
            if spell.is_ripple {
                return false;
            }
            if output.due > backlog_until {
                backlog_from = self.start_of_backlog(output, faults);
            }
            output.due = output.due.max(backlog_from);
            output.until = output.until.max(output.due);
            backlog_until = backlog_until.max(output.until);
            true
        });
    }

    /// When the backlog began whose first output this is, ns. If a fault struck during a ripple, it
    /// began with that fault, and is no part of the recovery from an earlier one.
    fn start_of_backlog(&self, first: &Affected, faults: &[FaultSpan]) -> Nanos {
        let is_held_up =
            self.holdups.iter().any(|fault| (fault.from..=fault.answered).contains(&first.due));
        let soon = first.due..=first.due + self.ripple;
        match faults.iter().find(|fault| soon.contains(&fault.from)) {
            Some(fault) if !is_held_up => fault.from,
            _ => first.due,
        }
    }
}

/// Puts each rise down to the last fault before which its route did not have it. It must not
/// shorten the recovery from an earlier fault.
fn date_rises(
    rises: &mut [Rise],
    account: &Account,
    faults: &[FaultSpan],
    extra_lag: &dyn Fn(usize) -> Nanos,
) {
    let mut has_risen = vec![false; rises.len()];
    let mut outputs = account.expected().enumerate().peekable();
    for fault in faults {
        while let Some((nth, output)) = outputs.next_if(|(_, output)| output.due < fault.from) {
            let by = rises[output.route].by;
            has_risen[output.route] = extra_lag(nth) >= by - by / 10;
        }
        for (rise, has_risen) in rises.iter_mut().zip(&has_risen) {
            if !has_risen {
                rise.since = fault.from;
            }
        }
    }
}

impl Rise {
    /// The output with the times that hold after the rise.
    fn apply(self, mut output: ExpectedOutput) -> ExpectedOutput {
        if self.misses_deadlines && output.due >= self.since {
            output.due += self.by;
            output.own_deadline += self.by;
            output.route_deadline += self.by;
            output.global_deadline = output.global_deadline.saturating_add(self.by);
        }
        output
    }

    /// The part of the rise that [`Rise::apply`] has not added to the deadlines of an output, ns.
    fn unapplied(self, output: &ExpectedOutput) -> Nanos {
        if !self.misses_deadlines && output.due >= self.since { self.by } else { 0 }
    }
}
