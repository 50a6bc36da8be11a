//! Recovery strategies in a simulated dataflow: the [`plan`] of a run, the [`world`] that runs it,
//! and its [`judge`]. The plans and judges of other subjects import nothing from here.

pub mod judge;
pub mod plan;
pub mod world;
