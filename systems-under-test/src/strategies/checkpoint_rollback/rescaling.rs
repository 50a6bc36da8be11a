//! Rescaling: a region stops at a savepoint, and continues from it with another parallelism for
//! one operator.
//!
//! A *savepoint* is a checkpoint after which the first tasks process nothing more. When it is
//! complete, the region restarts. Each instance of the operator then reads the parts of all
//! instances, and keeps the keys that it owns from now on.
//!
//! Instances that read from outside the region have cut at different positions. So an instance
//! requests the inputs after the earliest cut, and skips those that are already covered by the part
//! of their key's old owner. For example, one instance takes over the keys of two:
//!
//! ```text
//! old owner of key x   has cut after input 5
//! old owner of key y   has cut after input 8
//!
//! replay               6 (x)     7 (y)   8 (x)     9 (y)
//! new owner            process   skip    process   process
//! ```

use super::part::Part;
use super::region::{own_rescale, rescale_of};
use super::task::RegionTask;
use crate::blocks::InboxState;
use crate::context::Cx;
use crate::plan::Partitioning;
use crate::prelude::*;
use crate::protocol::{InstanceId, StreamId, Tuple};
use crate::rescale::RESCALED;
use std::collections::BTreeSet;

/// One instance's part of the savepoint.
struct OldPart {
    /// The index of that instance within its operator.
    index: usize,
    snapshot: Snapshot,
}

impl RegionTask {
    /// Whether this task's own operator changes its parallelism.
    pub(super) fn is_rescaled(&self, cx: &Cx) -> bool {
        own_rescale(cx).is_some()
    }

    /// Whether this task's region is to stop with its next checkpoint.
    pub(super) fn is_savepoint_due(&self, cx: &Cx) -> bool {
        self.term < RESCALED && rescale_of(cx).is_some_and(|rescale| rescale.at <= cx.now)
    }

    /// Restores the keys of this instance from the parts of all instances.
    pub(super) fn restore_keys(&mut self, replica: &mut Replica, stored: &Stored) {
        let cx = replica.cx;
        let Some(rescale) = own_rescale(cx) else { return };
        let instances = &cx.plan.operator(rescale.operator).instances;
        let own_index = usize::from(cx.plan.instance(cx.instance()).index);

        let mut parts = read_parts(instances, stored);
        let gets_keys = parts.iter().any(|part| rescale.moves(part.index, own_index));
        if gets_keys {
            parts.retain(|part| rescale.moves(part.index, own_index));
        } else {
            // An instance without keys continues from its own positions.
            parts.retain(|part| part.index == own_index);
        }

        self.covered_by_savepoint =
            parts.iter().map(|part| (part.index, part.snapshot.covers().clone())).collect();
        let inputs =
            InboxState { wanted: covered_by_all(&parts), ended: ended(cx, instances, &parts) };
        let states: Vec<_> = parts.into_iter().map(|part| part.snapshot.state).collect();
        replica.restore_keys(&states, &|key| rescale.owner(key, true) == own_index, inputs);
    }

    /// Whether the old owner of a replayed input's key had processed it before the savepoint.
    pub(super) fn is_covered_by_savepoint(&self, cx: &Cx, input: &Received) -> bool {
        if self.covered_by_savepoint.is_empty() {
            return false;
        }
        let Item::Tuple(tuple) = &input.item else { return false };
        let Some(owner) = old_owner(cx.plan, input.channel, tuple) else { return false };
        let part = self.covered_by_savepoint.iter().find(|(index, _)| *index == owner);
        part.is_some_and(|(_, covered)| covered.covers(tuple.id.stream, tuple.id.position))
    }
}

/// The index of the instance that owned a tuple's key before the rescaling, if it has a key.
fn old_owner(plan: &Plan, channel: ChannelId, tuple: &Tuple) -> Option<usize> {
    let edge = plan.edge(plan.channel(channel).edge);
    let Partitioning::Keyed { column } = edge.partitioning else { return None };
    let key = tuple.payload.key(column)?;
    Some(plan.rescale?.owner(key, false))
}

/// The parts that `stored` has of these instances.
fn read_parts(instances: &[InstanceId], stored: &Stored) -> Vec<OldPart> {
    let mut parts = Vec::new();
    for (index, instance) in instances.iter().enumerate() {
        if let Some((_, blob)) = stored.newest(instance.slot()) {
            parts.push(OldPart { index, snapshot: Part::decode(blob).snapshot });
        }
    }
    parts
}

/// The inputs that all of these parts cover: for each stream, the earliest of their positions.
fn covered_by_all(parts: &[OldPart]) -> Positions {
    let mut streams: BTreeSet<StreamId> = BTreeSet::new();
    for part in parts {
        streams.extend(part.snapshot.covers().iter().map(|(stream, _)| stream));
    }
    let mut earliest = Positions::default();
    for stream in streams {
        if let Some(position) = parts.iter().map(|part| part.snapshot.covers().get(stream)).min() {
            earliest.set(stream, position);
        }
    }
    earliest
}

/// The input channels of this instance whose senders have ended in all of these parts.
fn ended(cx: &Cx, instances: &[InstanceId], parts: &[OldPart]) -> Vec<ChannelId> {
    let mut ended = cx.plan.instance(cx.instance()).inputs.clone();
    for part in parts {
        let old_instance = instances[part.index];
        ended.retain(|channel| has_sender_ended(cx.plan, *channel, old_instance, &part.snapshot));
    }
    ended
}

/// Whether the sender of `channel` had ended for `old_instance`, which took `snapshot`. That
/// instance has its own channel from the same sender on the same edge.
fn has_sender_ended(
    plan: &Plan,
    channel: ChannelId,
    old_instance: InstanceId,
    snapshot: &Snapshot,
) -> bool {
    let own = plan.channel(channel);
    plan.instance(old_instance).inputs.iter().all(|input| {
        let theirs = plan.channel(*input);
        let is_same_sender = theirs.edge == own.edge && theirs.from == own.from;
        !is_same_sender || snapshot.inputs.ended.contains(input)
    })
}
