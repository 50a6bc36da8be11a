//! What the command line accepts, and what `--help` says about it.
//!
//! Each command has one file with its options and its help, and `shared` has the options that several
//! commands use.

mod archive;
mod campaign;
mod check;
mod compare;
mod completions;
mod history;
mod init;
mod list;
mod pick;
mod replay;
mod report;
mod run;
mod schema;
mod search;
mod shared;
mod shrink;
mod stop_at;
mod sweep;

pub use archive::WriteArchive;
pub use campaign::CampaignArgs;
pub use check::CheckArgs;
pub use compare::CompareArgs;
pub use completions::CompletionsArgs;
pub use history::HistoryArgs;
pub use init::{INIT_AFTER_HELP, InitArgs};
pub use list::{ListArgs, What};
pub use pick::PickArgs;
pub use replay::ReplayArgs;
pub use report::ReportArgs;
pub use run::RunArgs;
pub use schema::SchemaArgs;
pub use search::SearchArgs;
pub use shared::{Aim, AxesArgs, Demand, Format, OneRun, Selection};
pub use shrink::ShrinkArgs;
pub use sweep::{SweepArgs, When};

use clap::{Parser, Subcommand};

/// Injects crashes, network faults and disk faults into an application, a service, a cluster or a
/// stream job, and reports what it lost, duplicated or got wrong, and how long it was down.
///
/// Each run is compared with the same run without faults, or judged by the history of its clients.
/// Applications are your programs and their servers, which run in virtual time. Tokio services and
/// the recovery strategies of stream processors run in a deterministic simulation. In both, a seed
/// reproduces a run exactly. Clusters and message queues run in real time, so their runs vary; with
/// `--deterministic`, a cluster runs in virtual time too. `compare` checks the output files of any other system, and
/// `history` checks a recorded history, such as one from Jepsen.
#[derive(Parser, Debug)]
#[command(name = "aftermath", version, after_help = AFTER_HELP)]
pub struct Args {
    #[command(subcommand)]
    pub command: Command,
}

// A new command also needs a place in `help_groups.rs`.
#[derive(Subcommand, Debug)]
pub enum Command {
    /// Write a runnable example to start from; never overwrites a file
    Init(InitArgs),
    /// Run scenarios and check their guarantees
    Run(RunArgs),
    /// Run scenarios over many seeds, resumably and in shards
    Campaign(CampaignArgs),
    /// Inject a fault at each step of a program or a protocol in turn, and check each run
    Sweep(SweepArgs),
    /// Reproduce one run and print its timeline
    Replay(ReplayArgs),
    /// Reduce a broken run to a minimal scenario with the same violation
    Shrink(ShrinkArgs),
    /// Find the threshold at which a setting breaks a guarantee or a limit
    Search(SearchArgs),
    /// Find the cheapest strategy and setting that meets requirements, confirmed on fresh seeds
    Pick(PickArgs),
    /// Run scenarios and compare them with a baseline; silent if nothing changed
    Check(CheckArgs),
    /// Regenerate a report from stored records
    Report(ReportArgs),
    /// Compare the output file of any system with the expected outputs
    Compare(CompareArgs),
    /// Check a history of client operations, such as one from Jepsen, against a model
    History(HistoryArgs),
    /// List the strategies, faults, quantities, keys and other names that a scenario can use
    List(ListArgs),
    /// Print the JSON schema of scenario files, for editors
    Schema(SchemaArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
}

/// Below `aftermath --help`.
const AFTER_HELP: &str = "\
Examples:
  aftermath init                          write flights.toml and its data here
  aftermath run flights.toml --seed 7     every strategy, on one of the 20 seeds
  aftermath replay flights.toml --strategy amnesia --seed 7
                                          the timeline of one run
  aftermath shrink broken.toml --seed 7   a minimal scenario that still fails
  aftermath check job.toml --baseline baseline.toml --bless
                                          record a baseline for CI
  aftermath init service --out relay      a tokio service with its `cargo test`
  aftermath init app                      a small shop with three bugs
  aftermath sweep shop.toml --fail-fast   find the first of them; exit code 1
  aftermath compare expected.csv observed.csv
                                          check the outputs of any system
  aftermath history kv.edn --model kv     check a history, such as Jepsen's
  aftermath list faults                   the faults that a scenario can inject
  aftermath list keys timing              scenario keys, limits and defaults

Paths under scenarios/ in the examples of each command refer to a checkout of aftermath.

Exit codes:
    0  held: every guarantee and expectation held
    1  broken: at least one did not; for check, also a difference from the baseline
    2  wrong usage, an error in a scenario, or a file or stdout that cannot be written
    3  inconclusive: for example, no fault had an effect, or work was still pending
    4  nothing ran
  101  a bug in aftermath, such as a panic or a simulated run that does not repeat
  130  interrupted by Ctrl-C or SIGTERM; finished runs are written, except by check

Colours follow NO_COLOR, CLICOLOR and CLICOLOR_FORCE.";
