//! The scenarios, cases and seeds that a command runs.

use super::args::{Aim, Command, Demand, Selection};
use super::output::{UsageError, complain, wrong};
use crate::pick::is_application;
use aftermath_core::Registry;
use aftermath_core::hosts::Feature;
use aftermath_judge::record::quote;
use aftermath_record::words::{distinct, list, plural, shown_case};
use aftermath_runner::explore::campaign::{Block, Campaign};
use aftermath_scenario as scenario;
use aftermath_scenario::config::{AnyCase, InputConfig, Scenario};
use aftermath_tables::diagnostic::nearest;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

impl Command {
    /// The values of `--strategy`.
    pub fn strategies(&self) -> &[String] {
        match self {
            Command::Run(args) => &args.selection.strategies.names,
            Command::Check(args) => &args.selection.strategies.names,
            Command::Campaign(args) => &args.selection.strategies.names,
            Command::Search(args) => &args.selection.strategies.names,
            Command::Pick(args) => &args.selection.strategies.names,
            Command::Sweep(args) => &args.strategies.names,
            Command::Replay(args) => args.run.strategy.as_slice(),
            Command::Shrink(args) => args.run.strategy.as_slice(),
            Command::Init(_)
            | Command::Compare(_)
            | Command::History(_)
            | Command::Report(_)
            | Command::List(_)
            | Command::Schema(_)
            | Command::Completions(_) => &[],
        }
    }
}

impl Selection {
    pub fn campaign<'a>(&self, scenarios: &'a [Scenario]) -> Campaign<'a> {
        Campaign {
            scenarios,
            seeds: self.seeds.clone(),
            strategies: self.strategies.names.clone(),
            jobs: self.jobs.map_or_else(|| Campaign::of(scenarios).jobs, usize::from),
            worlds: self.world,
        }
    }
}

/// Reads scenarios, and reports the errors of all of them. With names of `cases`, errors in other
/// cases do not count.
pub fn load(
    paths: &[PathBuf],
    cases: &[String],
    registry: &Registry,
) -> Result<Vec<Scenario>, UsageError> {
    let mut scenarios: Vec<Scenario> = Vec::new();
    let mut problems = String::new();
    for path in paths {
        match scenario::load_cases(path, registry, None, cases) {
            Ok(scenario) => {
                if let Some(other) = scenarios.iter().find(|other| other.name == scenario.name) {
                    problems += &format!(
                        "error: {} and {} are both called `{}`; change the `name` of one\n",
                        other.path, scenario.path, scenario.name
                    );
                }
                complain(&scenario.warning_lines());
                scenarios.push(scenario);
            }
            Err(diagnostics) => problems += &format!("{diagnostics}\n"),
        }
    }
    if problems.is_empty() { Ok(scenarios) } else { Err(UsageError(problems)) }
}

/// As [`load`], with `--aimed` if that is given.
pub fn load_with_aim(
    paths: &[PathBuf],
    cases: &[String],
    aim: &Aim,
    registry: &Registry,
) -> Result<Vec<Scenario>, UsageError> {
    let own = load(paths, cases, registry)?;
    if !aim.aimed {
        return Ok(own);
    }
    let has_faults = |scenario: &&Scenario| {
        scenario.cases.iter().any(|case| !case.config.faults.is_empty())
            || scenario.services.iter().any(|case| !case.config.faults.is_empty())
    };
    for scenario in own.iter().filter(has_faults) {
        complain(&format!(
            "warning: --aimed replaces the [[fault]] of {}, which is not tried\n",
            scenario.name
        ));
    }
    let aimed = paths.iter().map(|path| scenario::load_aimed(path, registry, cases));
    aimed
        .collect::<Result<_, _>>()
        .map_err(|errors| UsageError(format!("with --aimed:\n{errors}\n")))
}

/// Applies `--guarantee`.
pub fn set_demand(scenarios: &mut [Scenario], demand: &Demand) {
    for scenario in scenarios {
        scenario.demanded = demand.guarantee;
    }
}

