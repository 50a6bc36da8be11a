//! The options and the help of `aftermath history`.

use super::shared::Format;
use crate::cli::values::{consumers, guarantees, levels, mebibytes, models, time_limit};
use aftermath_core::check::{Budget, Consumers, DataType, Isolation, Model};
use aftermath_core::claims::Claims;
use std::path::PathBuf;
use std::time::Duration;

#[derive(clap::Args, Debug)]
#[command(after_help = after_help())]
pub struct HistoryArgs {
    /// The history: JSON lines or one array, Jepsen's EDN, or Jepsen's log; - reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The data type to check the history against
    #[arg(long, value_name = "MODEL", value_parser = models())]
    pub model: Model,
    /// The guarantee of a set, queue, log or counter; default: exactly-once
    #[arg(long = "guarantee", visible_alias = "claims", value_name = "GUARANTEE",
        value_parser = guarantees())]
    pub claims: Option<Claims>,
    /// Allow a queue to deliver values out of order
    #[arg(long)]
    pub unordered: bool,
    /// Whether the consumers of a log may seek; if not, a record that is skipped between two polls
    /// is invalid; default: may-seek
    #[arg(long, value_name = "KIND", value_parser = consumers())]
    pub consumers: Option<Consumers>,
    /// Allow a set or counter to be read stale, as under eventual consistency
    #[arg(long)]
    pub allow_stale: bool,
    /// Fail if a read of the whole set misses an acknowledged value, even if a later read returns it
    #[arg(long, conflicts_with = "allow_stale")]
    pub deny_stale: bool,
    /// The isolation level of list-append or rw-register; default: strict-serializable
    #[arg(long, value_name = "LEVEL", value_parser = levels(), hide_possible_values = true)]
    pub isolation: Option<Isolation>,
    /// The initial value of each register, string or counter, or the total of a bank: JSON, or a
    /// word
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    pub initial: Option<String>,
    /// Allow the balances of a bank to be negative
    #[arg(long)]
    pub allow_negative: bool,
    /// Maximum number of moves in the search for a valid order of the operations
    #[arg(long = "budget", visible_alias = "steps", value_name = "N", default_value_t = Budget::default().steps)]
    pub steps: u64,
    /// Memory limit for the states that the search has visited, in MiB or as a size; a value above
    /// 1024 MiB also allows a larger history file
    #[arg(long, value_name = "MIB", value_parser = mebibytes,
          default_value_t = Budget::default().memory_bytes >> 20)]
    pub memory: u64,
    /// Give up after this time: 90s, 10m; default: only the budget and the memory are limited
    #[arg(long, visible_alias = "time-limit", value_name = "TIME", value_parser = time_limit)]
    pub timeout: Option<Duration>,
    /// Print text, or one JSON object
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath history --help`.
fn after_help() -> String {
    let row = |model: Model| format!("  {:14} {}", model.name(), DataType::of(model).summary);
    AFTER_HELP.replace("MODELS", &Model::ALL.map(row).join("\n"))
}

/// `MODELS` stands for the table of the data types.
const AFTER_HELP: &str = "\
A history has one event for the invocation of each operation, and one for its completion: ok,
fail (certainly no effect) or unknown. The format is recognised by the content:
  {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"key\":7,\"value\":1,\"time\":1500}
  {:process 0, :type :invoke, :f :write, :value [7 1]}
  INFO  jepsen.util - 0 :invoke :write 1

Models and their functions:
MODELS

Levels of --isolation:
  read-uncommitted, read-committed, repeatable-read, snapshot-isolation, serializable
In the order of each process:
  strong-session-read-uncommitted, strong-session-read-committed,
  strong-session-snapshot-isolation, strong-session-serializable
In the order of real time:
  strong-read-committed, strong-snapshot-isolation, strict-serializable
What PostgreSQL calls repeatable read is snapshot-isolation. Elle's other names for these
levels work too, such as strong-serializable and PL-2.

Examples:
  aftermath history register.edn --model cas-register
  aftermath history jobs.edn --model queue --guarantee at-least-once --unordered
  aftermath history lists.edn --model list-append --isolation serializable

Exit codes: 0 valid; 1 invalid; 2 wrong usage, an error in the file, or a write error;
3 undecided: evidence such as the final read is missing, or the budget is spent.";
