//! The sweep of an application or a cluster: its options, its result and its exit code.

use super::collector::RunCollector;
use super::watch::SweepWatch;
use super::{Request, annotations, baseline, down_ns, messages, start_notes};
use crate::cli::args::{SweepArgs, When};
use crate::cli::conclusion::conclude;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::interrupt;
use crate::cli::output::{Output, UsageError, check_real_runs, complain, screen, wrong};
use crate::cli::selection::jobs;
use aftermath_record::files::records_jsonl;
use aftermath_record::record::Record;
use aftermath_record::success::{Completeness, NoPass, Standing, decide};
use aftermath_record::summary::{Report, Row};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::sweep::programs::{
    ProgramSweep, ProgramSweepOptions, SkipStart, SurveyedCase,
};
use aftermath_scenario::config::AnyCase;
use aftermath_terminal::table::{self, Detail};
use std::io::Write;
use std::num::NonZeroUsize;
use std::sync::Mutex;
use std::sync::atomic::Ordering;

const NO_PAIR: &str = "no second fault was injected: it follows only a first fault that has held, \
    and that the limits, --pairs and --shard leave\n";

/// Sweeps the selected cases, prints their result and writes their files.
pub fn sweep(request: &Request) -> Result<Exit, UsageError> {
    let Request { args, scenario, seed, .. } = *request;
    let options = options(request).map_err(wrong)?;
    let known = baseline::read(request)?;
    // Ctrl-C must find a handler once the folder exists.
    let stop = interrupt::listen();
    let _folder =
        Folder::of_results(&args.out, &request.writes(ResultKind::Report).with_journal())?;
    let _of_baseline = match &args.baseline {
        Some(file) if args.bless => Some(Folder::of_file(file)?),
        _ => None,
    };
    let watch = SweepWatch::start("running without faults");
    let selected = scenario.services.iter().filter(|case| request.selects(AnyCase::Service(case)));
    let mut sweep = match ProgramSweep::new(scenario, selected, seed, options, &args.out) {
        Err(_) if stop.load(Ordering::SeqCst) => return Ok(interrupted_early(&watch)),
        checked => checked.map_err(wrong)?,
    };
    if sweep.case_count() == 0 {
        watch.say("nothing ran: the scenario has no case under these variants\n");
        return Ok(Exit::NothingRan);
    }
    let Some(mut cases) = sweep.survey() else { return Ok(interrupted_early(&watch)) };
    if let Some(option) = sweep.unmatched_option(&cases) {
        return Err(wrong(messages::selects_nothing(args, &option)));
    }
    let resumption = sweep.resume(&mut cases, args.bless);
    let resumption = resumption
        .map_err(|error| wrong(format!("cannot write to {}: {error}", args.out.display())))?;
    let reused = messages::announce_resumption(&resumption, &watch);
    messages::announce_plan(args, &cases, reused, &watch);

    let collector =
        RunCollector { request, sweep: &sweep, watch: &watch, known, collected: Mutex::default() };
    let cut_in = sweep.run(&mut cases, jobs(args.jobs), &collector);
    let mut collected = collector.collected.into_inner().expect("no run panicked");
    watch.begin("finding the source lines", None);
    sweep.add_source_lines(&cases, &mut collected.records);
    start_notes::print(args, &sweep, &watch);
    drop(watch);

    let done = collected.records.len().saturating_sub(cases.len());
    let is_stale = cases.iter().any(SurveyedCase::is_stale);
    if is_stale {
        for run in sweep.reused_runs() {
            collected.records.remove(&run);
        }
    }
    let mut records = Vec::from_iter(collected.records.into_values());
    // The steps of timers are known only now.
    let unmatched = sweep.unmatched_option(&cases);
    let mut blessed = Ok(String::new());
    if args.bless && (is_stale || unmatched.is_some() || stop.load(Ordering::SeqCst)) {
        blessed = Ok("the baseline was not written\n".to_string());
    } else if args.bless {
        blessed = baseline::bless(request, &mut records);
        for record in &records {
            sweep.folders().rewrite_record(record);
        }
    }
    let mut output = Output::in_format(args.format);
    let is_whole = cut_in.is_none() && unmatched.is_none() && sweep.folders().errors().is_empty();
    let report = judged_report(args, &records, is_whole);
    write_result(args, &report, &records, &mut output)?;
    annotations::print(&report, scenario.path.as_ref());
    output.tell(&blessed?);
    collected.error.map_or(Ok(()), Err)?;
    check_real_runs(sweep.folders())?;
    if let Some(option) = unmatched {
        return Err(wrong(messages::selects_nothing(args, &option)));
    }
    for (index, _) in cases.iter().enumerate().filter(|(_, case)| case.lacks_steps()) {
        complain(&messages::no_steps(args, sweep.case_name(index)));
    }
    if let Some(phase) = cut_in {
        let opening = match collected.stopped_by {
            Some(option) if !stop.load(Ordering::SeqCst) => format!("stopped by {option}"),
            _ => "interrupted".to_string(),
        };
        let advice = match collected.stopped_by {
            Some("--fail-fast") => "omit that option to make the other runs".to_string(),
            Some(_) if done == reused => {
                "raise the limit, which left no time for a fault".to_string()
            }
            _ => messages::how_to_resume(),
        };
        complain(&format!("{opening} {}; {advice}\n", messages::how_far(phase, &cases, done)));
        if stop.load(Ordering::SeqCst) {
            return Ok(Exit::Interrupted);
        }
    }
    Ok(output.exit(exit(args, &report)))
}

