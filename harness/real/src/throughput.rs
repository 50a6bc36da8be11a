//! Peak throughput.

/// The most of these times, in ns and ascending, that lie within one second.
pub fn most_per_s(times: &[u64]) -> u64 {
    let until = |first: u64| times.partition_point(|time| *time < first + 1_000_000_000);
    times.iter().enumerate().map(|(nth, first)| until(*first) - nth).max().unwrap_or(0) as u64
}
