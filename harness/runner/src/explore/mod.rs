//! Campaigns: runs of every case, strategy and seed, each judged by its reference run or its
//! history.

pub mod activity;
pub mod aim;
pub mod campaign;
pub mod crash_points;
pub mod drawn;
pub mod exploration;
pub mod generated;
mod liveness;
pub mod real_runs;
pub mod service;
mod service_trace;
pub mod shrink;
pub mod subject;
pub mod tell;
pub mod threads;
pub mod twins;
pub mod workload;
