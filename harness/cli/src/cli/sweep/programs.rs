//! The sweep of an application or a cluster: its options, its result and its exit code.

use super::collector::RunCollector;
use super::watch::SweepWatch;
use super::{Request, down_ns};
use crate::cli::args::SweepArgs;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::interrupt;
use crate::cli::output::{Output, UsageError, check_real_runs, complain, screen, wrong};
use crate::cli::selection::jobs;
use aftermath_core::oversight;
use aftermath_record::files::records_jsonl;
use aftermath_record::record::Record;
use aftermath_record::summary::step_table::SweepOutcome;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::plural;
use aftermath_reports::write;
use aftermath_runner::judge::record::quote;
use aftermath_runner::sweep::programs::{
    ProgramSweep, ProgramSweepOptions, SurveyedCase, SweepPhase,
};
use aftermath_scenario::config::AnyCase;
use aftermath_terminal::table;
use indicatif::HumanDuration;
use std::io::Write;
use std::num::NonZeroUsize;
use std::sync::Mutex;
use std::sync::atomic::Ordering;
use std::time::Duration;

const NO_PAIR: &str = "no second fault was injected: it follows only a first fault that has held, \
    and that the limits, --pairs and --shard leave\n";

/// A run with a fault takes about this much longer than one without. It has a restart, and may need
/// a longer wait and further reference runs.
const TRIAL_COST: f64 = 1.5;

/// Sweeps the selected cases, prints their result and writes their files.
pub fn sweep(request: &Request) -> Result<Exit, UsageError> {
    let Request { args, scenario, seed, .. } = *request;
    let options = options(request).map_err(wrong)?;
    // Ctrl-C must find a handler once the folder exists.
    let stop = interrupt::listen();
    let _folder = Folder::of_report(&args.out)?;
    let watch = SweepWatch::start("running without faults");
    let selected = scenario.services.iter().filter(|case| request.selects(AnyCase::Service(case)));
    let sweep = match ProgramSweep::new(scenario, selected, seed, options, &args.out) {
        Err(_) if stop.load(Ordering::SeqCst) => return Ok(interrupted_early(&watch)),
        checked => checked.map_err(wrong)?,
    };
    if sweep.case_count() == 0 {
        watch.say("nothing ran: the scenario has no case under these variants\n");
        return Ok(Exit::NothingRan);
    }
    let Some(mut cases) = sweep.survey() else { return Ok(interrupted_early(&watch)) };
    announce_plan(args, &cases, &watch);

    let collector =
        RunCollector { request, sweep: &sweep, watch: &watch, collected: Mutex::default() };
    let cut_in = sweep.run(&mut cases, jobs(args.jobs), &collector);
    let collected = collector.collected.into_inner().expect("no run panicked");
    drop(watch);

    let records = Vec::from_iter(collected.records.into_values());
    let mut output = Output::in_format(args.format);
    let report = write_result(args, &records, &mut output)?;
    collected.error.map_or(Ok(()), Err)?;
    check_real_runs(sweep.folders())?;
    for (index, _) in cases.iter().enumerate().filter(|(_, case)| case.lacks_steps()) {
        complain(&no_steps(args, sweep.case_name(index)));
    }
    if let Some(phase) = cut_in {
        let opening = match collected.stopped_by {
            Some(option) if !stop.load(Ordering::SeqCst) => format!("stopped by {option}"),
            _ => "interrupted".to_string(),
        };
        complain(&format!("{opening} {}\n", how_far(phase, &cases, records.len() - cases.len())));
        if stop.load(Ordering::SeqCst) {
            return Ok(Exit::Interrupted);
        }
    }
    Ok(output.exit(exit(args, &report, cut_in.is_some())))
}

/// Says where a sweep was cut short, after `done` runs with faults.
fn how_far(phase: SweepPhase, cases: &[SurveyedCase], done: usize) -> String {
    let first_pass: usize = cases.iter().map(|case| case.first_pass_runs).sum();
    if phase == SweepPhase::FirstPass {
        return format!(
            "in the first pass, after {done} of its {}",
            plural(first_pass as u64, "run")
        );
    }
    format!("after the first pass and {}", plural((done - first_pass) as u64, "further run"))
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
    })
}