fn options(request: &Request) -> Result<ProgramSweepOptions, String> {
    let args = request.args;
    if args.sources {
        return Err(
            "--sources is for strategies; for an application or a cluster, use --role".into()
        );
    }
    Ok(ProgramSweepOptions {
        faults: args.faults.clone(),
        has_second_faults: args.second,
        first_faults: args.first_faults.clone(),
        roles: args.roles.clone(),
        steps: args.steps.clone(),
        every_point: args.every_point,
        keeps_faults: args.keep_faults,
        down_ns: down_ns("--for", args.for_ns)?,
        first_down_ns: down_ns("--first-for", args.first_for_ns)?,
        pause_ns: down_ns("--pause", args.pause_ns)?,
        limit: args.limit.map(NonZeroUsize::get),
        pairs: request.pairs(),
        shard: request.shard(),
        skip_start: match args.skip_start {
            When::Auto => SkipStart::Auto,
            When::Always => SkipStart::Always,
            When::Never => SkipStart::Never,
        },
        audit_ppm: args.audit,
    })
}

fn interrupted_early(watch: &SweepWatch) -> Exit {
    watch.say("interrupted: no fault has been tried\n");
    Exit::Interrupted
}

fn write_result(
    args: &SweepArgs,
    report: &Report,
    records: &[Record],
    output: &mut Output,
) -> Result<(), UsageError> {
    let out = &args.out;
    let detail = if args.all { Detail::Full } else { Detail::Brief };
    output.print(&table::render_with(report, out, detail, screen()));
    let lines = |file: &mut dyn Write| file.write_all(records_jsonl(records).as_bytes());
    let page = write::write_report(out, report, lines).map_err(wrong)?;
    output.print_records(out)?;
    output.print(&format!("\nreport: {}\n", page.display()));
    Ok(())
}

/// The report of a sweep with its decision. One that `is_whole` has made all the runs that its options
/// ask for, which may be fewer than its plan has.
fn judged_report(args: &SweepArgs, records: &[Record], is_whole: bool) -> Report {
    let mut report = Report::of(records, &[]);
    let mut standings = Vec::from_iter(report.standings());
    if has_no_run(&report) || lacks_pairs(args, &report) {
        standings.push(Standing::Untested);
    }
    let completeness = if is_whole { Completeness::Whole } else { Completeness::Cut };
    report.requires_all_runs = !is_whole;
    report.own_decision = Some(decide(completeness, standings));
    report
}

fn has_no_run(report: &Report) -> bool {
    report.rows.iter().filter_map(Row::step_table).all(|table| table.runs() == 0)
}

/// Whether `--second` was given, and no run has a second fault.
fn lacks_pairs(args: &SweepArgs, report: &Report) -> bool {
    let mut tables = report.rows.iter().filter_map(Row::step_table);
    args.second && tables.all(|table| table.has_second_faults && !table.has_asked_pair)
}

fn exit(args: &SweepArgs, report: &Report) -> Exit {
    if lacks_pairs(args, report) {
        complain(NO_PAIR);
    }
    let decision = report.decide();
    match decision {
        Err(NoPass::Cut) => {
            complain("this is no pass; to ask for fewer runs, use --limit or --step\n")
        }
        Err(NoPass::Untested) if args.shard.is_some() && has_no_run(report) => {
            complain("nothing ran: this shard has no run; use fewer shards\n");
        }
        _ => {}
    }
    conclude(decision)
}
