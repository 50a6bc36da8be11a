//! Recovery strategies in a simulated dataflow: the [`plan`] of a run, the [`world`] that runs it,
//! and its [`judge`]. Campaigns reach them through [`subject`], [`stepping`] and [`shrink`], and
//! nothing else in this crate imports from here.

pub mod aim;
pub mod drawn;
pub mod judge;
pub mod plan;
pub mod sharing;
pub mod shrink;
pub mod stepping;
pub mod subject;
pub mod sweep;
pub mod world;
