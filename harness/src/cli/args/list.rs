//! The options and the help of `aftermath list`.

use clap::ValueEnum;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct ListArgs {
    /// The list to print; default: all
    #[arg(value_enum)]
    pub what: Option<What>,
    /// Only this key and the keys below it: timing.interval, fault.0.at, faults
    #[arg(value_name = "KEY")]
    pub key: Option<String>,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum What {
    Strategies,
    Services,
    Engines,
    Pipelines,
    Operators,
    Faults,
    Quantities,
    Formulas,
    PlantedBugs,
    Points,
    Keys,
}

/// Below `aftermath list --help`.
const AFTER_HELP: &str = "\
Examples:
  aftermath list               everything
  aftermath list strategies    with their options
  aftermath list points        where a fault can be injected
  aftermath list quantities    the metrics for [expect] and for budgets
  aftermath list keys          every scenario key, its limits and its default
  aftermath list keys timing   the keys of one table, or one: timing.interval";
