//! The lag of outputs, and how much of it is normal.
//!
//! The *lag* of an output is the time from the scheduled emission of its latest input to its
//! arrival. It includes any time for which the source was held up.

use crate::outputs::Delivery;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// A commit may take longer than in the reference run by the interval divided by this, because a
/// checkpoint at another instant has another size.
pub const COMMIT_TOLERANCE: u64 = 100;

/// The largest lag that is normal at each time of a run: the worst lag of the reference run around
/// that time, plus a margin.
///
/// If inputs come at an even rate, one limit serves the whole run. But a burst of inputs, or a stop
/// for rescaling, raises the lag for a while even without faults, and that must not hide the delay
/// of a fault at a quiet time. So the run is cut into slices, and only the adjacent ones count:
///
/// ```text
/// worst lag in each slice       10  10  90  10  10  10
/// normal, with a margin of 1    11  91  91  91  11  11
/// ```
pub struct NormalLag {
    /// The length of a slice, ns.
    slice: Nanos,
    /// The worst lag in each slice, ns. An output belongs to the slice of its input.
    worst: Vec<Nanos>,
    margin: Nanos,
}

impl NormalLag {
    /// Measures the outputs of a reference run in slices of `slice` ns. Pass `Nanos::MAX` to get
    /// one limit for the whole run. `margin` is added to every limit, ns.
    pub fn new(reference: &[Delivery], slice: Nanos, margin: Nanos) -> NormalLag {
        let mut worst = Vec::new();
        for output in reference {
            let index = (output.scheduled / slice) as usize;
            if index >= worst.len() {
                worst.resize(index + 1, 0);
            }
            worst[index] = lag(output).max(worst[index]);
        }
        NormalLag { slice, worst, margin }
    }

    /// The same limits, each higher by `extra` ns.
    #[must_use]
    pub fn widened(self, extra: Nanos) -> NormalLag {
        NormalLag { margin: self.margin + extra, ..self }
    }

    /// The largest normal lag of an output whose input is scheduled at this instant, ns.
    pub fn at(&self, scheduled: Nanos) -> Nanos {
        let index = (scheduled / self.slice) as usize;
        let first = index.saturating_sub(1);
        let count = if index == 0 { 2 } else { 3 };
        let adjacent = self.worst.iter().skip(first).take(count);
        adjacent.max().copied().unwrap_or(0) + self.margin
    }
}

/// The lag of an output, ns.
pub fn lag(delivery: &Delivery) -> Nanos {
    delivery.at.saturating_sub(delivery.scheduled)
}

/// The lag that an output would have had as the first of its transaction, which waits longest for
/// the commit, ns. A failover shifts the commits, so any output can end up in that place.
pub fn lag_with_longest_commit(output: &Delivery, interval: Nanos) -> Nanos {
    lag(output) + interval.min(Nanos::from(output.transaction_age_ms) * MILLISECOND)
}

/// The largest lag of these outputs, ns; 0 without outputs.
pub fn worst_lag(deliveries: &[Delivery]) -> Nanos {
    deliveries.iter().map(lag).max().unwrap_or(0)
}

/// The mean lag of these outputs, ns; 0 without outputs.
pub fn mean_lag(deliveries: &[Delivery]) -> Nanos {
    let sum: u128 = deliveries.iter().map(|delivery| u128::from(lag(delivery))).sum();
    sum.checked_div(deliveries.len() as u128).unwrap_or(0) as Nanos
}

/// The smallest lag that 99 % of the outputs do not exceed, ns; `None` without outputs.
pub fn p99_lag(deliveries: &[Delivery]) -> Option<Nanos> {
    let rank = (deliveries.len() * 99).div_ceil(100).checked_sub(1)?;
    let mut lags: Vec<Nanos> = deliveries.iter().map(lag).collect();
    let (_, p99, _) = lags.select_nth_unstable(rank);
    Some(*p99)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_raises_the_normal_lag_of_the_adjacent_slices_only() {
        let inputs = [0, 100, 200, 300, 400, 500];
        let reference: Vec<Delivery> = inputs
            .into_iter()
            .zip([10, 10, 90, 10, 10, 10])
            .map(|(scheduled, lag)| Delivery::example(0, scheduled, scheduled + lag))
            .collect();
        let sliced = NormalLag::new(&reference, 100, 1);
        assert_eq!(inputs.map(|at| sliced.at(at)), [11, 91, 91, 91, 11, 11]);
        let whole = NormalLag::new(&reference, Nanos::MAX, 1);
        assert_eq!(inputs.map(|at| whole.at(at)), [91; 6]);
    }
}
