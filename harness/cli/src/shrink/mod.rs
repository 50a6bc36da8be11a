//! Shrinks a broken run to the smallest scenario that shows the same violation. [`schedules`]
//! offers the same search to property tests.

mod schedule;

pub use aftermath_runner::dataflow::subject::judge;
pub use aftermath_runner::explore::choice::shrink;
pub use aftermath_runner::shrink::{Limits, ShrinkError, Shrunk};
pub use aftermath_runner::subject::Size;
pub use schedule::{ScheduleTree, Schedules, schedules};
