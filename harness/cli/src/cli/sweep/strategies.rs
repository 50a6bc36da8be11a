//! The sweep of strategies: a failure at every protocol point, summed up in findings, a table and a
//! heat map.

use super::{Request, Session, Sweeper, fault_kinds, write_scenario};
use crate::cli::args::{Format, SweepArgs};
use crate::cli::conclusion::conclude;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{Output, UsageError, complain, screen, wrong};
use crate::cli::progress;
use crate::sweep::cells_of;
use crate::sweep::findings::findings;
use aftermath_core::faults;
use aftermath_core::seed::Seed;
use aftermath_judge::expect::accepts_loss;
use aftermath_judge::plan::settled;
use aftermath_judge::record::{demand_of, path_word};
use aftermath_record::files::versioned_jsonl;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Status;
use aftermath_record::success::{Completeness, Standing, decide};
use aftermath_record::words::{distinct, plural};
use aftermath_reports::own_files::POINTS;
use aftermath_reports::sweep::{SweepCell, rows_max, table};
use aftermath_reports::write::{ResultKind, write_sweep};
use aftermath_scenario::config::{AnyCase, Case, Expect, FaultConfig};
use aftermath_scenario::sections::SinkKind;
use aftermath_scenario::{Heading, write_faults};
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::plan::RunPlan;
use aftermath_streams::sweep::{Faults, Lengths, Sweep, Swept, SweptRun, Verdict, part, written};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::format_duration;
use aftermath_systems::plan::Plan;
use indicatif::ProgressBar;
use std::fmt::Write;
use std::num::NonZeroUsize;
use std::path::Path;

/// Disagreements that are printed.
const SHOWN: usize = 5;

/// The selected cases, and their results so far.
pub struct StrategySweeper<'a> {
    request: &'a Request<'a>,
    faults: Faults,
    cases: Vec<&'a Case>,
    cells: Vec<SweepCell>,
    runs: u64,
    /// The number of findings that have been printed.
    findings: usize,
    /// The numbers of each case, which are printed after the findings of all.
    accounts: String,
    /// Failures that never happened.
    unreached: u64,
    /// Runs whose two verdicts differ.
    disagreements: Vec<String>,
    /// How each case stands.
    standings: Vec<Standing>,
}

