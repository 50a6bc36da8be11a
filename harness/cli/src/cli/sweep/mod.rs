//! `aftermath sweep`: injects a failure at every point of each selected case.
//!
//! This file selects the cases and works through them. What a point is, and what is printed and
//! written, depends on the subject: `strategies` and `service` each implement [`Sweeper`], and
//! `programs` sweeps all its cases together. None of them chooses a fault: that is done in
//! `aftermath_runner::sweep` and `aftermath_streams::sweep`.

mod annotations;
mod baseline;
mod collector;
mod messages;
mod programs;
mod service;
mod start_notes;
mod strategies;
mod watch;

use super::args::SweepArgs;
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::interrupt;
use super::output::{Output, UsageError, complain, wrong};
use super::selection::{
    CaseFilter, jobs, known, load, require, require_matches, set_demand, set_mode,
};
use super::values::FAULTS_OF_CLUSTERS;
use crate::records::Shard;
use aftermath_core::Registry;
use aftermath_core::faults;
use aftermath_core::hosts::Feature;
use aftermath_record::files::write_whole;
use aftermath_reports::write::ResultKind;
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use indicatif::ProgressBar;
use service::ServiceSweeper;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use strategies::StrategySweeper;

/// The default of `--pairs`.
const PAIRS: usize = 200_000;

/// The longest time for which a host of a service or a cluster fails, ns.
const DOWN_MAX: Nanos = 600 * SECOND;

/// What the user asked for.
struct Request<'a> {
    args: &'a SweepArgs,
    scenario: &'a Scenario,
    cases: CaseFilter,
    seed: u64,
}

/// What the sweep of each case needs while it runs.
struct Session<'a> {
    jobs: usize,
    /// Set by Ctrl-C.
    stop: &'a AtomicBool,
    bar: ProgressBar,
    output: Output,
}

/// The part of a sweep that differs between strategies and services.
trait Sweeper {
    /// The number of selected cases. A case counts once for each strategy or variant.
    fn case_count(&self) -> usize;

    /// The kind of the files that it writes.
    fn result_kind(&self) -> ResultKind;

    /// A progress bar that counts runs.
    fn progress_bar(&self) -> ProgressBar;

    /// Sweeps one case, prints its summary, and writes scenarios that repeat its broken runs. Returns
    /// whether all of its runs were made.
    fn sweep_case(&mut self, index: usize, session: &mut Session) -> Result<bool, UsageError>;

    /// Prints the results of all cases, writes their files and decides the exit code.
    fn finish(&self, session: &mut Session, is_interrupted: bool) -> Result<Exit, UsageError>;
}

/// Sweeps a scenario, prints the tables and writes the files.
pub fn sweep(args: &SweepArgs, registry: &Registry) -> Result<Exit, UsageError> {
    if !args.second && !args.first_faults.is_empty() {
        return Err(wrong("--first-faults needs --second; for single failures, use --faults"));
    }
    let mut scenarios = load(std::slice::from_ref(&args.scenario), &args.cases.names, registry)?;
    set_mode(&mut scenarios, args.deterministic)?;
    set_demand(&mut scenarios, &args.demand);
    known(&args.strategies.names, &scenarios, registry)?;
    require_matches(&scenarios, &args.cases.names, &args.strategies.names)?;
    require(&scenarios, Feature::Sweep)?;
    let scenario = &scenarios[0];
    let request = Request {
        args,
        scenario,
        cases: CaseFilter::new(&scenarios, &args.cases.names)?,
        seed: args.seed.unwrap_or(scenario.seeds.start),
    };
    // An application also has the pairs of `restart-error`.
    let mut clusters = scenario.every_case().filter_map(|case| case.cluster());
    if !args.second && args.pairs.is_some() && clusters.all(|it| it.application.is_none()) {
        complain("warning: --pairs has no effect without --second\n");
    }
    let is_of_strategies = scenario.services.is_empty();
    let is_of_cluster = scenario.every_case().any(|case| case.cluster().is_some());
    if !is_of_cluster && let Some(option) = option_of_clusters(args) {
        let path = &scenario.path;
        return Err(wrong(format!(
            "{path}: {option} is for clusters and applications, which have [[nodes]]; omit it"
        )));
    }
    if is_of_cluster {
        return programs::sweep(&request);
    }
    let mut sweeper: Box<dyn Sweeper> = if is_of_strategies {
        Box::new(StrategySweeper::new(&request).map_err(wrong)?)
    } else {
        Box::new(ServiceSweeper::new(&request).map_err(wrong)?)
    };
    if sweeper.case_count() == 0 {
        let selected = if is_of_strategies { "strategies" } else { "variants" };
        complain(&format!("nothing ran: the scenario has no case under these {selected}\n"));
        return Ok(Exit::NothingRan);
    }
    sweep_cases(&request, sweeper.as_mut())
}

