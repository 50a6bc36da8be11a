//! The options and the help of `aftermath shrink`.

use super::archive::WriteArchive;
use super::shared::{Demand, Format, OneRun};
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct ShrinkArgs {
    #[command(flatten)]
    pub run: OneRun,
    #[command(flatten)]
    pub demand: Demand,
    /// Maximum number of runs
    #[arg(long, value_name = "N", default_value_t = 500)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub budget: u32,
    /// Where to write the scenario; default: NAME-shrunk.toml in the current folder
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub archive: WriteArchive,
    /// Print a summary, or the record of the shrunk run as one JSON line
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath shrink --help`.
const AFTER_HELP: &str = "\
Shrinking keeps the seed, and removes faults, tuples, keys, operators and settings while the run
still shows the same violation. It works on your own fault schedules and on those of a swarm. The
resulting scenario has the timeline in a comment and fails when it is run. Once the bug is fixed,
keep it as a regression test.

A cluster needs --deterministic. Its faults are removed and shortened, and so are the idle time
and the load. If its violation depends on chance, the result may have another seed.

Examples:
  aftermath shrink scenarios/planted/static-role.toml --seed 3 --out small.toml
  aftermath run small.toml    the shrunk scenario still fails; exit code 1

Ctrl-C stops the search and writes the smallest scenario so far. A second Ctrl-C exits at once.

Exit codes: 0 shrunk, 2 wrong usage, invalid scenario or write error, 3 the run is not broken,
101 a bug in aftermath, 130 interrupted.";
