//! Finds the run that `replay` and `shrink` are about.

use super::args::OneRun;
use super::selection::full_name;
use aftermath_runner::judge::record::RunId;
use aftermath_runner::plan::runs_of_seed;
use aftermath_scenario::config::{AnyCase, Scenario};

/// Choices that an error lists.
const CHOICES_MAX: usize = 40;

/// The case and run that the options name. The default is the first case, the first seed and the
/// first stratum.
///
/// # Errors
/// When the options fit no case or several, or there is no such stratum.
pub fn choose<'a>(scenario: &'a Scenario, run: &OneRun) -> Result<(AnyCase<'a>, RunId), String> {
    let case = case(scenario, run)?;
    let seed = run.seed.unwrap_or(scenario.seeds.start);
    match (runs_of_seed(case), run.stratum) {
        (None, Some(_)) => Err("the case is not stratified; omit --stratum".to_string()),
        (Some(count), Some(stratum)) if stratum >= count => {
            Err(format!("--stratum must be from 0 to {}", count - 1))
        }
        (count, stratum) => Ok((case, RunId { seed, stratum: count.and(stratum.or(Some(0))) })),
    }
}

/// The case of that name under that strategy.
fn case<'a>(scenario: &'a Scenario, run: &OneRun) -> Result<AnyCase<'a>, String> {
    let name = run.case.as_ref().map(|name| full_name(std::slice::from_ref(scenario), name));
    let named = |found: &AnyCase| name.as_ref().is_none_or(|name| *name == found.name());
    let by = |found: &AnyCase| run.strategy.as_ref().is_none_or(|name| *name == found.label());
    let found: Vec<_> = scenario.every_case().filter(named).filter(by).collect();
    let lines = |cases: &[AnyCase]| -> String {
        let line =
            |case: &AnyCase| format!("\n  --case '{}' --strategy '{}'", case.name(), case.label());
        let left_out = match cases.len().saturating_sub(CHOICES_MAX) {
            0 => String::new(),
            count => format!("\n  and {count} more"),
        };
        cases.iter().take(CHOICES_MAX).map(line).collect::<String>() + &left_out
    };
    // Of several cases the first, as of seeds and strata; but its strategy must be clear.
    let of_first = found.iter().filter(|case| case.name() == found[0].name()).count();
    match found[..] {
        [first, ..] if of_first == 1 => Ok(first),
        [] => {
            let all: Vec<_> = scenario.every_case().collect();
            Err(format!("no such case and strategy; choose one of:{}", lines(&all)))
        }
        _ => Err(format!("several runs match; choose one of:{}", lines(&found))),
    }
}
