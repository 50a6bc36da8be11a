//! `aftermath run`.

use super::args::{Format, RunArgs};
use super::conclusion::conclude;
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::output::{Output, UsageError, check_real_runs, complain, disagree, screen, wrong};
use super::selection::{
    NO_CASE, describe, keep_cases, known, require_matches, set_demand, set_mode,
};
use super::{engines, interrupt, progress, self_test};
use aftermath_core::Registry;
use aftermath_record::evidence::Unproven;
use aftermath_record::files::records_jsonl;
use aftermath_record::summary::Report;
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::explore::campaign::KEPT_MAX;
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::{add_recorded, timelines};
use aftermath_terminal::table;
use std::collections::BTreeSet;
use std::io::Write;
use std::sync::atomic::Ordering;

/// A run without a verdict is repeated for the report only if it has at most so many events.
const REPEATED_MAX: u64 = 1_000_000;

/// Runs scenarios, prints the tables and writes the report.
pub fn run(args: &RunArgs, registry: &Registry) -> Result<Exit, UsageError> {
    let mut scenarios =
        engines::load(&args.scenarios, &args.cases.names, &args.engine, &args.aim, registry)?;
    set_mode(&mut scenarios, args.selection.deterministic)?;
    keep_cases(&mut scenarios, &args.cases.names)?;
    set_demand(&mut scenarios, &args.demand);
    known(&args.selection.strategies.names, &scenarios, registry)?;
    require_matches(&scenarios, &args.cases.names, &args.selection.strategies.names)?;
    if args.self_test {
        return self_test::run(&scenarios);
    }
    let campaign = args.selection.campaign(&scenarios);
    let runs = campaign.runs();
    if runs > KEPT_MAX {
        let message =
            format!("{runs} runs exceed the limit of {KEPT_MAX}; select fewer seeds with --seeds");
        return Err(wrong(message));
    }
    if let Some(missing) = engines::missing(campaign.blocks().iter().map(|b| b.case), registry) {
        complain(&missing);
        return Ok(Exit::NothingRan);
    }
    campaign.check().map_err(wrong)?;
    // Ctrl-C must find a handler once the folder exists.
    let stop = interrupt::listen();
    let _folder = Folder::of_results(&args.out, &Writes::of(ResultKind::Report, &scenarios))?;
    let human = args.format == Format::Human;
    let mut output = Output::default();
    if human {
        for scenario in &scenarios {
            output.print(&describe(scenario, &campaign));
        }
    }
    let counter = progress::RunCounter::new(runs);
    let real = RealRuns::in_folder(&args.out);
    let outcome = campaign.run_with(Some(&real), &|_| counter.add(1), stop);
    drop(counter);
    let done = outcome.records.len() as u64;
    let interrupted = stop.load(Ordering::Relaxed) && done < runs;
    if outcome.records.is_empty() {
        if interrupted {
            complain("interrupted before the first run finished; nothing was written\n");
            return Ok(Exit::Interrupted);
        }
        check_real_runs(&real)?;
        complain(NO_CASE);
        return Ok(Exit::NothingRan);
    }
    let mut report = Report::of(&outcome.records, &outcome.cases);
    report.plan(runs);
    report.requires_all_runs = true;
    args.axes.apply(&mut report);
    // A run that was ended at a limit would take as long again, for a picture of no verdict.
    let stopped = outcome.records.iter().filter(|record| record.unproven == Some(Unproven::Failed));
    let stopped: BTreeSet<_> =
        stopped.filter(|record| record.handlers > REPEATED_MAX).map(|record| &record.run).collect();
    let mut wanted = report.wanted();
    wanted.retain(|run| !stopped.contains(run));
    report.timelines = timelines(&wanted, &campaign.blocks(), campaign.jobs);
    add_recorded(&mut report, &outcome.timelines);
    match args.format {
        Format::Human => {
            output.print(&format!("\n{}", table::render_in(&report, &args.out, screen())));
            let notes = BTreeSet::from_iter(scenarios.iter().map(|it| it.note_lines()));
            notes.iter().for_each(|note| output.print(note));
            output.print(&real.note_lines());
            if args.schedules {
                output.print(&format!("\n{}", table::schedules(&outcome.records)));
            }
        }
        Format::Json => output.print_verbatim(&records_jsonl(&outcome.records)),
    }
    let lines = |file: &mut dyn Write| file.write_all(records_jsonl(&outcome.records).as_bytes());
    let page = write::write_report(&args.out, &report, lines).map_err(wrong)?;
    if human {
        output.print(&format!("\nreport: {}\n", page.display()));
    }
    if let Some(first) = outcome.disagreements.first() {
        return Ok(disagree(first, outcome.disagreements.len() as u64));
    }
    if interrupted {
        complain(&format!(
            "interrupted: {done} of {runs} runs finished and were written to {}; incomplete cases \
             get no overall verdict\n",
            args.out.display()
        ));
        return Ok(Exit::Interrupted);
    }
    check_real_runs(&real)?;
    Ok(output.exit(conclude(report.decide())))
}
