//! Recognises three kinds of loop that would take most of the CPU time of a run, and achieve nothing.
//! [`crate::pacing`] slows them down, by delays that Linux and a real network may cause too.
//!
//! - A *poller* sleeps for a few µs again and again, to look at what the other threads of its
//!   process do. Go's `sysmon` is one. While those threads all wait, its sleep ends late.
//! - In a *storm*, processes answer each other's messages at once and without end, as the voters of
//!   Kafka do until one of them leads. Since a link has no latency and computing is free, a
//!   second of that would have 400,000 calls. So each message of a storm takes some time.
//! - A *redialler* connects again at once whenever it is refused, for as long as its server is down.
//!   It pauses for a small share of that time, so that the length of the outage hardly changes.

use crate::call::{MICROSECOND, MILLISECOND};
use serde::{Deserialize, Serialize};

/// A sleep is short if it lasts less than this.
pub const SHORT_NS: i64 = 100 * MICROSECOND;

/// A thread is a poller after this many short sleeps with nothing but waiting in between.
const POLLER_SLEEPS: u32 = 20;

/// A thread is in a storm after it has answered this many messages without time ever jumping.
const STORM_ANSWERS: u32 = 200;

/// How long a thread in a storm pauses after each answer.
const STORM_PAUSE_NS: i64 = MILLISECOND;

/// After this many pauses, a thread must prove again that it is in a storm. Otherwise the pauses
/// could keep a thread behind with a fast but steady load for good.
const STORM_PAUSES: u32 = 800;

/// A storm is over if a thread has had nothing to answer for this long.
const STORM_GAP_NS: i64 = 5 * MILLISECOND;

/// A thread is a redialler after this many refused connections without time ever jumping.
const REDIALS: u32 = 1_000;

/// A redialler pauses for the time since its first refusal, divided by this, and at most for the maximum.
const REDIAL_PAUSE_DIVISOR: i64 = 500;
const REDIAL_PAUSE_MAX_NS: i64 = 100 * MILLISECOND;

/// Rediallers are slowed only during a long fault. The supervisor must learn of it, because a slowed
/// thread may not reach the limit of its attempts.
#[derive(Default)]
pub struct Redialling {
    pub long_faults: usize,
    pub slowed_host: Option<usize>,
}

/// The connections of a thread that were refused in a row.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Refusals {
    count: u32,
    first_ns: i64,
    /// When the pause after the last one ended.
    resumed_ns: i64,
}

/// What is known of the loop that a thread may be in.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Pace {
    short_sleeps: u32,
    /// Whether it has received from the network since it last sent.
    has_received: bool,
    /// How often in a row it has sent after receiving.
    answers: u32,
    last_answer_ns: i64,
    refusals: Refusals,
    owed_pause_ns: Option<i64>,
}

impl Pace {
    /// Notes that the thread starts to sleep for this long.
    pub fn note_sleep(&mut self, ns: i64) {
        self.short_sleeps = if ns < SHORT_NS { self.short_sleeps.saturating_add(1) } else { 0 };
    }

    /// Notes a call that does more than wait.
    pub fn note_work(&mut self) {
        self.short_sleeps = 0;
    }

    pub fn is_poller(&self) -> bool {
        self.short_sleeps >= POLLER_SLEEPS
    }

    pub fn note_receipt(&mut self) {
        self.has_received = true;
    }

    /// How long the thread must pause after the call that it has just made.
    pub fn take_pause(&mut self) -> Option<i64> {
        self.owed_pause_ns.take()
    }

    /// Notes that the thread has sent to the network. Time has last jumped at `last_jump_ns`.
    pub fn note_send(&mut self, now_ns: i64, last_jump_ns: i64) {
        if !std::mem::take(&mut self.has_received) {
            return;
        }
        // The pauses of a storm let time jump, so a jump does not show its end.
        let goes_on = if self.answers > STORM_ANSWERS {
            let has_expired = self.answers >= STORM_ANSWERS + STORM_PAUSES;
            !has_expired && now_ns - self.last_answer_ns < STORM_GAP_NS
        } else {
            last_jump_ns <= self.last_answer_ns
        };
        self.answers = if goes_on { self.answers + 1 } else { 1 };
        self.last_answer_ns = now_ns;
        self.owed_pause_ns = (self.answers > STORM_ANSWERS).then_some(STORM_PAUSE_NS);
    }

