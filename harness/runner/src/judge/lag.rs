//! Up to which lag an output is on time. At an even rate that is the largest lag without faults.
//! Events at their own times queue in bursts, so there only outputs due within about an interval
//! are compared, and likewise if outputs stop for another parallelism.

use crate::judge::outputs::Delivery;
use aftermath_systems::protocol::Nanos;

pub struct NormalLag {
    /// The length of a stretch, ns.
    every: Nanos,
    /// The worst lag of each stretch, by the schedule of the inputs, ns.
    worst: Vec<Nanos>,
    margin: Nanos,
}

impl NormalLag {
    /// `every`: outputs are compared with those due within about this time, ns. `margin`: so much
    /// more lag than without faults is normal, ns.
    pub fn new(reference: &[Delivery], every: Nanos, margin: Nanos) -> NormalLag {
        let mut worst = Vec::new();
        for output in reference {
            let stretch = (output.scheduled / every) as usize;
            worst.resize(worst.len().max(stretch + 1), 0);
            worst[stretch] = lag(output).max(worst[stretch]);
        }
        NormalLag { every, worst, margin }
    }

    /// The largest normal lag of an output whose input is due at this instant, ns.
    pub fn at(&self, scheduled: Nanos) -> Nanos {
        let stretch = (scheduled / self.every) as usize;
        let near = self.worst.iter().skip(stretch.saturating_sub(1));
        let near = near.take(if stretch == 0 { 2 } else { 3 });
        near.max().copied().unwrap_or(0) + self.margin
    }
}

/// Largest lag of all outputs, ns.
pub fn worst_lag(deliveries: &[Delivery]) -> Nanos {
    deliveries.iter().map(lag).max().unwrap_or(0)
}

/// The smallest lag that 99 % of the outputs do not exceed, ns; `None` without outputs.
pub fn p99_lag(deliveries: &[Delivery]) -> Option<Nanos> {
    let rank = (deliveries.len() * 99).div_ceil(100).checked_sub(1)?;
    let mut lags: Vec<Nanos> = deliveries.iter().map(lag).collect();
    Some(*lags.select_nth_unstable(rank).1)
}

/// Arrival minus source schedule, ns.
pub fn lag(delivery: &Delivery) -> Nanos {
    delivery.at.saturating_sub(delivery.scheduled)
}
