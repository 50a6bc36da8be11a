//! `aftermath pick`.

use super::args::{Format, PickArgs};
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::output::{
    Output, UsageError, check_real_runs, complain, disagree, harmless, screen, wrong,
};
use super::selection::{NO_CASE, describe, keep_cases, known, load, require_matches, set_mode};
use super::{engines, interrupt, progress};
use crate::pick::results::{conclusion, json, table};
use crate::pick::{
    Designs, Ranking, Requirements, Unstepped, delay_faults, is_application, seeds_to_step,
    spread_faults, step_fault, untried_machines,
};
use aftermath_core::Registry;
use aftermath_record::files::records_jsonl;
use aftermath_record::measure::{Axes, Measure, bare_share_warning};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Status;
use aftermath_record::success::{Completeness, PassDecision, Standing, decide};
use aftermath_record::summary::{Report, Row};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::explore::campaign::{Campaign, KEPT_MAX, Outcome};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::{add_recorded, add_timelines};
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_terminal::caveats;
use std::io::Write;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// Runs a scenario, and prints the cheapest case and strategy that meets the requirements.
pub fn pick(args: &PickArgs, registry: &Registry) -> Result<Exit, UsageError> {
    let mut scenarios = load(std::slice::from_ref(&args.scenario), &args.cases.names, registry)?;
    set_mode(&mut scenarios, args.selection.deterministic)?;
    keep_cases(&mut scenarios, &args.cases.names)?;
    known(&args.selection.strategies.names, &scenarios, registry)?;
    require_matches(&scenarios, &args.cases.names, &args.selection.strategies.names)?;
    accept_any_status(&mut scenarios[0]);
    let scenario = &scenarios[0];
    let campaign = args.selection.campaign(&scenarios);
    let blocks = campaign.blocks();
    let has_history = blocks.iter().any(|block| block.case.has_history());
    let requirements = Requirements::new(args.guarantee, &args.require, args.least, has_history);
    let mut requirements = requirements.map_err(|error| wrong(harmless(&error)))?;
    if blocks.iter().any(|block| is_application(block.case)) {
        requirements = requirements.for_applications();
    } else if blocks.iter().all(|block| matches!(block.case, AnyCase::Strategy(_))) {
        requirements = requirements.for_stream_jobs();
    }
    if !has_history {
        complain(&String::from_iter(args.require.iter().filter_map(|it| bare_share_warning(it))));
    }
    let needs_month = requirements.quantities().into_iter().any(Quantity::is_monthly);
    let checked =
        requirements.check_measurable(&blocks).and_then(|()| Designs::of(&blocks, needs_month));
    let designs = checked.map_err(|error| wrong(harmless(&error)))?;
    let seeds = campaign.seeds.clone().unwrap_or_else(|| scenario.seeds.clone());
    let count = args.confirm.map_or(seeds.end - seeds.start, |count| count.get() as u64);
    check_size(&campaign, &seeds, count)?;
    if let Some(missing) = engines::missing(blocks.iter().map(|block| block.case), registry) {
        complain(&missing);
        return Ok(Exit::NothingRan);
    }
    if campaign.runs() == 0 {
        complain(NO_CASE);
        return Ok(Exit::NothingRan);
    }
    campaign.check().map_err(wrong)?;
    let stop = interrupt::listen();
    let _folder = Folder::of_results(&args.out, &Writes::of(ResultKind::Report, &scenarios))?;
    let mut output = Output::default();
    if args.format == Format::Human {
        output.print(&describe(scenario, &campaign));
    }
    let real = RealRuns::in_folder(&args.out);
    let mut outcome = run(&campaign, &real, stop);
    let mut report = Report::of(&outcome.records, &outcome.cases);
    let joined = designs.join(&outcome);
    let of_designs = Report::of(&joined.records, &joined.cases);
    let mut ranking = Ranking::of(&requirements, &of_designs, &joined.records, &seeds);
    // The design of a row, with its fault at each protected machine if it can be moved there.
    let at_each_machine = |row: &Row| {
        let mut only = designs.only(scenario, row);
        let has_moved = spread_faults(&mut only);
        (only, has_moved)
    };
    let mut confirmations = Vec::new();
    let mut run_only = |only: Scenario, seeds: Range<u64>| {
        let only = [only];
        let fresh = Campaign { seeds: Some(seeds), ..args.selection.campaign(&only) };
        let mut fresh = run(&fresh, &real, stop);
        outcome.disagreements.append(&mut fresh.disagreements);
        fresh
    };
    while !stop.load(Ordering::Relaxed) {
        ranking.confirm(&requirements, (seeds.end, count), |row, seeds| {
            let fresh = run_only(designs.only(scenario, row), seeds);
            confirmations.extend(fresh.records.iter().cloned());
            (!stop.load(Ordering::Relaxed)).then_some(fresh)
        });
        // These records are not kept: their replay commands would run the faults as written.
        let has_failed = ranking.fails_elsewhere(&requirements, |fresh| {
            let (only, has_moved) = at_each_machine(&fresh.row);
            let untried = untried_machines(&only);
            Ok(has_moved?.then(|| (run_only(only, fresh.seeds.clone()), untried)))
        }) || ranking.fails_stepped(&requirements, |fresh| {
            let (mut only, _) = at_each_machine(&fresh.row);
            let count = if requirements.has_limit_on_fault() { seeds_to_step(&only) } else { 1 };
            let seeds = fresh.seeds.start..fresh.seeds.start.saturating_add(count);
            match step_fault(&mut only, &fresh.row) {
                Err(Unstepped::Needless) if seeds.end > fresh.seeds.end => {}
                stepped => stepped?,
            }
            Ok((run_only(only, seeds.clone()), seeds))
        }) || ranking.fails_late(&requirements, |fresh| {
            let (mut only, _) = at_each_machine(&fresh.row);
            let mut stepped = only.clone();
            if step_fault(&mut stepped, &fresh.row).is_ok()
                && let Ok(delay_ns) = delay_faults(&mut stepped, &fresh.row)
            {
                let seeds = fresh.seeds.start..fresh.seeds.start + 1;
                return Ok((delay_ns, run_only(stepped, seeds.clone()), seeds));
            }
            let delay_ns = delay_faults(&mut only, &fresh.row)?;
            Ok((delay_ns, run_only(only, fresh.seeds.clone()), fresh.seeds.clone()))
        });
        if !has_failed {
            break;
        }
    }
    let is_whole = !stop.load(Ordering::Relaxed) && real.errors().is_empty();
    let decision =
        decision(&ranking, if is_whole { Completeness::Whole } else { Completeness::Cut });
    if !outcome.records.is_empty() {
        report.own_decision = Some(decision);
        report.plan(campaign.runs());
        report.axes = axes(&requirements);
        add_timelines(&mut report, &blocks, campaign.jobs);
        add_recorded(&mut report, &outcome.timelines);
        let lines =
            |file: &mut dyn Write| file.write_all(records_jsonl(&outcome.records).as_bytes());
        write::write_report(&args.out, &report, lines).map_err(wrong)?;
        write::write_confirmation(&args.out, &confirmations).map_err(wrong)?;
    }
    if let Some(first) = outcome.disagreements.first() {
        return Ok(disagree(first, outcome.disagreements.len() as u64));
    }
    if stop.load(Ordering::Relaxed) {
        complain("interrupted: nothing was picked; finished runs were written\n");
        return Ok(Exit::Interrupted);
    }
    check_real_runs(&real)?;
    output.print_as(
        args.format,
        &match args.format {
            Format::Human => format!(
                "\n{}{}\n{}\nreport: {}\n",
                table(&ranking, &requirements, screen()),
                caveats::as_text(&caveats::of_rows(&report.rows)),
                harmless(&conclusion(&ranking, &requirements)),
                args.out.join("report.html").display()
            ),
            Format::Json => format!("{}\n", json(&ranking, &requirements)),
        },
    );
    Ok(output.exit(decision.into()))
}

