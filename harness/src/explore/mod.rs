//! Many runs: campaigns, sweeps, searches, the smallest failing scenario, comparison with a
//! baseline.

pub mod baseline;
pub mod campaign;
mod liveness;
pub mod records;
pub mod search;
pub mod service;
mod service_trace;
pub mod shrink;
pub mod subject;
pub mod sweep;
pub mod tell;
mod threads;
mod twins;
