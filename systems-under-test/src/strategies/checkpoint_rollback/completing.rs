//! The coordinator's side of a checkpoint: it triggers one, collects the parts of all tasks, and
//! saves the pointer that makes it complete.
//!
//! A checkpoint is aborted if the write of a part or of the pointer fails, or if it times out. The
//! region then keeps its previous checkpoint, and tries again in the next interval.

use super::coordinator::{Coordinator, Phase};
use super::messages::RegionMessage;
use super::region::{PAUSE, Region, TIMEOUT};
use crate::prelude::*;
use crate::protocol::InstanceId;
use crate::rescale::RESCALED;

impl Coordinator {
    /// Triggers a checkpoint, unless the region is recovering. If the previous one is in progress,
    /// this one is queued or skipped.
    pub(super) fn on_checkpoint_due(&mut self, region: &mut Region) {
        region.schedule_checkpoint();
        if self.phase != Phase::Running {
            return;
        }
        if self.pacing.starts_overdue {
            self.pacing.is_queued = true;
            self.trigger_queued(region);
        } else if !self.is_checkpointing() {
            self.trigger(region);
        }
    }

    /// Triggers the queued checkpoint, if the previous one and the pause after it are over.
    pub(super) fn trigger_queued(&mut self, region: &mut Region) {
        let is_in_progress = self.is_checkpointing() || self.unsaved_pointers > 0;
        if !self.pacing.is_queued || self.phase != Phase::Running || is_in_progress {
            return;
        }
        if region.cx.now < self.pacing.pause_ends {
            region.fx.timer(PAUSE, self.pacing.pause_ends);
        } else {
            self.pacing.is_queued = false;
            self.trigger(region);
        }
    }

    /// Whether the tasks are busy with a checkpoint, or have stopped for a savepoint.
    fn is_checkpointing(&self) -> bool {
        !self.missing_parts.is_empty() || self.pending_savepoint.is_some()
    }

    fn trigger(&mut self, region: &mut Region) {
        self.last_triggered += 1;
        self.missing_parts = self.deployment.keys().copied().collect();
        region.mark("checkpoint-triggered");
        if let Some(timeout) = self.tolerance.timeout {
            region.fx.timer(TIMEOUT, region.cx.now + timeout);
        }
        let number = self.last_triggered;
        let is_rescale_due = region.rescale().is_some_and(|rescale| rescale.at <= region.cx.now);
        let is_savepoint = is_rescale_due && self.savepoint.is_none();
        if is_savepoint {
            self.pending_savepoint = Some(number);
            region.mark("savepoint");
        }
        for (instance, node) in &self.deployment {
            let term = self.task_terms[instance];
            let trigger = if is_savepoint {
                RegionMessage::TriggerSavepoint { term, number }
            } else {
                RegionMessage::Trigger { term, number }
            };
            let has_sources = !is_savepoint && self.trigger_sources(region, *instance, |_| true);
            if !has_sources && region.has_outside_inputs(*instance) {
                region.send(*node, &trigger);
            }
        }
    }

    /// Asks those sources of a task for their barriers that `is_chosen` accepts. Returns whether the
    /// task has any.
    fn trigger_sources(
        &self,
        region: &mut Region,
        task: InstanceId,
        is_chosen: impl Fn(InstanceId) -> bool,
    ) -> bool {
        let plan = region.cx.plan;
        let mut has_any = false;
        for &channel in &plan.instance(task).inputs {
            let source = plan.channel(channel).from;
            if plan.contract(channel).source_barriers && is_chosen(source) {
                let term = self.task_terms[&task];
                let trigger = Link::Trigger { channel, term, number: self.last_triggered };
                region.fx.link(plan.instance(source).replicas[0], trigger);
                has_any = true;
            }
        }
        has_any
    }

    /// A source has restarted, and may have lost the trigger of the checkpoint in progress.
    pub(super) fn on_source_restarted(&self, region: &mut Region, source: InstanceId) {
        if self.pending_savepoint.is_none() {
            for task in &self.missing_parts {
                self.trigger_sources(region, *task, |it| it == source);
            }
        }
    }

    /// One part is durable. After the last one, the coordinator saves the pointer.
    pub(super) fn on_part_stored(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number != self.last_triggered || !self.is_deployed(from) {
            return;
        }
        let instance = region.cx.plan.node(from).instance;
        let was_missing = self.missing_parts.remove(&instance);
        if was_missing && self.missing_parts.is_empty() {
            region.save(number, self.pointer(number));
            self.unsaved_pointers += 1;
        }
    }

    /// The pointer is durable, so the checkpoint is complete.
    pub(super) fn on_pointer_saved(&mut self, region: &mut Region, number: u64) {
        self.last_complete = number;
        self.tolerance.reset();
        self.pacing.begin_pause(region.cx.now);
        region.mark("checkpoint-complete");
        region.fx.discard(region.slot(), number);
        for node in self.deployment.values() {
            region.send(*node, &RegionMessage::Complete { number });
        }
        if self.pending_savepoint == Some(number) {
            self.pending_savepoint = None;
            self.savepoint = Some(number);
            self.term |= RESCALED;
            self.include_all_tasks();
            // This phase makes the call below restart the region, with the new parallelism.
            if self.phase == Phase::Running {
                self.phase = Phase::AwaitingPointer;
            }
        }
        self.on_pointer_settled(region);
        self.trigger_queued(region);
    }

    /// One part will never be durable, so the checkpoint is aborted.
    pub(super) fn on_part_refused(&mut self, region: &mut Region, from: NodeId, number: u64) {
        if number == self.last_triggered && self.is_deployed(from) {
            self.abort(region);
        }
    }

    /// The write of the pointer has failed, so the checkpoint will never be complete.
    pub(super) fn on_pointer_refused(&mut self, region: &mut Region, number: u64) {
        region.mark("checkpoint-aborted");
        self.on_pointer_settled(region);
        self.recover_from_abort(region, number);
    }

    /// The save of a pointer has succeeded or failed. A restart that waited for it can proceed.
    fn on_pointer_settled(&mut self, region: &mut Region) {
        self.unsaved_pointers = self.unsaved_pointers.saturating_sub(1);
        if self.phase == Phase::AwaitingPointer {
            self.restart(region);
        }
    }

    /// Aborts the checkpoint whose parts are awaited, if there is one.
    pub(super) fn abort(&mut self, region: &mut Region) {
        if !self.missing_parts.is_empty() {
            self.missing_parts.clear();
            region.mark("checkpoint-aborted");
            self.recover_from_abort(region, self.last_triggered);
        }
    }

    /// The region usually runs on after an abort. It restarts if too many checkpoints have failed,
    /// or if this was a savepoint, for which the tasks have stopped.
    fn recover_from_abort(&mut self, region: &mut Region, aborted: u64) {
        let was_savepoint = self.pending_savepoint == Some(aborted);
        if was_savepoint {
            self.pending_savepoint = None;
        }
        if self.phase != Phase::Running {
            return;
        }
        let is_one_too_many = self.tolerance.count_failure();
        if is_one_too_many {
            self.include_all_tasks();
            self.fail(region);
        } else if was_savepoint {
            self.include_all_tasks();
            self.restart(region);
        } else {
            self.trigger_queued(region);
        }
    }
}
