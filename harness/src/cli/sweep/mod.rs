//! `aftermath sweep`.

mod service;

use super::args::SweepArgs;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, complain, screen, wrong};
use super::selection::{full_name, jobs, known, load, require};
use super::{interrupt, progress};
use crate::sweep::cells_of;
use aftermath_core::hosts::Feature;
use aftermath_core::seed::Seed;
use aftermath_core::{Registry, faults};
use aftermath_record::files::write_whole;
use aftermath_record::words::{distinct, plural};
use aftermath_reports::sweep::{SweepCell, rows_max, table};
use aftermath_reports::write::write_sweep;
use aftermath_runner::dataflow::drawn::drawn_case;
use aftermath_runner::dataflow::plan::RunPlan;
use aftermath_runner::dataflow::sweep::{Faults, Lengths, Sweep, Swept, SweptRun, part, written};
use aftermath_runner::judge::record::path_word;
use aftermath_runner::plan::settled;
use aftermath_scenario::config::{Case, Expect, FaultConfig, Scenario};
use aftermath_scenario::{Heading, write_faults};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::format_duration;
use std::fmt::Write;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::Ordering;

/// Disagreements that are printed.
const SHOWN: usize = 5;
/// The default of `--pairs`.
const PAIRS: usize = 200_000;

/// The results of all cases so far.
#[derive(Default)]
struct Total {
    cells: Vec<SweepCell>,
    runs: u64,
    /// Failures that never happened.
    unreached: u64,
    /// Runs whose two verdicts differ.
    disagreements: Vec<String>,
    inconclusive: bool,
    interrupted: bool,
}

/// Sweeps a scenario, prints the table and writes the files.
pub fn sweep(args: &SweepArgs, registry: &Registry) -> Result<Exit, UsageError> {
    if !args.second && !args.first_faults.is_empty() {
        return Err(wrong("--first-faults needs --second; for single failures, use --faults"));
    }
    if !args.second && args.pairs.is_some() {
        complain("warning: --pairs has no effect without --second\n");
    }
    let scenarios = load(std::slice::from_ref(&args.scenario), args.case.as_slice(), registry)?;
    known(&args.strategies.names, &scenarios, registry)?;
    require(&scenarios, Feature::Sweep)?;
    let scenario = &scenarios[0];
    if !scenario.services.is_empty() {
        return service::sweep(args, scenario);
    }
    let faults = &faults(args).map_err(wrong)?;
    let chosen = chosen(scenario, args).map_err(wrong)?;
    if chosen.is_empty() {
        complain("nothing ran: the scenario has no case under these strategies\n");
        return Ok(Exit::NothingRan);
    }
    let stop = interrupt::listen();
    let _folders = (Folder::make(&args.out.join("points"))?, Folder::make(&args.out)?);
    let mut output = Output::default();
    let mut total = Total::default();
    let pairs = args.pairs.map_or(PAIRS, NonZeroUsize::get);
    let bar = progress::count();
    for (nth, case) in chosen.iter().enumerate() {
        let seed = args.seed.unwrap_or(scenario.seeds.start);
        let case = &drawn_case(case, seed);
        let sweep = Sweep {
            case,
            seed,
            lengths: lengths(args, case),
            audit_millionths: args.audit,
            limit: args.limit.map(NonZeroUsize::get),
            pairs: args.second.then(|| part(pairs, nth, chosen.len())),
            jobs: jobs(args.jobs),
        };
        sweep.check_size().map_err(wrong)?;
        let swept = sweep.run_with(faults, stop, &|| bar.inc(1));
        bar.suspend(|| output.print(&account(&sweep, faults, &swept)));
        total.add(args, scenario, (&sweep, faults), &swept)?;
        if stop.load(Ordering::Relaxed) {
            total.interrupted |= nth + 1 < chosen.len();
            break;
        }
    }
    bar.finish_and_clear();
    // No file contains wall time.
    let seconds = bar.elapsed().as_secs_f64();
    complain(&format!("{seconds:.1} s, {:.0} runs per second\n", bar.position() as f64 / seconds));
    total.finish(args, scenario, &mut output)
}

fn faults(args: &SweepArgs) -> Result<Faults, String> {
    let first = if args.first_faults.is_empty() { &args.faults } else { &args.first_faults };
    let first = if args.second { first.as_slice() } else { &[] };
    let faults = Faults::new(first, &args.faults, args.sources)?;
    check_length(&args.faults, "--for", args.for_ns)?;
    let flag = if args.first_for_ns.is_some() { "--first-for" } else { "--for" };
    let first_ns = args.first_for_ns.or(args.for_ns);
    check_length(first, flag, first_ns)?;
    if args.second && first.is_empty() && first_ns == Some(0) {
        complain(&format!("warning: with a {flag} of zero, the pauses test nothing\n"));
    }
    Ok(faults)
}

