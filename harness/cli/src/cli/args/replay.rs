//! The options and the help of `aftermath replay`.

use super::archive::{ReplayArchive, WriteArchive};
use super::shared::{Demand, Format, OneRun, WORLD};
use super::stop_at::StopAt;
use crate::cli::values::{instants, worlds};
use aftermath_scenario::config::Worlds;
use aftermath_systems::protocol::Nanos;
use std::ops::Range;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct ReplayArgs {
    #[command(flatten)]
    pub run: OneRun,
    #[command(flatten)]
    pub demand: Demand,
    /// Use this message queue instead of the scenario's [engine]
    #[arg(long, value_name = "NAME")]
    pub engine: Option<String>,
    #[arg(long, value_name = "WORLD", value_parser = worlds(), help = WORLD)]
    pub world: Option<Worlds>,
    /// Also print every event and its effects; --trace=1.5s..2s limits this to a time range
    #[arg(long, value_name = "FROM..UNTIL", num_args = 0..=1, require_equals = true,
        default_missing_value = "..", value_parser = instants)]
    pub trace: Option<Range<Nanos>>,
    /// Also print the logs of an application or a deterministic cluster, merged in the order of virtual time
    #[arg(long)]
    pub log: bool,
    /// For a scenario with [computing]: reuse the CPU times in this charges.json, so that the run repeats exactly
    #[arg(long, value_name = "FILE")]
    pub charges: Option<PathBuf>,
    #[command(flatten)]
    pub stop: StopAt,
    /// Write a message sequence diagram to this file: SVG, or PNG if the name ends in .png
    #[arg(long, value_name = "FILE")]
    pub diagram: Option<PathBuf>,
    /// The time range of the diagram and the listed steps; default: around the last fault
    #[arg(long, value_name = "FROM..UNTIL", value_parser = instants)]
    pub stretch: Option<Range<Nanos>>,
    /// Folder for the record, history and logs of a run of an application or a cluster
    #[arg(long, value_name = "DIR", default_value = "aftermath-replay")]
    pub out: PathBuf,
    #[command(flatten)]
    pub archive: WriteArchive,
    #[command(flatten)]
    pub archived: ReplayArchive,
    /// Print the timeline, or the record as JSON
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath replay --help`.
const AFTER_HELP: &str = "\
When `run` reports a broken case, it prints the command that replays one of its broken runs. Each
record in records.jsonl has the command for its own run, in the field `replay`.

A simulated run is executed twice, and both executions must match event by event. An application,
or a cluster with --deterministic, repeats its run, prints its hash, and writes the logs of all
hosts to cluster.log in the order of virtual time. Processes in real time get the same inputs and
fault schedule again, but their timing and outcome may differ.

With --archive, a broken run in virtual time becomes one file that you can send: the scenario with
its files, the checksums of the programs, the disks and one log. Name that file in the place of
SCENARIO to repeat the run on another machine. This runs the archive's scripts as you, so it asks
first, or needs --trust.

A trace identifies each effect by node, #incarnation.handler and index, and a fault can be
injected there: at = { node = \"delays/0/0\", incarnation = 1, handler = 57, effect = 2 } is just
before effect 2 of `delays/0/0 #1.57`. An index equal to the number of effects means after the
last. Strategies also name their protocol points (`aftermath list points`):
at = { point = \"took-over\", nth = 2 }.

Examples:
  aftermath replay scenarios/flights.toml --strategy upstream-backup --seed 3
  aftermath replay scenarios/tradeoff.toml --strategy passive-standby \\
      --diagram failover.svg
  aftermath replay scenarios/tradeoff.toml --strategy amnesia --trace | less
  aftermath replay scenarios/tradeoff.toml --strategy amnesia --trace=3s..3.5s
  RUST_LOG=info aftermath replay scenarios/tradeoff.toml --strategy amnesia

RUST_LOG=info logs faults, restarts and activations to stderr, in virtual time; debug adds
protocol points, and trace adds every handler.

Exit codes: 0 held, 1 broken or a loss that is not accepted, 2 wrong usage or invalid scenario,
3 inconclusive, or not covered without an expectation,
101 a bug in aftermath. With --archive: 0 written, 3 the run is not broken or did not repeat. An
archive whose violation does not repeat gives 0 if --use has named another build, and else 3.";