impl Sweeper for StrategySweeper<'_> {
    fn case_count(&self) -> usize {
        self.cases.len()
    }

    fn result_kind(&self) -> ResultKind {
        ResultKind::Sweep
    }

    fn progress_bar(&self) -> ProgressBar {
        progress::count()
    }

    fn sweep_case(&mut self, index: usize, session: &mut Session) -> Result<bool, UsageError> {
        let Request { args, seed, .. } = *self.request;
        // The sweep fails every machine itself.
        let case = drawn_case(self.cases[index], seed);
        let case = &Case { config: case.config.without_failures(), ..case.into_owned() };
        let pairs = self.request.pairs();
        let sweep = Sweep {
            has_demand: args.demand.guarantee.is_some(),
            case,
            seed,
            lengths: lengths(args, case),
            audit_millionths: args.audit,
            limit: args.limit.map(NonZeroUsize::get),
            pairs: args.second.then(|| part(pairs, index, self.cases.len())),
            jobs: session.jobs,
        };
        if let Err(too_large) = sweep.check_size() {
            session.print(&self.accounts);
            return Err(wrong(too_large));
        }
        let shard = self.request.shard();
        let mut swept = sweep.run_shard(&self.faults, shard, session.stop, &|| session.bar.inc(1));
        for verdict in swept.found.iter_mut().filter_map(|found| found.verdict.as_mut()) {
            self.apply_demand(verdict);
        }
        let systems = RunPlan::reference(&case.config, Seed(seed)).systems;
        session.print(&self.describe_findings(&sweep, &swept, &systems)?);
        self.accounts += &account(&sweep, &self.faults, &swept);
        if let Some(shard) = args.shard {
            let _ = writeln!(self.accounts, "  these are the runs of shard {shard} only");
        }
        self.add(&sweep, &swept, &systems)?;
        let loss = self.unaccepted_loss(&sweep, &swept);
        if let Some(run) = loss {
            session.print(&self.describe_loss(
                &sweep,
                &swept,
                written(&systems, &run.failures, sweep.lengths),
            )?);
        }
        self.standings.push(self.standing(&swept, loss.is_some()));
        Ok(!swept.interrupted)
    }

    fn finish(&self, session: &mut Session, is_interrupted: bool) -> Result<Exit, UsageError> {
        let Request { args, scenario, .. } = *self.request;
        let Session { bar, output, .. } = session;
        // The speed goes to stderr, because results contain no wall time.
        let seconds = bar.elapsed().as_secs_f64();
        complain(&format!(
            "{seconds:.1} s, {:.0} runs per second\n",
            bar.position() as f64 / seconds
        ));
        self.print_tables(output);
        if args.format == Format::Json {
            output.print_verbatim(&versioned_jsonl(&self.cells));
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
        if is_interrupted {
            let runs = self.runs;
            let out = args.out.display();
            complain(&format!("interrupted: {} done and written to {out}\n", plural(runs, "run")));
            return Ok(Exit::Interrupted);
        }
        if self.cells.is_empty() && !self.standings.contains(&Standing::Inconclusive) {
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
        Ok(output.exit(conclude(decide(Completeness::Whole, self.standings.iter().copied()))))
    }
}

impl<'a> StrategySweeper<'a> {
    /// # Errors
    /// If the options do not fit each other or the selected cases.
    pub fn new(request: &'a Request<'a>) -> Result<Self, String> {
        Ok(StrategySweeper {
            request,
            faults: faults(request.args)?,
            cases: selected_cases(request)?,
            cells: Vec::new(),
            runs: 0,
            findings: 0,
            accounts: String::new(),
            unreached: 0,
            disagreements: Vec::new(),
            standings: Vec::new(),
        })
    }

    fn apply_demand(&self, verdict: &mut Verdict) {
        if let Some(demanded) = self.request.args.demand.guarantee {
            verdict.demand(&demanded.guarantee());
        }
    }

    /// The verdicts of the runs that count. With `--faults`, a failure without effect does not.
    fn verdicts<'s>(&self, swept: &'s Swept) -> impl Iterator<Item = (&'s SweptRun, &'s Verdict)> {
        let counts_all = self.faults.is_default();
        let runs = swept.found.iter().filter(move |run| counts_all || !run.is_void());
        runs.filter_map(|run| Some((run, run.verdict.as_ref()?)))
    }

    /// The first run that keeps its claim, but loses data behind a transactional sink although the user
    /// has not accepted that. Runs that are not covered are only counted, as those of a swarm are.
    fn unaccepted_loss<'s>(&self, sweep: &Sweep, swept: &'s Swept) -> Option<&'s SweptRun> {
        let is_accepted = self.request.args.demand.guarantee.is_some_and(|it| it.guarantee().gap);
        if is_accepted || !sweep.case.config.has_sink(SinkKind::Transactional) {
            return None;
        }
        let mut verdicts = self.verdicts(swept);
        let is_unaccepted = |it: &Verdict| {
            let count =
                |quantity| if quantity == Quantity::Lost { it.lost } else { it.missing_inputs() };
            it.status == Status::Held && it.observed.gap && !accepts_loss(sweep.case.into(), count)
        };
        verdicts.find(|(_, verdict)| is_unaccepted(verdict)).map(|(run, _)| run)
    }

    /// Names such a run with a command that repeats it. It writes its scenario.
    fn describe_loss(
        &self,
        sweep: &Sweep,
        swept: &Swept,
        failures: Vec<FaultConfig>,
    ) -> Result<String, UsageError> {
        let Case { strategy, name, .. } = sweep.case;
        let file = format!("{strategy}-loss-{}", self.standings.len() + 1);
        let command = self.save_run(sweep, swept, failures, &file)?;
        Ok(format!(
            "{strategy} loses data behind its transactional sink in case {name}:\n    {command}\n\n"
        ))
    }

    /// How a case stands. A run that is not covered has held if it has met a demanded guarantee.
    fn standing(&self, swept: &Swept, has_unaccepted_loss: bool) -> Standing {
        let has = |status| self.verdicts(swept).any(|(_, verdict)| verdict.status == status);
        let has_demand = self.request.args.demand.guarantee.is_some();
        if has(Status::Broken) {
            Standing::Broken
        } else if has_unaccepted_loss {
            Standing::UnacceptedLoss
        } else if swept.inconclusive().is_some() {
            Standing::Inconclusive
        } else if has(Status::Held) || has_demand && has(Status::NotCovered) {
            Standing::Held
        } else {
            Standing::Neutral
        }
    }

    /// The findings of a case, each with a command that repeats it. It writes their scenarios.
    fn describe_findings(
        &mut self,
        sweep: &Sweep,
        swept: &Swept,
        systems: &Plan,
    ) -> Result<String, UsageError> {
        let mut verdicts = swept.found.iter().filter_map(|run| run.verdict.as_ref());
        if verdicts.all(|verdict| verdict.status != Status::Broken) {
            return Ok(String::new());
        }
        let mut base = sweep.base_verdict();
        self.apply_demand(&mut base);
        let Case { strategy, name, .. } = sweep.case;
        let mut text = format!("{strategy} is broken in case {name}:\n");
        for finding in findings(swept, &base) {
            self.findings += 1;
            let number = self.findings;
            let faults = written(systems, finding.failures, sweep.lengths);
            let file = format!("{strategy}-finding-{number}");
            let command = self.save_run(sweep, swept, faults, &file)?;
            let sentence = finding.sentence(swept, systems);
            let _ = writeln!(text, "  ✕ #{number} {sentence}\n    {command}");
        }
        Ok(text + "\n")
    }

    /// Writes the scenario of one run under this name, and returns the command that runs it.
    fn save_run(
        &self,
        sweep: &Sweep,
        swept: &Swept,
        failures: Vec<FaultConfig>,
        name: &str,
    ) -> Result<String, UsageError> {
        let Request { args, scenario, .. } = *self.request;
        let folder = args.out.join(POINTS);
        let _folder = Folder::make(&folder)?;
        let path = folder.join(format!("{name}.toml"));
        write_replay(sweep, swept, failures, &path)?;
        let path = path_word(&path.to_string_lossy());
        Ok(format!("{} run {path}{}", scenario.registry.program(), demand_of(scenario)))
    }

    /// Adds the results of a case. For the first broken run of each cell it writes a scenario.
    fn add(&mut self, sweep: &Sweep, swept: &Swept, systems: &Plan) -> Result<(), UsageError> {
        let scenario = self.request.scenario;
        self.runs += swept.found.len() as u64;
        self.unreached += swept.found.iter().filter(|found| never_came(found)).count() as u64;
        let label = sweep.case.strategy.clone();
        let faults = |found: &SweptRun| written(systems, &found.failures, sweep.lengths);
        for found in &swept.found {
            if let Some(Some(difference)) = &found.audit {
                let faults = write_faults(&faults(found));
                self.disagreements.push(format!("{label}:\n{faults}{difference}\n"));
            }
        }
        let names = (scenario.name.as_str(), sweep.case.name.as_str(), label.as_str());
        for gathered in cells_of(swept, &self.faults, names) {
            let mut cell = gathered.cell;
            if let Some(nth) = gathered.broken {
                let name = format!("{label}-{}", self.cells.len() + 1);
                cell.replay =
                    Some(self.save_run(sweep, swept, faults(&swept.found[nth]), &name)?);
            }
            self.cells.push(cell);
        }
        Ok(())
    }

    /// Prints the numbers and the table of each case. After findings, tables need `--all`.
    fn print_tables(&self, output: &mut Output) {
        let Request { args, scenario, .. } = *self.request;
        output.print(&self.accounts);
        if self.findings > 0 && !args.all {
            return output.print("\nAdd --all for the result at each kind of protocol point.\n");
        }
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
    }
}

/// The kinds of failures to inject.
fn faults(args: &SweepArgs) -> Result<Faults, String> {
    let last = fault_kinds(&args.faults);
    let first = fault_kinds(&args.first_faults);
    let first = if first.is_empty() { &last } else { &first };
    let first = if args.second { first.as_slice() } else { &[] };
    let faults = Faults::new(first, &last, args.sources)?;
    check_length(&last, "--for", args.for_ns)?;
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
fn selected_cases<'a>(request: &Request<'a>) -> Result<Vec<&'a Case>, String> {
    let args = request.args;
    let all = request.scenario.cases.iter();
    let cases: Vec<&Case> = all.filter(|case| request.selects(AnyCase::Strategy(case))).collect();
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
    let count = |is: &dyn Fn(&SweptRun) -> bool| swept.found.iter().filter(|run| is(run)).count();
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
        let [all, tested] =
            [None, Some(limit)].map(|limit| faults.kinds_tested(&swept.points, limit));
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
    write_scenario(path, &aftermath_scenario::write(&heading, &config))
}
