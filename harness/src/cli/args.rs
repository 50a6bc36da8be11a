//! Commands and options.

use super::help;
use super::values::{
    at_least_one, guarantees, instants, jobs, levels, measure, mebibytes, models, one_of, quotes,
    seed, seeds, shard, steps, swept_faults, time_limit, worlds,
};
use crate::baseline::{FailOn, Tolerance};
use crate::records::Shard;
use crate::search::Until;
use aftermath_core::check::{Budget, Isolation, Model};
use aftermath_core::claims::Claims;
use aftermath_record::measure::Measure;
use aftermath_scenario::config::Worlds;
use aftermath_scenario::parameter::Amount;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::{parse_duration, parse_percent};
use aftermath_systems::protocol::Nanos;
use aftermath_tables::Quotes;
use clap::{Args as ClapArgs, Parser, Subcommand, ValueEnum};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// Injects crashes, network faults and disk faults into a system, and reports what it lost,
/// duplicated or got wrong, and how long it was down.
///
/// Each run is compared with the same run without faults, or judged by the history of its clients.
/// Tokio services and the recovery strategies of stream processors run in a deterministic
/// simulation, where a seed reproduces a run exactly. Clusters, message queues and your consumers
/// run as real processes in real time, so their runs vary; with `--deterministic`, a cluster runs
/// in virtual time and repeats. `compare` checks the output files of any other system, and
/// `history` checks a recorded history, such as one from Jepsen.
#[derive(Parser, Debug)]
#[command(name = "aftermath", version, after_help = help::PROGRAM)]
pub struct Args {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Subcommand, Debug)]
pub enum Command {
    /// Write a runnable example to start from; never overwrites a file
    Init(InitArgs),
    /// Run scenarios and check their guarantees
    Run(RunArgs),
    /// Run scenarios and compare them with a baseline; silent if nothing changed
    Check(CheckArgs),
    /// Run scenarios over many seeds, resumably and in shards
    Campaign(CampaignArgs),
    /// Find the threshold at which a setting breaks a guarantee or a limit
    Search(SearchArgs),
    /// Name the cheapest strategy and setting that meets requirements, confirmed on fresh seeds
    Pick(PickArgs),
    /// Reproduce one run and print its timeline
    Replay(ReplayArgs),
    /// Reduce a broken run to a minimal scenario with the same violation
    Shrink(ShrinkArgs),
    /// Inject a fault at every protocol point, or every send and file operation, and check each run
    Sweep(SweepArgs),
    /// Compare the output file of any system with the expected outputs
    Compare(CompareArgs),
    /// Check a history of client operations, such as one from Jepsen, against a model
    History(HistoryArgs),
    /// Regenerate a report from stored records
    Report(ReportArgs),
    /// List strategies, services, engines, pipelines, operators, faults, points, quantities,
    /// formulas, planted bugs and keys
    List(ListArgs),
    /// Print the JSON schema of scenario files, for editors
    Schema(SchemaArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
}

#[derive(ClapArgs, Debug)]
pub struct InitArgs {
    /// One of the templates below
    #[arg(value_name = "TEMPLATE")]
    pub template: Option<String>,
    /// Folder to write into, created if missing; default: the current folder
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Checkout or git URL of aftermath for the dependencies of a crate; default: the checkout that
    /// this program was built from
    #[arg(long, value_name = "PATH_OR_GIT_URL")]
    pub source: Option<String>,
    /// Configuration file of the engine, for the templates flink and kafka-streams; default: the
    /// engine's defaults
    #[arg(long, value_name = "FILE")]
    pub from: Option<PathBuf>,
}

// No doc comment: the help of every command would show it.
#[derive(ClapArgs, Debug)]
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
    #[arg(long, value_name = "WORLD", value_parser = worlds(), help = help::WORLD)]
    pub world: Option<Worlds>,
    /// Run a cluster in virtual time, where a seed gives the same run every time
    #[arg(long)]
    pub deterministic: bool,
}

