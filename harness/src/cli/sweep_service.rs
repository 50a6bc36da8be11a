//! `aftermath sweep` for a service: one run from the start for each crash point.

use super::args::SweepArgs;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, colour, complain, harmless, wrong};
use super::run::verdict;
use super::selection::jobs;
use super::{interrupt, progress};
use aftermath_core::faults::{self, FaultEntry};
use aftermath_core::seed::Seed;
use aftermath_record::files::{jsonl, write_whole};
use aftermath_record::record::{Record, Status};
use aftermath_record::story::ToldRun;
use aftermath_record::summary::Report;
use aftermath_record::table;
use aftermath_record::words::{distinct, plural};
use aftermath_reports::write;
use aftermath_runner::explore::activity::Activity;
use aftermath_runner::explore::crash_points::{CrashPoint, DOWN_NS, crash_points};
use aftermath_runner::explore::generated::{judge, of_seed, rehearse, with_faults};
use aftermath_runner::explore::service::ServiceSubject;
use aftermath_runner::explore::subject::Subject;
use aftermath_runner::explore::threads::in_order;
use aftermath_runner::explore::twins::Twins;
use aftermath_runner::judge::judgement::{CaseVerdict, Expected};
use aftermath_runner::judge::record::{RunId, path_word};
use aftermath_runner::plan::settled_service;
use aftermath_scenario::config::{AnyCase, Expect, Scenario, ServiceCase};
use aftermath_scenario::{Heading, write_service};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use std::collections::BTreeMap;
use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

/// Rows of a table without `--all`.
const ROWS: usize = 20;
/// The longest `--for`, ns.
const DOWN_MAX: Nanos = 600 * SECOND;

/// The kinds of crashes without `--faults`.
const DEFAULT_KINDS: [FaultKind; 2] = [FaultKind::ProcessCrash, FaultKind::PowerLoss];

/// The sweep of one case under one variant.
struct Sweep<'a> {
    scenario: &'a Scenario,
    /// Its written faults have fixed times, and no expectation: that is about the written run.
    case: ServiceCase,
    seed: u64,
    twins: Twins,
    points: Vec<CrashPoint>,
    /// The number of crash points before `--limit`.
    all: usize,
}

/// Sweeps the cases of a service, prints the tables and writes the report.
pub fn sweep(args: &SweepArgs, scenario: &Scenario) -> Result<Exit, UsageError> {
    let cases = chosen(args, scenario).map_err(wrong)?;
    if cases.is_empty() {
        complain("nothing ran: the scenario has no case under these variants\n");
        return Ok(Exit::NothingRan);
    }
    let sweeps = cases.iter().map(|case| Sweep::new(args, scenario, case).map_err(wrong));
    let sweeps = sweeps.collect::<Result<Vec<_>, _>>()?;
    let stop = interrupt::listen();
    let _folder = Folder::of_report(&args.out)?;
    let planned = sweeps.iter().map(|sweep| sweep.points.len() as u64).sum();
    let (bar, mut output) = (progress::bar(planned), Output::default());
    let (mut records, mut verdicts) = (Vec::new(), Vec::new());
    for (number, sweep) in sweeps.iter().enumerate() {
        let mut own = sweep.run(jobs(args.jobs), stop, &|| bar.inc(1));
        sweep.write_replays(args, number, &mut own)?;
        bar.suspend(|| output.print(&harmless(&sweep.table(args, &own))));
        if own.len() == sweep.points.len() {
            let (expected, mut verdict) = (Expected::default(), CaseVerdict::default());
            own.iter().for_each(|record| verdict.add(&expected, record));
            verdicts.push(verdict.result(&expected, own[0].run.case_name()));
        }
        records.append(&mut own);
        if stop.load(Ordering::Relaxed) {
            break;
        }
    }
    bar.finish_and_clear();
    let mut report = Report::of(&records, &verdicts);
    report.planned = Some(planned);
    for run in report.wanted() {
        let is_its = |sweep: &&Sweep| {
            sweep.case.name == run.case && sweep.case.config.label() == run.strategy
        };
        let sweep = sweeps.iter().find(is_its).filter(|own| own.case.config.workload.is_none());
        let Some((sweep, nth)) = sweep.zip(run.stratum) else { continue };
        let (case, id) = (&sweep.case_of(nth as usize), sweep.id(nth as usize));
        let subject = ServiceSubject { scenario, case };
        let story = sweep.twins.with(&subject, id.seed, |twin| subject.tell(id, twin, None));
        report.stories.push(ToldRun { run, story });
    }
    report.stories.sort_by(|a, b| a.run.cmp(&b.run));
    output.print(&table::render_in(&report, &args.out, colour()));
    let lines = |file: &mut dyn Write| file.write_all(jsonl(&records).as_bytes());
    let page = write::write_report(&args.out, &report, lines).map_err(wrong)?;
    output.print(&format!("\nreport: {}\n", page.display()));
    if verdicts.len() < sweeps.len() {
        let (done, out) = (records.len(), args.out.display());
        complain(&format!("interrupted: {done} of {planned} runs were written to {out}\n"));
        return Ok(Exit::Interrupted);
    }
    Ok(output.exit(verdict(&verdicts)))
}

