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

/// The least untimed work that is reported beside a recovery time: a tenth of it, and a little more than
/// it takes to start an interpreter.
pub fn least_untimed_ns(recovery_ns: u64) -> u64 {
    (recovery_ns / 10).max(150_000_000)
}
