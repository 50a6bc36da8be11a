//! Commands and options.

use super::help;
use super::values::{at_least_one, instants, jobs, seed, seeds, shard, steps, time_limit};
use crate::explore::records::Shard;
use crate::explore::search::Until;
use crate::scenario::claims::Claims;
use crate::scenario::config::Worlds;
use crate::scenario::parameter::Amount;
use aftermath_systems::options::{parse_duration, parse_percent};
use aftermath_systems::protocol::Nanos;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args as ClapArgs, Parser, Subcommand, ValueEnum};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// Tests which outputs a stream processor loses, repeats or gets wrong when something fails.
///
/// Runs recovery strategies in a deterministic simulated world, injects faults, and judges the
/// output against the same run without faults. The same seed gives the same run, always.
#[derive(Parser, Debug)]
#[command(name = "aftermath", version, after_help = help::PROGRAM)]
pub struct Args {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Subcommand, Debug)]
pub enum Command {
    /// Run scenarios and judge them
    Run(RunArgs),
    /// Run scenarios and list changes against a baseline; silent if there are none
    Check(CheckArgs),
    /// Run scenarios over many seeds: in parts, resumable, nothing per run in memory
    Campaign(CampaignArgs),
    /// Find the value of one setting from which on something breaks
    Search(SearchArgs),
    /// Repeat one run of a scenario, twice, and tell its story
    Replay(ReplayArgs),
    /// Make a broken run the smallest scenario that still shows the same violation
    Shrink(ShrinkArgs),
    /// Let a machine fail at every protocol point of a scenario and judge each run
    Sweep(SweepArgs),
    /// Compare outputs that your own system wrote with the outputs that should have come
    Compare(CompareArgs),
    /// Write the report again from records alone
    Report(ReportArgs),
    /// List strategies, services, engines, pipelines, faults, points, quantities, formulas, planted
    /// bugs and keys
    List(ListArgs),
    /// Print a JSON schema of scenarios, for editors
    Schema(SchemaArgs),
    /// Print a script that completes this command line in a shell
    Completions(CompletionsArgs),
}

// No doc comment: the help of every command would show it.
#[derive(ClapArgs, Debug)]
pub struct Selection {
    /// Only this strategy; may be given several times
    #[arg(long, value_name = "NAME")]
    pub strategy: Vec<String>,
    /// Seeds from A up to but not including B; default: the scenario's
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    /// Runs at once; default: the number of cores
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    /// Where to run it; both must agree exactly. Default: the scenario's, or events
    #[arg(long, value_name = "WORLD", value_parser = worlds())]
    pub world: Option<Worlds>,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::RUN)]
