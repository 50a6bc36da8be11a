//! `aftermath pick`.

use super::args::{Format, PickArgs};
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::output::{
    Output, UsageError, check_real_runs, complain, disagree, harmless, screen, wrong,
};
use super::selection::{NO_CASE, describe, keep_cases, known, load, require_matches, set_mode};
use super::{engines, interrupt, progress};
use crate::pick::{
    Candidate, Fit, Late, Ranking, Requirements, Stepped, Trial, check_alternatives, delay_faults,
    is_application, step_fault,
};
use aftermath_core::Registry;
use aftermath_record::files::records_jsonl;
use aftermath_record::measure::{Axes, Certainty, Extent, Measure, bare_share_warning, title};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Status;
use aftermath_record::success::{Completeness, PassDecision, Standing, decide};
use aftermath_record::summary::{Report, Row, Stepping};
use aftermath_record::words::inputs::miscounted;
use aftermath_record::words::{plural, shown_case, time};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::explore::campaign::{Campaign, KEPT_MAX, Outcome};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::{add_recorded, add_timelines};
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_terminal::caveats;
use aftermath_terminal::grid::{self, BOLD, Cell, Column};
use serde_json::{Value, json};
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
    let checked = requirements.check_measurable(&blocks).and_then(|()| check_alternatives(&blocks));
    checked.map_err(|error| wrong(harmless(&error)))?;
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
    let mut ranking = Ranking::of(&requirements, &report, &outcome.records, &seeds);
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
            let fresh = run_only(only_case(scenario, row), seeds);
            confirmations.extend(fresh.records.iter().cloned());
            (!stop.load(Ordering::Relaxed)).then_some(fresh)
        });
        // These records are not kept: their replay commands would run the faults as written.
        let has_failed = ranking.fails_stepped(&requirements, |row, seeds| {
            let mut only = only_case(scenario, row);
            step_fault(&mut only, row)?;
            Ok(run_only(only, seeds))
        }) || ranking.fails_late(&requirements, |fresh| {
            let mut only = only_case(scenario, &fresh.row);
            let delay_ns = delay_faults(&mut only, &fresh.row)?;
            Ok((delay_ns, run_only(only, fresh.seeds.clone())))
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
                table(&ranking, &requirements),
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

/// The scenario with only the case and strategy of a row.
fn only_case(scenario: &Scenario, row: &Row) -> Scenario {
    let is_its = |case: AnyCase| case.name() == row.case && case.label() == row.strategy;
    let mut only = scenario.clone();
    only.cases.retain(|case| is_its(case.into()));
    only.services.retain(|case| is_its(case.into()));
    only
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

/// Every candidate with its numbers on the first seeds, and its result.
fn table(ranking: &Ranking, requirements: &Requirements) -> String {
    let quantities = requirements.quantities();
    let mut columns = vec![("\u{a0}\u{a0}cheapest first", Column::Text), ("case", Column::Text)];
    columns.extend(quantities.iter().map(|quantity| (title(*quantity), Column::Number)));
    columns.push(("result", Column::Text));
    let line = |candidate: &Candidate| {
        let row = &candidate.first.row;
        let numbers = quantities.iter().map(|quantity| {
            candidate.extent(*quantity).map_or_else(|| "-".to_owned(), |extent| extent.worst_text())
        });
        let is_pick = ranking.pick().is_some_and(|pick| std::ptr::eq(pick, candidate));
        // No-break spaces: the mark stays beside the name.
        let (mark, style) = if is_pick { ("→\u{a0}", BOLD) } else { ("\u{a0}\u{a0}", "") };
        let names = [format!("{mark}{}", row.label()), shown_case(&row.case).to_owned()];
        let cells = names.into_iter().chain(numbers).chain([result(candidate, is_pick)]);
        cells.map(|text| vec![Cell { text, style }]).collect()
    };
    let lines: Vec<_> = ranking.candidates.iter().map(line).collect();
    let key = if ranking.pick().is_some() { "; → marks the pick" } else { "" };
    let table = grid::layout(&columns, &lines, 0, screen());
    let required = requirements.guarantee_sentence().map(|sentence| sentence + "\n");
    format!("{}Numbers are those of the worst run{key}.\n{table}", required.unwrap_or_default())
}

fn result(candidate: &Candidate, is_pick: bool) -> String {
    let text = match &candidate.last().fit {
        Fit::Meets if is_pick => return "confirmed".to_owned(),
        Fit::Meets => "meets the requirements".to_owned(),
        Fit::Misses(miss) => miss.reasons.join("; "),
        Fit::Undecided(why) | Fit::Excluded(why) => why.clone(),
    };
    match (&candidate.late, &candidate.stepped, &candidate.confirmation) {
        (Some(Late::Tried { delay_ns, .. }), ..) => format!("{}: {text}", delayed(*delay_ns)),
        (_, Some(Stepped::Tried(trial)), _) => format!("{}: {text}", worst_instant(trial)),
        (.., Some(trial)) => format!("on fresh {}: {text}", seed_range(&trial.seeds)),
        (.., None) => text,
    }
}

fn worst_instant(trial: &Trial) -> &'static str {
    match trial.row.stepping {
        Some(Stepping::Partial) => "at the worst instant found",
        Some(Stepping::Whole) | None => "at the worst instant",
    }
}

fn delayed(delay_ns: u64) -> String {
    format!("with faults {} later", time(delay_ns as f64))
}

fn conclusion(ranking: &Ranking, requirements: &Requirements) -> String {
    let mut lines = Vec::new();
    if let Some(pick) = ranking.pick() {
        lines.push(format!("pick: {}", name(pick)));
        lines.push(format!("  chosen on {}", summary(&pick.first, requirements)));
        let fresh = pick.confirmation.iter();
        lines.extend(fresh.map(|trial| format!("  confirmed on {}", summary(trial, requirements))));
        lines.extend(pick.stepped.iter().map(|stepped| match stepped {
            Stepped::Tried(trial) => {
                format!("  {}: {}", worst_instant(trial), shown(trial, requirements))
            }
            Stepped::Impossible(why) => format!("  the worst instant was not tried: {why}"),
        }));
        lines.extend(pick.late.iter().map(|late| match late {
            Late::Tried { delay_ns, trial } => {
                format!("  {}: {}", delayed(*delay_ns), shown(trial, requirements))
            }
            Late::Impossible(why) => format!("  no later fault was tried: {why}"),
        }));
        let row = &pick.last().row;
        if row.history.is_none() && row[Quantity::R1].n == 0 {
            lines.push("  no run had a failover or restart, so recovery was not tested".to_owned());
        }
    } else if let Some((nearest, _)) = ranking.nearest_miss() {
        lines.push("no pick: no candidate was shown to meet the requirements".to_owned());
        lines.push(format!("nearest miss: {}", name(nearest)));
        lines.push(format!("  {}", result(nearest, false)));
        lines.push(format!("  on {}", summary(nearest.last(), requirements)));
    } else {
        lines.push("no pick: no candidate has the evidence for a decision".to_owned());
    }
    let undecided = ranking.undecided().count() as u64;
    if undecided > 0 {
        lines
            .push(format!("{} could not be judged; see the table", plural(undecided, "candidate")));
    }
    lines.join("\n") + "\n"
}

fn name(candidate: &Candidate) -> String {
    let row = &candidate.first.row;
    format!("{}, case \"{}\"", row.full_label(), shown_case(&row.case))
}

/// "seeds 0 to 19: exactly once, recovery time 981 ms, network overhead 32 %".
fn summary(trial: &Trial, requirements: &Requirements) -> String {
    let instant = trial.row.stepping.map(|_| format!(", {}", worst_instant(trial)));
    let seeds = seed_range(&trial.seeds);
    format!("{seeds}{}: {}", instant.unwrap_or_default(), shown(trial, requirements))
}

/// The guarantee of a trial, and its worst numbers.
fn shown(trial: &Trial, requirements: &Requirements) -> String {
    let numbers = requirements.quantities().into_iter().filter_map(|quantity| {
        Some(format!(", {} {}", title(quantity), Extent::of(&trial.row, quantity)?.worst_text()))
    });
    let worst = |quantity| trial.row.reported(quantity).max as f64;
    let inputs = miscounted(worst(Quantity::InputsMissing), worst(Quantity::InputsRepeated));
    let inputs = inputs.map_or_else(String::new, |inputs| format!(" ({inputs})"));
    trial.row.observed_words() + &inputs + &numbers.collect::<String>()
}

fn seed_range(seeds: &Range<u64>) -> String {
    match seeds.end - seeds.start {
        1 => format!("seed {}", seeds.start),
        _ => format!("seeds {} to {}", seeds.start, seeds.end - 1),
    }
}

fn json(ranking: &Ranking, requirements: &Requirements) -> Value {
    let describe = |candidate: &Candidate| {
        let row = &candidate.first.row;
        let late = candidate.late.as_ref().map(|late| match late {
            Late::Tried { delay_ns, trial } => {
                json!({ "delay_ns": delay_ns, "trial": trial_json(trial, requirements) })
            }
            Late::Impossible(why) => json!({ "reason": why }),
        });
        let stepped = candidate.stepped.as_ref().map(|stepped| match stepped {
            Stepped::Tried(trial) => json!({ "trial": trial_json(trial, requirements) }),
            Stepped::Impossible(why) => json!({ "reason": why }),
        });
        json!({
            "strategy": row.strategy,
            "options": row.options,
            "case": row.case,
            "first": trial_json(&candidate.first, requirements),
            "confirmation": candidate.confirmation.as_ref().map(|trial| trial_json(trial, requirements)),
            "stepped": stepped,
            "late": late,
            "conditions": row.conditions,
        })
    };
    let nearest = ranking.nearest_miss().filter(|_| ranking.pick().is_none());
    json!({
        "pick": ranking.pick().map(describe),
        "nearest_miss": nearest.map(|(candidate, _)| describe(candidate)),
        "candidates": ranking.candidates.iter().map(describe).collect::<Vec<_>>(),
    })
}

fn trial_json(trial: &Trial, requirements: &Requirements) -> Value {
    let (result, reasons) = match &trial.fit {
        Fit::Meets => ("meets", &[][..]),
        Fit::Misses(miss) => ("misses", &miss.reasons[..]),
        Fit::Undecided(why) => ("undecided", std::slice::from_ref(why)),
        Fit::Excluded(why) => ("excluded", std::slice::from_ref(why)),
    };
    let worst = requirements.reported().into_iter().map(|quantity| {
        let exact =
            Extent::of(&trial.row, quantity).filter(|extent| extent.certainty == Certainty::Exact);
        (quantity.name().to_owned(), json!(exact.map(|extent| extent.worst as u64)))
    });
    json!({
        "seeds": format!("{}..{}", trial.seeds.start, trial.seeds.end),
        "result": result,
        "reasons": reasons,
        "observed": trial.row.observed_words(),
        "worst": worst.collect::<serde_json::Map<_, _>>(),
    })
}
