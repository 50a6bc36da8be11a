//! Recovery strategies in a simulated dataflow. The crate [`aftermath_streams`] plans, runs and
//! judges them, and its modules are also exported here. Campaigns reach them through [`subject`],
//! [`stepping`] and [`shrink`].

pub mod shrink;
pub mod stepping;
pub mod subject;

pub use aftermath_streams::{aim, drawn, judge, plan, sharing, sweep, world};