pub struct RunArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    #[command(flatten)]
    pub selection: Selection,
    /// Run a scenario about an engine under this one; several with commas: redis,nats
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub engine: Vec<String>,
    /// Folder for records.jsonl, cases.jsonl, summary.csv, summary.md, junit.xml, report.html and
    /// plots
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Also print the schedule of faults that a swarm drew for the first seed of each case
    #[arg(long)]
    pub schedules: bool,
    /// Print tables, or one JSON line a run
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
    /// The file of the baseline (TOML)
    #[arg(long, value_name = "FILE")]
    pub baseline: PathBuf,
    /// Write the new values into the baseline, and list the changes
    #[arg(long)]
    pub bless: bool,
    /// With --bless, drop other scenarios and strategies from the baseline; else report them as
    /// gone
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
    #[command(flatten)]
    pub selection: Selection,
    /// Only the I-th of N parts, from 1; every part has some seeds of each case
    #[arg(long, value_name = "I/N", value_parser = shard)]
    pub shard: Option<Shard>,
    /// Start no run after this time: 90s, 10m, 2h; the same command goes on later
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub time_limit: Option<Duration>,
    /// Start no run after the first broken one
    #[arg(long)]
    pub fail_fast: bool,
    /// Continue after a broken run; this is the default
    #[arg(long, conflicts_with = "fail_fast")]
    pub keep_going: bool,
    /// Budget for shrinking a failure of each of the first five kinds, in runs; 0: shrink none
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub shrink: u32,
    /// Folder of the campaign; if it exists, only missing runs are made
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
    /// Its first value: 3, 250ms, 2.5%
    #[arg(long, value_name = "X", value_parser = Amount::parse, allow_hyphen_values = true)]
    pub from: Amount,
    /// Its last value
    #[arg(long, value_name = "Y", value_parser = Amount::parse, allow_hyphen_values = true)]
    pub to: Amount,
    /// The condition to look for in any run: broken, lost, duplicates, "recovery.r2 > 500ms"
    #[arg(long, value_name = "WHAT", default_value = "broken", value_parser = Until::parse)]
    pub until: Until,
    /// Parts of the grid that is tried first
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
    /// Print a table, or one JSON line a case and strategy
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
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::REPLAY)]
pub struct ReplayArgs {
    #[command(flatten)]
    pub run: OneRun,
    /// The engine, if not that of the scenario
    #[arg(long, value_name = "NAME")]
    pub engine: Option<String>,
    /// Where to run it; both must agree exactly. Default: the scenario's, or events
    #[arg(long, value_name = "WORLD", value_parser = worlds())]
    pub world: Option<Worlds>,
    /// Also print every event of every node and its effects: all, or with --trace=1.5s..2s those
    /// from 1.5 s on and before 2 s
    #[arg(long, value_name = "FROM..UNTIL", num_args = 0..=1, require_equals = true,
        default_missing_value = "..", value_parser = instants)]
    pub trace: Option<Range<Nanos>>,
    /// Draw what went between the machines into this file: SVG, or PNG if its name says so
    #[arg(long, value_name = "FILE")]
    pub diagram: Option<PathBuf>,
    /// The part of the run that the diagram and the steps show; default: around the last fault
    #[arg(long, value_name = "FROM..UNTIL", value_parser = instants)]
    pub stretch: Option<Range<Nanos>>,
    /// Print an account for people, or the record as JSON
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
    /// Only this strategy; may be given several times
    #[arg(long, value_name = "NAME")]
    pub strategy: Vec<String>,
    /// The seed; default: the scenario's first
    #[arg(long, value_name = "N", value_parser = seed)]
    pub seed: Option<u64>,
    /// How long a failure lasts; default: until it is suspected, and two redirects
    #[arg(long = "for", value_name = "SPAN", value_parser = parse_duration)]
    pub for_ns: Option<u64>,
    /// How long the first of two failures lasts; default: as long as the second. Long ones find
    /// bugs in machines that come back late
    #[arg(long = "first-for", value_name = "SPAN", value_parser = parse_duration,
        requires = "second", conflicts_with = "limit")]
    pub first_for_ns: Option<u64>,
    /// Two failures a run: a first one at one place of each kind, and a second one at every place
    /// from there until recovery
    #[arg(long)]
    pub second: bool,
    /// Most pairs of failures, over all cases and strategies
    #[arg(long, value_name = "N", default_value = "200000", requires = "second",
        value_parser = at_least_one)]
    pub pairs: NonZeroUsize,
    /// Most places of each case and strategy, spread evenly; default: all
    #[arg(long, value_name = "N", conflicts_with = "second", value_parser = at_least_one)]
    pub limit: Option<NonZeroUsize>,
    /// Share of the runs that are repeated from start to end, and must have the same verdict
    #[arg(long, value_name = "SHARE", default_value = "1%", value_parser = parse_percent)]
    pub audit: u32,
    /// Runs at once; default: the number of cores
    #[arg(long, value_name = "N", value_parser = jobs)]
    pub jobs: Option<u16>,
    /// Folder for sweep.jsonl, sweep.csv, the heat map, and scenarios that show broken claims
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
    /// Most runs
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
    /// The outputs that should come, such as those of a run without a failure (CSV or JSON lines)
    #[arg(value_name = "EXPECTED")]
    pub expected: PathBuf,
    /// The outputs that came
    #[arg(value_name = "OBSERVED")]
    pub observed: PathBuf,
    /// The guarantee that must hold; without it the outcome is told, and nothing fails
    #[arg(long, value_name = "GUARANTEE", value_parser = guarantees())]
    pub claims: Option<Claims>,
    /// The column that names an output; several with commas
    #[arg(long, value_name = "COLUMN", default_value = "id", value_delimiter = ',')]
    pub id: Vec<String>,
    /// The column that must be the same, or several; default: `value`, if EXPECTED has it
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub value: Vec<String>,
    /// The column with the time of arrival; default: `time`, if there is one, or else the order of
    /// the lines
    #[arg(long, value_name = "COLUMN")]
    pub time: Option<String>,
    /// Folder for compare.html, compare.md, all differences (compare.csv) and the record
    /// (compare.jsonl)
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Print tables, or the record as JSON
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

#[derive(ClapArgs, Debug)]
#[command(after_help = help::REPORT)]
pub struct ReportArgs {
    /// Files of records, as `run` and `campaign` write them, or parts of such files
    #[arg(required = true, value_name = "RECORDS")]
    pub records: Vec<PathBuf>,
    /// Folder for the report
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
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
    /// Only this key and the keys in it: timing.interval, fault.0.at, faults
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

/// Accepts the names of these values, and lists them in `--help`.
fn one_of<T: Copy + Send + Sync + 'static>(
    named: Vec<(&'static str, T)>,
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(named.iter().map(|(name, _)| *name)).map(move |given| {
        named.iter().find(|(name, _)| *name == given).expect("clap checked the name").1
    })
}

fn guarantees() -> impl TypedValueParser<Value = Claims> {
    one_of(Claims::ALL.map(|claims| (claims.name(), claims)).to_vec())
}

fn worlds() -> impl TypedValueParser<Value = Worlds> {
    one_of(Worlds::ALL.to_vec())
}
