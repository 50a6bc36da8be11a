//! Schedules of faults for property tests: drawn as swarms draw them, and shrunk.

use aftermath_core::seed::Seed;
use aftermath_runner::shrink::{TreeShrinker, document};
use aftermath_scenario::config::{Case, Expect, FaultConfig, RunConfig, Scenario, Swarm};
use aftermath_scenario::values::Time;
use aftermath_scenario::{Heading, write_faults};
use aftermath_streams::aim;
use proptest::strategy::{NewTree, Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use rand::Rng;
use std::fmt;
use toml::Table;

/// Most faults of a schedule where the case has no swarm of its own.
const MOST: u32 = 4;

/// Schedules for a case: those that its swarm draws, or, where it has none, up to four faults of
/// every kind at any time of the stream, within the claims. They shrink to fewer faults, of
/// default settings, that are short and early.
///
/// ```
/// use aftermath_core::Registry;
/// use aftermath_harness::shrink::{judge, schedules};
/// use aftermath_judge::record::RunId;
/// use aftermath_record::record::Status;
/// use proptest::prelude::*;
///
/// let text = r#"
///     strategies = ["active-standby"]
///     pipeline = { name = "keyed-count", protect = ["count"] }
///     input = { rate_per_s = 1000, generated = { tuples = 100, keys = 5 } }
///     timing = { heartbeat = "5ms", redirect = "3ms", interval = "20ms" }
///     storage = { latency = "4ms" }
/// "#;
/// let registry = Registry::built_in();
/// let scenario =
///     aftermath_scenario::parse(text, "mine.toml", ".".as_ref(), &registry).unwrap();
/// let case = &scenario.cases[0];
/// let config = ProptestConfig { cases: 8, failure_persistence: None, ..Default::default() };
/// proptest!(config, |(faults in schedules(&scenario, case), seed in 0..100u64)| {
///     let mut case = case.clone();
///     case.config.faults = faults;
///     let id = RunId { seed, stratum: None };
///     let (record, _) = judge(&scenario, &case, id);
///     prop_assert_ne!(record.status, Status::Broken, "{:?}", record.reasons);
/// });
/// ```
pub fn schedules(scenario: &Scenario, case: &Case) -> Schedules {
    let config = &case.config;
    let whole = || {
        let tick = config.cluster.network.tick.ns();
        let end = config.input.length_ns(config.pace).max(tick + 1);
        Swarm { most: MOST, from: Some(Time(tick)), until: Some(Time(end)), ..Swarm::default() }
    };
    let swarm = config.swarm.clone().unwrap_or_else(whole);
    Schedules { scenario: scenario.clone(), config: config.clone(), swarm }
}

/// See [`schedules`].
#[derive(Clone)]
pub struct Schedules {
    scenario: Scenario,
    config: RunConfig,
    swarm: Swarm,
}

impl fmt::Debug for Schedules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.swarm)
    }
}

impl Strategy for Schedules {
    type Tree = ScheduleTree;
    type Value = Vec<FaultConfig>;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        let seed = Seed(runner.rng().next_u64());
        let config = RunConfig { swarm: Some(self.swarm.clone()), ..self.config.clone() };
        let drawn = aim::plan(&config, seed, 0).drawn.clone();
        let faults = drawn.map_or_else(Vec::new, |drawn| drawn.faults);
        let tree = document(&write_faults(&faults));
        Ok(ScheduleTree { reader: self.clone(), tree, answers: Vec::new(), current: faults })
    }
}

impl Schedules {
    /// Reads a list of faults as the scenario's own.
    fn read(&self, faults: &Table) -> Option<Vec<FaultConfig>> {
        let folder = self.scenario.folder();
        let config = RunConfig { faults: Vec::new(), swarm: None, ..self.config.clone() };
        let expect = Expect::default();
        let heading = Heading { about: "", seeds: 0..1, expect: &expect, directory: folder };
        let mut tree = document(&aftermath_scenario::write(&heading, &config));
        tree.extend(faults.clone());
        let path = &self.scenario.path;
        let registry = &self.scenario.registry;
        let read = aftermath_scenario::parse(&tree.to_string(), path, folder, registry).ok()?;
        Some(read.cases.into_iter().next()?.config.faults)
    }
}

/// A schedule that shrinks.
///
/// Property tests ask for one candidate at a time. So the search is repeated from the start for
/// each one, with the answers so far, up to the first candidate without an answer.
#[derive(Clone, Debug)]
pub struct ScheduleTree {
    reader: Schedules,
    /// The faults that were drawn.
    tree: Table,
    /// For each candidate so far, whether the test still failed.
    answers: Vec<bool>,
    current: Vec<FaultConfig>,
}

impl ScheduleTree {
    fn answer(&mut self, still_fails: bool) -> bool {
        // The first answer is about the schedule that was drawn.
        self.answers.push(still_fails);
        loop {
            let mut answers = self.answers.iter().skip(1);
            let mut next = None;
            let mut shows = |candidate: &Table| {
                let answer = answers.next().copied();
                if answer.is_none() {
                    next = Some(candidate.clone());
                }
                answer
            };
            let mut shrinker = TreeShrinker { tree: self.tree.clone(), shows: &mut shows };
            shrinker.round();
            let smallest = shrinker.tree;
            let faults = self.reader.read(next.as_ref().unwrap_or(&smallest));
            if next.is_none() {
                self.current = faults.unwrap_or_default();
                return false;
            }
            match faults {
                Some(faults) => {
                    self.current = faults;
                    return true;
                }
                None => self.answers.push(false),
            }
        }
    }
}

impl ValueTree for ScheduleTree {
    type Value = Vec<FaultConfig>;

    fn current(&self) -> Vec<FaultConfig> {
        self.current.clone()
    }

    fn simplify(&mut self) -> bool {
        self.answer(true)
    }

    fn complicate(&mut self) -> bool {
        self.answer(false)
    }
}
