//! Measures the recovery from one fault as the sink sees it: R1, R2, R3 and the silence.
//!
//! These times look only at the outputs that arrived. Downtime and recovery time, which compare
//! each output with the reference run, are in [`disruption`](super::disruption).
//!
//! All three count from the start of the fault:
//!
//! - **R1** ends with the first output that *descends from the activation*: it has passed a replica
//!   that took over or restarted after the fault. Outputs that were already under way show no
//!   recovery, however long they queued.
//! - **R2** ends with the first such output that is *new*, which means that it is no duplicate.
//! - **R3** ends with the first new output, at R2 or later, from which on every lag is
//!   [normal](NormalLag).
//!
//! The **silence** is the longest gap between two new outputs during that time.
//!
//! # Example
//!
//! Input n is scheduled at n × 100 ms, and a lag of 50 ms is normal. A machine fails at 220 ms, and
//! its standby takes over at 400 ms and replays from input 2.
//!
//! ```text
//! ms         100   200   300   400   500   600   700
//! arrived       1     2           2  3  4  5  6     7
//! fault             X
//! activation                   A
//! R1                |---230 ms----|                     a duplicate
//! R2                |-----280 ms-----|                  new, but with a lag of 200 ms
//! R3                |---------430 ms----------|         a normal lag from here on
//! silence             |----250 ms----|
//! ```
//!
//! # Uneven inputs
//!
//! If inputs are not evenly spaced, the next one may come long after the system is ready for it.
//! That wait is no outage, so an output then counts as if its input had come as soon as the system
//! was ready.

use crate::lag::{NormalLag, lag};
use crate::outputs::Delivery;
use aftermath_record::record::{Recovery, Time};
use aftermath_systems::protocol::Nanos;

/// The time between two instants, if both are known.
pub fn since(from: Option<Nanos>, to: Option<Nanos>) -> Time {
    match (from, to) {
        (Some(from), Some(to)) => Time::Ns(to.saturating_sub(from)),
        _ => Time::None,
    }
}

/// The outputs of a run, and the time from one fault to the next in which a recovery is sought.
pub struct Window<'a> {
    /// All outputs, in the order of arrival.
    pub all: &'a [Delivery],
    /// The first copies of expected outputs, in the order of arrival.
    pub new: &'a [&'a Delivery],
    /// The start of the fault, ns.
    pub from: Nanos,
    /// The start of the next fault, ns.
    pub until: Nanos,
    /// When a replica took over or restarted in answer to the fault, ns.
    pub activation: Option<Nanos>,
    pub normal: &'a NormalLag,
    /// `Some` if the inputs are uneven, so that the pauses between them must not count. It holds
    /// the outputs of the reference run, in the order of arrival, which show those pauses.
    pub pauses: Option<&'a [Delivery]>,
    /// The end of the run, ns.
    pub length_ns: Nanos,
    /// Whether the fault killed a leader.
    pub stopped_leader: bool,
}

