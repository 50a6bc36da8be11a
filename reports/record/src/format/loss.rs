//! The losses that break no claim, and still must not pass unless the user accepts them.
//!
//! A strategy may claim nothing for a fault, or may excuse the outputs of an expired transaction. That
//! clears the strategy, but the user has asked whether the job keeps its data.

use crate::format::conditions::{Loss, NuisanceCost};
use crate::format::quantity::Quantity;
use crate::format::record::{Fault, Record, Status};
use std::collections::BTreeMap;

/// Whether the setting of a run has a transactional sink.
pub(crate) fn names_transactional_sink(setting: &BTreeMap<String, Vec<String>>) -> bool {
    let mut keys = ["sink", "sinks"].into_iter().filter_map(|name| setting.get(name)).flatten();
    keys.any(|key| key.contains("kind = \"transactional\""))
}

impl Record {
    /// Whether the run has lost data in a way that passes only if its case or a baseline accepts it.
    /// A bound on the loss of each run, and `--guarantee at-most-once`, have accepted it already.
    ///
    /// | the run's faults | its verdict | must be accepted |
    /// |---|---|---|
    /// | written | not covered | any loss |
    /// | written | held | a loss behind a transactional sink |
    /// | drawn | held | the same, unless the kind of sink was drawn too |
    /// | drawn | not covered | none, because a swarm leaves the fault model on purpose |
    ///
    /// Events that a lasting nuisance makes late are dropped on purpose, and never count.
    #[doc(hidden)]
    pub fn has_loss_to_accept(&self) -> bool {
        if !self.shown_guarantee().gap || self.loses_only_everyday_late_events() {
            return false;
        }
        let is_in_question = match (self.status, self.has_drawn_faults()) {
            (Status::NotCovered, is_drawn) => !is_drawn,
            (Status::Held, true) => self.drawn_sink().is_none() && self.has_transactional_sink(),
            (Status::Held, false) => self.has_transactional_sink(),
            (Status::Inconclusive | Status::Broken, _) => false,
        };
        is_in_question && !self.has_accepted_loss()
    }

    fn loses_only_everyday_late_events(&self) -> bool {
        let is_nuisance = |fault: &Fault| fault.recovery.is_some_and(|it| it.is_of_nuisance);
        let missing = self.counts.inputs.map_or(0, |inputs| inputs.missing);
        let is_no_worse_than = |alone: NuisanceCost| {
            missing <= alone.inputs_missing && self.counts.shown_lost(self.observed) <= alone.lost
        };
        self.status == Status::Held
            && self.conditions.losses.iter().eq([&Loss::LateEvents])
            && (self.faults.iter().all(is_nuisance)
                || self.conditions.nuisances.is_some_and(is_no_worse_than))
    }

    /// Whether a swarm drew the faults of the run. A schedule may also have only drawn settings.
    #[doc(hidden)]
    pub fn has_drawn_faults(&self) -> bool {
        self.schedule.as_ref().is_some_and(|schedule| schedule.contains("[[fault]]"))
    }

    /// Whether an expectation about this run, or a demanded guarantee, was checked and met.
    #[doc(hidden)]
    pub fn has_met_expectation(&self) -> bool {
        self.checks.iter().any(|check| check.held)
            || self.demanded.is_some_and(|demanded| demanded.met == Some(true))
    }

    /// The line of the schedule with the kind of sink, if that was drawn.
    fn drawn_sink(&self) -> Option<&str> {
        self.schedule.as_ref()?.lines().find(|line| line.contains("sink.kind"))
    }

    fn has_transactional_sink(&self) -> bool {
        self.conditions.losses.contains(&Loss::TransactionTimeout)
            || match self.drawn_sink() {
                Some(line) => line.contains("transactional"),
                None => names_transactional_sink(&self.setting),
            }
    }

    /// A bound accepts only a loss that it has seen: `lost = 0` says nothing about missing inputs.
    fn has_accepted_loss(&self) -> bool {
        let missing = self.counts.inputs.map_or(0, |inputs| inputs.missing);
        let is_bounded = |(quantity, count): (Quantity, u64)| {
            count > 0 && self.checks.iter().any(|check| check.held && check.what == quantity.name())
        };
        [(Quantity::Lost, self.counts.lost), (Quantity::InputsMissing, missing)]
            .into_iter()
            .any(is_bounded)
            || self.demanded.is_some_and(|it| it.guarantee.gap && it.met == Some(true))
    }
}
