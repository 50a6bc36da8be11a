//! The aftermath command line, and the exploration that only it offers.
//!
//! [`cli`] has one file for each command. [`explore`] has sweeps, searches, shrinking, baselines
//! and the folders of campaigns. The other modules are re-exported from `aftermath-runner` and
//! `aftermath-core`.

pub mod campaign;
pub mod cli;
pub mod explore;

pub use aftermath_core::{
    EngineEntry, OptionDoc, OptionKind, Options, Program, Registry, ServiceEntry, check, cluster,
    faults, hosts, seed, units, workload,
};
pub use aftermath_runner::{judge, plan, scenario, world};
// The path under which programs written for release ab02119 import it.
#[doc(hidden)]
pub use scenario::formulas;
