//! Decides when the watchdog interrupts a thread that runs without a stop, and how long the look at
//! its loop may take.
//!
//! A *stretch* is the time from one stop of a thread to its next. A spin should be found soon, but
//! a step takes up to 40 µs, and most long stretches are honest work. So the first looks are short:
//!
//! | interruption in a turn | 1 | 2 | 3 | 4 | 5 | 6 | 7 | later |
//! |---|--:|--:|--:|--:|--:|--:|--:|--:|
//! | after so many further ms of CPU time | 20 | 40 | 80 | 160 | 320 | 640 | 1,280 | 2,560 |
//! | the longest round that it finds | 40 | 80 | 160 | 320 | 20,000 | 20,000 | 20,000 | 20,000 |
//!
//! These figures decide only when a spin is found. Where the thread is then parked does not depend
//! on them, and neither does the run.

/// The kernel reports CPU times in ticks of 10 ms, so one tick may stand for almost no time.
const FIRST_MS: u64 = 20;
const LONGEST_MS: u64 = 2_560;

/// A short look makes this many steps for each ms that the thread has run.
const STEPS_PER_MS: usize = 2;

/// From this time on, a look finds the longest rounds.
const THOROUGH_FROM_MS: u64 = 320;

/// The most instructions that a round may have. A short loop of a shell script has over 5,000.
const ROUND_MAX: usize = 20_000;

/// The CPU time that a thread has taken in its own code and in the kernel.
#[derive(Clone, Copy, Default)]
pub struct CpuTime {
    pub user_ms: u64,
    pub system_ms: u64,
}

/// The present stretch of the running thread.
#[derive(Default)]
pub struct Stretch {
    /// The numbers of its turn, and of the stop at which it began.
    turn: u64,
    stop: u64,
    /// The times at its first and at its latest measurement.
    measured: Option<(CpuTime, CpuTime)>,
    /// The interruptions in this turn.
    interruptions: u32,
}

impl Stretch {
    /// Takes the numbers of the present turn and stop. Returns whether the stretch is still the same.
    pub fn goes_on(&mut self, turn: u64, stop: u64) -> bool {
        if (self.turn, self.stop) == (turn, stop) {
            return true;
        }
        let interruptions = if self.turn == turn { self.interruptions } else { 0 };
        *self = Stretch { turn, stop, measured: None, interruptions };
        false
    }

    /// Takes the CPU time of the thread. If the thread is to be interrupted, returns the most
    /// instructions of a round that the look should find.
    pub fn measure(&mut self, now: CpuTime) -> Option<usize> {
        let (first, latest) = self.measured.unwrap_or((now, now));
        self.measured = Some((first, now));
        let allowed_ms = (FIRST_MS << self.interruptions.min(u32::BITS)).min(LONGEST_MS);
        // A signal may cut a long call short, such as a read of /dev/zero.
        let is_in_own_code = now.user_ms.saturating_sub(latest.user_ms)
            > now.system_ms.saturating_sub(latest.system_ms);
        if !is_in_own_code || now.user_ms.saturating_sub(first.user_ms) < allowed_ms {
            return None;
        }
        self.interruptions += 1;
        self.measured = None;
        Some(if allowed_ms < THOROUGH_FROM_MS {
            allowed_ms as usize * STEPS_PER_MS
        } else {
            ROUND_MAX
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The times and the lengths of the looks at a thread that runs for 10 s without a stop.
    fn looks(stretch: &mut Stretch, time_at: impl Fn(u64) -> CpuTime) -> Vec<(u64, usize)> {
        let times = (0..10_000).step_by(10);
        times.filter_map(|ms| Some((ms, stretch.measure(time_at(ms))?))).collect()
    }

    fn computing(user_ms: u64) -> CpuTime {
        CpuTime { user_ms, system_ms: 0 }
    }

    #[test]
    fn the_first_look_is_early_and_short_and_several_find_the_longest_round() {
        let looks = looks(&mut Stretch::default(), computing);
        assert_eq!(looks[..2], [(20, 40), (70, 80)]);
        assert_eq!(looks.iter().filter(|(_, steps)| *steps == ROUND_MAX).count(), 5);
    }

    #[test]
    fn a_thread_that_works_in_the_kernel_is_not_interrupted() {
        let in_kernel = |ms| CpuTime { user_ms: ms / 10, system_ms: ms };
        assert_eq!(looks(&mut Stretch::default(), in_kernel), []);
    }

    #[test]
    fn only_a_new_turn_makes_the_looks_short_again() {
        let mut stretch = Stretch::default();
        looks(&mut stretch, computing);
        assert!(stretch.goes_on(0, 0) && !stretch.goes_on(0, 1));
        assert_eq!(looks(&mut stretch, computing)[0], (LONGEST_MS, ROUND_MAX));
        assert!(!stretch.goes_on(1, 1));
        assert_eq!(looks(&mut stretch, computing)[0], (20, 40));
    }
}