    /// Notes that a connection of the thread was refused. Time has last jumped at `last_jump_ns`.
    /// Returns whether the thread is a redialler.
    pub fn note_refusal(&mut self, now_ns: i64, last_jump_ns: i64) -> bool {
        let refusals = &mut self.refusals;
        let goes_on = if refusals.count > REDIALS {
            now_ns - refusals.resumed_ns < STORM_GAP_NS
        } else {
            refusals.count > 0 && last_jump_ns <= refusals.resumed_ns
        };
        if !goes_on {
            *refusals = Refusals { count: 0, first_ns: now_ns, resumed_ns: now_ns };
        }
        refusals.count = refusals.count.saturating_add(1);
        let share_ns = (now_ns - refusals.first_ns) / REDIAL_PAUSE_DIVISOR;
        self.owed_pause_ns = (refusals.count > REDIALS).then(|| share_ns.min(REDIAL_PAUSE_MAX_NS));
        refusals.resumed_ns = now_ns + self.owed_pause_ns.unwrap_or(0);
        self.owed_pause_ns.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Answers `count` messages, one every `period_ns`. Returns how many were followed by a pause.
    fn count_pauses(pace: &mut Pace, count: u32, period_ns: i64, does_time_jump: bool) -> u32 {
        let mut pauses = 0;
        for _ in 0..count {
            let now_ns = pace.last_answer_ns + period_ns;
            pace.note_receipt();
            pace.note_send(now_ns, if does_time_jump { now_ns } else { 0 });
            pauses += u32::from(pace.take_pause().is_some());
        }
        pauses
    }

    /// Redials for 180 s, with this sleep after each attempt. Returns the attempts and the last pause.
    fn redial(sleep_ns: i64) -> (u32, i64) {
        let mut pace = Pace::default();
        let (mut now_ns, mut last_jump_ns, mut attempts, mut pause_ns) = (0, 0, 0, 0);
        while now_ns < 180_000 * MILLISECOND {
            now_ns += 20 * MICROSECOND;
            attempts += 1;
            pace.note_refusal(now_ns, last_jump_ns);
            pause_ns = pace.take_pause().unwrap_or(0);
            if pause_ns + sleep_ns > 0 {
                now_ns += pause_ns + sleep_ns;
                last_jump_ns = now_ns;
            }
        }
        (attempts, pause_ns)
    }

    #[test]
    fn only_a_thread_that_redials_without_a_sleep_is_slowed() {
        let (attempts, pause_ns) = redial(0);
        assert!((5_000..7_000).contains(&attempts), "{attempts}");
        assert_eq!(pause_ns, REDIAL_PAUSE_MAX_NS);
        assert_eq!(redial(980 * MICROSECOND), (180_000, 0));
    }

    #[test]
    fn a_load_that_leaves_the_machine_idle_is_no_storm() {
        assert_eq!(count_pauses(&mut Pace::default(), 10_000, 100 * MICROSECOND, true), 0);
    }

    #[test]
    fn a_storm_outlasts_its_own_pauses_and_ends_with_a_gap() {
        let mut pace = Pace::default();
        assert_eq!(count_pauses(&mut pace, 201, 20 * MICROSECOND, false), 1);
        assert_eq!(count_pauses(&mut pace, 50, MILLISECOND, true), 50);
        assert_eq!(count_pauses(&mut pace, 1, 5 * MILLISECOND, true), 0);
        assert_eq!(count_pauses(&mut pace, 50, MILLISECOND, true), 0);
    }

    #[test]
    fn a_steady_load_after_a_storm_is_slowed_only_for_a_while() {
        let mut pace = Pace::default();
        assert_eq!(count_pauses(&mut pace, 200, 20 * MICROSECOND, false), 0);
        assert_eq!(count_pauses(&mut pace, 1, 20 * MICROSECOND, false), 1);
        assert_eq!(count_pauses(&mut pace, 10_000, MILLISECOND, true), 799);
    }
}