/// Applies `--deterministic`.
pub fn set_mode(scenarios: &mut [Scenario], deterministic: bool) -> Result<(), UsageError> {
    if deterministic {
        scenarios.iter_mut().try_for_each(Scenario::make_deterministic).map_err(wrong)?;
    }
    Ok(())
}

/// The name of the case that tables show as `name`; else `name` itself.
fn full_name(scenarios: &[Scenario], name: &str) -> String {
    let cases = || scenarios.iter().flat_map(Scenario::every_case).map(|case| case.name());
    let found = cases().find(|case| *case == name);
    found.or_else(|| cases().find(|case| shown_case(case) == name)).unwrap_or(name).to_owned()
}

/// The name of a case as tables show it, unless `--case` would take that for another case.
pub fn short_name<'a>(scenarios: &[Scenario], case: &'a str) -> &'a str {
    let shown = shown_case(case);
    if shown == case || full_name(scenarios, shown) == case { shown } else { case }
}

/// What `--strategy` and its alias `--variant` choose among in these scenarios.
pub fn label_noun(scenarios: &[Scenario]) -> &'static str {
    let has_strategies = scenarios.iter().any(|scenario| scenario.services.is_empty());
    if scenarios.is_empty() || has_strategies { "strategy" } else { "variant" }
}

/// Keeps only the cases that these values of `--case` select.
pub fn keep_cases(scenarios: &mut Vec<Scenario>, names: &[String]) -> Result<(), UsageError> {
    CaseFilter::new(scenarios, names)?.apply(scenarios);
    Ok(())
}

/// The cases that `--case` selects; all of them without that option.
pub struct CaseFilter(Vec<CasePattern>);

/// What one value of `--case` stands for.
enum CasePattern {
    /// The case with this full name.
    Case(String),
    /// Every case of a matrix. The names of its cases start with this text: `interval, ` for
    /// `interval, timing.interval=2s`.
    Matrix(String),
}

impl CaseFilter {
    /// Resolves the values of `--case`. A name that no case has as a whole stands for the matrix with
    /// that name.
    ///
    /// # Errors
    /// If a name selects no case of these scenarios.
    pub fn new(scenarios: &[Scenario], names: &[String]) -> Result<CaseFilter, UsageError> {
        let cases = scenarios.iter().flat_map(Scenario::every_case);
        let all = distinct(cases.map(|case| case.name().to_string()));
        let mut patterns = Vec::new();
        for name in names {
            let name = full_name(scenarios, name);
            let pattern = if all.contains(&name) {
                CasePattern::Case(name.clone())
            } else {
                CasePattern::Matrix(format!("{name}, "))
            };
            if !all.iter().any(|case| pattern.matches(case)) {
                let names = all.iter().map(|case| quote(short_name(scenarios, case)));
                let choices: String = names.map(|case| format!("\n  --case {case}")).collect();
                let name = name.escape_debug();
                return Err(wrong(format!("there is no case `{name}`; choose from:{choices}")));
            }
            patterns.push(pattern);
        }
        Ok(CaseFilter(patterns))
    }

    /// Whether the case with this full name is selected.
    pub fn selects(&self, case: &str) -> bool {
        self.0.is_empty() || self.0.iter().any(|pattern| pattern.matches(case))
    }

    /// As [`CaseFilter::selects`], for a case that no scenario has any more. It may have had a
    /// matrix that it has lost since, or the reverse, so each name stands for both.
    pub fn selects_former(&self, case: &str) -> bool {
        let is_named = |pattern: &CasePattern| match pattern {
            CasePattern::Case(name) => case.starts_with(&format!("{name}, ")),
            CasePattern::Matrix(start) => start.strip_suffix(", ") == Some(case),
        };
        self.selects(case) || self.0.iter().any(is_named)
    }

    /// Removes the other cases, and the scenarios that have no case left.
    pub fn apply(&self, scenarios: &mut Vec<Scenario>) {
        if self.0.is_empty() {
            return;
        }
        for scenario in scenarios.iter_mut() {
            scenario.cases.retain(|case| self.selects(&case.name));
            scenario.services.retain(|case| self.selects(&case.name));
        }
        scenarios.retain(|scenario| scenario.every_case().next().is_some());
    }
}