/// The cases to sweep.
fn chosen<'a>(args: &SweepArgs, scenario: &'a Scenario) -> Result<Vec<&'a ServiceCase>, String> {
    if args.second {
        return Err("--second is for strategies; for a service, write the first fault as \
                    [[fault]], and the sweep adds the second"
            .into());
    }
    if args.sources {
        return Err("--sources is for strategies; the sweep of a service crashes its nodes".into());
    }
    if let Some(kind) = args.faults.iter().find(|kind| !kind.kills()) {
        return Err(format!(
            "a sweep of a service cannot inject {}; choose from process-crash, power-loss and \
             machine-loss, or write it as [[fault]]",
            faults::of(*kind).name
        ));
    }
    let mut cases: Vec<&ServiceCase> = scenario.services.iter().collect();
    if let Some(name) = &args.case {
        cases.retain(|case| case.name == *name);
        if cases.is_empty() {
            let names = distinct(scenario.services.iter().map(|case| case.name.clone()));
            let (path, names) = (&scenario.path, names.join(", "));
            return Err(format!("{path} has no case `{name}`; there are: {names}"));
        }
    }
    let is_named = |case: &ServiceCase| args.strategy.iter().any(|n| AnyCase::from(case).uses(n));
    cases.retain(|case| args.strategy.is_empty() || is_named(case));
    match cases.iter().find(|case| case.config.swarm.is_some()) {
        Some(case) => Err(format!(
            "the faults of case `{}` are drawn by a swarm; remove it, or write them as [[fault]], \
             see `run --schedules`",
            case.name
        )),
        None => Ok(cases),
    }
}

/// The kinds of crashes, each once.
fn kinds(args: &SweepArgs) -> Vec<&'static FaultEntry> {
    let chosen = if args.faults.is_empty() { &DEFAULT_KINDS[..] } else { &args.faults };
    let all = DEFAULT_KINDS.into_iter().chain([FaultKind::MachineLoss]);
    all.filter(|kind| chosen.contains(kind)).map(faults::of).collect()
}

impl<'a> Sweep<'a> {
    fn new(args: &SweepArgs, scenario: &'a Scenario, case: &ServiceCase) -> Result<Self, String> {
        let (seed, twins) = (args.seed.unwrap_or(scenario.seeds.start), Twins::default());
        let down_ns = args.for_ns.unwrap_or(DOWN_NS);
        if !(1..=DOWN_MAX).contains(&down_ns) {
            return Err(format!("--for must be above 0 and at most {}", format_duration(DOWN_MAX)));
        }
        let mut case = of_seed(scenario, case, seed, &twins).into_owned();
        case.config.faults = settled_service(&case.config, Seed(seed), 0);
        case.expect = Expect::default();
        rehearse(scenario, &case, seed, &twins).map_err(|why| why.to_string())?;
        let place = format!("{}: case {} under {}", scenario.path, case.name, case.config.label());
        let activity = Activity::of(scenario, &case, seed, &twins);
        let activity = activity.map_err(|why| format!("{place}: {why}"))?;
        let kinds = kinds(args);
        let mut points = crash_points(&activity, &kinds, down_ns);
        let all = points.len();
        if all == 0 {
            return Err(format!("{place}: no host sends, writes a file or sets a mark"));
        }
        points.truncate(args.limit.map_or(all, |limit| limit.get().saturating_mul(kinds.len())));
        Ok(Sweep { scenario, case, seed, twins, points, all })
    }

