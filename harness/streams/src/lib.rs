//! Simulates a stream job under a recovery strategy: the [`plan`] of a run, the [`world`] that runs
//! it, and its [`judge`]. A [`subject`] makes the runs of one case, and a [`sweep`] tries a failure
//! after every step.
//!
//! A campaign spends most of its time here, so the crate is fully optimised. What it shares with
//! services and clusters is in [`aftermath_judge`].

pub mod aim;
pub mod drawn;
pub mod judge;
pub mod plan;
pub mod sharing;
pub mod subject;
pub mod sweep;
pub mod world;
