//! A scenario, the strategies or services that it tests, and its seeds.

#[cfg(unix)]
pub mod expect;
#[cfg(unix)]
pub mod fault;
#[cfg(unix)]
mod service;
#[cfg(unix)]
mod values;
#[cfg(unix)]
pub mod workload;

#[cfg(unix)]
pub use service::{
    Exploration, ServiceScenario, service, service_with_options, service_with_warning,
};

use crate::{Error, Results};
use aftermath_core::{Registry, ServiceEntry};
use aftermath_judge::judgement::{CaseVerdict, Expected};
use aftermath_runner::explore::campaign::{Campaign, KEPT_MAX, Outcome};
use aftermath_scenario as scenario;
use aftermath_scenario::config::{self, AnyCase};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The variable that makes every scenario run with one seed, to see one failure again.
const SEED: &str = "AFTERMATH_SEED";

/// A scenario to run. Nothing is read before [`Scenario::run`].
///
/// ```no_run
/// # use aftermath_sim as aftermath;
/// use aftermath::Scenario;
///
/// # fn system(_: &mut aftermath::System) {}
/// let queue = aftermath::service("queue", system);
/// Scenario::load("tests/crash.toml").with_service(queue).seeds(0..200).run().assert_held();
/// ```
#[derive(Clone, Debug)]
pub struct Scenario {
    path: PathBuf,
    /// In place of the file.
    text: Option<String>,
    registry: Registry,
    own: Vec<String>,
    seeds: Option<Range<u64>>,
}

impl Scenario {
    /// Uses the scenario in a TOML file. A relative path starts at the working directory, which
    /// under `cargo test` is the folder of your `Cargo.toml`.
    pub fn load(path: impl AsRef<Path>) -> Scenario {
        Scenario {
            path: path.as_ref().to_path_buf(),
            text: None,
            registry: Registry::built_in(),
            own: Vec::new(),
            seeds: None,
        }
    }

    /// Registers a service, so that the file can name it in `[service]`.
    ///
    /// # Panics
    /// If a service with the same name is already registered.
    #[must_use]
    pub fn with_service(self, service: ServiceEntry) -> Scenario {
        Scenario { registry: self.registry.with_service(service), ..self }
    }

    /// Registers a custom strategy, and restricts the runs to the strategies registered this way.
    /// By default, all strategies that the scenario names run.
    ///
    /// # Panics
    /// If a built-in or registered strategy has the same name.
    #[cfg(feature = "full")]
    #[must_use]
    pub fn with(mut self, strategy: aftermath_systems::strategies::StrategyEntry) -> Scenario {
        self.own.push(strategy.name.to_string());
        self.registry = self.registry.with(strategy);
        self
    }

    /// Restricts the runs to the strategies selected this way or with [`Scenario::with`], like
    /// `--strategy`. If the scenario names no `strategies`, any registered one can be selected.
    ///
    /// # Panics
    /// If no built-in or registered strategy has this name.
    #[cfg(feature = "full")]
    #[must_use]
    #[track_caller]
    pub fn strategy(mut self, name: &str) -> Scenario {
        let known = Vec::from_iter(self.registry.iter().map(|entry| entry.name));
        assert!(
            known.contains(&name),
            "there is no strategy `{name}`; there are: {}",
            known.join(", ")
        );
        self.own.push(name.to_string());
        self.registry = self.registry.selecting(&[name.to_string()]);
        self
    }

    /// Registers a kind of operator, so that the file can name it in `[pipeline.operators]`.
    ///
    /// # Panics
    /// If a built-in or registered kind has the same name, or an option has a reserved name.
    #[cfg(feature = "full")]
    #[must_use]
    pub fn with_operator(self, kind: aftermath_systems::kinds::OperatorKind) -> Scenario {
        Scenario { registry: self.registry.with_operator(kind), ..self }
    }

