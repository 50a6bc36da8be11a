//! Number, sum, smallest and largest of a quantity over runs.
//!
//! A run can end before a time is known. Its lower bound would make the mean look better than it
//! is, so bounds are counted apart: of 10, 20 and "more than 90", the mean is 15 and `beyond` is 1.

use crate::format::quantity::Number;
use crate::format::reading::Reading;

/// Number, sum, smallest and largest of a quantity over runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Spread {
    pub n: u64,
    pub total: u128,
    /// The smallest; 0 when there is none.
    pub min: u64,
    /// The largest; 0 when there is none.
    pub max: u64,
    /// Values that are not 0.
    pub above_zero: u64,
    /// Values that are only known to be larger than a bound; in none of the above.
    pub beyond: u64,
    /// The smallest of these bounds.
    pub beyond_bound: u64,
    /// The largest of them.
    pub beyond_bound_max: u64,
    /// Runs whose time is [zero](Reading::Undisturbed) without having been measured; in none of the
    /// above.
    pub undisturbed: u64,
    /// Runs whose time is [unknown](Reading::Unknown); in none of the above.
    pub unknown: u64,
}

impl Spread {
    pub fn add_reading(&mut self, reading: Reading) {
        match reading {
            Reading::Measured(number) => self.add(number),
            Reading::Undisturbed => self.undisturbed += 1,
            Reading::Unknown => self.unknown += 1,
            Reading::Absent => {}
        }
    }

    /// Whether the value of some run is unknown, or only a bound.
    pub fn is_incomplete(&self) -> bool {
        self.beyond + self.unknown > 0
    }

    pub fn add(&mut self, number: Number) {
        match number {
            Number::Exactly(value) => {
                self.min = if self.n == 0 { value } else { self.min.min(value) };
                self.max = self.max.max(value);
                self.n += 1;
                self.above_zero += u64::from(value > 0);
                self.total += u128::from(value);
            }
            Number::MoreThan(bound) => {
                let least = if self.beyond == 0 { bound } else { self.beyond_bound.min(bound) };
                self.beyond_bound = least;
                self.beyond_bound_max = self.beyond_bound_max.max(bound);
                self.beyond += 1;
            }
        }
    }

    /// The mean of the measured values.
    pub fn mean(&self) -> Option<f64> {
        (self.n > 0).then(|| self.total as f64 / self.n as f64)
    }

    /// The mean of all values, in which those that exceed a bound count as the smallest bound.
    pub fn least_mean(&self) -> Option<f64> {
        let total = self.total as f64 + self.beyond as f64 * self.beyond_bound as f64;
        (self.n + self.beyond > 0).then(|| total / (self.n + self.beyond) as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_stay_out_of_means() {
        let mut s = Spread::default();
        for number in [Number::Exactly(10), Number::MoreThan(90), Number::Exactly(20)] {
            s.add(number);
        }
        assert_eq!(s.mean(), Some(15.0));
        assert_eq!((s.n, s.min, s.max, s.beyond, s.beyond_bound), (2, 10, 20, 1, 90));
    }
}
