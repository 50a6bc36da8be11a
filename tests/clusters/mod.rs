//! Clusters of real processes.

mod deterministic;
mod reader;
#[cfg(all(feature = "real", target_os = "linux"))]
mod recipes;
mod scenarios;
#[cfg(all(feature = "real", target_os = "linux", target_arch = "x86_64"))]
mod sweep;
