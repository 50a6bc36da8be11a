//! Many runs: campaigns, sweeps, searches, shrinking and comparison with a baseline.

pub mod baseline;
pub mod records;
pub mod search;
pub mod shrink;
pub mod sweep;

pub use aftermath_runner::explore::{campaign, real_runs, service, subject, tell, workload};
use aftermath_runner::explore::{threads, twins};
