//! The options and the help of `aftermath run`.

use super::shared::{Aim, AxesArgs, Cases, Demand, Format, Selection};
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct RunArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    #[command(flatten)]
    pub cases: Cases,
    #[command(flatten)]
    pub selection: Selection,
    #[command(flatten)]
    pub demand: Demand,
    #[command(flatten)]
    pub aim: Aim,
    /// Use this message queue instead of the scenario's [engine]; several with commas: redis,nats
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub engine: Vec<String>,
    /// Folder for records.jsonl, cases.jsonl, summary.csv, summary.md, junit.xml, report.html,
    /// plots, and the history and logs of each run of an application or a cluster
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Also print the fault schedule that a swarm generated for the first seed of each case
    #[arg(long)]
    pub schedules: bool,
    /// Instead of the cases, test whether the recipe of a cluster would notice an outage, a lost
    /// disk and a duplicate
    #[arg(long, conflicts_with_all = ["guarantee", "engine", "schedules", "format"])]
    pub self_test: bool,
    #[command(flatten)]
    pub axes: AxesArgs,
    /// Print tables, or one JSON line per run
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath run --help`.
const AFTER_HELP: &str = "\
Columns of the table:
  inputs missing    inputs that a count, sum or window should contain and does not
  counted twice     inputs that a count, sum or window contains more than once
  lost              outputs of the reference run that never arrived
  duplicates        copies of outputs beyond the first
  wrong             outputs whose value differs from the reference run, unless the inputs that they
                    contain explain that
  downtime          the longest time an instance or key had outputs due and delivered none
  runs again        from the fault until the job processes input again; shown if a sink commits, or
                    if it is far from the downtime
  recovery          the recovery time: from the fault to the last output that is later than in the
                    reference run
  overhead          the network overhead: bytes that fault tolerance adds while nothing fails, as a
                    share of the data; in MB/s for a job with sizes, beside its machines and the
                    peak lag of its source
  latency           from input to output while nothing fails; shown if a sink commits
  a / b             the mean and the worst run; shown for a stepped fault, or if they are far apart
  > x or *          some runs ended before the time was known; means are over the others
Times and costs that do not fit the terminal are in the report.
Simulated rows are sorted by network overhead: the first is the cheapest, not the best.
A sign before a row says that it is broken (✕), inconclusive (?) or not covered (○).
The guarantee below the table is that of the worst run. Lines that start with ! are caveats.

Services and engines have an outcome in place of the counts: = exactly once, + at least once,
− at most once, ≠ wrong values, ○ no effect. Real processes have CPU per output as their overhead.

Under a [workload], runs are judged by their history instead. Each run of a cluster is written at
once to runs/SCENARIO/CASE/SEED/ in --out, with its history and logs. If the first run of a case
cannot be set up, the case gets no verdict and the exit code is 2.

With --deterministic, a cluster runs in virtual time, and a seed gives the same run on one machine
with the same files. A broken run is run again, to check that it is reproducible. A run that
cannot be set up or simulated is inconclusive.

Examples:
  aftermath run scenarios/tradeoff.toml --strategy passive-standby --seeds 0..1
  aftermath run scenarios/flights.toml --seed 7 --guarantee at-least-once
                                              amnesia fails; exit code 1
  aftermath run scenarios/split-brain.toml --seed 7
                                              with and without fencing
  aftermath run scenarios/planted/trim-before-*.toml --seed 0 --out planted
                                              finds planted bugs; exit code 1
  aftermath run scenarios/campaign.toml --seed 7 --format json | jq .counts
  aftermath run scenarios/real/queue.toml --engine simulated --seed 0
  aftermath run scenarios/clusters/embedded.toml --case fenced --seed 0 \\
      --deterministic

Ctrl-C finishes the runs in progress and writes their records and report. A second Ctrl-C exits
at once.

Exit codes: 0 held, 1 broken or a loss that is not accepted, 2 wrong usage, invalid scenario or
write error, 3 inconclusive, 4 nothing ran, 101 a bug in aftermath, 130 interrupted.";
