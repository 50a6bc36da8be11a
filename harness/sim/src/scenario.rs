//! A scenario, the strategies or services that it is about, and its seeds.

#[cfg(unix)]
pub mod expect;
#[cfg(unix)]
pub mod fault;
#[cfg(unix)]
mod service;
#[cfg(unix)]
mod values;

#[cfg(unix)]
pub use service::{ServiceScenario, service};

use crate::Results;
use aftermath_runner::explore::campaign::{Campaign, KEPT_MAX, Outcome};
use aftermath_runner::judge::judgement::{CaseVerdict, Expected};
use aftermath_runner::scenario::config::{self, AnyCase};
use aftermath_runner::{Registry, ServiceEntry, scenario};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The variable that makes every scenario run with one seed, to see one failure again.
const SEED: &str = "AFTERMATH_SEED";

/// A scenario to run. Nothing is read before [`Scenario::run`].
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
    /// The scenario of this TOML file. A relative path begins where the program runs; that is the
    /// folder of your `Cargo.toml` under `cargo test`.
    pub fn load(path: impl AsRef<Path>) -> Scenario {
        Scenario {
            path: path.as_ref().to_path_buf(),
            text: None,
            registry: Registry::built_in(),
            own: Vec::new(),
            seeds: None,
        }
    }

    /// Adds a service, which a file names in `[service]`.
    ///
    /// # Panics
    /// When a service that was added before has its name.
    #[must_use]
    pub fn with_service(self, service: ServiceEntry) -> Scenario {
        Scenario { registry: self.registry.with_service(service), ..self }
    }

    /// Runs this strategy, and of all others only those that are also added here. Without it all
    /// strategies run that the scenario names.
    ///
    /// # Panics
    /// When a built-in strategy, or one added before, has its name.
    #[cfg(feature = "full")]
    #[must_use]
    pub fn with(mut self, strategy: aftermath_systems::strategies::StrategyEntry) -> Scenario {
        self.own.push(strategy.name.to_string());
        self.registry = self.registry.with(strategy);
        self
    }

    /// Runs these seeds in place of the scenario's own. Each seed is one run of each case and
    /// strategy; the same seed gives the same run on every computer.
    ///
    /// # Panics
    /// When there is no seed in them.
    #[must_use]
    #[track_caller]
    pub fn seeds(mut self, seeds: Range<u64>) -> Scenario {
        assert!(!seeds.is_empty(), "no seed is in {seeds:?}; the first 20 are 0..20");
        self.seeds = Some(seeds);
        self
    }

    /// Reads the file and makes all runs, on all cores. The variable `AFTERMATH_SEED` replaces the
    /// seeds by one.
    ///
    /// # Panics
    /// When the scenario has a mistake, with its place and its remedy; when nothing runs.
    #[track_caller]
    pub fn run(&self) -> Results {
        let name = self.path.display().to_string();
        let read = match &self.text {
            Some(text) => scenario::parse(text, &name, Path::new(""), &self.registry),
            None => scenario::load_file(&self.path, &self.registry),
        };
        let scenario = match read {
            Ok(scenario) => scenario,
            Err(mistakes) => panic!("{mistakes}"),
        };
        assert!(
            cfg!(feature = "full") || scenario.cases.is_empty(),
            "{name} runs recovery strategies, and `aftermath-sim` runs services only; \
             add a `[service]` section, or depend on the package `aftermath-test`"
        );
        eprint!("{}", scenario.warning_lines());
        let one_seed = one_seed();
        let campaign = Campaign {
            seeds: one_seed.clone().or(self.seeds.clone()),
            strategies: self.own.clone(),
            ..Campaign::of(std::slice::from_ref(&scenario))
        };
        if let Err(refused) = campaign.check() {
            panic!("{refused}");
        }
        let runs = campaign.runs();
        assert!(runs <= KEPT_MAX, "{runs} runs, and at most {KEPT_MAX} fit; take fewer `seeds`");
        let mut outcome = campaign.run(&|_| ());
        if one_seed.is_some() {
            judge_alone(&scenario, &mut outcome);
        }
        for name in &self.own {
            let ran = outcome.cases.iter().any(|case| case.strategy.contains(name.as_str()));
            let file = self.path.display();
            assert!(ran, "{name} did not run: no `strategies` or `mixture` of {file} names it");
        }
        Results::new(scenario, outcome)
    }
}

/// With one seed, cases are judged by their runs alone: expectations about the mean of many runs,
/// or about the worst of them, need all seeds.
fn judge_alone(scenario: &config::Scenario, outcome: &mut Outcome) {
    for case in &mut outcome.cases {
        let of_case = |known: &AnyCase| known.name() == case.case && known.label() == case.strategy;
        let expected = scenario.every_case().find(of_case).map(Expected::of).unwrap_or_default();
        let expected = Expected { status: expected.status, ..Expected::default() };
        let mut verdict = CaseVerdict::default();
        let records = outcome.records.iter().filter(|record| record.run.case_name() == case.name());
        records.for_each(|record| verdict.add(&expected, record));
        *case = verdict.result(&expected, case.name());
    }
}

/// The seed that the environment asks for.
#[track_caller]
fn one_seed() -> Option<Range<u64>> {
    let text = std::env::var(SEED).ok()?;
    match text.parse::<u64>() {
        Ok(seed) if seed < u64::MAX => Some(seed..seed + 1),
        _ => panic!("{SEED} is `{text}`, and a seed is a whole number such as 7"),
    }
}
