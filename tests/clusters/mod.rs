//! Clusters of real processes.

mod deterministic;
mod reader;
#[cfg(all(feature = "real", target_os = "linux"))]
mod recipes;
mod scenarios;
