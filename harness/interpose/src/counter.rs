//! The time stamp counter of the processor, which fast clocks such as quanta read without a call.
//!
//! Such a clock measures the rate of the counter once, against the monotonic clock. If only one of
//! the two were virtual, the result would be wrong and would differ from run to run. So on x86_64,
//! [`simulate`] makes the counter show the monotonic clock, in ns.

pub use crate::system::counter::{check, is_used, simulate};
