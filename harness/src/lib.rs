//! Runs strategies in simulated worlds, injects faults and judges the outputs.
//!
//! A run is a chain of plain values, one module each: [`scenario`] reads a file into
//! configurations. [`plan`] adds a seed and decides everything beforehand, with the [`faults`].
//! [`world`] runs the plan and keeps a log. [`judge`] compares the log with that of the *twin*, the
//! same plan without faults, and writes a record. [`explore`] does many runs, and [`cli`] is the
//! command line.

pub mod campaign;
pub mod cli;
pub mod explore;
pub mod faults;
mod hash;
pub mod hosts;
pub mod judge;
pub mod plan;
mod registry;
pub mod scenario;
pub mod seed;
pub mod units;
pub mod world;

pub use registry::{EngineEntry, OptionDoc, OptionKind, Options, Program, Registry, ServiceEntry};
// The path under which programs written for release ab02119 import it.
#[doc(hidden)]
pub use scenario::formulas;
