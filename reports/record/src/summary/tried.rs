//! The failures that the runs of a stream job have tried. A guarantee says nothing about others.

use crate::format::record::{Fault, Record};
use crate::words::{distinct, list};

/// The faults of some runs, each noun and place once, in the order of their first run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Tried {
    /// The nouns of the faults that are no lasting nuisances: "a lost machine".
    pub failures: Vec<String>,
    /// The operators or machines that those hit. Faults on links have none.
    pub places: Vec<String>,
    /// The nouns of the lasting nuisances beside them.
    pub nuisances: Vec<String>,
    /// The most failures of one run.
    pub most_at_once: usize,
    /// Whether a fault was tried at each machine.
    pub is_at_any_machine: bool,
    /// Whether a failure was tried only at the place that it names.
    pub is_at_named_place: bool,
}

impl Tried {
    pub fn of(record: &Record) -> Tried {
        let is_nuisance = |fault: &&Fault| {
            record.conditions.nuisances.is_some()
                && fault.recovery.is_some_and(|it| it.is_of_nuisance)
        };
        let (nuisances, failures): (Vec<_>, Vec<_>) = record.faults.iter().partition(is_nuisance);
        let nouns = |faults: &[&Fault]| distinct(faults.iter().map(|fault| fault.noun.clone()));
        let of_machines = failures.iter().filter(|fault| !fault.node.contains("->"));
        let operators = of_machines.filter_map(|fault| fault.node.split('/').next());
        let places = match &record.failed_machine {
            Some(machine) => vec![machine.clone()],
            // A swarm hits other places in each run, and a service has no operators.
            None if record.has_drawn_faults() || record.inputs.is_some() => Vec::new(),
            None if record.history.is_some() => Vec::new(),
            None => distinct(operators.map(str::to_owned)),
        };
        Tried {
            failures: nouns(&failures),
            places,
            nuisances: nouns(&nuisances),
            most_at_once: failures.len(),
            is_at_any_machine: record.failed_machine.is_some(),
            is_at_named_place: failures.len() > usize::from(record.failed_machine.is_some()),
        }
    }

    pub fn merge(&mut self, other: &Tried) {
        let pairs = [
            (&mut self.failures, &other.failures),
            (&mut self.places, &other.places),
            (&mut self.nuisances, &other.nuisances),
        ];
        for (own, others) in pairs {
            for name in others {
                if !own.contains(name) {
                    own.push(name.clone());
                }
            }
        }
        self.most_at_once = self.most_at_once.max(other.most_at_once);
        self.is_at_any_machine |= other.is_at_any_machine;
        self.is_at_named_place |= other.is_at_named_place;
    }

    /// The faults of one run: "a lost machine at count".
    pub fn words(&self) -> String {
        let failures = list(self.failures.clone());
        if self.places.is_empty() {
            return failures;
        }
        format!("{failures} at {}", list(self.places.clone()))
    }
}
