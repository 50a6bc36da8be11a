//! The faults that a node's tracer carries out, and how several of them combine.

use crate::cluster::host::protocol::Trace;

/// A fault of a node's clock or of its syncs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TracedFault {
    /// The wall clock is ahead by this much; behind if negative.
    ClockStep { by_ns: i64 },
    /// All clocks run faster by this rate; slower if negative.
    ClockDrift { ppm: i32 },
    /// Each sync takes this much longer.
    SlowSyncs { by_ns: u64 },
    /// This share of the syncs fails.
    FailingSyncs { millionths: u32 },
    /// A sync makes only that durable which POSIX promises.
    Tear,
    /// A sync succeeds and makes nothing durable. Only the self-test does that.
    DroppedSyncs,
}

/// The orders for a tracer while exactly these faults are on. Steps, rates and delays add up, and
/// the highest share of failing syncs applies.
pub fn combine(before: Trace, faults: impl Iterator<Item = TracedFault>) -> Trace {
    let mut trace =
        Trace { sync_delay_ns: 0, failing_ppm: 0, is_harsh: false, drops_syncs: false, ..before };
    let mut step_ns = 0i64;
    let mut rate_ppm = 0;
    for fault in faults {
        match fault {
            TracedFault::ClockStep { by_ns } => step_ns = step_ns.saturating_add(by_ns),
            TracedFault::ClockDrift { ppm } => rate_ppm += i64::from(ppm),
            TracedFault::SlowSyncs { by_ns } => trace.sync_delay_ns += by_ns,
            TracedFault::FailingSyncs { millionths } => {
                trace.failing_ppm = trace.failing_ppm.max(millionths);
            }
            TracedFault::Tear => trace.is_harsh = true,
            TracedFault::DroppedSyncs => trace.drops_syncs = true,
        }
    }
    trace.clock = trace.clock.with_rate(rate_ppm);
    trace.clock.step_ns = step_ns;
    trace
}