/// The first option that was given and that only the sweep of a cluster has.
fn option_of_clusters(args: &SweepArgs) -> Option<String> {
    let mut kinds = args.faults.iter().chain(&args.first_faults);
    let options = [
        ("--role", !args.roles.is_empty()),
        ("--step", !args.steps.is_empty()),
        ("--pause", args.pause_ns.is_some()),
        ("--every-point", args.every_point),
        ("--keep-faults", args.keep_faults),
        ("--time-limit", args.time_limit.is_some()),
        ("--cpu-limit", args.cpu_limit.is_some()),
        ("--fail-fast", args.fail_fast),
        ("--baseline", args.baseline.is_some()),
    ];
    let option = options.into_iter().find(|(_, is_given)| *is_given);
    let fault = kinds.find(|name| FAULTS_OF_CLUSTERS.contains(name));
    option.map(|(option, _)| option.to_string()).or(fault.map(|name| format!("the fault {name}")))
}

/// The kinds of the faults with these names, for strategies and services.
fn fault_kinds(names: &[&str]) -> Vec<FaultKind> {
    let named = |name: &&str| faults::ALL.iter().find(|entry| entry.name == *name);
    names.iter().filter_map(named).map(|entry| entry.kind).collect()
}

/// Checks the value of an option that says how long a host of a service or a cluster fails.
fn down_ns(option: &str, value: Option<Nanos>) -> Result<Option<Nanos>, String> {
    if value.is_some_and(|ns| !(1..=DOWN_MAX).contains(&ns)) {
        return Err(format!("{option} must be above 0 and at most {}", format_duration(DOWN_MAX)));
    }
    Ok(value)
}

/// Sweeps one case after the other, until all are done or the user interrupts.
fn sweep_cases(request: &Request, sweeper: &mut dyn Sweeper) -> Result<Exit, UsageError> {
    let args = request.args;
    // Ctrl-C must find a handler once the folder exists.
    let stop = interrupt::listen();
    let _folder = Folder::of_results(&args.out, &request.writes(sweeper.result_kind()))?;
    let output = Output::in_format(args.format);
    let mut session = Session { jobs: jobs(args.jobs), stop, bar: sweeper.progress_bar(), output };
    let mut completed = 0;
    for index in 0..sweeper.case_count() {
        if sweeper.sweep_case(index, &mut session)? {
            completed += 1;
        }
        if stop.load(Ordering::Relaxed) {
            break;
        }
    }
    session.bar.finish_and_clear();
    sweeper.finish(&mut session, completed < sweeper.case_count())
}

impl Request<'_> {
    /// What the sweep writes, given the kind of its result.
    fn writes(&self, kind: ResultKind) -> Writes {
        let writes = Writes::of(kind, std::slice::from_ref(self.scenario));
        writes.with_points().reading(&self.args.baseline)
    }

    /// The index of the shard, from 0, and the number of shards.
    fn shard(&self) -> (usize, usize) {
        let Shard { number, of } = self.args.shard.unwrap_or(Shard::WHOLE);
        (number as usize - 1, of as usize)
    }

    /// The most pairs of faults, over all cases.
    fn pairs(&self) -> usize {
        self.args.pairs.map_or(PAIRS, NonZeroUsize::get)
    }

    /// Whether `--case` and `--strategy` select this case.
    fn selects(&self, case: AnyCase) -> bool {
        let strategies = &self.args.strategies.names;
        self.cases.selects(case.name())
            && (strategies.is_empty() || strategies.iter().any(|name| case.uses(name)))
    }
}

impl Session<'_> {
    /// Prints a result without tearing the progress bar.
    fn print(&mut self, text: &str) {
        self.bar.suspend(|| self.output.print(text));
    }
}

/// Writes a scenario that repeats one run of the sweep.
fn write_scenario(path: &Path, text: &str) -> Result<(), UsageError> {
    write_whole(path, text)
        .map_err(|error| wrong(format!("cannot write {}: {error}", path.display())))
}
