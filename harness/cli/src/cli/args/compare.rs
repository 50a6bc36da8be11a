//! The options and the help of `aftermath compare`.

use super::shared::Format;
use crate::cli::values::{guarantees, mebibytes, quotes};
use aftermath_core::claims::Claims;
use aftermath_tables::Quotes;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct CompareArgs {
    /// The expected outputs, such as those of a run without faults: a file, a folder, or - for
    /// standard input
    #[arg(value_name = "EXPECTED")]
    pub expected: PathBuf,
    /// The observed outputs
    #[arg(value_name = "OBSERVED")]
    pub observed: PathBuf,
    /// The guarantee that must hold; without it, any loss, duplicate or wrong output fails
    #[arg(long = "guarantee", visible_alias = "claims", value_name = "GUARANTEE",
        value_parser = guarantees())]
    pub claims: Option<Claims>,
    /// The column that identifies an output; several with commas
    #[arg(long, value_name = "COLUMN", default_value = "id", value_delimiter = ',')]
    pub id: Vec<String>,
    /// The columns that must be equal; default: `value`, if EXPECTED has it
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub value: Vec<String>,
    /// The columns of EXPECTED that may differ, or * for all that are not compared
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub ignore: Vec<String>,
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
    /// Memory limit for ids and values, in MiB or as a size: 2GB
    #[arg(long, value_name = "MIB", value_parser = mebibytes,
          default_value_t = aftermath_judge::observed::MEMORY_MIB)]
    pub memory: u64,
    /// Folder for compare.html, compare.md, all differences (compare.csv) and the record
    /// (compare.jsonl)
    #[arg(long, value_name = "DIR", default_value = "aftermath-out")]
    pub out: PathBuf,
    /// Print tables, or the record as JSON
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath compare --help`.
const AFTER_HELP: &str = "\
Each side is a file or a folder of files: CSV, JSON lines, a table of psql or Markdown, or the
output of Kafka's console consumer, plain or gzip. A build with the feature `parquet` also reads
Parquet. A column can be a path into JSON, such as after.id.

An id that appears twice in EXPECTED is expected twice. Values are compared by meaning: 17.50 is
17.5, and the order of JSON keys does not matter. A time is a number in any unit, or a timestamp
such as 2026-01-31T12:00:00.250Z; only the order matters. If a column has another name in
OBSERVED, give both names: --id order_id=orderId.

Differences:
  lost         expected outputs that are missing
  duplicates   more copies than expected
  wrong        outputs with another value
  unexpected   outputs whose id is not in EXPECTED
  reordered    outputs that arrived after one that follows them in EXPECTED
compare.csv lists each with its file and line; for a lost output, those of EXPECTED.

Examples:
  aftermath compare expected.csv observed.csv
  aftermath compare expected.csv observed.csv --guarantee exactly-once
  aftermath compare orders.csv topic.jsonl --id order,line --value amount \\
      --guarantee at-least-once

Exit codes: 0 the guarantee held, or without one the outputs are the same; 1 broken; 2 wrong
usage, an error in a file, or a write error; 3 inconclusive: a column differs that is neither
compared nor ignored, or OBSERVED is empty and the guarantee allows that.";
