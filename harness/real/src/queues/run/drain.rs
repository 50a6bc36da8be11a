//! When a run ends. docs/real-systems.md lists the timeouts for users.

use aftermath_core::hosts::HostsPlan;

pub const SECOND: u64 = 1_000_000_000;

/// The shortest wait for outstanding work, ns. It covers the usual reconnect back-offs.
const BACKOFF: u64 = 12 * SECOND;
/// The default wait for outputs of a custom consumer that the engine knows nothing of, ns.
const DEFAULT_MISSING: u64 = 30 * SECOND;
/// The default wait for a redelivery to a custom consumer, ns. Celery on Redis looks for expired
/// jobs every 100 s.
const DEFAULT_REDELIVERY: u64 = 120 * SECOND;
/// The shortest time that a process gets to start, ns.
const START: u64 = 90 * SECOND;
/// How long duplicates may keep a run open beyond its other waits, ns.
const OVERTIME: u64 = 60 * SECOND;

/// What may still produce outputs after the last input and the last fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outstanding {
    Nothing,
    /// The engine is empty, but outputs are missing or a duplicate would be a violation.
    Outputs,
    /// The engine holds work, or may hold it.
    Work,
}

/// The waits of a run, ns.
#[derive(Clone, Copy)]
pub struct Timeouts {
    quiet: u64,
    outputs: u64,
    work: u64,
    /// For a process to become ready.
    pub start: u64,
    /// For a consumer to stop exiting.
    pub crash_loop: u64,
}

impl Timeouts {
    pub fn new(plan: &HostsPlan, custom_consumer: bool, is_reference: bool) -> Timeouts {
        let drain = plan.quiet_ns;
        let (outputs, work) = match (plan.default_drain && custom_consumer, is_reference) {
            (true, false) => (DEFAULT_MISSING, DEFAULT_REDELIVERY),
            (true, true) => (BACKOFF, DEFAULT_MISSING),
            (false, _) => (drain, drain.max(BACKOFF)),
        };
        // A reference run that has every output has nothing more to show.
        let quiet = if is_reference { drain.min(SECOND) } else { drain };
        Timeouts { quiet, outputs, work, start: drain.max(START), crash_loop: outputs.max(BACKOFF) }
    }
}

/// Tracks the last activity of a run. Instants are ns since its start.
pub struct Drain {
    timeouts: Timeouts,
    last_progress: u64,
    last_activity: u64,
    last_work: u64,
}

impl Drain {
    pub fn new(timeouts: Timeouts) -> Drain {
        Drain { timeouts, last_progress: 0, last_activity: 0, last_work: 0 }
    }

    /// Records something that happens finitely often, such as the first output of an input.
    pub fn progress(&mut self, now: u64) {
        self.last_progress = now;
        self.last_activity = now;
    }

    /// Records something that may go on forever, such as a duplicate.
    pub fn activity(&mut self, now: u64) {
        self.last_activity = now;
    }

    pub fn is_over(&mut self, now: u64, outstanding: Outstanding) -> bool {
        let empty_for = now - self.last_activity.max(self.last_work);
        match outstanding {
            Outstanding::Nothing => empty_for >= self.timeouts.quiet,
            Outstanding::Outputs => empty_for >= self.timeouts.outputs,
            Outstanding::Work => {
                self.last_work = now;
                now - self.last_activity >= self.timeouts.work
            }
        }
    }

    /// Whether the system stays busy without making progress.
    pub fn is_livelocked(&self) -> bool {
        let limit = self.timeouts.work.saturating_mul(2).saturating_add(OVERTIME);
        self.last_activity.max(self.last_work).saturating_sub(self.last_progress) >= limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drain(within_s: Option<u64>) -> Drain {
        let plan = HostsPlan {
            variant: String::new(),
            seed: 0,
            inputs: Vec::new(),
            latency_ns: 0,
            faults: Vec::new(),
            patience_ns: 0,
            quiet_ns: within_s.unwrap_or(1) * SECOND,
            default_drain: within_s.is_none(),
            longest_ns: 0,
        };
        Drain::new(Timeouts::new(&plan, true, false))
    }

    #[test]
    fn waits_are_as_documented_and_have_no_cap() {
        let cases = [(None, [1, 30, 120]), (Some(2), [2, 2, 12]), (Some(7_200), [7_200; 3])];
        for (within_s, expected) in cases {
            let waits =
                [Outstanding::Nothing, Outstanding::Outputs, Outstanding::Work].map(|left| {
                    let mut drain = drain(within_s);
                    (0..10_000).find(|s| drain.is_over(s * SECOND, left) || drain.is_livelocked())
                });
            assert_eq!(waits, expected.map(Some));
        }
    }

    #[test]
    fn endless_duplicates_end_a_run_and_slow_progress_does_not() {
        let mut repeating = drain(Some(1));
        let mut slow = drain(Some(1));
        repeating.activity(100 * SECOND);
        slow.progress(100 * SECOND);
        assert!(repeating.is_livelocked());
        assert!(!slow.is_livelocked());
    }
}
