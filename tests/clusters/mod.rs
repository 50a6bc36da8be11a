//! Clusters of real processes.

#[cfg(all(
    feature = "real",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod aimed;
mod deterministic;
mod finding;
mod reader;
#[cfg(all(feature = "real", target_os = "linux"))]
mod recipes;
mod scenarios;
mod shrink;
#[cfg(all(
    feature = "real",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod stalls;
#[cfg(all(
    feature = "real",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod sweep;
