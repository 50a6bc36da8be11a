//! Runs scenarios and judges the results.
//!
//! A run is a chain of plain values. [`aftermath_scenario`] reads a file into configurations.
//! [`aftermath_judge::plan`] adds a seed and decides everything beforehand, faults included.
//! `aftermath_streams` runs the plan of a strategy, and a backend that of a service or engine.
//! [`aftermath_judge`] compares the result with the *reference run*, the same plan without faults,
//! and writes a record. Applications have their own plans and judge, in `aftermath_application`.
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
pub mod shrink;
pub mod subject;
#[cfg(feature = "applications")]
pub mod sweep;
