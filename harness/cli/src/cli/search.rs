//! `aftermath search`.

use super::args::{Format, SearchArgs};
use super::choose::one_case;
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::interrupt;
use super::output::{Output, UsageError, complain, disagree, harmless, screen, wrong};
use super::progress::RunCounter;
use super::selection::{known, require_matches, set_mode};
use crate::search::{Curve, Found, Search, Seen, Until};
use aftermath_core::Registry;
use aftermath_record::measure::bare_share_warning;
use aftermath_record::words::shown_case;
use aftermath_reports::search::{self as reported, Unit, Value, jsonl, table};
use aftermath_reports::write::{ResultKind, write_search};
use aftermath_scenario::parameter::Amount;
use std::mem::discriminant;

/// Searches, prints the borders and writes the curves.
pub fn search(args: &SearchArgs, registry: &Registry) -> Result<Exit, UsageError> {
    let selection = &args.selection;
    // The search reports errors itself, with its setting applied.
    let mut scenario =
        aftermath_scenario::load_cases(&args.scenario, registry, None, args.case.as_slice()).ok();
    set_mode(scenario.as_mut_slice(), selection.deterministic)?;
    known(&selection.strategies.names, scenario.as_slice(), registry)?;
    let case = match (&scenario, &args.case) {
        (Some(scenario), Some(name)) => Some(one_case(scenario, name)?),
        _ => args.case.clone(),
    };
    if scenario.is_some() {
        require_matches(scenario.as_slice(), case.as_slice(), &selection.strategies.names)?;
    }
    if discriminant(&args.from) != discriminant(&args.to) || args.from.units() >= args.to.units() {
        return Err(wrong(format!(
            "--from {} and --to {} must be of the same kind, and --to must be larger",
            args.from, args.to
        )));
    }
    let mut cases = scenario.iter().flat_map(|scenario| scenario.every_case());
    let has_history = cases.any(|case| case.has_history());
    let until = Until::parse_for(&args.until.to_string(), has_history);
    if !has_history {
        complain(&bare_share_warning(&args.until.to_string()).unwrap_or_default());
    }
    let search = Search {
        registry,
        path: &args.scenario,
        parameter: args.parameter.clone(),
        from: args.from,
        to: args.to,
        parts: args.steps,
        until: until.map_err(|error| wrong(harmless(&format!("--until: {error}"))))?,
        seeds: selection.seeds.clone(),
        strategies: selection.strategies.names.clone(),
        case,
        jobs: selection.campaign(scenario.as_slice()).jobs,
        worlds: selection.world,
        deterministic: selection.deterministic,
    };
    if let Some(scenario) = &scenario {
        complain(&scenario.warning_lines());
    }
    let stop = interrupt::listen();
    let _folder =
        Folder::of_results(&args.out, &Writes::of(ResultKind::Search, scenario.as_slice()))?;
    let mut counter = None;
    let found = search.run_demanding(args.demand.guarantee, stop, &mut |runs, values| {
        counter.get_or_insert_with(|| RunCounter::new(runs * values)).add(runs);
    });
    drop(counter);
    let Found { curves, interrupted, disagreements } =
        found.map_err(|error| wrong(harmless(&error.to_string())))?;
    let ran = |curve: &Curve| curve.seen.values().any(|seen| seen.runs > 0);
    if !curves.iter().any(ran) {
        if interrupted {
            complain("interrupted before the first value was finished; nothing was written\n");
            return Ok(Exit::Interrupted);
        }
        complain("nothing ran: no run matches the selected seeds, strategies and case\n");
        return Ok(Exit::NothingRan);
    }
    let searched = searched(args, &search.until, &curves);
    let mut output = Output::default();
    match args.format {
        Format::Human => output.print(&table(&searched, screen())),
        Format::Json => output.print_verbatim(&jsonl(&searched)),
    }
    for curve in &curves {
        if let Some(repetition) = curve.repetition() {
            let (case, strategy) = &curve.name;
            complain(&format!("{} / {strategy}: {repetition}\n", shown_case(case)));
        }
    }
    write_search(&args.out, &searched).map_err(wrong)?;
    if args.format == Format::Human {
        output.print(&format!("\ncurves: {}\n", args.out.join("search.svg").display()));
    }
    if let Some(first) = disagreements.first() {
        return Ok(disagree(first, disagreements.len() as u64));
    }
    if interrupted {
        complain(
            "interrupted: partial results were written; values are missing, so a threshold may be \
             less precise\n",
        );
        return Ok(Exit::Interrupted);
    }
    for curve in &curves {
        let mut values = curve.seen.iter();
        if let Some((units, seen)) = values.find(|(_, seen)| seen.is_undecided()) {
            let (case, strategy) = &curve.name;
            let case = shown_case(case);
            let parameter = &args.parameter;
            let value = args.from.with(*units);
            let why = if seen.untested == seen.runs {
                "tested nothing, as when a fault comes after the end of the input"
            } else {
                "failed or lack evidence"
            };
            complain(&format!(
                "inconclusive: runs of {case} / {strategy} with {parameter} = {value} {why}, so \
                 the threshold may be elsewhere; `run` with that value prints the reason\n"
            ));
            return Ok(output.exit(Exit::Inconclusive));
        }
    }
    let has_only_claims = matches!(search.until, Until::Broken)
        && args.demand.guarantee.is_none()
        && scenario.iter().any(|scenario| !scenario.cases.is_empty());
    let mut seen = curves.iter().flat_map(|curve| curve.seen.values());
    if has_only_claims && seen.all(|seen| seen.found == 0) {
        complain(
            "note: a strategy's claim can allow losses and duplicates; to search for those too, add \
             --guarantee exactly-once\n",
        );
    }
    Ok(output.exit(Exit::Held))
}

/// What was searched, as it is reported.
fn searched(args: &SearchArgs, until: &Until, curves: &[Curve]) -> reported::Search {
    let value = |units: u64| Value { units, text: args.from.with(units).to_string() };
    let quantity = until.quantity();
    let point = |(units, seen): (&u64, &Seen)| reported::Point {
        value: value(*units),
        runs: seen.runs,
        found: seen.found,
        is_undecided: seen.is_undecided(),
        unrepeated: (seen.repeated + seen.unrepeated > 0).then_some(seen.unrepeated),
        measured: quantity.map(|_| seen.number.n + seen.number.beyond),
        mean: seen.number.mean().filter(|_| !seen.number.is_incomplete()),
    };
    let curve = |curve: &Curve| reported::Curve {
        case: curve.name.0.clone(),
        strategy: curve.name.1.clone(),
        border: curve.border.map(|(before, after)| (value(before), value(after))),
        crossings: curve.crossings,
        points: curve.seen.iter().map(point).collect(),
    };
    reported::Search {
        parameter: args.parameter.clone(),
        unit: match args.from {
            Amount::Number(_) => Unit::Count,
            Amount::Duration(_) => Unit::Nanoseconds,
            Amount::Percent(_) => Unit::Millionths,
        },
        from: args.from.to_string(),
        to: args.to.to_string(),
        until: until.to_string(),
        quantity: quantity.map(|quantity| (quantity.name().to_string(), quantity.unit())),
        curves: curves.iter().map(curve).collect(),
    }
}
