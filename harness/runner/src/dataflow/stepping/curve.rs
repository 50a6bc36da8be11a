//! The results of a fault as a function of its instant, and the instant to try next.
//!
//! Such a curve is nearly straight between a few jumps. Some jumps lie at known instants, such as
//! the end of a checkpoint. Others do not: with a transactional sink, the downtime jumps at the
//! first instant from which the restart is too late for the next commit.
//!
//! ```text
//! downtime                          ●──●──●
//!                                   ┆     ┆
//!        0  ●─────────●────●──●─●───┘     └●
//!                                   ▲     ▲
//!                     found by halving    commit
//! ```
//!
//! A segment that continues the slope of a neighbour is taken to be straight. Of the others, the
//! one that leaves most doubt about a mean or a maximum is split next.

use aftermath_record::quantity::Quantity;
use aftermath_systems::protocol::Nanos;

/// The quantities whose means and maxima guide the search.
pub(super) const FOLLOWED: [Quantity; 4] =
    [Quantity::Stopped, Quantity::NormalAgain, Quantity::Duplicates, Quantity::Lost];

/// The doubt about a segment that spans the whole cycle and looks straight. It makes the search
/// split wide segments too, which may hide a peak.
const DOUBT_OF_WIDTH: f64 = 0.1;

/// A segment is split at this many thousandths of its width. An exact half would meet a shorter
/// period of the job in the same phase again and again.
const SPLIT_AT: u128 = 473;

/// The result of one run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Point {
    /// The number of the run among the steps.
    pub step: usize,
    pub at: Nanos,
    /// The shift of the target.
    pub shift: u16,
    /// The values of [`FOLLOWED`].
    pub values: [u64; FOLLOWED.len()],
}

/// The points so far, in the order of time.
#[derive(Default)]
pub(super) struct Curve {
    points: Vec<Point>,
}

impl Curve {
    pub fn add(&mut self, point: Point) {
        let position = self.points.partition_point(|other| other.at <= point.at);
        self.points.insert(position, point);
    }

    /// The instant that would tell most. The curve must have a point at each end of the cycle.
    pub fn next_instant(&self) -> Nanos {
        let segments = 0..self.points.len() - 1;
        let doubts = segments.map(|segment| (self.doubt(segment), segment));
        let most_doubtful = doubts.max_by(|(one, _), (other, _)| one.total_cmp(other));
        let (_, segment) = most_doubtful.expect("the curve has two points");
        let offset = u128::from(self.width(segment)) * SPLIT_AT / 1_000;
        self.points[segment].at + offset as Nanos
    }

    pub fn points(&self) -> &[Point] {
        &self.points
    }

    /// The number of each run with its weight. A run stands for the time up to the middle between
    /// it and each of its neighbours, and the weights add up to `whole`.
    pub fn weights(&self, whole: u32) -> Vec<(usize, u32)> {
        let start = self.points[0].at;
        let mut weights = Vec::new();
        let mut given = 0;
        for (position, point) in self.points.iter().enumerate() {
            let next = self.points.get(position + 1).unwrap_or(point);
            let twice_covered = u128::from(point.at - start) + u128::from(next.at - start);
            let covered = twice_covered * u128::from(whole) / (2 * u128::from(self.span()));
            weights.push((point.step, covered as u32 - given));
            given = covered as u32;
        }
        weights
    }

    fn span(&self) -> Nanos {
        self.points[self.points.len() - 1].at - self.points[0].at
    }

    fn width(&self, segment: usize) -> Nanos {
        self.points[segment + 1].at - self.points[segment].at
    }

    fn value(&self, position: usize, quantity: usize) -> f64 {
        self.points[position].values[quantity] as f64
    }

    /// The change of a quantity per nanosecond; `None` if there is no such segment.
    fn slope(&self, segment: usize, quantity: usize) -> Option<f64> {
        if segment + 1 >= self.points.len() || self.width(segment) == 0 {
            return None;
        }
        let change = self.value(segment + 1, quantity) - self.value(segment, quantity);
        Some(change / self.width(segment) as f64)
    }