// No doc comment, as above.
#[derive(ClapArgs, Debug)]
pub struct AxesArgs {
    /// Horizontal axis of the trade-off figure: recovery, downtime, network, storage, memory,
    /// latency, or any quantity; default: recovery
    #[arg(long, value_name = "QUANTITY", value_parser = measure)]
    pub x: Option<Measure>,
    /// Vertical axis of the trade-off figure; default: network, or CPU per output for real engines
    #[arg(long, value_name = "QUANTITY", value_parser = measure)]
    pub y: Option<Measure>,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::RUN)]
pub struct RunArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// Only this case, or all cases of its matrix; repeatable
    #[arg(long, value_name = "NAME")]
    pub case: Vec<String>,
    #[command(flatten)]
    pub selection: Selection,
    /// Fail every run that shows a weaker guarantee, whatever its strategy or service claims
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub guarantee: Option<Claims>,
    /// Use this engine instead of the scenario's; several with commas: redis,nats
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub engine: Vec<String>,
    /// Folder for records.jsonl, cases.jsonl, summary.csv, summary.md, junit.xml, report.html,
    /// plots, and the history and logs of each run of a cluster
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

#[derive(ClapArgs, Debug)]
#[command(after_help = help::CHECK)]
pub struct CheckArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    #[command(flatten)]
    pub selection: Selection,
    /// Fail every run that shows a weaker guarantee, whatever its strategy or service claims
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub guarantee: Option<Claims>,
    /// The baseline file (TOML)
    #[arg(long, value_name = "FILE")]
    pub baseline: PathBuf,
    /// What fails the check: any change, only a regression, or only an exceeded budget
    #[arg(long, value_name = "WHAT", default_value = "change",
        value_parser = one_of(FailOn::ALL.to_vec()))]
    pub fail_on: FailOn,
    /// How far a run may differ from the baseline: 5%, 20ms, downtime=10%; repeatable
    #[arg(long, value_name = "[QUANTITY=]AMOUNT", value_parser = Tolerance::parse)]
    pub tolerance: Vec<Tolerance>,
    /// Print every change, with its exact values
    #[arg(long)]
    pub details: bool,
    /// Write the new values into the baseline, and list the changes
    #[arg(long)]
    pub bless: bool,
    /// Report other scenarios and strategies of the baseline as gone; with --bless, remove them
    #[arg(long)]
    pub all: bool,
    /// Folder for a report, as `run` writes it; default: none is written
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::CAMPAIGN)]
pub struct CampaignArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// Only this case, or all cases of its matrix; repeatable
    #[arg(long, value_name = "NAME")]
    pub case: Vec<String>,
    #[command(flatten)]
    pub selection: Selection,
    /// Only shard I of N, counted from 1; each shard gets some seeds of every case
    #[arg(long, value_name = "I/N", value_parser = shard)]
    pub shard: Option<Shard>,
    /// Start no run after this time: 90s, 10m, 2h; the same command resumes later
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub time_limit: Option<Duration>,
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
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::SEARCH)]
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
    /// Intervals of the initial grid
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = steps())]
    pub steps: u64,
    /// Only this case
    #[arg(long, value_name = "NAME")]
    pub case: Option<String>,
    #[command(flatten)]
    pub selection: Selection,
    /// Folder for search.csv, search.jsonl, search.svg and search.png
    #[arg(long, value_name = "DIR", default_value = "aftermath-search")]
    pub out: PathBuf,
    /// Print a table, or one JSON line per case and strategy
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::PICK)]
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
    /// Fresh seeds for each confirmation; default: as many as the choice used
    #[arg(long, value_name = "N", value_parser = at_least_one)]
    pub confirm: Option<NonZeroUsize>,
    /// Only this case, or all cases of its matrix; repeatable
    #[arg(long, value_name = "NAME")]
    pub case: Vec<String>,
    #[command(flatten)]
    pub selection: Selection,
    /// Folder for the report, as `run` writes it, and confirmation.jsonl
    #[arg(long, value_name = "DIR", default_value = "aftermath-pick")]
    pub out: PathBuf,
    /// Print a table, or one JSON object
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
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