impl Window<'_> {
    /// Measures R1, R2, R3, the silence and the peak lag. The phases before R2 are left empty,
    /// because they cannot be seen from outside the system.
    pub fn recovery(&self) -> Recovery {
        let from = self.from;
        let r2_at = self.r2_at();
        let r3 = match self.r3(r2_at.unwrap_or(from)) {
            // Outputs that were under way when their leader died are no sign of recovery.
            Time::Ns(r3) if r2_at.is_none() && self.stopped_leader => Time::MoreThanNs(r3),
            r3 => r3,
        };
        let r3_at = r3.ns().map(|r3| from + r3);
        let end = r3_at.unwrap_or(self.until.min(self.length_ns));
        let in_recovery = || self.new.iter().filter(|output| (from..=end).contains(&output.at));
        Recovery {
            r1: since(Some(from), self.r1_at()),
            r2: since(Some(from), r2_at),
            r3,
            silence_ns: self.silence(end),
            peak_lag_ns: in_recovery().map(|output| lag(output)).max().unwrap_or(0),
            late: self.pauses.map(|_| in_recovery().any(|output| self.lags_too_much(output))),
            down: Time::None,
            detect: Time::None,
            redirect: Time::None,
            restore: Time::None,
            replay: Time::None,
            catch_up: since(r2_at, r3_at),
            disruption: None,
            running_again: None,
            is_of_nuisance: false,
        }
    }

    /// When the first output arrived that descends from the activation, ns.
    fn r1_at(&self) -> Option<Nanos> {
        let first = self.all.iter().find(|output| self.descends_from_activation(output))?;
        Some(self.arrival_without_pause(first, self.activation?))
    }

    /// When the first new output arrived that descends from the activation, ns.
    pub fn r2_at(&self) -> Option<Nanos> {
        let first = self.new.iter().find(|output| self.descends_from_activation(output))?;
        Some(self.arrival_without_pause(first, self.activation?))
    }

    /// R3, among the new outputs that arrived from `not_before` on. It is a lower bound if the last
    /// of them still lags too much.
    fn r3(&self, not_before: Nanos) -> Time {
        let time = not_before..self.until;
        let candidates: Vec<_> =
            self.new.iter().filter(|output| time.contains(&output.at)).collect();
        let Some(last) = candidates.last() else { return Time::None };
        let (first_normal, ready) =
            match candidates.iter().rposition(|output| self.lags_too_much(output)) {
                Some(last_slow) => (last_slow + 1, candidates[last_slow].at),
                None => (0, self.activation.unwrap_or(self.from)),
            };
        match candidates.get(first_normal) {
            Some(output) => Time::Ns(self.arrival_without_pause(output, ready) - self.from),
            None => Time::MoreThanNs(last.at - self.from),
        }
    }

    /// The longest gap between new outputs that overlaps the time from the fault to `end`, ns.
    fn silence(&self, end: Nanos) -> Nanos {
        let mut longest = 0;
        // A fault can also hold up the very first output, which has no output before it.
        if let Some(first) = self.new.first()
            && self.lags_too_much(first)
            && first.scheduled < end
        {
            longest = first.at.saturating_sub(first.scheduled.max(self.from));
        }
        for pair in self.new.windows(2) {
            let before = pair[0];
            let after = pair[1];
            if after.at > self.from && before.at < end {
                longest = longest.max(after.at - self.start_of_gap(before, after.at));
            }
        }
        longest
    }

    /// The start of the gap between the output `before` and the next arrival at `end`, ns. If the
    /// inputs are uneven, the gap starts only when the reference run has its next output.
    fn start_of_gap(&self, before: &Delivery, end: Nanos) -> Nanos {
        let Some(reference) = self.pauses else { return before.at };
        let later = &reference[reference.partition_point(|output| output.at < before.at)..];
        let next = later.iter().find(|output| output.scheduled > before.scheduled);
        next.map_or(end, |next| next.at).clamp(before.at, end)
    }

    /// Whether an output arrived in the window, and descends from the activation or a later one.
    fn descends_from_activation(&self, output: &Delivery) -> bool {
        (self.from..self.until).contains(&output.at)
            && self.activation.is_some_and(|activation| output.lineage >= activation)
    }

    fn lags_too_much(&self, output: &Delivery) -> bool {
        lag(output) > self.normal.at(output.scheduled)
    }

    /// When an output arrived, ns. If the inputs are uneven, this is no later than the output would
    /// have arrived if its input had come at `ready`.
    fn arrival_without_pause(&self, output: &Delivery, ready: Nanos) -> Nanos {
        if self.pauses.is_some() {
            output.at.min(ready.saturating_add(lag(output)))
        } else {
            output.at
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_has_its_four_times() {
        let output = |input: u64, at: Nanos, lineage: Nanos| Delivery {
            lineage,
            ..Delivery::example(input, 100 * input, at)
        };
        let all = [
            output(1, 150, 0),
            output(2, 250, 0),
            output(2, 450, 400),
            output(3, 500, 400),
            output(4, 550, 400),
            output(5, 600, 400),
            output(6, 650, 400),
            output(7, 750, 400),
        ];
        let new: Vec<&Delivery> = all[..2].iter().chain(&all[3..]).collect();
        let window = Window {
            all: &all,
            new: &new,
            from: 220,
            until: Nanos::MAX,
            activation: Some(400),
            normal: &NormalLag::new(&all[..2], Nanos::MAX, 0),
            pauses: None,
            length_ns: 800,
            stopped_leader: true,
        };
        let recovery = window.recovery();
        assert_eq!([recovery.r1, recovery.r2, recovery.r3], [230, 280, 430].map(Time::Ns));
        assert_eq!(recovery.silence_ns, 250);
    }
}
