//! The complete files that the manual shows. They use only the public API.

#[cfg(unix)]
mod exploration;
#[cfg(unix)]
pub mod first_test;
#[cfg(unix)]
mod history;
pub mod operator;
#[cfg(unix)]
mod shutdown;
mod strategy;