    /// Runs these seeds instead of the scenario's. Each seed is one run of each case and strategy;
    /// the same seed gives the same run on every machine.
    ///
    /// # Panics
    /// If the range is empty.
    #[must_use]
    #[track_caller]
    pub fn seeds(mut self, seeds: Range<u64>) -> Scenario {
        assert!(!seeds.is_empty(), "the seed range {seeds:?} is empty; for 20 seeds, write 0..20");
        self.seeds = Some(seeds);
        self
    }

    /// Reads the file and executes all runs, on all cores. The environment variable
    /// `AFTERMATH_SEED` selects a single seed instead.
    ///
    /// # Panics
    /// If the scenario is invalid; the message has the location of the error and a hint. Also if
    /// there is nothing to run.
    #[track_caller]
    pub fn run(&self) -> Results {
        match self.try_run() {
            Ok(results) => results,
            Err(error) => error.panic(),
        }
    }

    /// Like [`run`](Self::run), for a program that is no test.
    ///
    /// # Errors
    /// If the scenario is invalid, or there is nothing to run. A broken run is a result, and no
    /// error: see [`Results::check_held`].
    pub fn try_run(&self) -> Result<Results, Error> {
        let scenario = self.read()?;
        eprint!("{}", scenario.warning_lines());
        let one_seed = one_seed()?;
        let campaign = Campaign {
            seeds: one_seed.clone().or(self.seeds.clone()),
            strategies: self.own.clone(),
            ..Campaign::of(std::slice::from_ref(&scenario))
        };
        campaign.check().map_err(|refused| Error(refused.to_string()))?;
        let runs = campaign.runs();
        if runs > KEPT_MAX {
            let why = format!("{runs} runs exceed the limit of {KEPT_MAX}; use fewer `seeds`");
            return Err(Error(why));
        }
        let mut outcome = campaign.run(&|_| ());
        if one_seed.is_some() {
            judge_alone(&scenario, &mut outcome);
        }
        let has_run = |name: &&String| outcome.cases.iter().any(|it| it.strategy.contains(*name));
        if let Some(name) = self.own.iter().find(|name| !has_run(name)) {
            let file = self.path.display();
            let why =
                format!("{name} did not run: no `strategies` or `mixture` of {file} names it");
            return Err(Error(why));
        }
        Ok(Results::new(scenario, outcome))
    }

    fn read(&self) -> Result<config::Scenario, Error> {
        let name = self.path.display().to_string();
        let read = match &self.text {
            Some(text) => scenario::parse(text, &name, Path::new(""), &self.registry),
            None => scenario::load_file(&self.path, &self.registry),
        };
        read.map_err(|problems| Error(problems.to_string()))
    }
}

/// With one seed, cases are judged by their runs alone: expectations about the mean of many runs,
/// or about the worst of them, need all seeds.
fn judge_alone(scenario: &config::Scenario, outcome: &mut Outcome) {
    for case in &mut outcome.cases {
        let of_case = |known: &AnyCase| known.name() == case.case && known.label() == case.strategy;
        let expected = scenario.every_case().find(of_case).map(Expected::of).unwrap_or_default();
        // The seed is given to see its run fail, even if the case allows some broken runs.
        let expected = Expected { broken_runs: None, ..expected };
        let records = outcome.records.iter().filter(|record| record.run.case_name() == case.name());
        let verdict = CaseVerdict::of(&expected.of_some_runs(), records);
        *case = verdict.result_so_far(&expected, case.name());
    }
}

/// The seed that the environment asks for.
fn one_seed() -> Result<Option<Range<u64>>, Error> {
    let Ok(text) = std::env::var(SEED) else { return Ok(None) };
    match text.parse::<u64>() {
        Ok(seed) if seed < u64::MAX => Ok(Some(seed..seed + 1)),
        _ => Err(Error(format!("invalid {SEED} `{text}`: expected a whole number such as 7"))),
    }
}
