//! Shrinks a broken run to the smallest scenario that shows the same violation. [`schedules`]
//! offers the same search to property tests.

mod schedule;

pub use aftermath_runner::explore::shrink::{Limits, Shrunk, Size, Unshrunk, judge, shrink};
pub use schedule::{ScheduleTree, Schedules, schedules};
