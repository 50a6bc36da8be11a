//! `aftermath check`: runs held against a baseline. Silent if nothing has changed.

mod findings;
mod scope;

use super::args::CheckArgs;
use super::exit::Exit;
use super::folder::{Folder, Writes, folder_of};
use super::output::{Output, UsageError, check_real_runs, complain, disagree, harmless, wrong};
use super::selection::{CaseFilter, NO_CASE, known, load, require, require_matches, set_mode};
use super::{interrupt, progress};
use crate::baseline::{Baseline, FailOn, RUNS_MAX, Rows, rows};
use aftermath_core::Registry;
use aftermath_core::hosts::Feature;
use aftermath_record::files;
use aftermath_record::measure::bare_share_warning;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{CaseName, Record};
use aftermath_record::success::PassDecision;
use aftermath_record::summary::{BaselineCheck, Report};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::add_timelines;
use aftermath_scenario::config::Scenario;
use aftermath_tables::diagnostic::nearest;
use findings::Findings;
use scope::Scope;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

const HOW_TO_BUDGET: &str =
    "--fail-on budget needs a limit in it, such as:\n  [budget]\n  \"*\" = [\"downtime < 1s\"]";

/// Runs scenarios and prints the changes since the baseline, or writes a new one.
pub fn check(args: &CheckArgs, registry: &Registry) -> Result<Exit, UsageError> {
    if args.fail_on == FailOn::Budget && !args.tolerance.is_empty() {
        return Err(wrong(
            "--tolerance does not apply to budgets; remove it, or use --fail-on regression",
        ));
    }
    // Budgets may name any case, so all cases are read, and must be valid, whatever `--case` says.
    let mut whole = load(&args.scenarios, &[], registry)?;
    for scenario in &mut whole {
        scenario.demanded = args.demand.guarantee;
    }
    set_mode(&mut whole, args.selection.deterministic)?;
    let cases = CaseFilter::new(&whole, &args.cases.names)?;
    let scope = Scope { args, scenarios: &whole, cases: &cases };
    let mut scenarios = whole.clone();
    cases.apply(&mut scenarios);
    require(&scenarios, Feature::Check)?;
    known(&args.selection.strategies.names, &scenarios, registry)?;
    require_matches(&scenarios, &args.cases.names, &args.selection.strategies.names)?;
    let campaign = args.selection.campaign(&scenarios);
    // Before hours of work, not after.
    let baseline = baseline(args, &whole);
    let mut baseline = baseline.map_err(|message| wrong(harmless(&message)))?;
    if campaign.blocks().iter().any(|block| !block.case.has_history()) {
        let warnings = baseline.budgets.iter().filter_map(|it| bare_share_warning(&it.text));
        complain(&String::from_iter(warnings));
    }
    for block in campaign.blocks() {
        let budgets = baseline.budgets.iter().filter(|budget| budget.is_about(&block.name()));
        for quantity in budgets.filter_map(|budget| budget.quantity()) {
            let probes = block.case.require_probes(quantity);
            probes.map_err(|why| wrong(format!("{}: {why}", args.baseline.display())))?;
        }
    }
    let runs = campaign.runs();
    if runs > RUNS_MAX as u64 {
        return Err(wrong(format!(
            "{runs} runs, at most {RUNS_MAX} in a baseline; select fewer seeds with --seeds"
        )));
    }
    campaign.check().map_err(wrong)?;
    if runs == 0 {
        complain(NO_CASE);
        return Ok(Exit::NothingRan);
    }
    if args.fail_on == FailOn::Budget {
        require_budget(&args.baseline, &baseline, &campaign)?;
    }
    let stop = interrupt::listen();
    let written = followed(&args.baseline);
    let _of_baseline = args.bless.then(|| Folder::of_file(&written)).transpose()?;
    let _made = args.out.as_deref().map(Folder::make).transpose()?;
    if args.out.as_deref().is_some_and(|out| is_of_report(out, &written)) {
        return Err(wrong(format!(
            "{} is a file of the report in --out; give the baseline another name",
            args.baseline.display()
        )));
    }
    let writes = Writes::of(ResultKind::Report, &scenarios);
    let _of_report = args.out.as_deref().map(|out| Folder::of_results(out, &writes)).transpose()?;
    let counter = progress::RunCounter::new(runs);
    let real = args.out.as_deref().map_or_else(RealRuns::default, RealRuns::in_folder);
    let mut outcome = campaign.run_with(Some(&real), &|_| counter.add(1), stop);
    drop(counter);
    if stop.load(Ordering::Relaxed) && (outcome.records.len() as u64) < runs {
        complain("interrupted: nothing was compared, and nothing was written\n");
        return Ok(Exit::Interrupted);
    }
    check_real_runs(&real)?;
    if let Some(first) = outcome.disagreements.first() {
        return Ok(disagree(first, outcome.disagreements.len() as u64));
    }
    outcome
        .accept_losses(&campaign.blocks(), |name, runs| accepts_loss(args, &baseline, name, runs));
    let now = rows(&campaign.blocks(), &outcome.records);
    let findings = Findings::of(args, &outcome, &baseline, &now, &|name| scope.covers(name));
    let mut output = Output::in_format(args.format);
    output.print_these(&outcome.records);
    output.tell(&findings.text);
    if let Some(note) = scope.partial_note(&now) {
        output.tell(&format!("{note}\n"));
    }
    let mut both = now.iter().filter_map(|(name, row)| Some((baseline.rows.get(name)?, row)));
    if !args.bless
        && args.fail_on != FailOn::Budget
        && let Some((before, _)) = both.find(|(before, now)| before.seeds != now.seeds)
    {
        let seeds = format!("{}..{}", before.seeds.start, before.seeds.end);
        complain(&format!(
            "the baseline has seeds {seeds}: run with `--seeds {seeds}`, or `--bless`\n"
        ));
    }
    finish(&scope, &campaign, &outcome, &mut baseline, now, (findings.check, findings.decision))?;
    if args.bless {
        output.tell(&format!("baseline: {}\n", args.baseline.display()));
    }
    Ok(output.exit(findings.decision.into()))
}

