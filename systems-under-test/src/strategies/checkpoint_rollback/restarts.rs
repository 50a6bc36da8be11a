//! Restart policies: how long a coordinator waits after a failure before it restarts its region,
//! and when it gives up, so that the region fails permanently.
//!
//! Source: the restart strategies of Apache Flink 2.3. Flink's scheduler detects a failure in two
//! ways. A closed connection shows that a task has failed, and a restart follows. Only missing
//! heartbeats show that its worker is lost. Until then the worker keeps its slot, and restarts onto
//! it fail. All policies but `at-once` behave like that.
//!
//! A coordinator that has itself restarted does not know the earlier failures, and counts from 0.

use crate::prelude::*;

/// The options that choose a policy.
pub(super) const OPTIONS: [OptionDoc; 5] = [
    OptionDoc {
        name: "restart",
        kind: OptionKind::Choice(&["at-once", "fixed-delay", "exponential-delay", "failure-rate"]),
        default: "at-once",
        doc: "restart policy: immediately, on live machines; or after a delay, possibly on a \
              failed machine whose heartbeats have not timed out yet",
    },
    OptionDoc {
        name: "restart_delay",
        kind: OptionKind::Duration,
        default: "1s",
        doc: "delay before a restart; with exponential-delay, the initial delay, which grows by \
              a factor of 1.5 per attempt",
    },
    OptionDoc {
        name: "restart_delay_max",
        kind: OptionKind::Duration,
        default: "60s",
        doc: "maximum delay before a restart, with exponential-delay",
    },
    OptionDoc {
        name: "restart_attempts",
        kind: OptionKind::Number(0, 1_000_000),
        default: "10",
        doc: "restarts before the region fails permanently: in total with fixed-delay, within \
              restart_window with failure-rate",
    },
    OptionDoc {
        name: "restart_window",
        kind: OptionKind::Duration,
        default: "60s",
        doc: "the interval over which failure-rate counts restarts",
    },
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RestartPolicy {
    AtOnce,
    FixedDelay { attempts: u64, delay: Nanos },
    ExponentialDelay { first: Nanos, longest: Nanos },
    FailureRate { attempts: u64, window: Nanos, delay: Nanos },
}

impl RestartPolicy {
    pub(super) fn new(options: &Options) -> RestartPolicy {
        let duration = |name| options.duration(name).unwrap_or_default();
        let delay = duration("restart_delay");
        let attempts = options.number("restart_attempts");
        match options.choice("restart") {
            "fixed-delay" => RestartPolicy::FixedDelay { attempts, delay },
            "exponential-delay" => RestartPolicy::ExponentialDelay {
                first: delay,
                longest: duration("restart_delay_max"),
            },
            "failure-rate" => {
                RestartPolicy::FailureRate { attempts, window: duration("restart_window"), delay }
            }
            _ => RestartPolicy::AtOnce,
        }
    }

    /// Whether a failed machine keeps its task until its heartbeats time out.
    pub(super) fn keeps_slots(self) -> bool {
        self != RestartPolicy::AtOnce
    }

    /// Whether the failure of another pipelined region during the delay belongs to the same
    /// attempt. Flink's other policies count each failure.
    pub(super) fn merges_failures(self) -> bool {
        matches!(self, RestartPolicy::ExponentialDelay { .. })
    }

    pub(super) fn longest_delay(self) -> Nanos {
        match self {
            RestartPolicy::AtOnce => 0,
            RestartPolicy::ExponentialDelay { longest, .. } => longest,
            RestartPolicy::FixedDelay { delay, .. } | RestartPolicy::FailureRate { delay, .. } => {
                delay
            }
        }
    }

    /// The delay before the restart for a failure at `now`, or `None` if the region gives up.
    /// `earlier` has the times of all failures before this one. Times are in ns.
    pub(super) fn delay(self, earlier: &[Nanos], now: Nanos) -> Option<Nanos> {
        let count = earlier.len() as u64;
        match self {
            RestartPolicy::AtOnce => Some(0),
            RestartPolicy::FixedDelay { attempts, delay } => (count < attempts).then_some(delay),
            RestartPolicy::ExponentialDelay { first, longest } => {
                let mut delay = first;
                for _ in 0..count.min(100) {
                    delay = longest.min(delay + delay / 2);
                }
                Some(delay.min(longest))
            }
            RestartPolicy::FailureRate { attempts, window, delay } => {
                let recent = earlier.iter().filter(|at| **at + window > now).count() as u64;
                (recent < attempts).then_some(delay)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The delays of failures at these instants, each noted after its own.
    fn delays(policy: RestartPolicy, failures: &[Nanos]) -> Vec<Option<Nanos>> {
        let at = |number: usize| policy.delay(&failures[..number], failures[number]);
        (0..failures.len()).map(at).collect()
    }

    #[test]
    fn a_fixed_number_of_restarts_never_grows_again() {
        let policy = RestartPolicy::FixedDelay { attempts: 2, delay: 5 };
        assert_eq!(delays(policy, &[0, 10, 1_000_000]), [Some(5), Some(5), None]);
    }

    #[test]
    fn delays_grow_by_half_up_to_the_longest() {
        let policy = RestartPolicy::ExponentialDelay { first: 4, longest: 10 };
        assert_eq!(delays(policy, &[0, 1, 2, 3]), [Some(4), Some(6), Some(9), Some(10)]);
    }

    #[test]
    fn a_failure_rate_forgets_old_failures() {
        let policy = RestartPolicy::FailureRate { attempts: 1, window: 100, delay: 7 };
        assert_eq!(delays(policy, &[0, 50, 200]), [Some(7), None, Some(7)]);
    }
}
