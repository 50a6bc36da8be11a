//! Recovery strategies in a simulated dataflow. The crate [`aftermath_streams`] plans, runs and
//! judges them. Campaigns reach them through [`subject`], [`stepping`] and [`shrink`].

pub mod failures;
mod monthly;
pub mod shrink;
pub mod stepping;
pub mod subject;
