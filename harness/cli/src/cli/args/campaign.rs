//! The options and the help of `aftermath campaign`.

use super::shared::{Aim, Cases, Demand, Format, Selection};
use crate::cli::values::{shard, time_limit};
use crate::records::Shard;
use std::path::PathBuf;
use std::time::Duration;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct CampaignArgs {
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
    /// Only shard I of N, counted from 1; each shard gets some seeds of every case
    #[arg(long, value_name = "I/N", value_parser = shard)]
    pub shard: Option<Shard>,
    /// Start no run after this time, except to shrink: 90s, 10m, 2h; the same command resumes later
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub time_limit: Option<Duration>,
    /// Start no run after this much CPU time, which counts the tested programs too
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub cpu_limit: Option<Duration>,
    /// Stop after the first broken run
    #[arg(long)]
    pub fail_fast: bool,
    /// Continue after a broken run; this is the default
    #[arg(long, conflicts_with = "fail_fast")]
    pub keep_going: bool,
    /// Runs to spend on shrinking each of the first five kinds of failure; 0 disables shrinking
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub shrink: u32,
    /// Folder of the campaign; if it exists, the campaign resumes
    #[arg(long, value_name = "DIR", default_value = "aftermath-campaign")]
    pub out: PathBuf,
    /// Print tables, or one JSON line per run
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath campaign --help`.
const AFTER_HELP: &str = "\
Finished runs are written to disk at once and are not kept in memory. After a kill, a time limit
or Ctrl-C, the same command resumes in the same folder; simulations then produce the same bytes. A
folder is rejected if it belongs to another campaign or another build, if a program that the
scenario names has changed, or if another process is using it.

Files in the folder:
  records.jsonl    the plan, and one line per finished run; next to it, everything that `run`
                   writes: cases.jsonl, report.html, summary.csv, junit.xml and so on
  campaign.lock    locked by the running process; names the shard, the build and the programs
  failures/        the first three runs of each kind of failure with their traces, and a shrunk
                   scenario for each of the first five kinds; clusters have no traces, and runs in
                   real time are not shrunk
  runs/            the record, history and logs of each run of a cluster

`aftermath report` merges shards, in any order, into the report of the whole campaign, byte for
byte. For the figures it needs the stories.jsonl of each shard next to its records. A shard judges
single runs, not whole cases. A shard without a run exits with 4.

Examples:
  aftermath campaign scenarios/campaign.toml --seeds 0..20 --time-limit 30m
  aftermath campaign scenarios/campaign.toml --shard 2/100 --out part-2
  aftermath report part-*/records.jsonl --out merged

Exit codes: 0 each case has held, also within a limit, 1 broken or a loss that is not accepted,
2 wrong usage, invalid scenario or write error, 3 inconclusive or a case has had no run,
4 nothing ran, 101 a bug in aftermath, 130 interrupted.";