/// Only a failure that kills has an effect without lasting.
fn check_length(kinds: &[FaultKind], flag: &str, length_ns: Option<u64>) -> Result<(), String> {
    match kinds.iter().find(|kind| !kind.kills() && length_ns == Some(0)) {
        Some(kind) => Err(format!(
            "a {} of length zero tests nothing; raise {flag}, or leave it out",
            faults::of(*kind).name
        )),
        None => Ok(()),
    }
}

/// The cases to sweep.
fn chosen<'a>(scenario: &'a Scenario, args: &SweepArgs) -> Result<Vec<&'a Case>, String> {
    let mut cases: Vec<&Case> = scenario.cases.iter().collect();
    if let Some(name) = &args.case {
        let name = full_name(std::slice::from_ref(scenario), name);
        cases.retain(|case| case.name == name);
        if cases.is_empty() {
            let names = distinct(scenario.cases.iter().map(|case| case.name.clone()));
            let path = &scenario.path;
            let names = names.join(", ");
            return Err(format!("{path} has no case `{name}`; there are: {names}"));
        }
    }
    cases.retain(|case| {
        args.strategies.names.is_empty()
            || args.strategies.names.iter().any(|name| case.config.uses(name))
    });
    let longest = args.for_ns.max(args.first_for_ns).unwrap_or(0);
    for Case { name, config, .. } in &cases {
        if longest > config.longest_ns() {
            return Err(format!(
                "case `{name}` can be run for at most {}, so no machine can fail for {}; shorten \
                 --for",
                format_duration(config.longest_ns()),
                format_duration(longest)
            ));
        }
        if config.swarm.is_some() {
            return Err(format!(
                "the faults of case `{name}` are drawn by a swarm, and a sweep injects its own; \
                 remove [faults.swarm] ([draw] can stay), or write them as [[fault]], see \
                 `run --schedules`"
            ));
        }
    }
    Ok(cases)
}

/// How long machines fail. By default a spare has taken over by then.
fn lengths(args: &SweepArgs, case: &Case) -> Lengths {
    let plan = RunPlan::reference(&case.config, Seed(0));
    let settings = &plan.systems.settings;
    let last_ns = args.for_ns.unwrap_or(settings.suspect_after() + 2 * settings.redirect);
    Lengths { first_ns: args.first_for_ns.unwrap_or(last_ns), last_ns }
}

/// The numbers of a case's sweep.
fn account(sweep: &Sweep, faults: &Faults, swept: &Swept) -> String {
    let runs = swept.found.len();
    let count = |is: &dyn Fn(&SweptRun) -> bool| swept.found.iter().filter(|f| is(f)).count();
    let share = |is: &dyn Fn(&SweptRun) -> bool| {
        format!("{} ({:.1} %)", count(is), 100.0 * count(is) as f64 / runs.max(1) as f64)
    };
    let Lengths { first_ns, last_ns } = sweep.lengths;
    let first = format_duration(first_ns);
    let last = format_duration(last_ns);
    let (unit, away) = match sweep.pairs {
        Some(_) if first_ns != last_ns => ("pairs of failures", format!("{first} and then {last}")),
        Some(_) => ("pairs of failures", last),
        None => ("runs", last),
    };
    let lasting = if faults.is_default() { "machines down" } else { "failures last" };
    let mut text = format!(
        "{}, case {}, seed {}: {} protocol points of {} kinds, {} of them the same as the one \
         before\n  {runs} {unit}, {lasting} for {away}; ended early {}, audited {}, \
         disagreements {}, covered by a guarantee {}\n",
        sweep.case.strategy,
        sweep.case.name,
        sweep.seed,
        swept.points.list.len(),
        swept.points.kinds.len(),
        swept.merged,
        share(&|found| found.early),
        share(&|found| found.audit.is_some()),
        count(&|found| matches!(found.audit, Some(Some(_)))),
        share(&|found| {
            let counts = faults.is_default() || !found.is_void();
            counts && found.verdict.as_ref().is_some_and(|verdict| verdict.covered)
        }),
    );
    if let Some(limit) = sweep.limit {
        let [all, tested] = [None, Some(limit)].map(|it| faults.kinds_tested(&swept.points, it));
        if tested < all {
            let left_out = all - tested;
            let all = plural(all as u64, "kind");
            let _ = writeln!(text, "  --limit {limit} left out {left_out} of {all} of points");
        }
    }
    let late = count(&|found| found.late);
    if late > 0 {
        let _ = writeln!(
            text,
            "  {late} of them too late: the run had finished, so no fault was injected"
        );
    }
    let void = count(&SweptRun::is_void);
    if void > 0 && !faults.is_default() {
        let _ = writeln!(text, "  {void} of them not counted: a failure had no effect");
    }
    let never = count(&never_came);
    if never > 0 {
        let _ = writeln!(
            text,
            "  {} never injected: no machine reached the trigger point",
            plural(never as u64, "failure")
        );
    }
    if let Some(why) = swept.inconclusive() {
        let _ = writeln!(text, "  inconclusive: {why}");
    }
    text
}