#[derive(ClapArgs, Debug)]
#[command(after_help = help::REPLAY)]
pub struct ReplayArgs {
    #[command(flatten)]
    pub run: OneRun,
    /// Fail the run if it shows a weaker guarantee, whatever its strategy or service claims
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub guarantee: Option<Claims>,
    /// Use this engine instead of the scenario's
    #[arg(long, value_name = "NAME")]
    pub engine: Option<String>,
    #[arg(long, value_name = "WORLD", value_parser = worlds(), help = help::WORLD)]
    pub world: Option<Worlds>,
    /// Also print every event and its effects; --trace=1.5s..2s limits this to a time range
    #[arg(long, value_name = "FROM..UNTIL", num_args = 0..=1, require_equals = true,
        default_missing_value = "..", value_parser = instants)]
    pub trace: Option<Range<Nanos>>,
    /// Also print the logs of a deterministic cluster, merged in the order of virtual time
    #[arg(long)]
    pub log: bool,
    /// Write a message sequence diagram to this file: SVG, or PNG if the name ends in .png
    #[arg(long, value_name = "FILE")]
    pub diagram: Option<PathBuf>,
    /// The time range of the diagram and the listed steps; default: around the last fault
    #[arg(long, value_name = "FROM..UNTIL", value_parser = instants)]
    pub stretch: Option<Range<Nanos>>,
    /// Folder for the record, history and logs of a run of a cluster
    #[arg(long, value_name = "DIR", default_value = "aftermath-replay")]
    pub out: PathBuf,
    /// Print the timeline, or the record as JSON
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::SWEEP)]
pub struct SweepArgs {
    /// The scenario file
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// The case; default: all
    #[arg(long, value_name = "NAME")]
    pub case: Option<String>,
    /// Only this strategy; repeatable
    #[arg(long, value_name = "NAME")]
    pub strategy: Vec<String>,
    /// The seed; default: the scenario's first
    #[arg(long, value_name = "N", value_parser = seed)]
    pub seed: Option<u64>,
    /// The kinds of failures, with commas; default: process-crash and machine-loss, or
    /// process-crash and power-loss for a service
    #[arg(long, value_name = "KIND", value_delimiter = ',', value_parser = swept_faults())]
    pub faults: Vec<FaultKind>,
    /// The kinds of the first of two failures; default: those of --faults, or without it
    /// process-crash, machine-loss and pause
    #[arg(long = "first-faults", value_name = "KIND", value_delimiter = ',',
        value_parser = swept_faults())]
    pub first_faults: Vec<FaultKind>,
    /// Let sources fail too
    #[arg(long)]
    pub sources: bool,
    /// Duration of a failure; default: the detection time plus two redirects, or 300ms for a
    /// service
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
    /// Maximum number of points per case, strategy and kind of failure, every kind first; default: all
    #[arg(long, value_name = "N", conflicts_with = "second", value_parser = at_least_one)]
    pub limit: Option<NonZeroUsize>,
    /// Share of a strategy's runs that are rerun from start to end to confirm their verdict
    #[arg(long, value_name = "SHARE", default_value = "1%", value_parser = parse_percent)]
    pub audit: u32,
    /// Parallel runs; default: the number of cores
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    /// Folder for the results, the report, and scenarios that reproduce violations
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Print every row of the table
    #[arg(long)]
    pub all: bool,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::SHRINK)]
