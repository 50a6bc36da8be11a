//! Shrinks a broken run of a service: fewer faults, settings and inputs, as long as the run shows
//! the same violation. The code of the service stays as it is.

use super::steps::document;
use super::story::{Origin, headline, service_story};
use super::tree::{TreeShrinker, reduce_list};
use super::{Limits, Shrunk, Size, Unshrunk, expect};
use crate::explore::service::ServiceSubject;
use crate::explore::subject::Subject;
use crate::explore::twins::Twins;
use crate::explore::workload::{WorkloadRun, WorkloadSubject};
use crate::judge::record::RunId;
use crate::judge::signature::Signature;
use crate::plan::settled_service;
use crate::scenario::config::{Expect, InputConfig, Kept, Scenario, ServiceCase, ServiceConfig};
use crate::scenario::{self, Diagnostics, Heading};
use crate::seed::Seed;
use aftermath_reports::record::Record;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

struct Trials<'a> {
    limits: &'a Limits<'a>,
    scenario: &'a Scenario,
    seed: u64,
    expect: Expect,
    wanted: Signature,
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
    let (found, before) = judge(scenario, case, id, &twins);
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
        best: ServiceConfig { faults, ..case.config.clone() },
        used: 0,
        twins,
        known: BTreeMap::new(),
    };
    let is_smallest = trials.search().is_some();
    let text = trials.text("", &trials.best);
    let (record, after, read) = trials.judged(&text).map_err(Unshrunk::Refused)?;
    let shown = Signature::of(&record).filter(|shown| trials.wanted.is_shown_by(shown));
    let Some(signature) = shown else { return Err(Unshrunk::Different(text)) };
    let evaluations = trials.used;
    let origin =
        Origin { expect: &trials.expect, record: &found, before, after, evaluations, is_smallest };
    let story = service_story(&origin, &read.services[0], &record);
    let text = format!("{story}\n{}", trials.text(&headline(&record), &trials.best));
    Ok(Shrunk { text, signature, before, after, evaluations, is_smallest, record })
}

/// Makes one run and judges it.
fn judge(scenario: &Scenario, case: &ServiceCase, id: RunId, twins: &Twins) -> (Record, Size) {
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
    /// Tries everything in rounds, until a round changes nothing. `None`: it was ended before.
    fn search(&mut self) -> Option<()> {
        loop {
            let before = self.text("", &self.best);
            let tree = document(&before);
            TreeShrinker { tree, shows: &mut |tree| self.shows(&tree.to_string()) }.round()?;
            let config = self.best.clone();
            let kept = config.kept.of(config.input.tuples());
            reduce_list(kept, |kept| match kept {
                // No numbers would mean all inputs.
                [] => Some(false),
                _ => {
                    let config = ServiceConfig { kept: Kept::numbers(kept), ..config.clone() };
                    self.shows(&self.text("", &config))
                }
            })?;
            if self.text("", &self.best) == before {
                return Some(());
            }
        }
    }

    fn text(&self, about: &str, config: &ServiceConfig) -> String {
        let seeds = self.seed..self.seed.saturating_add(1);
        let directory = self.limits.directory();
        let heading = Heading { about, seeds, expect: &self.expect, directory };
        scenario::write_service(&heading, config)
    }

    /// Whether a scenario is valid and shows the violation. Then it becomes the smallest.
    fn shows(&mut self, text: &str) -> Option<bool> {
        if let Some(known) = self.known.get(text) {
            return Some(*known);
        }
        if self.used >= self.limits.budget || self.limits.stop.load(Ordering::Relaxed) {
            return None;
        }
        let Ok((record, _, read)) = self.judged(text) else { return Some(false) };
        self.used += 1;
        (self.limits.progress)(self.used);
        let shown = Signature::of(&record).is_some_and(|shown| self.wanted.is_shown_by(&shown));
        if shown {
            self.best = read.services[0].config.clone();
        }
        self.known.insert(text.to_string(), shown);
        Some(shown)
    }

    fn judged(&self, text: &str) -> Result<(Record, Size, Scenario), Diagnostics> {
        let (directory, registry) = (self.limits.directory(), &self.scenario.registry);
        let path = self.limits.path.display().to_string();
        let read = scenario::parse(text, &path, directory, registry)?;
        let id = RunId { seed: self.seed, stratum: None };
        let (record, size) = judge(&read, &read.services[0], id, &self.twins);
        Ok((record, size, read))
    }
}