impl CasePattern {
    fn matches(&self, case: &str) -> bool {
        match self {
            CasePattern::Case(name) => case == name,
            CasePattern::Matrix(start) => case.starts_with(start),
        }
    }
}

/// Rejects a command that the backend of some case does not support.
pub fn require(scenarios: &[Scenario], command: Feature) -> Result<(), UsageError> {
    for scenario in scenarios {
        for case in scenario.every_case() {
            let Err(mut error) = case.capabilities().require(command) else { continue };
            if let Some(lacks) = lacks_for_virtual_time(scenario, case) {
                // The usual hint, to add `--deterministic`, would only lead to another error.
                error.hint = lacks;
            }
            return Err(wrong(format!("{}: {error}", scenario.path)));
        }
    }
    Ok(())
}

/// What this machine lacks, if a cluster in real time could not run in virtual time either.
fn lacks_for_virtual_time(scenario: &Scenario, case: AnyCase) -> Option<String> {
    if case.cluster()?.deterministic {
        return None;
    }
    // The scenario's folder is as open in one kind of time as in the other, so it is left out.
    scenario.registry.machine_check()?(Path::new("/")).err()
}

/// Rejects a `--strategy` that this program does not know. The error offers the names that fit
/// `scenarios`: strategies, variants of a service, or guarantees of an engine's consumer.
pub fn known(
    strategies: &[String],
    scenarios: &[Scenario],
    registry: &Registry,
) -> Result<(), UsageError> {
    let of_cases = scenarios.iter().flat_map(|scenario| &scenario.services);
    let names: Vec<&str> =
        registry.labels().chain(of_cases.map(|case| case.config.label())).collect();
    let is_known = |name: &&String| names.contains(&&***name) || registry.service(name).is_some();
    let Some(unknown) = strategies.iter().find(|name| !is_known(name)) else {
        return Ok(());
    };
    let mut offered: Vec<String> = Vec::new();
    if scenarios.is_empty() || scenarios.iter().any(|scenario| scenario.services.is_empty()) {
        offered.extend(registry.iter().map(|entry| entry.name.to_string()));
    }
    let services = scenarios.iter().flat_map(|scenario| &scenario.services);
    offered.extend(services.map(|case| case.config.label().to_string()));
    let offered = distinct(offered.into_iter());
    let known = offered.join(", ");
    let near = nearest(unknown, offered.iter().map(String::as_str));
    let near = near.map_or(String::new(), |near| format!(" did you mean `{near}`?"));
    let noun = label_noun(scenarios);
    let repeat = format!(" repeat --{noun} to select several;");
    let several = if unknown.contains(',') { &repeat } else { "" };
    let unknown = unknown.escape_debug();
    Err(wrong(format!("there is no {noun} `{unknown}`;{near}{several} there are: {known}")))
}

/// Rejects a `--case` or `--strategy` that selects no run beside others that do. The result would
/// pass without something that was asked for.
pub fn require_matches(
    scenarios: &[Scenario],
    cases: &[String],
    strategies: &[String],
) -> Result<(), UsageError> {
    let has_match = |cases: &[String], strategies: &[String]| {
        let filter = CaseFilter::new(scenarios, cases)?;
        let mut all = scenarios.iter().flat_map(Scenario::every_case);
        Ok(all.any(|case| {
            filter.selects(case.name())
                && (strategies.is_empty() || strategies.iter().any(|name| case.uses(name)))
        }))
    };
    // If nothing at all is selected, the command says that nothing ran.
    if !has_match(cases, strategies)? {
        return Ok(());
    }
    let noun = label_noun(scenarios);
    for name in strategies {
        if !has_match(cases, std::slice::from_ref(name))? {
            return Err(wrong(format!(
                "--{noun} {} selects no run, since no selected case lists it; add it to the \
                 scenario, or omit the option",
                quote(name)
            )));
        }
    }
    for name in cases {
        if !has_match(std::slice::from_ref(name), strategies)? {
            return Err(wrong(format!(
                "--case {} selects no run, since it lists no selected {noun}; select one of its own, \
                 or omit the option",
                quote(name)
            )));
        }
    }
    Ok(())
}

