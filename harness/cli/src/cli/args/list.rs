//! The options and the help of `aftermath list`.

use clap::ValueEnum;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct ListArgs {
    /// The list to print; default: an index on a terminal, and all lists in a pipe or a file
    #[arg(value_enum)]
    pub what: Option<What>,
    /// Only this key and the keys below it (timing.interval, faults), or the recipe of this server
    #[arg(value_name = "KEY")]
    pub key: Option<String>,
    /// With `cache`: remove all its entries
    #[arg(long)]
    pub clear: bool,
}

/// The lists. Their doc comments are the descriptions in `--help` and in the index.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum What {
    /// Recovery strategies, with their options
    Strategies,
    /// The services of this program, with their variants and options
    Services,
    /// Message queues, with their options
    Engines,
    /// Built-in recipes for [servers], such as postgres and kafka
    Servers,
    /// Built-in dataflows, with their options
    Pipelines,
    /// Kinds of operators for your own dataflow
    Operators,
    /// Kinds of faults, with their settings
    Faults,
    /// Measured numbers for [expect], budgets, searches and axes
    Quantities,
    /// Predictions that [expect] can compare with
    Formulas,
    /// Deliberately incorrect variants of the strategies
    PlantedBugs,
    /// Protocol points at which a fault can be injected
    Points,
    /// Every scenario key, with its limits and its default
    Keys,
    /// All of the lists above
    All,
    /// What this machine lacks for a sweep, with the remedies
    Machine,
    /// The unpacked images and prepared data on this machine
    Cache,
}

/// Below `aftermath list --help`.
const AFTER_HELP: &str = "\
Examples:
  aftermath list strategies    the strategies, with their options
  aftermath list keys timing   the keys of one table
  aftermath list keys timing.interval
  aftermath list servers postgres > my-postgres.toml
  aftermath list machine       whether this machine can sweep
  aftermath list cache --clear
  aftermath list all | grep heartbeat";
