//! Number, sum, smallest and largest of a quantity over runs.
//!
//! A run can end before a time is known. Its lower bound would make the mean look better than it
//! is, so bounds are counted apart: of 10, 20 and "more than 90", the mean is 15 and `beyond` is 1.
//!
//! A mean includes the runs whose time is zero because no output was late, and gives each run its
//! [weight](crate::format::step).

use crate::format::quantity::{Number, Unit};
use crate::format::reading::Reading;
use crate::format::step::WHOLE_WEIGHT;
use crate::words::{decimals, in_unit};

/// Number, sum, smallest and largest of a quantity over runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Spread {
    pub n: u64,
    pub total: u128,
    /// The smallest; 0 when there is none, or a run was undisturbed.
    pub min: u64,
    /// The smallest of the `n` measured values; 0 when there is none.
    pub measured_min: u64,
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
    /// Runs whose time is [zero](Reading::Undisturbed) without having been measured. They count
    /// in `min` and in means, but not in `n`.
    pub undisturbed: u64,
    /// Runs whose time is [unknown](Reading::Unknown); in none of the above.
    pub unknown: u64,
    /// The sum of the exact values, each times the weight of its run.
    weighted_total: u128,
    /// The weight of the runs that measured an exact value.
    weight: u128,
    undisturbed_weight: u128,
    /// The weight of the runs that have only a bound.
    beyond_weight: u128,
}

impl Spread {
    /// Adds what a run of this weight shows.
    pub fn add_reading(&mut self, reading: Reading, weight_ppm: u32) {
        match reading {
            Reading::Measured(number) => self.add_weighted(number, weight_ppm),
            Reading::Undisturbed => {
                self.undisturbed += 1;
                self.min = 0;
                self.undisturbed_weight += u128::from(weight_ppm);
            }
            Reading::Unknown => self.unknown += 1,
            Reading::Absent => {}
        }
    }

    /// Whether the value of some run is unknown, or only a bound.
    pub fn is_incomplete(&self) -> bool {
        self.beyond + self.unknown > 0
    }

    /// Adds the number of a run that is no step.
    pub fn add(&mut self, number: Number) {
        self.add_weighted(number, WHOLE_WEIGHT);
    }

    pub fn add_weighted(&mut self, number: Number, weight_ppm: u32) {
        match number {
            Number::Exactly(value) => {
                self.measured_min = if self.n == 0 { value } else { self.measured_min.min(value) };
                self.min = if self.undisturbed > 0 { 0 } else { self.measured_min };
                self.max = self.max.max(value);
                self.n += 1;
                self.above_zero += u64::from(value > 0);
                self.total += u128::from(value);
                self.weighted_total += u128::from(value) * u128::from(weight_ppm);
                self.weight += u128::from(weight_ppm);
            }
            Number::MoreThan(bound) => {
                let least = if self.beyond == 0 { bound } else { self.beyond_bound.min(bound) };
                self.beyond_bound = least;
                self.beyond_bound_max = self.beyond_bound_max.max(bound);
                self.beyond += 1;
                self.beyond_weight += u128::from(weight_ppm);
            }
        }
    }

    /// The mean of the exact values; `None` if no run measured one.
    pub fn mean(&self) -> Option<f64> {
        (self.n > 0).then(|| self.mean_with(0, 0))
    }

    /// The mean of the `n` measured values, without the undisturbed runs.
    pub fn measured_mean(&self) -> Option<f64> {
        Spread { undisturbed: 0, undisturbed_weight: 0, ..*self }.mean()
    }

    /// The mean of all values, in which those that exceed a bound count as the smallest bound.
    pub fn least_mean(&self) -> Option<f64> {
        (self.n + self.beyond > 0).then(|| self.mean_with(self.beyond, self.beyond_weight))
    }

    /// The mean of the exact values and of so many bounds, which have this weight together.
    fn mean_with(&self, bounds: u64, bounds_weight: u128) -> f64 {
        let bound = u128::from(self.beyond_bound);
        let runs = u128::from(self.n + self.undisturbed + bounds);
        let weight = self.weight + self.undisturbed_weight + bounds_weight;
        // No run has a weight if a report has only a worst step. Equal weights cancel out, and the
        // plain sum then avoids a rounding error.
        if weight == 0 || (weight == runs * u128::from(WHOLE_WEIGHT)) {
            return (self.total + u128::from(bounds) * bound) as f64 / runs as f64;
        }
        (self.weighted_total + bounds_weight * bound) as f64 / weight as f64
    }
}

impl Spread {
    /// [`Spread::least_mean`] as text: "1.2 s", or "> 8 s" if it is a bound.
    pub fn mean_text(&self, unit: Unit) -> Option<String> {
        let mean = self.least_mean()?;
        let mean = if unit == Unit::Count && mean >= 10.0 { mean.round() } else { mean };
        Some(format!("{}{}", if self.beyond > 0 { "> " } else { "" }, in_unit(unit, mean)))
    }

    /// The largest value of any run as text. It is a bound if the value of any run is one.
    pub fn largest_text(&self, unit: Unit) -> Option<String> {
        let largest = in_unit(unit, self.max.max(self.beyond_bound_max) as f64);
        let sign = if self.beyond > 0 { "> " } else { "" };
        (self.n + self.beyond > 0).then(|| format!("{sign}{largest}"))
    }

    /// The smallest and the largest value, if they are known and differ: "1.04–1.7 s".
    pub fn range_text(&self, unit: Unit) -> Option<String> {
        let [min, max] = [self.min, self.max].map(|end| in_unit(unit, end as f64));
        if min == max || self.beyond > 0 {
            return None;
        }
        if unit != Unit::Nanoseconds {
            return Some(format!("{min}–{max}"));
        }
        let min = match (min.split_once(' '), max.split_once(' ')) {
            (Some((number, own)), Some((_, other))) if own == other => number.to_owned(),
            (_, Some((_, "s"))) => decimals(self.min as f64 / 1e9, 2),
            _ => min,
        };
        Some(format!("{min}–{max}"))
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

    #[test]
    fn a_mean_includes_the_runs_without_a_late_output() {
        let mut spread = Spread::default();
        spread.add_reading(Reading::Undisturbed, WHOLE_WEIGHT);
        spread.add(Number::Exactly(300));
        for _ in 0..8 {
            spread.add_reading(Reading::Undisturbed, WHOLE_WEIGHT);
        }
        assert_eq!((spread.min, spread.mean(), spread.max), (0, Some(30.0), 300));
        assert_eq!((spread.measured_min, spread.measured_mean()), (300, Some(300.0)));
    }

    #[test]
    fn a_step_counts_by_its_weight() {
        let mut spread = Spread::default();
        spread.add_weighted(Number::Exactly(600), 0);
        assert_eq!(spread.mean(), Some(600.0));
        spread.add_weighted(Number::Exactly(300), 20_000);
        spread.add_reading(Reading::Undisturbed, 980_000);
        assert_eq!((spread.min, spread.mean(), spread.max), (0, Some(6.0), 600));
    }
}
