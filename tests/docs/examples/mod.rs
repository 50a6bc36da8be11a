//! The complete files that the manual shows. They use only the public API.

#[cfg(target_os = "linux")]
mod exploration;
#[cfg(target_os = "linux")]
pub mod first_test;
#[cfg(target_os = "linux")]
mod history;
mod mirror;
pub mod operator;
#[cfg(target_os = "linux")]
mod shutdown;
mod strategy;
