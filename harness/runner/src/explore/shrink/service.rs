//! Shrinks a broken run of a service: fewer faults, settings and inputs, as long as the run shows
//! the same violation. The code of the service stays as it is.

use super::steps::document;
use super::story::{Origin, headline, service_story};
use super::tree::{TreeShrinker, reduce_list};
use super::{Limits, Shrunk, Size, Unshrunk, expect};
use crate::explore::generated::{self, of_seed};
use crate::explore::service::ServiceSubject;
use crate::explore::subject::Subject;
use crate::explore::twins::Twins;
use crate::explore::workload::{WorkloadRun, WorkloadSubject};
use crate::judge::record::RunId;
use crate::judge::signature::Signature;
use crate::plan::settled_service;
use crate::plan::swarm::hosts::most_down;
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_scenario::config::{
    Expect, FaultAt, FaultConfig, InputConfig, Kept, Scenario, ServiceCase, ServiceConfig,
};
use aftermath_scenario::{Diagnostics, Heading};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use toml::Table;

/// A fault at a point is tried at so many of the first points, which need the fewest inputs.
const FIRST_POINTS: u64 = 12;

struct Trials<'a> {
    limits: &'a Limits<'a>,
    scenario: &'a Scenario,
    seed: u64,
    expect: Expect,
    wanted: Signature,
    /// The limit of the swarm that generated the faults. Beyond it, a correct service may fail.
    at_most_down: Option<u32>,
    /// The smallest so far.
    best: ServiceConfig,
    used: u32,
    twins: Twins,
    /// Whether a scenario shows the violation, by its text.
    known: BTreeMap<String, bool>,
}

