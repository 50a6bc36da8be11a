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
        let is_under_way = !self.missing_parts.is_empty() || self.pending_savepoint.is_some();
        if self.phase != Phase::Running || is_under_way {
            return;
        }
        self.last_triggered += 1;
        self.missing_parts = self.deployment.keys().copied().collect();
        region.mark("checkpoint-triggered");
        if let Some(timeout) = self.tolerance.timeout {
            region.fx.timer(TIMEOUT, region.cx.now + timeout);
        }
        let term = self.term;
        let number = self.last_triggered;
        let is_due = region.rescale().is_some_and(|rescale| rescale.at <= region.cx.now);
        let trigger = if is_due && self.savepoint.is_none() {
            self.pending_savepoint = Some(number);
            region.mark("savepoint");
            RegionMessage::TriggerSavepoint { term, number }
        } else {
            RegionMessage::Trigger { term, number }
        };
        for (instance, node) in &self.deployment {
            if region.has_outside_inputs(*instance) {
                region.send(*node, &trigger);
            }
        }
    }

    /// One part is durable. After the last, the pointer is saved.
    pub(super) fn on_part_stored(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number != self.last_triggered || !self.is_deployed(from) {
            return;
        }
        let instance = region.cx.plan.node(from).instance;
        if self.missing_parts.remove(&instance) && self.missing_parts.is_empty() {
            region.save(number, self.pointer(number));
            self.unsaved_pointers += 1;
        }
    }

    /// One part will never be durable, so the checkpoint is aborted.
    pub(super) fn on_part_refused(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number == self.last_triggered && self.is_deployed(from) {
            self.abort(region);
        }
    }

    /// Gives up the checkpoint whose parts are awaited, if there is one.
    pub(super) fn abort(&mut self, region: &mut Region) {
        if !self.missing_parts.is_empty() {
            self.missing_parts.clear();
            region.mark("checkpoint-aborted");
            self.recover_from_abort(region, self.last_triggered);
        }
    }

    /// Tasks that have stopped for a savepoint go on only after a restart. So does a region whose
    /// checkpoints fail too often.
    pub(super) fn recover_from_abort(&mut self, region: &mut Region, aborted: u64) {
        let has_stopped =
            self.pending_savepoint.take_if(|savepoint| *savepoint == aborted).is_some();
        if self.phase != Phase::Running {
            return;
        }
        if self.tolerance.count_failure() {
            self.fail(region);
        } else if has_stopped {
            self.restart(region);
        }
    }

    /// The pointer is durable, and with it the checkpoint is complete.
    pub(super) fn on_pointer_saved(&mut self, region: &mut Region, number: u64) {
        self.last_complete = number;
        self.tolerance.reset();
        region.mark("checkpoint-complete");
        region.fx.discard(region.slot(), number);
        for node in self.deployment.values() {
            region.send(*node, &RegionMessage::Complete { number });
        }
        if self.pending_savepoint.take_if(|savepoint| *savepoint == number).is_some() {
            self.savepoint = Some(number);
            self.term |= RESCALED;
            if self.phase == Phase::Running {
                self.phase = Phase::AwaitingPointer;
            }
        }
    }

    /// It is known whether a checkpoint is complete.
    pub(super) fn on_pointer_settled(&mut self, region: &mut Region) {
        self.unsaved_pointers = self.unsaved_pointers.saturating_sub(1);
        if self.phase == Phase::AwaitingPointer {
            self.restart(region);
        }
    }
}