    /// The largest relative error that a segment may cause in a mean or a maximum.
    fn doubt(&self, segment: usize) -> f64 {
        let mut doubt = DOUBT_OF_WIDTH * self.width(segment) as f64 / self.span() as f64;
        for quantity in 0..FOLLOWED.len() {
            doubt = doubt.max(self.doubt_about(segment, quantity));
        }
        doubt
    }

    fn doubt_about(&self, segment: usize, quantity: usize) -> f64 {
        let Some(slope) = self.slope(segment, quantity) else { return 0.0 };
        let width = self.width(segment) as f64;
        let left = self.value(segment, quantity);
        let right = self.value(segment + 1, quantity);
        let slope_before = segment.checked_sub(1).and_then(|before| self.slope(before, quantity));
        let slope_after = self.slope(segment + 1, quantity);
        // The part of the change over the segment that neither neighbour explains.
        let mut jump = (right - left).abs();
        for neighbour in slope_before.into_iter().chain(slope_after) {
            jump = jump.min((slope - neighbour).abs() * width);
        }
        if jump == 0.0 {
            return 0.0;
        }
        let of_mean = jump * width / 2.0 / self.area(quantity);
        // A neighbour's line may run on into the segment, and peak there just beside the jump.
        let from_before = slope_before.map_or(left, |slope| left + slope * width);
        let from_after = slope_after.map_or(right, |slope| right - slope * width);
        let peak = from_before.max(from_after).min(left.max(right) + jump);
        let highest = self.points.iter().map(|point| point.values[quantity]).max().unwrap_or(0);
        of_mean.max(peak / highest as f64 - 1.0)
    }

    /// The integral of a quantity over the cycle.
    fn area(&self, quantity: usize) -> f64 {
        let mut area = 0.0;
        for segment in 0..self.points.len() - 1 {
            let height = (self.value(segment, quantity) + self.value(segment + 1, quantity)) / 2.0;
            area += height * self.width(segment) as f64;
        }
        area
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_record::format::step::WHOLE_WEIGHT;

    /// Samples a function at the given instants, and then where the curve asks, 16 times in all.
    /// Returns the weighted mean and the maximum.
    fn mean_and_maximum(known: &[Nanos], function: fn(Nanos) -> u64) -> (u64, u64) {
        let mut curve = Curve::default();
        let mut values = Vec::new();
        for step in 0..16 {
            let at = known.get(step).copied().unwrap_or_else(|| curve.next_instant());
            values.push(function(at));
            curve.add(Point { step, at, shift: 0, values: [function(at), 0, 0, 0] });
        }
        let weights = curve.weights(WHOLE_WEIGHT);
        assert_eq!(weights.iter().map(|(_, weight)| weight).sum::<u32>(), WHOLE_WEIGHT);
        let total: u64 =
            weights.iter().map(|(step, weight)| values[*step] * u64::from(*weight)).sum();
        (total / u64::from(WHOLE_WEIGHT), values.into_iter().max().unwrap())
    }

    #[test]
    fn a_narrow_plateau_before_a_commit_gets_its_true_share() {
        let downtime = |at| if (193_500..200_000).contains(&at) { 300_000 } else { 0 };
        let (mean, maximum) = mean_and_maximum(&[0, 300_000, 199_999, 200_001], downtime);
        assert!((6_300..6_700).contains(&mean), "{mean}");
        assert_eq!(maximum, 300_000);
    }

    #[test]
    fn the_peak_of_a_sawtooth_is_found_without_knowing_its_instant() {
        let duplicates = |at| (at + 31_000) % 100_000;
        let (mean, maximum) = mean_and_maximum(&[0, 100_000], duplicates);
        assert!((49_000..51_000).contains(&mean), "{mean}");
        assert!(maximum > 98_000, "{maximum}");
    }
}
