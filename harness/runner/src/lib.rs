//! Runs scenarios and judges the results.
//!
//! A run is a chain of plain values, one module each. [`aftermath_scenario`] reads a file into
//! configurations. [`plan`] adds a seed and decides everything beforehand, faults included.
//! `dataflow` runs the plan of a strategy, and a backend that of a service or engine. [`judge`]
//! compares the result with the *reference run*, the same plan without faults, and writes a record.
//!
//! A [`subject`] hides which kind of case goes through this chain. [`explore`] runs subjects for
//! many seeds, and [`shrink`] makes a broken run smaller.

pub mod admission;
#[cfg(feature = "dataflows")]
pub mod dataflow;
pub mod explore;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
pub mod judge;
pub mod plan;
pub mod shrink;
pub mod steps;
pub mod subject;
pub mod threads;