/// Removes the expectations that runs break. They make a scenario a test of a known weakness, and
/// would count against a candidate that does not have it.
fn accept_any_status(scenario: &mut Scenario) {
    let of_strategies = scenario.cases.iter_mut().map(|case| &mut case.expect);
    for expect in of_strategies.chain(scenario.services.iter_mut().map(|case| &mut case.expect)) {
        expect.status.take_if(|status| *status == Status::Broken);
        expect.broken_runs = None;
    }
}

/// Rejects seeds that leave no fresh ones, and more runs than memory keeps.
fn check_size(campaign: &Campaign, seeds: &Range<u64>, count: u64) -> Result<(), UsageError> {
    let fresh = count.saturating_mul(campaign.blocks().len() as u64);
    let runs_of_seed = campaign.runs().checked_div(seeds.end - seeds.start).unwrap_or(0);
    let runs = campaign.runs().saturating_add(runs_of_seed.saturating_mul(count));
    if runs > KEPT_MAX {
        return Err(wrong(format!(
            "up to {runs} runs exceed the limit of {KEPT_MAX}; use fewer --seeds or --confirm"
        )));
    }
    if seeds.end.checked_add(fresh).is_none() {
        return Err(wrong("no fresh seeds follow these; select smaller ones with --seeds"));
    }
    Ok(())
}

fn run(campaign: &Campaign, real: &RealRuns, stop: &AtomicBool) -> Outcome {
    let counter = progress::RunCounter::new(campaign.runs());
    let mut outcome = campaign.run_with(Some(real), &|_| counter.add(1), stop);
    drop(counter);
    // The required guarantee decides whether a candidate may lose data.
    outcome.accept_losses(&campaign.blocks(), |_, _| true);
    outcome
}

/// The cost against the first quantity that is limited.
fn axes(requirements: &Requirements) -> Axes {
    let limited =
        requirements.quantities().into_iter().find(|quantity| *quantity != requirements.least);
    Axes { x: limited.map(Measure::Quantity), y: Some(Measure::Quantity(requirements.least)) }
}

/// The result of `pick` is its choice, however the other candidates stand.
fn decision(ranking: &Ranking, completeness: Completeness) -> PassDecision {
    let standing = if ranking.pick().is_some() {
        Standing::Held
    } else if ranking.nearest_miss().is_some() && ranking.undecided().next().is_none() {
        Standing::Broken
    } else {
        Standing::Inconclusive
    };
    decide(completeness, [standing])
}