/// Whether the baseline accepts the losses of these runs of a case. It does so by having their numbers,
/// so that any change of them is noticed, or else by a budget for what they have lost.
fn accepts_loss(args: &CheckArgs, baseline: &Baseline, case: &CaseName, runs: &[&Record]) -> bool {
    if args.bless || args.fail_on != FailOn::Budget && baseline.rows.contains_key(case) {
        return true;
    }
    let budgets = || baseline.budgets.iter().filter(|budget| budget.is_about(case));
    let has_budget = |quantity| budgets().any(|budget| budget.quantity() == Some(quantity));
    runs.iter().all(|run| {
        let missing = run.counts.inputs.map_or(0, |inputs| inputs.missing);
        run.counts.lost > 0 && has_budget(Quantity::Lost)
            || missing > 0 && has_budget(Quantity::InputsMissing)
    })
}

/// Fails unless a budget applies to a case that is to run: a check of no budget would always pass.
fn require_budget(path: &Path, baseline: &Baseline, campaign: &Campaign) -> Result<(), UsageError> {
    let blocks = campaign.blocks();
    let mut names = blocks.iter().filter(|block| block.runs() > 0).map(|block| block.name());
    if names.any(|name| baseline.budgets.iter().any(|budget| budget.is_about(&name))) {
        return Ok(());
    }
    Err(wrong(format!("{}: no budget applies to these cases; {HOW_TO_BUDGET}", path.display())))
}