    /// A record has the index of its crash point as its stratum.
    fn id(&self, nth: usize) -> RunId {
        RunId { seed: self.seed, stratum: Some(nth as u32) }
    }

    fn case_of(&self, nth: usize) -> ServiceCase {
        let mut faults = self.case.config.faults.clone();
        faults.push(self.points[nth].fault.clone());
        with_faults(self.scenario, &self.case, faults)
    }

    fn run(&self, jobs: usize, stop: &AtomicBool, done: &(dyn Fn() + Sync)) -> Vec<Record> {
        let run = |nth| {
            let record = judge(self.scenario, &self.case_of(nth), self.id(nth), &self.twins);
            done();
            record
        };
        in_order(self.points.len(), jobs, run, |_| stop.load(Ordering::Relaxed))
    }

    /// Writes a scenario for each run that is broken or may hide a violation, and makes that its
    /// replay command. The other runs are repeated by the sweep itself.
    fn write_replays(
        &self,
        args: &SweepArgs,
        number: usize,
        records: &mut [Record],
    ) -> Result<(), UsageError> {
        let (program, directory) = (self.scenario.registry.program(), &args.out.join("points"));
        let (file, seed) = (path_word(&self.scenario.path), self.seed);
        let mut down =
            args.for_ns.map_or(String::new(), |ns| format!(" --for {}", format_duration(ns)));
        if !args.faults.is_empty() {
            let names = Vec::from_iter(kinds(args).iter().map(|kind| kind.name));
            down += &format!(" --faults {}", names.join(","));
        }
        for (nth, record) in records.iter_mut().enumerate() {
            record.replay = format!("{program} sweep {file} --seed {seed}{down}");
            if record.status != Status::Broken && !record.casts_doubt() {
                continue;
            }
            let _folder = Folder::make(directory)?;
            let path = directory.join(format!("{}-{nth}.toml", number + 1));
            let (seeds, expect) = (seed..seed.saturating_add(1), &Expect::default());
            let heading = Heading { about: "", seeds, expect, directory };
            write_whole(&path, &write_service(&heading, &self.case_of(nth).config))
                .map_err(|error| wrong(format!("cannot write {}: {error}", path.display())))?;
            record.replay = format!("{program} replay {}", path_word(&path.to_string_lossy()));
        }
        Ok(())
    }

    /// The number of runs with each status for each kind of point, the worst first.
    fn table(&self, args: &SweepArgs, records: &[Record]) -> String {
        let mut rows: BTreeMap<(&str, &str), [usize; 3]> = BTreeMap::new();
        for (point, record) in self.points.iter().zip(records) {
            let column = match record.status {
                Status::Broken => 0,
                Status::Inconclusive => 1,
                Status::Held | Status::NotCovered => 2,
            };
            rows.entry((&point.kind, point.fault.settings.entry().name)).or_default()[column] += 1;
        }
        let mut rows = Vec::from_iter(rows);
        rows.sort_by_key(|(_, [broken, inconclusive, _])| (*broken == 0, *inconclusive == 0));
        let mut text = format!(
            "{}, case {}, seed {}: {} of {} crashes\n  broken  inconclusive    held  fault          \
             after\n",
            self.case.config.label(),
            self.case.name,
            self.seed,
            records.len(),
            self.all
        );
        let shown = if args.all { rows.len() } else { rows.len().min(ROWS) };
        for ((point, fault), [broken, inconclusive, held]) in &rows[..shown] {
            text += &format!("  {broken:6}  {inconclusive:12}  {held:6}  {fault:13}  {point}\n");
        }
        if shown < rows.len() {
            let more = plural((rows.len() - shown) as u64, "more row");
            text += &format!("  {more}; --all prints them\n");
        }
        text + "\n"
    }
}
