//! `aftermath sweep` for a service.

use crate::cli::args::SweepArgs;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{Output, UsageError, complain, harmless, screen, wrong};
use crate::cli::run::verdict;
use crate::cli::selection::{full_name, jobs};
use crate::cli::{interrupt, progress};
use crate::sweep::service::{Crashes, ServiceSweep};
use aftermath_core::faults::{self, FaultEntry};
use aftermath_record::files::{records_jsonl, write_whole};
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;
use aftermath_record::table;
use aftermath_record::timeline::TracedRun;
use aftermath_record::words::distinct;
use aftermath_reports::sweep::rows_max;
use aftermath_reports::write;
use aftermath_runner::explore::crash_points::DOWN_NS;
use aftermath_runner::judge::judgement::{CaseVerdict, Expected};
use aftermath_runner::judge::record::path_word;
use aftermath_scenario::config::{AnyCase, Scenario, ServiceCase};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use std::io::Write;
use std::num::NonZeroUsize;
use std::sync::atomic::Ordering;

/// The longest `--for`, ns.
const DOWN_MAX: Nanos = 600 * SECOND;

/// The kinds of crashes without `--faults`.
const DEFAULT_KINDS: [FaultKind; 2] = [FaultKind::ProcessCrash, FaultKind::PowerLoss];

/// Sweeps the cases of a service, prints the tables and writes the report.
pub fn sweep(args: &SweepArgs, scenario: &Scenario) -> Result<Exit, UsageError> {
    let cases = chosen(args, scenario).map_err(wrong)?;
    if cases.is_empty() {
        complain("nothing ran: the scenario has no case under these variants\n");
        return Ok(Exit::NothingRan);
    }
    let seed = args.seed.unwrap_or(scenario.seeds.start);
    let crashes = crashes(args).map_err(wrong)?;
    let sweeps = cases.iter().map(|case| ServiceSweep::new(scenario, case, seed, &crashes));
    let sweeps = sweeps.collect::<Result<Vec<_>, _>>().map_err(wrong)?;
    let stop = interrupt::listen();
    let _folder = Folder::of_report(&args.out)?;
    let planned = sweeps.iter().map(|sweep| sweep.runs() as u64).sum();
    let bar = progress::bar(planned);
    let mut output = Output::default();
    let mut records = Vec::new();
    let mut verdicts = Vec::new();
    for (number, sweep) in sweeps.iter().enumerate() {
        let mut swept = sweep.run(jobs(args.jobs), stop, &|| bar.inc(1));
        write_replays(args, scenario, (number, sweep), &mut swept)?;
        bar.suspend(|| output.print(&harmless(&sweep.table(&swept).render(rows_max(args.all)))));
        if swept.len() == sweep.runs() {
            let expected = Expected::default();
            let mut verdict = CaseVerdict::default();
            swept.iter().for_each(|record| verdict.add(&expected, record));
            verdicts.push(verdict.result(&expected, swept[0].run.case_name()));
        }
        records.append(&mut swept);
        if stop.load(Ordering::Relaxed) {
            break;
        }
    }
    bar.finish_and_clear();
    let mut report = Report::of(&records, &verdicts);
    report.plan(planned);
    for run in report.wanted() {
        let timeline = sweeps.iter().find_map(|sweep| sweep.timeline(&run));
        report.timelines.extend(timeline.map(|timeline| TracedRun { run, timeline }));
    }
    report.timelines.sort_by(|a, b| a.run.cmp(&b.run));
    output.print(&table::render_in(&report, &args.out, screen()));
    let lines = |file: &mut dyn Write| file.write_all(records_jsonl(&records).as_bytes());
    let page = write::write_report(&args.out, &report, lines).map_err(wrong)?;
    output.print(&format!("\nreport: {}\n", page.display()));
    if verdicts.len() < sweeps.len() {
        let done = records.len();
        let out = args.out.display();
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
        let name = full_name(std::slice::from_ref(scenario), name);
        cases.retain(|case| case.name == name);
        if cases.is_empty() {
            let names = distinct(scenario.services.iter().map(|case| case.name.clone()));
            let path = &scenario.path;
            let names = names.join(", ");
            return Err(format!("{path} has no case `{name}`; there are: {names}"));
        }
    }
    let is_named =
        |case: &ServiceCase| args.strategies.names.iter().any(|n| AnyCase::from(case).uses(n));
    cases.retain(|case| args.strategies.names.is_empty() || is_named(case));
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

fn crashes(args: &SweepArgs) -> Result<Crashes, String> {
    let down_ns = args.for_ns.unwrap_or(DOWN_NS);
    if !(1..=DOWN_MAX).contains(&down_ns) {
        return Err(format!("--for must be above 0 and at most {}", format_duration(DOWN_MAX)));
    }
    Ok(Crashes { kinds: kinds(args), down_ns, limit: args.limit.map(NonZeroUsize::get) })
}

/// Writes a scenario for each run that is broken or may hide a violation, and makes that its replay
/// command. The other runs are repeated by the sweep itself.
fn write_replays(
    args: &SweepArgs,
    scenario: &Scenario,
    (number, sweep): (usize, &ServiceSweep),
    records: &mut [Record],
) -> Result<(), UsageError> {
    let program = scenario.registry.program();
    let directory = &args.out.join("points");
    let file = path_word(&scenario.path);
    let mut down =
        args.for_ns.map_or(String::new(), |ns| format!(" --for {}", format_duration(ns)));
    if !args.faults.is_empty() {
        let names = Vec::from_iter(kinds(args).iter().map(|kind| kind.name));
        down += &format!(" --faults {}", names.join(","));
    }
    for (nth, record) in records.iter_mut().enumerate() {
        record.replay = format!("{program} sweep {file} --seed {}{down}", record.run.seed);
        if record.status != Status::Broken && !record.casts_doubt() {
            continue;
        }
        let _folder = Folder::make(directory)?;
        let path = directory.join(format!("{}-{nth}.toml", number + 1));
        write_whole(&path, &sweep.to_toml(nth, directory))
            .map_err(|error| wrong(format!("cannot write {}: {error}", path.display())))?;
        record.replay = format!("{program} replay {}", path_word(&path.to_string_lossy()));
    }
    Ok(())
}
