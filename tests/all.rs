//! All tests of the command, the library and the scenarios, as one program. `cargo test golden::`
//! runs those of one file.

#[cfg(unix)]
mod action;
mod agreement;
mod aimed;
mod back_pressure;
#[cfg(unix)]
mod builder;
mod campaign;
mod capabilities;
mod check;
mod cli;
mod cli_page;
mod cluster_scenarios;
#[cfg(all(feature = "real", target_os = "linux"))]
mod clusters;
mod compare;
mod compare_formats;
mod compare_model;
mod compare_sizes;
mod dataflow;
mod dependencies;
mod determinism;
mod documents;
mod draw_all;
mod exactly_once;
#[cfg(unix)]
mod explore;
mod faults;
mod flights;
mod flink;
mod foreign_strategy;
mod forking;
mod golden;
mod handshake;
mod history;
mod honest;
mod hunt;
mod init;
mod judge;
mod ledger;
mod library;
mod limits;
mod mixtures;
#[cfg(all(feature = "models", target_os = "linux"))]
mod models;
mod nexmark;
mod overhead;
mod own_disk;
#[cfg(unix)]
mod own_service;
mod parallelism;
mod parquet;
mod pictures;
mod planted_bugs;
mod points;
mod points_sweep;
mod protocols;
mod queues;
mod rates;
mod recorded;
mod regressions;
mod released;
mod scenarios;
mod search;
mod semantics;
#[cfg(unix)]
mod service_options;
#[cfg(unix)]
mod services;
mod shell;
mod shrink;
mod split_brain;
mod storage;
mod support;
mod swarm;
mod sweep;
mod sweep_faults;
mod symbols;
#[cfg(all(feature = "real", unix))]
mod systems;
mod tidy;
mod tradeoff;
mod verdicts;
#[cfg(unix)]
mod workloads;
mod worlds;
