//! The options and the help of `aftermath sweep`.

use super::shared::{Cases, DETERMINISTIC, Demand, Format, Strategies};
use crate::cli::values::{at_least_one, jobs, one_seed, shard, swept_faults, time_limit};
use crate::records::Shard;
use aftermath_systems::options::{parse_duration, parse_percent};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct SweepArgs {
    /// The scenario file
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    #[command(flatten)]
    pub cases: Cases,
    #[command(flatten)]
    pub strategies: Strategies,
    /// The seed; default: the scenario's first
    #[arg(long, visible_alias = "seeds", value_name = "N", value_parser = one_seed)]
    pub seed: Option<u64>,
    #[command(flatten)]
    pub demand: Demand,
    /// The kinds of failures, with commas; default: all but pause and machine-loss for an
    /// application or a cluster, process-crash and power-loss for a service, and process-crash and machine-loss for
    /// a strategy
    #[arg(long, value_name = "KIND", value_delimiter = ',', value_parser = swept_faults())]
    pub faults: Vec<&'static str>,
    /// The kinds of the first of two failures. The default for a strategy is those of --faults, or
    /// else process-crash, machine-loss and pause. For real programs, it is those that kill a node
    #[arg(long = "first-faults", value_name = "KIND", value_delimiter = ',',
        value_parser = swept_faults())]
    pub first_faults: Vec<&'static str>,
    /// Only this role or node of an application or a cluster; repeatable. Default: all roles except servers that only
    /// answer another role, such as a database
    #[arg(long = "role", value_name = "NAME")]
    pub roles: Vec<String>,
    /// Only the steps of an application or a cluster whose names contain this text; repeatable
    #[arg(long = "step", value_name = "TEXT")]
    pub steps: Vec<String>,
    /// Also pause the node of an application or a cluster for this long at each step, so that it outlives its lease
    #[arg(long = "pause", value_name = "SPAN", value_parser = parse_duration)]
    pub pause_ns: Option<u64>,
    /// Inject a fault at every occurrence of a program's step, and not only at a sample
    #[arg(long)]
    pub every_point: bool,
    /// Also inject the faults that are written in the scenario of an application or a cluster, in every run
    #[arg(long)]
    pub keep_faults: bool,
    #[arg(long, help = DETERMINISTIC)]
    pub deterministic: bool,
    /// Also inject failures into the sources of a stream job
    #[arg(long)]
    pub sources: bool,
    /// Duration of a failure. A real program is down for the `restart` of its role, or else 1s; its
    /// pause lasts 60s, and its long faults at least 180s. The default is 300ms for a service, and
    /// the detection time plus two redirects for a strategy
    #[arg(long = "for", value_name = "SPAN", value_parser = parse_duration)]
    pub for_ns: Option<u64>,
    /// Duration of the first of two failures; default: that of the second. Long ones find bugs in
    /// nodes that rejoin late
    #[arg(long = "first-for", value_name = "SPAN", value_parser = parse_duration,
        requires = "second", conflicts_with = "limit")]
    pub first_for_ns: Option<u64>,
    /// Inject two failures per run: the first at one point of each kind, the second at every point
    /// from there until recovery
    #[arg(long)]
    pub second: bool,
    /// Maximum number of failure pairs, over all cases and strategies; default: 200000
    #[arg(long, value_name = "N", requires = "second", value_parser = at_least_one)]
    pub pairs: Option<NonZeroUsize>,
    /// Maximum number of points per case, strategy and kind of failure; each kind of point is tried once before any is repeated. Default: all
    #[arg(long, value_name = "N", conflicts_with = "second", value_parser = at_least_one)]
    pub limit: Option<NonZeroUsize>,
    /// Start no run with a fault after this time, for an application or a cluster: 90s, 10m, 2h. A
    /// sweep that this cuts does not pass, and the same command resumes it
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub time_limit: Option<Duration>,
    /// Like --time-limit, but in CPU time, including that of the tested programs
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub cpu_limit: Option<Duration>,
    /// Stop the sweep of an application or a cluster after the first broken run that is not in the baseline
    #[arg(long)]
    pub fail_fast: bool,
    /// A file of known findings of an application or a cluster; only a new or worse one then fails
    #[arg(long, value_name = "FILE")]
    pub baseline: Option<PathBuf>,
    /// Accept the findings of this sweep, and write them to the baseline
    #[arg(long, requires = "baseline", conflicts_with = "fail_fast")]
    pub bless: bool,
    /// Whether runs restore a snapshot of an application's startup instead of computing it again; auto does so if it saves time
    #[arg(long, value_enum, value_name = "WHEN", default_value_t = When::Auto)]
    pub skip_start: When,
    /// Of the runs that ended early or skipped the start, the share that is repeated in full to confirm their verdict
    #[arg(long, value_name = "SHARE", default_value = "1%", value_parser = parse_percent)]
    pub audit: u32,
    /// Parallel runs; default: the number of cores
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    /// Only shard I of N, counted from 1; each shard gets some runs of every case
    #[arg(long, value_name = "I/N", value_parser = shard)]
    pub shard: Option<Shard>,
    /// Folder for the results, the report, and scenarios that reproduce violations
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Print all tables, with every row
    #[arg(long)]
    pub all: bool,
    /// Print tables, or one JSON line per run; for strategies, one per cell of the table
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath sweep --help`.
const AFTER_HELP: &str = "\
For an application or a deterministic cluster, a run without faults lists the steps: the
requests, inputs, changes of files and syncs. Each step then gets every fault that fits it, such
as a crash, a power loss, a lost reply or SIGTERM. An application also gets overlapping inputs and
faults that last for 180 s. The likeliest runs come first. Each finding is printed at once, and
gets a scenario in points/. After a limit or a kill, the same command resumes, unless the programs
have changed. `aftermath report` merges the folders of shards.

For a strategy, a protocol point lies between any two effects of a handler on a machine that may
fail: a replica of a protected operator, or a coordinator. At each point, one run crashes the
process and another loses the machine, which later returns. A run ends early once it has converged
with the reference run. Each cell of the table shows the worst outcome and its number of runs:
  held, duplicated, lost, wrong (a value or a final state), stuck
  ?        some of these runs are outside the strategy's fault model
  BROKEN   this many runs broke the claimed guarantee; a scenario for the first one is written

--faults chooses other kinds of failures, and --sources adds the sources to the machines:
  pause            the process is paused after each handler in turn
  storage-refuse   the machine's saves fail, from each save on
  redelivery       its messages, sent or received from each handler on, arrive a second time
A run in which one of these has no effect is not counted.

For a service, the points are the sends, file operations and marks of its hosts. At each, one run
crashes the process and another cuts the power, in addition to the written faults. All runs go
from start to end, the report is that of `run`, and each broken run gets a scenario in points/.

Examples:
  aftermath init app
  aftermath sweep shop.toml --case buggy --fail-fast    exit code 1
  aftermath sweep scenarios/sweep.toml --case window --limit 20
  aftermath sweep scenarios/sweep.toml --case window --limit 20 \\
      --strategy passive-standby --faults pause,storage-refuse,redelivery --all
  aftermath sweep scenarios/sweep.toml --case window --second --pairs 50 \\
      --first-for 1s
  aftermath sweep scenarios/sweep.toml --case window --second --pairs 50 \\
      --first-faults machine-loss --faults redelivery

Exit codes: 0 every run that the options ask for has held or is in the baseline; 1 broken; 2 wrong
usage, an invalid scenario, or a --step or --role that selects nothing; 3 inconclusive, or cut by
--time-limit or --cpu-limit; 4 nothing ran; 101 a bug in aftermath; 130 interrupted (finished
runs are written).";

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum When {
    Auto,
    Always,
    Never,
}
