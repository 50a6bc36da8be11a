//! The sweep of a service: a crash at every send, file operation and mark, reported as by `run`.

use super::{Request, Session, Sweeper, down_ns, fault_kinds, write_scenario};
use crate::cli::conclusion::conclude;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{UsageError, complain, harmless, screen, wrong};
use crate::cli::progress;
use aftermath_core::faults;
use aftermath_judge::judgement::{CaseVerdict, Expected};
use aftermath_judge::record::{demand_of, path_word};
use aftermath_record::files::records_jsonl;
use aftermath_record::record::{CaseResult, Record, Status};
use aftermath_record::summary::Report;
use aftermath_record::timeline::TracedRun;
use aftermath_reports::own_files::POINTS;
use aftermath_reports::sweep::{Crash, CrashTable, rows_max};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::sweep::service::{Crashes, ServiceSweep};
use aftermath_scenario::config::{AnyCase, ServiceCase};
use aftermath_systems::options::format_duration;
use aftermath_terminal::table;
use indicatif::ProgressBar;
use std::io::Write;
use std::num::NonZeroUsize;

/// The selected cases, and their results so far.
pub struct ServiceSweeper<'a> {
    request: &'a Request<'a>,
    crashes: Crashes,
    sweeps: Vec<ServiceSweep<'a>>,
    records: Vec<Record>,
    /// The verdicts of the cases whose runs were all made.
    verdicts: Vec<CaseResult>,
}

impl<'a> ServiceSweeper<'a> {
    /// Runs each selected case once as it is written, to find its crash points.
    ///
    /// # Errors
    /// If the options do not fit a service, or a case cannot be run or has no crash point.
    pub fn new(request: &'a Request<'a>) -> Result<Self, String> {
        let cases = selected_cases(request)?;
        let args = request.args;
        let limit = args.limit.map(NonZeroUsize::get);
        let crashes =
            Crashes::new(&fault_kinds(&args.faults), down_ns("--for", args.for_ns)?, limit);
        let mut sweeps = Vec::new();
        for case in cases {
            let sweep = ServiceSweep::new(request.scenario, case, request.seed, &crashes)?;
            sweeps.push(sweep.in_shard(request.shard()));
        }
        Ok(ServiceSweeper { request, crashes, sweeps, records: Vec::new(), verdicts: Vec::new() })
    }

    fn planned_runs(&self) -> u64 {
        self.sweeps.iter().map(|sweep| sweep.runs() as u64).sum()
    }

    /// The report of all runs so far, with the timelines that its figures show.
    fn report(&self) -> Report {
        let mut report = Report::of(&self.records, &self.verdicts);
        report.plan(self.planned_runs());
        report.requires_all_runs = true;
        for run in report.wanted() {
            let timeline = self.sweeps.iter().find_map(|sweep| sweep.timeline(&run));
            report.timelines.extend(timeline.map(|timeline| TracedRun { run, timeline }));
        }
        report.timelines.sort_by(|a, b| a.run.cmp(&b.run));
        report
    }
}

impl Sweeper for ServiceSweeper<'_> {
    fn case_count(&self) -> usize {
        self.sweeps.len()
    }

    fn result_kind(&self) -> ResultKind {
        ResultKind::Report
    }

    fn progress_bar(&self) -> ProgressBar {
        progress::bar(self.planned_runs())
    }

    fn sweep_case(&mut self, index: usize, session: &mut Session) -> Result<bool, UsageError> {
        let sweep = &self.sweeps[index];
        let mut records = sweep.run(session.jobs, session.stop, &|| session.bar.inc(1));
        write_replays(self.request, &self.crashes, index, sweep, &mut records)?;
        let table = crash_table(sweep, self.request.seed, &records);
        session.print(&harmless(&table.render(rows_max(self.request.args.all))));
        let is_complete = records.len() == sweep.runs();
        if is_complete && !records.is_empty() {
            let expected = Expected::default();
            let verdict = CaseVerdict::of(&expected, &records);
            self.verdicts.push(verdict.result(&expected, records[0].run.case_name()));
        }
        self.records.append(&mut records);
        Ok(is_complete)
    }

    fn finish(&self, session: &mut Session, is_interrupted: bool) -> Result<Exit, UsageError> {
        let out = &self.request.args.out;
        let output = &mut session.output;
        if self.planned_runs() == 0 {
            complain("nothing ran: this shard has no run; use fewer shards\n");
            return Ok(Exit::NothingRan);
        }
        let report = self.report();
        output.print(&table::render_in(&report, out, screen()));
        let lines = |file: &mut dyn Write| file.write_all(records_jsonl(&self.records).as_bytes());
        let page = write::write_report(out, &report, lines).map_err(wrong)?;
        output.print_records(out)?;
        output.print(&format!("\nreport: {}\n", page.display()));
        if is_interrupted {
            let done = self.records.len();
            let planned = self.planned_runs();
            let out = out.display();
            complain(&format!("interrupted: {done} of {planned} runs were written to {out}\n"));
            return Ok(Exit::Interrupted);
        }
        Ok(output.exit(conclude(report.decide())))
    }
}

