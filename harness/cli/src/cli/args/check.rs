//! The options and the help of `aftermath check`.

use super::shared::{Cases, Demand, Format, Selection};
use crate::baseline::{FailOn, Tolerance};
use crate::cli::values::one_of;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct CheckArgs {
    /// Scenario files (TOML)
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    #[command(flatten)]
    pub cases: Cases,
    #[command(flatten)]
    pub selection: Selection,
    #[command(flatten)]
    pub demand: Demand,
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
    #[arg(long, conflicts_with = "case")]
    pub all: bool,
    /// Folder for a report, as `run` writes it; default: none is written
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Print the changes, or one JSON line per run and the changes to stderr
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
}

/// Below `aftermath check --help`.
const AFTER_HELP: &str = "\
The baseline stores the settings of each case, and the verdict and every number
of each run. A simulated run depends only on its scenario and seed, so an
unchanged program prints nothing. check rejects real processes, except for a
cluster with --deterministic. Its runs also depend on the machine and the
installed files, so use budgets or tolerances on other machines. A changed hash
of a run's trace alone never fails.

--fail-on change fails on any difference. --fail-on regression passes
improvements; it fails if a run is worse or cannot be compared, and if a case is
new or gone. --fail-on budget checks only budgets, and needs no measurements.
A broken case and an exceeded budget always fail, also with --bless.

With --case, only the named cases are run and compared, and the output says how
many ran. --bless then leaves the other cases in the baseline as they are.

A tolerance is a share of the baseline's value (5%), or an amount: a time
(20ms), a size (1MB), a count (3), or percentage points (2pp). Without a name it
applies to all quantities of its unit, except counts of faults and of expected,
lost, duplicated or wrong outputs. No tolerance covers a weaker guarantee, the
first lost output, or an unknown time.

Budgets go at the top of the file, which --bless does not change:
  [budget]
  \"* / passive-standby\" = [\"downtime.p99 <= 1s\", \"lost <= 0\"]
A limit applies to each run, or to the sum, mean, min, max, p50, p90, p95 or p99
over the runs. Operators are <=, <, >=, > and =.

Examples:
  aftermath check s.toml --baseline b.toml --bless
  aftermath check s.toml --baseline b.toml --out out
  aftermath check s.toml --baseline b.toml --case crash
  aftermath check s.toml --baseline b.toml --fail-on regression --tolerance 5%
  aftermath check s.toml --baseline budgets.toml --fail-on budget

Exit codes: 0 passed or blessed; 1 failed; 2 wrong usage, invalid scenario,
unusable baseline or write error; 3 all cases are inconclusive, or one is (for a
cluster, or with --guarantee or --fail-on budget);
4 nothing ran; 101 a bug in aftermath;
130 interrupted, with nothing written.";
