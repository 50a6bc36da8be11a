//! How a coordinator takes checkpoints: it triggers one, collects the parts of all tasks, and saves
//! a pointer that makes it complete.

use super::coordinator::{Coordinator, Phase};
use super::messages::RegionMessage;
use super::region::{Region, TIMEOUT};
use crate::prelude::*;
use crate::rescale::RESCALED;

impl Coordinator {
    /// Triggers a checkpoint, unless the one before is still under way.
    pub(super) fn trigger(&mut self, region: &mut Region) {
        region.schedule_checkpoint();
        let is_under_way = !self.missing.is_empty() || self.stopping.is_some();
        if self.phase != Phase::Steady || is_under_way {
            return;
        }
        self.triggered += 1;
        self.missing = self.deployment.keys().copied().collect();
        region.mark("checkpoint-triggered");
        if let Some(timeout) = self.patience.timeout {
            region.fx.timer(TIMEOUT, region.cx.now + timeout);
        }
        let term = self.term;
        let number = self.triggered;
        let is_due = region.rescale().is_some_and(|rescale| rescale.at <= region.cx.now);
        let trigger = if is_due && self.savepoint.is_none() {
            self.stopping = Some(number);
            region.mark("savepoint");
            RegionMessage::Stop { term, number }
        } else {
            RegionMessage::Trigger { term, number }
        };
        for (instance, node) in &self.deployment {
            if region.is_first(*instance) {
                region.send(*node, &trigger);
            }
        }
    }

    /// One part is durable. After the last, the pointer is saved.
    pub(super) fn stored(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number != self.triggered || !self.runs(from) {
            return;
        }
        let instance = region.cx.plan.node(from).instance;
        if self.missing.remove(&instance) && self.missing.is_empty() {
            region.save(number, self.pointer(number));
            self.unsaved_pointers += 1;
        }
    }

    /// One part will never be durable, so the checkpoint is aborted.
    pub(super) fn refused(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number == self.triggered && self.runs(from) {
            self.abort(region);
        }
    }

    /// Gives up the checkpoint whose parts are awaited, if there is one.
    pub(super) fn abort(&mut self, region: &mut Region) {
        if !self.missing.is_empty() {
            self.missing.clear();
            region.mark("checkpoint-aborted");
            self.go_on_after_abort(region, self.triggered);
        }
    }

    /// Tasks that have stopped for a savepoint go on only after a restart. So does a region whose
    /// checkpoints fail too often.
    pub(super) fn go_on_after_abort(&mut self, region: &mut Region, aborted: u64) {
        let has_stopped = self.stopping.take_if(|savepoint| *savepoint == aborted).is_some();
        if self.phase != Phase::Steady {
            return;
        }
        if self.patience.is_used_up() {
            self.fail(region);
        } else if has_stopped {
            self.restart(region);
        }
    }

    /// The pointer is durable, and with it the checkpoint is complete.
    pub(super) fn completed(&mut self, region: &mut Region, number: u64) {
        self.complete = number;
        self.patience.reset();
        region.mark("checkpoint-complete");
        region.fx.discard(region.slot(), number);
        for node in self.deployment.values() {
            region.send(*node, &RegionMessage::Complete { number });
        }
        if self.stopping.take_if(|savepoint| *savepoint == number).is_some() {
            self.savepoint = Some(number);
            self.term |= RESCALED;
            if self.phase == Phase::Steady {
                self.phase = Phase::Deciding;
            }
        }
    }

    /// It is known whether a checkpoint is complete.
    pub(super) fn decided(&mut self, region: &mut Region) {
        self.unsaved_pointers = self.unsaved_pointers.saturating_sub(1);
        if self.phase == Phase::Deciding {
            self.restart(region);
        }
    }
}
