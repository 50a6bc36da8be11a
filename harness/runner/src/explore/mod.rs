//! Campaigns: runs of every case, strategy and seed, each beside its reference run.

pub mod campaign;
mod liveness;
pub mod service;
mod service_trace;
pub mod subject;
pub mod tell;
pub mod threads;
pub mod twins;
