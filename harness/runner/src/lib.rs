//! Runs scenarios and judges the results.
//!
//! A run is a chain of plain values, one module each. [`aftermath_scenario`] reads a file into
//! configurations. [`plan`] adds a seed and decides everything beforehand, faults included.
//! `dataflow` runs the plan of a strategy, and a backend that of a service or engine. [`judge`]
//! compares the result with the *reference run*, the same plan without faults, and writes a record.
//! Those two re-export [`aftermath_judge`]. Applications have their own, in `aftermath_application`.
//!
//! A [`subject`] hides which kind of case goes through this chain. [`explore`] runs subjects for
//! many seeds, `sweep` puts a fault at every step of one run, and [`shrink`] makes a broken run smaller.
//!
//! This crate is not optimised, so that the first build is short. A loop over the events, outputs
//! or operations of a run belongs in [`aftermath_judge`] or `aftermath-streams`, behind a function
//! that is not generic: generic code is compiled at the level of the crate that calls it.

#[cfg(feature = "dataflows")]
pub mod dataflow;
pub mod explore;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
pub mod judge;
pub mod shrink;
pub mod subject;
#[cfg(feature = "applications")]
pub mod sweep;

pub use aftermath_judge::{admission, plan, steps, threads};
