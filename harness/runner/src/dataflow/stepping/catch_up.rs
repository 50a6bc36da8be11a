//! Finds out when a job with windows has caught up after a fault.
//!
//! Its recovery ends with the last results that are late, so it is longest if a window closes just
//! before the backlog is gone. Only results show when that is. The later they are due, the less late
//! they are, along a straight line. For example, at half load:
//!
//! | due, after the fault | arrival |
//! |---|---|
//! | 60 s | 67 s |
//! | 67 s | 70.5 s |
//! | 74 s, by the line through these | 74 s |

use aftermath_systems::protocol::Nanos;

/// The search ends when the recovery can be longer by at most one part in so many.
const ACCURACY: u64 = 50;

/// Results that were late. Both times count from the fault, ns.
#[derive(Clone, Copy)]
struct Late {
    due: Nanos,
    arrival: Nanos,
}

/// What runs with the same fault and different closes have shown so far.
pub(super) struct CatchUp {
    latest: Late,
    previous: Option<Late>,
    /// The earliest time after the fault at which results were due and came on time, ns.
    on_time: Option<Nanos>,
}

impl CatchUp {
    /// Begins with the recovery time of a run in which a window closes at the fault, and again after
    /// each `period`.
    pub fn new(recovery: Nanos, period: Nanos) -> CatchUp {
        let latest = Late { due: recovery - recovery % period, arrival: recovery };
        CatchUp { latest, previous: None, on_time: None }
    }

    /// Adds the recovery time of a run with a close at the time that [`CatchUp::next_close`] gave.
    pub fn add(&mut self, due: Nanos, recovery: Nanos) {
        if recovery > due {
            self.previous = Some(self.latest);
            self.latest = Late { due, arrival: recovery };
        } else {
            self.on_time = Some(due);
        }
    }

    /// The time after the fault at which a window should close next; `None` if none would add much.
    pub fn next_close(&self) -> Option<Nanos> {
        let arrival = self.latest.arrival;
        let predicted = self.predicted_end();
        let mut limits = predicted.into_iter().chain(self.on_time);
        if arrival == 0 || limits.any(|limit| limit <= arrival + arrival / ACCURACY) {
            return None;
        }
        // Results that are due at the very end are not late.
        let due = predicted.map_or(arrival, |end| end - end / (2 * ACCURACY));
        match self.on_time {
            Some(on_time) if on_time <= due => Some(arrival.midpoint(on_time)),
            Some(_) | None => Some(due),
        }
    }

    /// Where the line through the last two late results says that the lateness ends.
    fn predicted_end(&self) -> Option<Nanos> {
        let previous = self.previous?;
        let lateness = self.latest.arrival - self.latest.due;
        let gained = (previous.arrival - previous.due).checked_sub(lateness)?;
        let elapsed = u128::from(self.latest.due - previous.due);
        let remaining = (u128::from(lateness) * elapsed).checked_div(u128::from(gained))?;
        self.latest.due.checked_add(remaining.try_into().ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The longest recovery time that four more runs find, if results arrive as `arrival` says.
    fn longest(arrival: fn(Nanos) -> Nanos) -> Nanos {
        let recovery = |due| if arrival(due) > due { arrival(due) } else { 0 };
        let mut catch_up = CatchUp::new(recovery(0), 1_000_000);
        for _ in 0..4 {
            let Some(due) = catch_up.next_close() else { break };
            catch_up.add(due, recovery(due));
        }
        catch_up.latest.arrival
    }

    #[test]
    fn the_end_of_a_backlog_is_found_at_any_load() {
        assert_eq!(longest(|_| 7_000), 7_000);
        assert!((73_000..=74_000).contains(&longest(|due| 37_000 + due / 2)));
        assert!((600_000..=610_000).contains(&longest(|due| 61_000 + due * 9 / 10)));
    }

    #[test]
    fn a_prediction_beyond_the_end_is_corrected() {
        // The load falls from 50 % to 25 % at 40 s, so the backlog is gone after 62.7 s.
        let found = longest(|due| (37_000 + due / 2).min(47_000 + due / 4));
        assert!((61_000..=62_700).contains(&found), "{found}");
    }
}
