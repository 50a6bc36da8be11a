//! What every part of aftermath measures in: time, durations, sizes, percentages and options.
//!
//! Strategies and backends both need these, and neither should depend on the other for them. Like
//! the strategies, this crate only computes. It has no dependencies.

#![warn(missing_docs)]

mod fault_kind;
pub mod options;
pub mod sorting;

pub use fault_kind::FaultKind;

/// Virtual time in nanoseconds since the start of the run. Also used for durations.
pub type Nanos = u64;

/// Nanoseconds in one second.
pub const SECOND: Nanos = 1_000_000_000;
/// Nanoseconds in one millisecond.
pub const MILLISECOND: Nanos = 1_000_000;

/// Mixes words into a digest: stable across platforms, versions and builds.
#[inline]
pub fn mix(hash: u64, word: u64) -> u64 {
    let x = (hash.rotate_left(5) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    x ^ (x >> 29)
}