/// Writes the report and the baseline, as far as they are wanted.
fn finish(
    scope: &Scope,
    campaign: &Campaign,
    outcome: &Outcome,
    baseline: &mut Baseline,
    now: Rows,
    (told, decision): (BaselineCheck, PassDecision),
) -> Result<(), UsageError> {
    let args = scope.args;
    if let Some(out) = &args.out {
        let records = &outcome.records;
        let lines = |file: &mut dyn Write| file.write_all(files::records_jsonl(records).as_bytes());
        let baseline = Some(told);
        let mut report = Report {
            baseline,
            own_decision: Some(decision),
            ..Report::of(records, &outcome.cases)
        };
        report.warnings.extend(scope.partial_note(&now));
        add_timelines(&mut report, &campaign.blocks(), campaign.jobs);
        write::write_report(out, &report, lines).map_err(wrong)?;
    }
    if args.bless {
        // Another process may have written the file meanwhile.
        if let Some(there) = Baseline::read(&args.baseline).map_err(wrong)? {
            *baseline = there;
        }
        baseline.rows.retain(|name, _| !scope.covers(name));
        baseline.rows.extend(now);
        let shown = args.baseline.display();
        let written = baseline.write(&followed(&args.baseline));
        written.map_err(|error| wrong(format!("{shown} cannot be written: {error}")))?;
    }
    Ok(())
}

/// Where a link leads, or the path itself: a link stays one.
fn followed(path: &Path) -> PathBuf {
    let to = |to: PathBuf| path.parent().unwrap_or(Path::new("")).join(to);
    path.canonicalize().or_else(|_| path.read_link().map(to)).unwrap_or(path.to_path_buf())
}

/// Whether the baseline is a file that a report in this folder would replace.
fn is_of_report(out: &Path, written: &Path) -> bool {
    let name = written.file_name().and_then(|name| name.to_str());
    name.is_some_and(|name| ResultKind::Report.has_file(name))
        && matches!(
            (out.canonicalize(), folder_of(written).canonicalize()),
            (Ok(out), Ok(folder)) if out == folder
        )
}

/// The baseline to compare with; an empty one if it is to be written for the first time.
fn baseline(args: &CheckArgs, scenarios: &[Scenario]) -> Result<Baseline, String> {
    let path = &args.baseline;
    let baseline = Baseline::read(path).map_err(|error| error.to_string())?;
    let missing = baseline.is_none();
    let baseline = baseline.unwrap_or_default();
    let known: BTreeSet<&str> = baseline.rows.keys().map(|name| &*name.scenario).collect();
    if args.fail_on == FailOn::Budget {
        if missing {
            return Err(format!("{}: there is no such file; {HOW_TO_BUDGET}", path.display()));
        }
    } else if !args.bless && !scenarios.iter().any(|scenario| known.contains(&*scenario.name)) {
        let what = match () {
            () if missing => "there is no such file".to_string(),
            () if known.is_empty() => "nothing has been measured yet".to_string(),
            () => {
                let known: Vec<&str> = known.into_iter().collect();
                format!("it covers other scenarios: {}", known.join(", "))
            }
        };
        return Err(format!(
            "{}: {what}; run the same command with --bless to record a baseline",
            path.display()
        ));
    }
    budgets(path, &baseline, scenarios)?;
    Ok(baseline)
}

/// Whether every budget is about something that there is, or was when the baseline was written.
fn budgets(path: &Path, baseline: &Baseline, scenarios: &[Scenario]) -> Result<(), String> {
    let mut names: Vec<CaseName> = baseline.rows.keys().cloned().collect();
    for scenario in scenarios {
        names.extend(scenario.every_case().map(|case| CaseName {
            scenario: scenario.name.clone(),
            case: case.name().to_string(),
            strategy: case.label().to_string(),
        }));
    }
    let unknown = |budget: &&crate::baseline::Budget| !names.iter().any(|n| budget.is_about(n));
    let Some(budget) = baseline.budgets.iter().find(unknown) else { return Ok(()) };
    let texts: Vec<String> = names.iter().map(CaseName::to_string).collect();
    let near = nearest(&budget.pattern, texts.iter().map(String::as_str));
    let help = near.or(texts.first().map(String::as_str)).unwrap_or("*");
    Err(format!(
        "{}: the budget \"{}\" applies to \"{}\", but there is no such case; write \"SCENARIO / CASE / \
         STRATEGY\", such as \"{help}\", where `*` matches anything",
        path.display(),
        budget.text,
        budget.pattern
    ))
}
