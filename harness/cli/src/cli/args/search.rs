//! The options and the help of `aftermath search`.

use super::shared::{Demand, Format, Selection};
use crate::cli::values::steps;
use crate::search::Until;
use aftermath_scenario::parameter::Amount;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct SearchArgs {
    /// The scenario file
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// The setting, as in a case's `set`: fault.0.for, timing.interval
    #[arg(long, value_name = "PATH")]
    pub parameter: String,
    /// Start of the range: 3, 250ms, 2.5%
    #[arg(long, value_name = "X", value_parser = Amount::parse, allow_hyphen_values = true)]
    pub from: Amount,
    /// End of the range
    #[arg(long, value_name = "Y", value_parser = Amount::parse, allow_hyphen_values = true)]
    pub to: Amount,
    /// The condition to look for in any run: broken, lost, duplicates, "recovery > 500ms"
    #[arg(long, value_name = "WHAT", default_value = "broken", value_parser = Until::parse)]
    pub until: Until,
    /// Number of intervals into which the range is divided before bisecting
    #[arg(long = "intervals", visible_alias = "steps", value_name = "N", default_value_t = 8, value_parser = steps())]
    pub steps: u64,
    /// Only this case
    #[arg(long, value_name = "NAME")]
    pub case: Option<String>,
    #[command(flatten)]
    pub selection: Selection,
    #[command(flatten)]
    pub demand: Demand,
    /// Folder for search.csv, search.jsonl, search.svg and search.png
    #[arg(long, value_name = "DIR", default_value = "aftermath-search")]
    pub out: PathBuf,
    /// Print a table, or one JSON line per case and strategy
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath search --help`.
const AFTER_HELP: &str = "\
The search tries a grid of values, with the same seeds at each, and then bisects the first
crossing. Integers are resolved to 1, and times and shares to the unit of --from and --to, or to
1/4096 of the range if that is coarser. The condition holds at a value if any run meets it. If a
run ends before a time is known, its lower bound is used, and it is never below a limit. A curve
that crosses more than once is reported. With a stepped fault, the worst instant must meet an upper
limit. Runs that tested nothing count neither for the condition nor against it.

The table shows the last value at which no run meets the condition, and the first at which one
does.

To search for faults that break a system, use `aftermath campaign --aimed`.

Examples:
  aftermath search scenarios/faults/pause.toml --parameter fault.0.for \\
      --from 10ms --to 2s --until 'downtime > 30ms' \\
      --case 'longer than detection' --strategy passive-standby --seeds 0..2
  aftermath search scenarios/faults/pause.toml --parameter timing.misses \\
      --from 2 --to 10 --until 'downtime > 80ms' --strategy passive-standby \\
      --seed 0

Exit codes: 0 a threshold was found, or the range has none; 2 wrong usage, scenario or parameter;
3 a value is inconclusive; 4 nothing ran; 101 a bug in aftermath; 130 interrupted (finished runs
are written).";