pub const NO_CASE: &str = "nothing ran: no case matches the selection; --strategy and \
    --variant select among the scenario's `strategies` or `service.variants`, so add yours there\n";

/// The purpose of a scenario, and its runs: "200 runs: 2 cases, 5 strategies, 20 seeds (0 to 19)".
pub fn describe(scenario: &Scenario, campaign: &Campaign) -> String {
    let mut blocks = campaign.blocks();
    blocks.retain(|block| block.scenario.name == scenario.name);
    let different = |name: fn(&Block) -> String| distinct(blocks.iter().map(name)).len() as u64;
    let cases = plural(different(|block| block.case.name().to_string()), "case");
    let strategies = different(|block| block.case.label().to_string());
    let strategies = match (strategies, scenario.services.is_empty()) {
        (1, true) => "1 strategy".to_string(),
        (several, true) => format!("{several} strategies"),
        (applications, false) if blocks.iter().any(|block| is_application(block.case)) => {
            plural(applications, "application")
        }
        (workloads, false) if scenario.services[0].config.cluster().is_some() => {
            plural(workloads, "workload")
        }
        (variants, false) => plural(variants, "variant"),
    };
    let seeds = campaign.seeds.as_ref().unwrap_or(&scenario.seeds);
    let seeds = match seeds.end.saturating_sub(seeds.start) {
        0 => "no seed".to_string(),
        1 => format!("seed {}", seeds.start),
        several => format!("{several} seeds ({} to {})", seeds.start, seeds.end - 1),
    };
    let failures = blocks.iter().map(|block| match block.case {
        AnyCase::Strategy(case) => case.config.failures().len() as u64,
        AnyCase::Service(_) => 0,
    });
    let instants = match (failures.max(), blocks.iter().filter_map(|block| block.strata).max()) {
        (Some(most @ 2..), _) => format!(", up to {}", plural(most, "failure")),
        (_, Some(most)) => format!(", {} of the fault", plural(most.into(), "instant")),
        (_, None) => String::new(),
    };
    let runs = plural(blocks.iter().map(Block::runs).sum(), "run");
    let notes = virtual_time(&blocks);
    let name = &scenario.name;
    let about = &scenario.about;
    let colon = if about.is_empty() { "" } else { ": " };
    let left_out: String =
        left_out(scenario).into_iter().map(|line| format!("  {line}\n")).collect();
    format!(
        "{name}{colon}{about}\n  {runs}: {cases}, {strategies}, {seeds}{instants}\n{notes}{left_out}"
    )
}

/// Says which clusters are deterministic, since their tables look like those of real time.
fn virtual_time(blocks: &[Block]) -> String {
    let deterministic = blocks.iter().filter(|block| block.case.is_deterministic_cluster());
    let names = distinct(deterministic.clone().map(|block| format!("\"{}\"", block.case.name())));
    let is_charged = |block: &&Block| block.case.cluster().is_some_and(|it| it.computing.is_some());
    let computing = match deterministic.clone().filter(is_charged).count() {
        0 => "computing takes no time",
        all if all == deterministic.clone().count() => {
            "they include measured CPU time, and so vary"
        }
        _ => "computing takes time only in cases with [computing]",
    };
    let which = match deterministic.count() {
        0 => return String::new(),
        all if all == blocks.len() => String::new(),
        _ => format!(" in {}", list(names)),
    };
    format!("  times are virtual{which}: {computing}\n")
}

/// How many rows of each recorded stream are malformed and left out, if any are.
fn left_out(scenario: &Scenario) -> BTreeSet<String> {
    let inputs = scenario.every_case().map(AnyCase::input);
    let lines = inputs.filter_map(|input| match input {
        InputConfig::Events(events) if events.left_out > 0 => {
            let rows = plural(events.left_out, "malformed row");
            Some(format!("{rows} of {} skipped", events.file.display()))
        }
        _ => None,
    });
    lines.collect()
}

/// How many runs at once; the default is the number of cores.
pub fn jobs(given: Option<u16>) -> usize {
    let cores = || std::thread::available_parallelism().map_or(1, usize::from);
    given.map_or_else(cores, usize::from)
}