pub fn shrink(
    scenario: &Scenario,
    case: &ServiceCase,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, Unshrunk> {
    let twins = Twins::default();
    let at_most_down = case.config.swarm.as_ref().and_then(|swarm| swarm.at_most_down);
    let case = &of_seed(scenario, case, id.seed, &twins);
    let (found, before) = measure(scenario, case, id, &twins);
    let Some(wanted) = Signature::of(&found) else {
        return Err(Unshrunk::NotBroken(Box::new(found)));
    };
    let faults = settled_service(&case.config, Seed(id.seed), id.stratum.unwrap_or(0));
    let mut trials = Trials {
        limits,
        scenario,
        seed: id.seed,
        expect: expect(&case.expect, &wanted),
        wanted,
        at_most_down,
        best: ServiceConfig { faults, ..case.config.clone() },
        used: 0,
        twins,
        known: BTreeMap::new(),
    };
    let is_smallest = trials.search(Trials::settings).is_some();
    let text = trials.text("", &trials.best);
    let read = trials.read(&text).map_err(Unshrunk::Refused)?;
    let (record, after) = measure(&read, &read.services[0], trials.id(), &trials.twins);
    let shown = Signature::of(&record).filter(|shown| trials.wanted.is_shown_by(shown));
    let Some(signature) = shown else { return Err(Unshrunk::Different(text)) };
    let evaluations = trials.used;
    let origin =
        Origin { expect: &trials.expect, record: &found, before, after, evaluations, is_smallest };
    let story = service_story(&origin, &read.services[0], &record);
    let text = format!("{story}\n{}", trials.text(&headline(&record), &trials.best));
    Ok(Shrunk { text, signature, before, after, evaluations, is_smallest, record })
}

/// Shrinks only the faults and the inputs of a broken run, so that the result can be written as a
/// change of the same test. Returns it, the runs that were made, and whether it is the smallest.
pub fn shrink_schedule(
    scenario: &Scenario,
    case: &ServiceCase,
    found: &Record,
    at_most_down: Option<u32>,
    limits: &Limits,
) -> (ServiceConfig, u32, bool) {
    let Some(wanted) = Signature::of(found) else { return (case.config.clone(), 0, false) };
    let mut trials = Trials {
        limits,
        scenario,
        seed: found.run.seed,
        expect: expect(&case.expect, &wanted),
        wanted,
        at_most_down,
        best: case.config.clone(),
        used: 0,
        twins: Twins::default(),
        known: BTreeMap::new(),
    };
    let is_smallest = trials.search(Trials::faults).is_some();
    (trials.best, trials.used, is_smallest)
}

/// Makes one run, and returns its record and its size.
fn measure(scenario: &Scenario, case: &ServiceCase, id: RunId, twins: &Twins) -> (Record, Size) {
    if let Some(subject) = WorkloadSubject::of(scenario, case) {
        let WorkloadRun { record, result } = subject.run(id, None);
        let run = result.unwrap_or_default();
        let size = Size {
            faults: case.config.faults.len() as u64,
            tuples: run.history.len() as u64,
            keys: None,
            operators: 0,
            machines: (run.nodes.len() + run.clients.len()) as u64,
            length_ns: record.length_ns,
        };
        return (record, size);
    }
    let subject = ServiceSubject { scenario, case };
    let (record, machines) = twins.with(&subject, id.seed, |twin| {
        let hosts = twin.as_ref().map_or(0, |twin| twin.hosts.len() as u64);
        (subject.run(id, twin).record, hosts)
    });
    let size = Size {
        faults: case.config.faults.len() as u64,
        tuples: case.config.kept.of(case.config.input.tuples()).len() as u64,
        keys: match case.config.input {
            InputConfig::Generated { keys, .. } => Some(u64::from(keys)),
            _ => None,
        },
        operators: 0,
        machines,
        length_ns: record.length_ns,
    };
    (record, size)
}

impl Trials<'_> {
    /// Tries `step` and fewer inputs in rounds, until a round changes nothing. `None`: it was ended
    /// before.
    fn search(&mut self, step: fn(&mut Self) -> Option<()>) -> Option<()> {
        loop {
            let before = self.text("", &self.best);
            self.earlier_points()?;
            step(self)?;
            self.inputs()?;
            if self.text("", &self.best) == before {
                return Some(());
            }
        }
    }

    /// Shrinks every key of the scenario.
    fn settings(&mut self) -> Option<()> {
        let tree = document(&self.text("", &self.best));
        TreeShrinker { tree, shows: &mut |tree| self.shows(&tree.to_string()) }.round()
    }

    /// Shrinks the faults only. None loses its duration, which would make it longer.
    fn faults(&mut self) -> Option<()> {
        let mut rest = document(&self.text("", &self.best));
        let tree = Table::from_iter(rest.remove_entry("fault"));
        let mut shows = |tree: &Table| {
            let faults = tree.get("fault").and_then(|faults| faults.as_array());
            let mut faults = faults.into_iter().flatten();
            if faults.any(|fault| fault.get("at").is_some() && fault.get("for").is_none()) {
                return Some(false);
            }
            self.shows(&Table::from_iter(rest.clone().into_iter().chain(tree.clone())).to_string())
        };
        TreeShrinker { tree, shows: &mut shows }.round()
    }

    /// Bisection misses early points, since neighbouring ones are of different kinds.
    fn earlier_points(&mut self) -> Option<()> {
        for index in 0..self.best.faults.len() {
            for nth in 1..=FIRST_POINTS {
                let mut config = self.best.clone();
                let FaultConfig {
                    at: FaultAt::Send { send: own } | FaultAt::FileOperation { file_operation: own },
                    ..
                } = &mut config.faults[index]
                else {
                    break;
                };
                if std::mem::replace(own, nth) <= nth || self.shows(&self.text("", &config))? {
                    break;
                }
            }
        }
        Some(())
    }

    fn inputs(&mut self) -> Option<()> {
        let config = self.best.clone();
        reduce_list(config.kept.of(config.input.tuples()), |kept| match kept {
            // No numbers would mean all inputs.
            [] => Some(false),
            _ => {
                let config = ServiceConfig { kept: Kept::numbers(kept), ..config.clone() };
                self.shows(&self.text("", &config))
            }
        })
    }

    fn text(&self, about: &str, config: &ServiceConfig) -> String {
        let seeds = self.seed..self.seed.saturating_add(1);
        let directory = self.limits.directory();
        let heading = Heading { about, seeds, expect: &self.expect, directory };
        aftermath_scenario::write_service(&heading, config)
    }

    /// Whether a scenario is valid and shows the violation. Then it becomes the smallest.
    fn shows(&mut self, text: &str) -> Option<bool> {
        if let Some(known) = self.known.get(text) {
            return Some(*known);
        }
        if self.used >= self.limits.budget || self.limits.stop.load(Ordering::Relaxed) {
            return None;
        }
        let Ok(read) = self.read(text) else { return Some(false) };
        let down = most_down(&read.services[0].config.faults);
        if self.at_most_down.is_some_and(|limit| down > limit as usize) {
            return Some(false);
        }
        let record = generated::judge(&read, &read.services[0], self.id(), &self.twins);
        self.used += 1;
        (self.limits.progress)(self.used);
        let shown = Signature::of(&record).is_some_and(|shown| self.wanted.is_shown_by(&shown));
        if shown {
            self.best = read.services[0].config.clone();
        }
        self.known.insert(text.to_string(), shown);
        Some(shown)
    }

    fn read(&self, text: &str) -> Result<Scenario, Diagnostics> {
        let path = self.limits.path.display().to_string();
        aftermath_scenario::parse(text, &path, self.limits.directory(), &self.scenario.registry)
    }

    fn id(&self) -> RunId {
        RunId { seed: self.seed, stratum: None }
    }
}
