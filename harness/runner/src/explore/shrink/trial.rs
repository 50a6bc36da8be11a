//! Trials: each candidate is written as a scenario, read and run. So each result is a valid
//! scenario, and the final file repeats the run.
//!
//! With a planted bug, a candidate that would be kept also runs without the bug, and is dropped if
//! that run is broken, too: then something else than the bug breaks it. Only candidates that would
//! be kept need this second run, and these are few. A strategy of one's own has no such reference:
//! a built-in strategy promises something else, and a strategy that fails without any fault is the
//! best result of all.

use super::{Limits, Size};
use crate::dataflow::world::run::RunLog;
use crate::explore::subject::{StrategySubject, Subject, Twin};
use crate::judge::record::RunId;
use crate::judge::signature::Signature;
use aftermath_core::Registry;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Case, Expect, FaultAt, Kept, RunConfig, Scenario, Worlds};
use aftermath_scenario::{Diagnostics, Heading};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use toml::Table;

/// Makes one run in the event world and judges it.
pub fn judge(scenario: &Scenario, case: &Case, id: RunId) -> (Record, RunLog) {
    let subject = subject(scenario, case);
    let (run, log) = subject.run_and_log(id, &subject.expected(id.seed));
    (run.record, log)
}

fn subject<'a>(scenario: &'a Scenario, case: &'a Case) -> StrategySubject<'a> {
    StrategySubject { scenario, case, worlds: Worlds::Events }
}

pub struct Trials<'a> {
    pub limits: &'a Limits<'a>,
    pub registry: &'a Registry,
    pub seed: u64,
    pub expect: Expect,
    /// The violation that a smaller scenario must show.
    pub wanted: Signature,
    /// Whether a smaller scenario must hold without its planted bug.
    pub needs_bug: bool,
    /// The smallest scenario so far.
    pub best: RunConfig,
    /// Its size, with the shortest length so far.
    pub size: Size,
    /// Runs that were made.
    pub used: u32,
    /// The scenarios that were run, by their text: how large those that show the violation are.
    pub known: BTreeMap<String, Option<Size>>,
    /// The run without faults of the last trial, by the text of the scenario without faults.
    pub twin: Option<(String, Rc<Twin>)>,
}

impl Trials<'_> {
    /// Whether the budget is used up, or the search is stopped.
    fn is_over(&self) -> bool {
        self.used >= self.limits.budget || self.limits.stop.load(Ordering::Relaxed)
    }

    pub fn text(&self, about: &str, config: &RunConfig) -> String {
        let seeds = self.seed..self.seed.saturating_add(1);
        let directory = self.limits.directory();
        let heading = Heading { about, seeds, expect: &self.expect, directory };
        aftermath_scenario::write(&heading, config)
    }

    /// # Errors
    /// Those of the scenario's reader.
    pub fn read(&self, text: &str, path: &str) -> Result<Scenario, Diagnostics> {
        let directory = self.limits.directory();
        aftermath_scenario::parse(text, path, directory, self.registry)
    }

    /// Whether a candidate is valid, shows the violation, and is in no respect larger than the
    /// smallest scenario so far. Then it becomes the smallest. `None`: the search is over.
    pub fn shows(&mut self, tree: &Table) -> Option<bool> {
        if self.is_over() {
            return None;
        }
        let scenario = self.read(&tree.to_string(), "shrinking.toml").ok();
        match scenario.as_ref().map(|scenario| &scenario.cases[..]) {
            Some([case]) => self.shows_config(case.config.clone()),
            _ => Some(false),
        }
    }

    /// The same for a configuration.
    pub fn shows_config(&mut self, mut config: RunConfig) -> Option<bool> {
        if self.is_over() {
            return None;
        }
        let tuples = config.input.tuples();
        let kept = config.kept.of(tuples);
        config.kept =
            if kept.len() as u64 == tuples { Kept::default() } else { Kept::numbers(&kept) };
        // As they happen, for readers.
        config.faults.sort_by_key(|fault| match fault.at {
            FaultAt::Instant(at) => at.ns(),
            _ => Nanos::MAX,
        });
        let text = self.text("", &config);
        let size = match self.known.get(&text) {
            Some(size) => *size,
            None => {
                let size = self.run(&text).filter(|size| size.is_within(&self.size));
                let size = match size {
                    Some(_) if self.needs_bug && self.fails_without_bug(&config)? => None,
                    size => size,
                };
                self.known.insert(text, size);
                size
            }
        };
        let Some(size) = size.filter(|size| size.is_within(&self.size)) else {
            return Some(false);
        };
        self.best = config;
        // Small growths must not add up.
        self.size = Size { length_ns: size.length_ns.min(self.size.length_ns), ..size };
        Some(true)
    }

    /// The size of a scenario's run, if it shows the violation.
    fn run(&mut self, text: &str) -> Option<Size> {
        let scenario = self.read(text, "shrinking.toml").ok()?;
        let [case] = &scenario.cases[..] else { return None };
        self.used += 1;
        (self.limits.progress)(self.used);
        let subject = subject(&scenario, case);
        let twin = self.twin_of(&subject);
        let id = RunId { seed: self.seed, stratum: None };
        let (run, log) = subject.run_and_log(id, &twin);
        let found = Signature::of(&run.record)?;
        let shown = self.wanted.is_shown_by(&found);
        shown.then(|| Size::of(&case.config, &log.plan, run.record.length_ns))
    }

    /// Whether a run is broken or unproven without its planted bug. `None`: the search is over.
    pub fn fails_without_bug(&mut self, config: &RunConfig) -> Option<bool> {
        if self.is_over() {
            return None;
        }
        let text = self.text("", &RunConfig { plant: None, ..config.clone() });
        let Ok(honest) = self.read(&text, "shrinking.toml") else { return Some(true) };
        self.used += 1;
        (self.limits.progress)(self.used);
        let (record, _) =
            judge(&honest, &honest.cases[0], RunId { seed: self.seed, stratum: None });
        Some(record.status == Status::Broken || record.unproven.is_some())
    }

    /// The run without faults: most trials change faults only.
    fn twin_of(&mut self, subject: &StrategySubject) -> Rc<Twin> {
        let config = RunConfig { faults: Vec::new(), ..subject.case.config.clone() };
        let text = self.text("", &config);
        if let Some((_, twin)) = self.twin.as_ref().filter(|(of, _)| *of == text) {
            return Rc::clone(twin);
        }
        let twin = Rc::new(subject.expected(self.seed));
        self.twin = Some((text, Rc::clone(&twin)));
        twin
    }
}