pub struct ShrinkArgs {
    #[command(flatten)]
    pub run: OneRun,
    /// Maximum number of runs
    #[arg(long, value_name = "N", default_value_t = 500)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub budget: u32,
    /// Where to write the scenario; default: NAME-shrunk.toml in the current folder
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::COMPARE)]
pub struct CompareArgs {
    /// The expected outputs, such as those of a run without faults: a file, a folder, or - for
    /// standard input
    #[arg(value_name = "EXPECTED")]
    pub expected: PathBuf,
    /// The observed outputs
    #[arg(value_name = "OBSERVED")]
    pub observed: PathBuf,
    /// The guarantee that must hold; without it the outcome is printed, and nothing fails
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub claims: Option<Claims>,
    /// The column that identifies an output; several with commas
    #[arg(long, value_name = "COLUMN", default_value = "id", value_delimiter = ',')]
    pub id: Vec<String>,
    /// The columns that must be equal; default: `value`, if EXPECTED has it
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub value: Vec<String>,
    /// The column with the arrival time; default: `time`, if there is one, or else the order of
    /// the lines
    #[arg(long, value_name = "COLUMN")]
    pub time: Option<String>,
    /// The names of all columns of EXPECTED, if it has no header
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub expected_columns: Vec<String>,
    /// The names of all columns of OBSERVED, if it has no header
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub observed_columns: Vec<String>,
    /// How CSV is quoted: standard, backslash or none, or one for each file: standard=none;
    /// default: by the content
    #[arg(long, value_name = "STYLE", value_parser = quotes)]
    pub quotes: Option<[Quotes; 2]>,
    /// The most memory for ids and values, in MiB or as a size: 2GB
    #[arg(long, value_name = "MIB", value_parser = mebibytes,
          default_value_t = aftermath_runner::judge::observed::MEMORY_MIB)]
    pub memory: u64,
    /// Folder for compare.html, compare.md, all differences (compare.csv) and the record
    /// (compare.jsonl)
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Print tables, or the record as JSON
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::HISTORY)]
pub struct HistoryArgs {
    /// The history: JSON lines or one array, Jepsen's EDN, or Jepsen's log
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// What the system claims to be
    #[arg(long, value_name = "MODEL", value_parser = models())]
    pub model: Model,
    /// The guarantee of a set, queue, log or counter; default: exactly-once
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub claims: Option<Claims>,
    /// Allow a queue to deliver values out of order
    #[arg(long)]
    pub unordered: bool,
    /// Allow a set or counter to be read stale, as under eventual consistency
    #[arg(long)]
    pub allow_stale: bool,
    /// Reject a read of a whole set that lacks an acknowledged value which comes later
    #[arg(long, conflicts_with = "allow_stale")]
    pub deny_stale: bool,
    /// The level of list-append or rw-register; default: strict-serializable
    #[arg(long, value_name = "LEVEL", value_parser = levels(), hide_possible_values = true)]
    pub isolation: Option<Isolation>,
    /// What each register, string or counter holds at first, or a bank in total: JSON, or a word
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    pub initial: Option<String>,
    /// Allow the balances of a bank to be negative
    #[arg(long)]
    pub allow_negative: bool,
    /// The most steps of the search for an order of the operations
    #[arg(long, value_name = "N", default_value_t = Budget::default().steps)]
    pub steps: u64,
    /// The most memory for the states that the search has visited, in MiB or as a size; above
    /// 1024 MiB, it also raises the limits of the file
    #[arg(long, value_name = "MIB", value_parser = mebibytes,
          default_value_t = Budget::default().memory_bytes >> 20)]
    pub memory: u64,
    /// Give up after this time: 90s, 10m; default: only the steps and the memory are limited
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub timeout: Option<Duration>,
    /// Print text, or one JSON object
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::REPORT)]
pub struct ReportArgs {
    /// Output folders or record files from `run` or `campaign`, or parts of such files
    #[arg(required = true, value_name = "RECORDS")]
    pub records: Vec<PathBuf>,
    /// Folder for the report
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// Exit with 1 if a run is broken, and with 3 if runs are missing or a case is inconclusive
    #[arg(long)]
    pub strict: bool,
    #[command(flatten)]
    pub axes: AxesArgs,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::COMPLETIONS)]
pub struct CompletionsArgs {
    /// The shell
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::LIST)]
pub struct ListArgs {
    /// The list to print; default: all
    #[arg(value_enum)]
    pub what: Option<What>,
    /// Only this key and the keys below it: timing.interval, fault.0.at, faults
    #[arg(value_name = "KEY")]
    pub key: Option<String>,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::SCHEMA)]
pub struct SchemaArgs {}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum What {
    Strategies,
    Pipelines,
    Operators,
    Faults,
    Formulas,
    Quantities,
    PlantedBugs,
    Points,
    Services,
    Engines,
    Keys,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    Human,
    Json,
}
