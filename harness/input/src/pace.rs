//! When the tuples of a stream are due.

use aftermath_systems::protocol::{Nanos, SECOND};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// At an even rate: so many tuples in so many ns.
    Even { tuples: u64, in_ns: Nanos },
    /// At the times of the recorded events, so many times faster.
    Recorded { speed: u64 },
}

impl Pace {
    pub const fn per_s(tuples: u64) -> Pace {
        Pace::Even { tuples, in_ns: SECOND }
    }

    /// The time between two tuples, ns; `None` if it is not always the same.
    pub fn spacing(self) -> Option<Nanos> {
        match self {
            Pace::Even { tuples, in_ns } => Some(in_ns / tuples),
            Pace::Recorded { .. } => None,
        }
    }

    /// Tuples a second; not a number if there is no even rate.
    pub fn rate_per_s(self) -> f64 {
        match self {
            Pace::Even { tuples, in_ns } => (tuples as f64 * SECOND as f64) / in_ns as f64,
            Pace::Recorded { .. } => f64::NAN,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_rate_is_exact() {
        for rate in [1, 3, 7, 1_667, 2_500, 999_999, 1_000_000] {
            assert_eq!(Pace::per_s(rate).rate_per_s(), rate as f64);
            assert_eq!(Pace::per_s(rate).spacing(), Some(SECOND / rate));
        }
        let every_ten_seconds = Pace::Even { tuples: 1, in_ns: 10 * SECOND };
        assert_eq!(every_ten_seconds.rate_per_s(), 0.1);
    }
}
