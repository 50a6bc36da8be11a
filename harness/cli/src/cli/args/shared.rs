//! Options that several commands have, so that they have the same name and meaning in each.
//!
//! The groups have plain comments, because clap would show a doc comment as the description of every
//! command that includes the group.

use crate::cli::values::{guarantees, jobs, measure, seed, seeds, worlds};
use aftermath_core::claims::Claims;
use aftermath_record::measure::Measure;
use aftermath_scenario::config::Worlds;
use clap::ValueEnum;
use std::ops::Range;
use std::path::PathBuf;

// The cases that a command runs; all of them if it names none.
#[derive(clap::Args, Debug)]
pub struct Cases {
    /// Only this case, or all cases of its matrix; repeatable
    #[arg(id = "case", long, value_name = "NAME")]
    pub names: Vec<String>,
}

// The strategies under which a command runs each case; those of the scenario if it names none.
#[derive(clap::Args, Debug)]
pub struct Strategies {
    /// Only this strategy, service variant or claimed guarantee of an engine; repeatable
    #[arg(id = "strategy", long, visible_alias = "variant", value_name = "NAME")]
    pub names: Vec<String>,
}

// A guarantee that the user requires in addition to what the system claims.
#[derive(clap::Args, Debug)]
pub struct Demand {
    /// Fail every run that shows a weaker guarantee, whatever its strategy or service claims
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub guarantee: Option<Claims>,
}

// The aimed search, in place of a key in the scenario.
#[derive(clap::Args, Debug)]
pub struct Aim {
    /// Generate faults that are aimed at the steps that runs reach, instead of the scenario's
    /// [[fault]] tables; the same as `aimed = true` in [faults.swarm]
    #[arg(long)]
    pub aimed: bool,
}

// The runs of a command that runs each case with many seeds, and how it executes them.
#[derive(clap::Args, Debug)]
pub struct Selection {
    #[command(flatten)]
    pub strategies: Strategies,
    /// Seeds from A up to but not including B, or one seed; default: the scenario's
    #[arg(long, visible_alias = "seed", value_name = "A..B", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    /// Parallel runs; default: the number of cores, or 1 for clusters in real time
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    #[arg(long, value_name = "WORLD", value_parser = worlds(), help = WORLD)]
    pub world: Option<Worlds>,
    #[arg(long, help = DETERMINISTIC)]
    pub deterministic: bool,
}

// The axes of the trade-off figure in a report.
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

// The single run that `replay` and `shrink` work on.
#[derive(clap::Args, Debug)]
pub struct OneRun {
    /// The scenario file
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// The case; default: the first that has the strategy
    #[arg(long, value_name = "NAME")]
    pub case: Option<String>,
    /// The strategy, service variant or claimed guarantee of an engine; default: the only one of
    /// the case
    #[arg(long, visible_alias = "variant", value_name = "NAME")]
    pub strategy: Option<String>,
    /// The seed; default: the first of the scenario
    #[arg(long, value_name = "N", value_parser = seed)]
    pub seed: Option<u64>,
    /// For a fault with `at.strata` or `at.stepped_from`: the number of the instant to use
    #[arg(long, value_name = "N")]
    pub stratum: Option<u32>,
    #[command(flatten)]
    pub aim: Aim,
    #[arg(long, help = DETERMINISTIC)]
    pub deterministic: bool,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    Human,
    Json,
}

/// The description of `--deterministic`.
pub const DETERMINISTIC: &str =
    "Run a cluster in virtual time, where a seed gives the same run every time";

/// The description of `--world`.
pub const WORLD: &str = "\
The simulator for strategies: events is the fast one, turmoil uses simulated sockets, both \
cross-checks every run, and sample uses events and cross-checks every 20th seed on turmoil. \
Default: the scenario's, or events";
