//! Options that several commands have, so that they have the same name and meaning in each.
//!
//! The groups have plain comments, because clap would show a doc comment as the description of every
//! command that includes the group.

use crate::cli::values::{jobs, measure, seed, seeds, worlds};
use aftermath_record::measure::Measure;
use aftermath_scenario::config::Worlds;
use clap::ValueEnum;
use std::ops::Range;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
pub struct Selection {
    /// Only this strategy, service variant or claimed guarantee of an engine; repeatable
    #[arg(long, value_name = "NAME")]
    pub strategy: Vec<String>,
    /// Seeds from A up to but not including B; default: the scenario's
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    /// Parallel runs; default: the number of cores, or 1 for clusters in real time
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    #[arg(long, value_name = "WORLD", value_parser = worlds(), help = WORLD)]
    pub world: Option<Worlds>,
    /// Run a cluster in virtual time, where a seed gives the same run every time
    #[arg(long)]
    pub deterministic: bool,
}

#[derive(clap::Args, Debug)]
pub struct AxesArgs {
    /// Horizontal axis of the trade-off figure: recovery, downtime, network, storage, memory,
    /// latency, or any quantity; default: recovery
    #[arg(long, value_name = "QUANTITY", value_parser = measure)]
    pub x: Option<Measure>,
    /// Vertical axis of the trade-off figure; default: network, or CPU per output for real engines
    #[arg(long, value_name = "QUANTITY", value_parser = measure)]
    pub y: Option<Measure>,
}

#[derive(clap::Args, Debug)]
pub struct OneRun {
    /// The scenario file
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// The case; default: the first
    #[arg(long, value_name = "NAME")]
    pub case: Option<String>,
    /// The strategy; default: the only one of the case
    #[arg(long, value_name = "NAME")]
    pub strategy: Option<String>,
    /// The seed; default: the first of the scenario
    #[arg(long, value_name = "N", value_parser = seed)]
    pub seed: Option<u64>,
    /// The stratum of a stratified case
    #[arg(long, value_name = "N")]
    pub stratum: Option<u32>,
    /// Run a cluster in virtual time, where a seed gives the same run every time
    #[arg(long)]
    pub deterministic: bool,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    Human,
    Json,
}

/// The description of `--world`.
pub const WORLD: &str = "\
The simulator for strategies: events is the fast one, turmoil uses simulated sockets, both \
cross-checks every run, and sample uses events and cross-checks every 20th seed on turmoil. \
Default: the scenario's, or events";
