//! Finds the run that `replay` and `shrink` are about, and the case of a `search`.

use super::args::OneRun;
use super::output::{UsageError, wrong};
use super::selection::{CaseFilter, label_noun, short_name};
use aftermath_judge::plan::runs_of_seed;
use aftermath_judge::record::{RunId, quote};
use aftermath_record::history::SCENARIO;
use aftermath_record::words::distinct;
use aftermath_runner::explore::application_steps::SteppedApplication;
use aftermath_runner::explore::cluster_search::aimed_cluster;
use aftermath_scenario::config::{AnyCase, Scenario};

/// Choices that an error lists.
const CHOICES_MAX: usize = 40;

/// The case and run that the options name. The default is the first case, the first seed and the
/// first stratum.
///
/// # Errors
/// When the options fit no case or several, or there is no such stratum.
pub fn choose<'a>(
    scenario: &'a Scenario,
    run: &OneRun,
) -> Result<(AnyCase<'a>, RunId), UsageError> {
    let case = case(scenario, run)?;
    let seed = run.seed.unwrap_or(scenario.seeds.start);
    if matches!(case, AnyCase::Service(case) if aimed_cluster(case).is_some()) {
        return Err(wrong(format!(
            "{}: the faults of an aimed search depend on its earlier runs, so a seed does not \
             repeat a run; name the run's own scenario, which is runs/SCENARIO/CASE/{seed}/{SCENARIO} \
             in the output folder of `run` or `campaign`",
            scenario.path
        )));
    }
    if matches!(case, AnyCase::Service(case) if SteppedApplication::of(scenario, case).is_some()) {
        return Err(wrong(format!(
            "{}: the steps of an application depend on a run without faults, so a seed does not \
             repeat one; name the step's own scenario, which is runs/SCENARIO/CASE/{seed}-STEP/{SCENARIO} \
             in the output folder of `run`",
            scenario.path
        )));
    }
    match (runs_of_seed(case), run.stratum) {
        (None, Some(_)) => Err(wrong("the case is not stratified; omit --stratum")),
        (Some(count), Some(stratum)) if stratum >= count => {
            Err(wrong(format!("--stratum must be from 0 to {}", count - 1)))
        }
        (count, stratum) => Ok((case, RunId { seed, stratum: count.and(stratum.or(Some(0))) })),
    }
}

/// The full name of the case that `--case` selects in a command that takes only one.
///
/// # Errors
/// When there is no such case, or the name is that of a matrix with several cases.
pub fn one_case(scenario: &Scenario, name: &str) -> Result<String, UsageError> {
    let filter = CaseFilter::new(std::slice::from_ref(scenario), &[name.to_string()])?;
    let names = scenario.every_case().map(|case| case.name().to_string());
    let mut selected = distinct(names.filter(|case| filter.selects(case)));
    if selected.len() == 1 {
        return Ok(selected.remove(0));
    }
    let count = selected.len();
    let choices = choices(selected.iter().map(|case| case_option(scenario, case)).collect());
    let name = name.escape_debug();
    Err(wrong(format!("`{name}` has {count} cases; choose one of:{choices}")))
}

/// The case of that name under that strategy.
fn case<'a>(scenario: &'a Scenario, run: &OneRun) -> Result<AnyCase<'a>, UsageError> {
    let name = run.case.as_ref().map(|name| one_case(scenario, name)).transpose()?;
    let is_named = |case: &AnyCase| name.as_ref().is_none_or(|name| *name == case.name());
    let has_label = |case: &AnyCase| run.strategy.as_ref().is_none_or(|name| *name == case.label());
    let found: Vec<_> = scenario.every_case().filter(is_named).filter(has_label).collect();
    // Of several cases the first, as of seeds and strata; but its strategy must be clear.
    let of_first = found.iter().filter(|case| case.name() == found[0].name()).count();
    let (problem, offered) = match found[..] {
        [first, ..] if of_first == 1 => return Ok(first),
        [] => {
            let noun = label_noun(std::slice::from_ref(scenario));
            (format!("no such case and {noun}"), scenario.every_case().collect())
        }
        _ => ("several runs match".to_string(), found),
    };
    let choices = choices(offered.into_iter().map(|case| run_options(scenario, case)).collect());
    Err(wrong(format!("{problem}; choose one of:{choices}")))
}

/// The option that selects a case.
fn case_option(scenario: &Scenario, case: &str) -> String {
    format!("--case {}", quote(short_name(std::slice::from_ref(scenario), case)))
}

/// The options that select a case under one strategy or variant.
fn run_options(scenario: &Scenario, case: AnyCase) -> String {
    let flag = if scenario.services.is_empty() { "--strategy" } else { "--variant" };
    format!("{} {flag} {}", case_option(scenario, case.name()), quote(case.label()))
}

/// The first of these choices, each on a line of its own.
fn choices(all: Vec<String>) -> String {
    let mut text = String::new();
    for choice in all.iter().take(CHOICES_MAX) {
        text += &format!("\n  {choice}");
    }
    if all.len() > CHOICES_MAX {
        text += &format!("\n  and {} more", all.len() - CHOICES_MAX);
    }
    text
}
