//! How far the numbers of two runs may differ although nothing has changed. That happens only where
//! computing is charged, because the CPU time of the same work varies with the load of the machine.

/// Two times that were measured on equally fast machines.
pub fn of_time(ns: u64) -> u64 {
    ns.saturating_mul(15) / 100
}

/// A number and its baseline. This is wider, because a check must not fail by chance.
pub fn of_baseline(number: u64) -> u64 {
    number / 4
}

/// Untimed work below this is not reported, ns. Starting an interpreter takes a little less.
pub const LEAST_UNTIMED_NS: u64 = 150_000_000;
