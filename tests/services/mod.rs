//! Simulated tokio services: the builder, scenarios, exploration, workloads and the models.

#[cfg(unix)]
mod aimed;
#[cfg(unix)]
mod builder;
#[cfg(unix)]
mod downtime;
#[cfg(unix)]
mod explore;
#[cfg(all(feature = "models", target_os = "linux"))]
mod models;
#[cfg(unix)]
mod options;
#[cfg(target_os = "linux")]
mod own_service;
mod queues;
mod reader;
#[cfg(unix)]
mod scenarios;
mod symbols;
#[cfg(all(feature = "real", unix))]
mod systems;
#[cfg(unix)]
mod workloads;