fn never_came(found: &SweptRun) -> bool {
    found.verdict.is_none() && !found.late
}

impl Total {
    /// Adds the results of a case. For the first broken run of each cell it writes a scenario.
    fn add(
        &mut self,
        args: &SweepArgs,
        scenario: &Scenario,
        (sweep, chosen): (&Sweep, &Faults),
        swept: &Swept,
    ) -> Result<(), UsageError> {
        self.runs += swept.found.len() as u64;
        self.unreached += swept.found.iter().filter(|found| never_came(found)).count() as u64;
        self.inconclusive |= swept.inconclusive().is_some();
        self.interrupted |= swept.interrupted;
        let label = sweep.case.strategy.clone();
        let systems = RunPlan::reference(&sweep.case.config, Seed(sweep.seed)).systems;
        let faults = |found: &SweptRun| written(&systems, &found.failures, sweep.lengths);
        for found in &swept.found {
            if let Some(Some(difference)) = &found.audit {
                let faults = write_faults(&faults(found));
                self.disagreements.push(format!("{label}:\n{faults}{difference}\n"));
            }
        }
        let names = (scenario.name.as_str(), sweep.case.name.as_str(), label.as_str());
        for gathered in cells_of(swept, chosen, names) {
            let mut cell = gathered.cell;
            if let Some(nth) = gathered.broken {
                let number = self.cells.len() + 1;
                let path = args.out.join("points").join(format!("{label}-{number}.toml"));
                write_replay(sweep, swept, faults(&swept.found[nth]), &path)?;
                let path = path_word(&path.to_string_lossy());
                cell.replay = Some(format!("{} run {path}", scenario.registry.program()));
            }
            self.cells.push(cell);
        }
        Ok(())
    }

    /// Prints the table and writes the files.
    fn finish(
        &self,
        args: &SweepArgs,
        scenario: &Scenario,
        output: &mut Output,
    ) -> Result<Exit, UsageError> {
        let rows = rows_max(args.all);
        for case in distinct(self.cells.iter().map(|cell| cell.case.clone())) {
            let cells: Vec<_> =
                self.cells.iter().filter(|cell| cell.case == case).cloned().collect();
            output.print(&format!("\n{}, case {case}\n", scenario.name));
            output.print(&table(&cells, rows, screen()));
        }
        for cell in &self.cells {
            if let Some(replay) = &cell.replay {
                let SweepCell { strategy, fault, .. } = cell;
                output.print(&format!("broken: {strategy}, {fault}: {}\n  {replay}\n", cell.row()));
            }
        }
        write_sweep(&args.out, &scenario.name, &self.cells).map_err(wrong)?;
        output.print(&format!("\nheat map: {}\n", args.out.join("sweep.svg").display()));
        if self.unreached > 0 || !self.disagreements.is_empty() {
            complain(&format!(
                "{} of the audited runs have a different verdict when run in full, and the sweep \
                 did not inject {}, which is a bug in aftermath\n{}",
                self.disagreements.len(),
                plural(self.unreached, "failure"),
                self.disagreements.iter().take(SHOWN).cloned().collect::<String>()
            ));
            return Ok(Exit::Bug);
        }
        if self.interrupted {
            let runs = self.runs;
            let out = args.out.display();
            complain(&format!("interrupted: {} done and written to {out}\n", plural(runs, "run")));
            return Ok(Exit::Interrupted);
        }
        if self.cells.is_empty() && !self.inconclusive {
            let why = if args.second && self.runs == 0 {
                "no pair of failures was injected"
            } else {
                "no failure had an effect at any protocol point"
            };
            let raise = match args.limit {
                Some(_) => "raise --limit, or ",
                None if args.second => "raise --pairs, or ",
                None => "",
            };
            complain(&format!("nothing ran: {why}; {raise}choose other --faults\n"));
            return Ok(Exit::NothingRan);
        }
        let broken = self.cells.iter().any(|cell| cell.tally.broken > 0);
        let unbroken = if self.inconclusive { Exit::Inconclusive } else { Exit::Held };
        Ok(output.exit(if broken { Exit::Broken } else { unbroken }))
    }
}

/// Writes a scenario that repeats one run of a sweep.
fn write_replay(
    sweep: &Sweep,
    swept: &Swept,
    failures: Vec<FaultConfig>,
    path: &Path,
) -> Result<(), UsageError> {
    let mut config = sweep.case.config.clone();
    // Sweeps take the first stratum of a stratified case.
    config.faults = settled(&config.faults, &config, Seed(sweep.seed), 0);
    config.faults.extend(failures);
    config.drain_within_ns = swept.drain_within_ns.or(config.drain_within_ns);
    let heading = Heading {
        about: "",
        seeds: sweep.seed..sweep.seed.saturating_add(1),
        expect: &Expect::default(),
        directory: path.parent().unwrap_or(Path::new("")),
    };
    write_whole(path, &aftermath_scenario::write(&heading, &config))
        .map_err(|error| wrong(format!("cannot write {}: {error}", path.display())))
}