fn interrupted_early(watch: &SweepWatch) -> Exit {
    watch.say("interrupted: no fault has been tried\n");
    Exit::Interrupted
}

/// Says how many runs are planned, and estimates their time from the runs so far.
fn announce_plan(args: &SweepArgs, cases: &[SurveyedCase], watch: &SweepWatch) {
    let runs: usize = cases.iter().map(|case| case.single_runs).sum();
    if runs == 0 {
        return;
    }
    let run_time = watch.bar.elapsed().mul_f64(TRIAL_COST / oversight::ended_runs().max(1) as f64);
    let time = run_time * runs.div_ceil(jobs(args.jobs)) as u32;
    let time = HumanDuration(time.max(Duration::from_secs(1)));
    let more = match (cases.iter().any(SurveyedCase::has_unsurveyed_timers), args.second) {
        (false, false) => "",
        (false, true) => "; those of --second will follow",
        (true, false) => "; those at timers will follow",
        (true, true) => "; those at timers and of --second will follow",
    };
    watch.say(&format!(
        "making {} with a fault, in about {time}{more}\n",
        plural(runs as u64, "run")
    ));
}

fn write_result(
    args: &SweepArgs,
    records: &[Record],
    output: &mut Output,
) -> Result<Report, UsageError> {
    let out = &args.out;
    let report = Report::of(records, &[]);
    output.print(&table::render_in(&report, out, screen()));
    let lines = |file: &mut dyn Write| file.write_all(records_jsonl(records).as_bytes());
    let page = write::write_report(out, &report, lines).map_err(wrong)?;
    output.print_records(out)?;
    output.print(&format!("\nreport: {}\n", page.display()));
    Ok(report)
}

/// Says why a case has no trial.
fn no_steps(args: &SweepArgs, case: &str) -> String {
    let why = if !args.steps.is_empty() && !args.roles.is_empty() {
        "no step of the chosen nodes has such a name, or the chosen faults apply to none; give \
         --role once for each role to sweep, and `--limit 1 --all` in place of --step shows the steps"
    } else if !args.steps.is_empty() {
        "no step has such a name, or the chosen faults apply to none; `--limit 1 --all` in place of \
         --step shows the steps"
    } else if !args.roles.is_empty() || !args.faults.is_empty() {
        "the chosen faults apply to no step of the chosen nodes; change --faults or --role"
    } else {
        "no node sends to another host or changes a file during the load; raise `workload.length`"
    };
    format!("nothing ran in case {}: {why}\n", quote(case))
}

fn exit(args: &SweepArgs, report: &Report, is_cut_short: bool) -> Exit {
    let tables = Vec::from_iter(report.rows.iter().filter_map(Row::step_table));
    let has_no_pair = args.second && tables.iter().all(|table| table.pairs.is_empty());
    if has_no_pair {
        complain(NO_PAIR);
    }
    match report.sweep_outcome() {
        Some(SweepOutcome::Broken) => Exit::Broken,
        Some(SweepOutcome::Inconclusive) => Exit::Inconclusive,
        Some(SweepOutcome::Untested) | None => Exit::NothingRan,
        // A part of a sweep passes if its own runs have held, provided that it has any.
        Some(SweepOutcome::HeldSoFar | SweepOutcome::Held) => {
            if is_cut_short && tables.iter().any(|table| table.runs() == 0) {
                complain(
                    "nothing ran: the limit came before the first fault of a case; raise it\n",
                );
                return Exit::NothingRan;
            }
            if tables.iter().all(|table| table.runs() == 0) {
                complain("nothing ran: this shard has no run; use fewer shards\n");
                return Exit::NothingRan;
            }
            if has_no_pair { Exit::NothingRan } else { Exit::Held }
        }
    }
}
