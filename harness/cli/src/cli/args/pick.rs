//! The options and the help of `aftermath pick`.

use super::shared::{Cases, Format, Selection};
use crate::cli::values::{at_least_one, guarantees, measure};
use aftermath_core::claims::Claims;
use aftermath_record::measure::Measure;
use std::num::NonZeroUsize;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct PickArgs {
    /// The scenario file; each of its cases under each strategy is a candidate
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// The guarantee that every run must show; default: exactly-once, or what a workload claims
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub guarantee: Option<Claims>,
    /// A limit for every run, such as 'recovery < 1s', or over all runs, such as
    /// 'downtime.mean <= 500ms'; repeatable
    #[arg(long, value_name = "LIMIT")]
    pub require: Vec<String>,
    /// The cost to minimise: network, storage, memory, latency, recovery, downtime, or any quantity
    #[arg(long, value_name = "QUANTITY", default_value = "network", value_parser = measure)]
    pub least: Measure,
    /// Number of fresh seeds on which a pick is confirmed; default: as many as were used to pick it
    #[arg(long, value_name = "N", value_parser = at_least_one)]
    pub confirm: Option<NonZeroUsize>,
    #[command(flatten)]
    pub cases: Cases,
    #[command(flatten)]
    pub selection: Selection,
    /// Folder for the report, as `run` writes it, and confirmation.jsonl
    #[arg(long, value_name = "DIR", default_value = "aftermath-pick")]
    pub out: PathBuf,
    /// Print a table, or one JSON object
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath pick --help`.
const AFTER_HELP: &str = "\
Every candidate runs with the same seeds, and its worst run counts. The cheapest one that meets
the requirements runs again on fresh seeds, which follow those of the choice. If it fails there,
the next is tried on other fresh seeds. A candidate is never picked if one of its runs is broken,
inconclusive, outside the fault model or without an effective fault, or did not measure a
quantity that you name.

In a stream job, cases that differ only in their faults are one candidate, and a fault of one
machine is also tried at each other protected machine.

No limit on downtime, recovery time or memory is confirmed if the tuples kept for replay grow with
uptime. A limit on either time is also tried with the faults late in the stream.

Limits are written as the budgets of `check`. `aftermath list quantities` lists the quantities
and their short names. For a stream job, `--least network` ranks by the bytes per second of the
whole job, whereas a limit on `network` is a share of the data on one hop.

Examples:
  aftermath pick scenarios/tradeoff.toml --seeds 0..1 --case timing.interval=1s \\
      --guarantee exactly-once --require 'recovery < 1s'
  aftermath pick scenarios/tradeoff.toml --seeds 0..1 --strategy upstream-backup \\
      --case timing.interval=1s --require 'network <= 10%' --least recovery

Exit codes: 0 a pick was confirmed; 1 every candidate misses, and the nearest is named; 2 wrong
usage, invalid scenario or write error; 3 no pick, and evidence is missing for some candidates;
4 nothing ran; 101 a bug in aftermath; 130 interrupted.";
