//! What the backends of aftermath share with the runner.
//!
//! A backend implements [`hosts::Hosts`]: it takes a request with [`faults`], and returns what it
//! observed. It declares its [`capabilities`]. A [`Registry`] lists the strategies, services and
//! engines that scenarios can name. Nothing here reads scenarios or judges runs.

pub mod application;
pub mod cache;
pub mod capabilities;
pub mod claims;
pub mod cluster;
pub mod computing;
pub mod dependencies;
pub mod faults;
pub mod final_phase;
pub mod finding;
pub mod hash;
pub mod hosts;
pub mod ids;
pub mod image;
mod injection;
pub mod load_times;
pub mod log_lines;
pub mod operator;
pub mod oversight;
pub mod pattern;
pub mod points;
mod registry;
pub mod seed;
pub mod servers;
pub mod source_lines;
pub mod start;
pub mod stopped;
pub mod survival;
pub mod this_program;
pub mod units;
pub mod workload;

pub use aftermath_check as check;
pub use aftermath_units::sorting;
pub use registry::{
    ClusterBackend, EngineEntry, OptionDoc, OptionKind, Options, PROMISES, Program, Registry,
    ServiceEntry,
};