/// The cases to sweep.
fn selected_cases<'a>(request: &Request<'a>) -> Result<Vec<&'a ServiceCase>, String> {
    let args = request.args;
    if args.second {
        return Err(
            "--second is for strategies and clusters; for a service, write the first fault as \
                    [[fault]], and the sweep adds the second"
                .into(),
        );
    }
    if args.sources {
        return Err("--sources is for strategies; the sweep of a service crashes its nodes".into());
    }
    if let Some(kind) = fault_kinds(&args.faults).iter().find(|kind| !kind.kills()) {
        return Err(format!(
            "a sweep of a service cannot inject {}; choose from process-crash, power-loss and \
             machine-loss, or write it as [[fault]]",
            faults::of(*kind).name
        ));
    }
    let all = request.scenario.services.iter();
    let cases: Vec<_> = all.filter(|case| request.selects(AnyCase::Service(case))).collect();
    match cases.iter().find(|case| case.config.swarm.is_some()) {
        Some(case) => Err(format!(
            "the faults of case `{}` are drawn by a swarm; remove it, or write them as [[fault]], \
             see `run --schedules`",
            case.name
        )),
        None => Ok(cases),
    }
}

/// The table of the records of one case.
fn crash_table<'s>(sweep: &'s ServiceSweep, seed: u64, records: &[Record]) -> CrashTable<'s> {
    let crashes = sweep.points().zip(records).map(|(point, record)| Crash {
        point: &point.kind,
        fault: point.fault.settings.entry().name,
        status: record.status,
    });
    CrashTable {
        variant: sweep.case().config.label(),
        case: &sweep.case().name,
        seed,
        crashes: crashes.collect(),
        possible: sweep.possible_runs(),
    }
}

/// Writes a scenario for each run that is broken or may hide a violation, and makes that its replay
/// command. The other runs are repeated by the sweep itself.
fn write_replays(
    request: &Request,
    crashes: &Crashes,
    index: usize,
    sweep: &ServiceSweep,
    records: &mut [Record],
) -> Result<(), UsageError> {
    let Request { args, scenario, .. } = *request;
    let program = scenario.registry.program();
    let demand = demand_of(scenario);
    let directory = &args.out.join(POINTS);
    let file = path_word(&scenario.path);
    let mut down =
        args.for_ns.map_or(String::new(), |ns| format!(" --for {}", format_duration(ns)));
    if !args.faults.is_empty() {
        let names: Vec<&str> = crashes.kinds.iter().map(|kind| kind.name).collect();
        down += &format!(" --faults {}", names.join(","));
    }
    for record in records {
        let nth = record.run.stratum.unwrap_or(0) as usize;
        record.replay = format!("{program} sweep {file} --seed {}{down}{demand}", record.run.seed);
        if record.status != Status::Broken && !record.casts_doubt() {
            continue;
        }
        let _folder = Folder::make(directory)?;
        let path = directory.join(format!("{}-{nth}.toml", index + 1));
        write_scenario(&path, &sweep.to_toml(nth, directory))?;
        record.replay = format!("{program} replay {}{demand}", path_word(&path.to_string_lossy()));
    }
    Ok(())
}
