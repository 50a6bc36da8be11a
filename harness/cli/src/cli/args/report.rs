//! The options and the help of `aftermath report`.

use super::shared::{AxesArgs, Format};
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct ReportArgs {
    /// Output folders or record files from `run`, `campaign` or `sweep`, or parts of such files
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
    /// Print tables, or one JSON line per run
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath report --help`.
const AFTER_HELP: &str = "\
The same records give the same report, byte for byte. Figures of single runs come from the
stories.jsonl next to the records. The records of a campaign may be split into any files, in any
order: they contain the plan, so cases are judged again. For other records, the verdicts of whole
cases come from the cases.jsonl next to each file. A run that appears twice counts once.

A folder stands for its records.jsonl or, if a killed command left none, for the record.json of
each run in its runs/. The history and logs of real runs are copied to --out.

Examples:
  aftermath report aftermath-out/records.jsonl --out again
  aftermath report aftermath-out --x downtime --y memory --out memory
  aftermath report monday/records.jsonl tuesday/records.jsonl --out both
  aftermath report part-*/records.jsonl --strict --out whole

Exit codes: 0 written, 2 wrong usage, or a file that cannot be read or written.
With --strict also: 1 broken, 3 runs are missing, their command did not finish,
or a case is inconclusive,
101 a bug in aftermath.";
