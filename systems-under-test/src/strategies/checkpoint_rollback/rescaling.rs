//! Another parallelism: a region stops with a savepoint, and continues from it with other
//! instances.
//!
//! A savepoint is a checkpoint after which the first tasks process nothing more. When it is
//! complete, each instance of the operator reads the parts of all, and keeps the keys that are its
//! own from now on. Tasks that read from outside the region have cut at different inputs. So an
//! instance asks for the inputs after the earliest cut, and skips those that the part of their key
//! contains.

use super::part::Part;
use super::region::rescale_of;
use super::task::RegionTask;
use crate::blocks::InboxState;
use crate::context::Cx;
use crate::plan::Partitioning;
use crate::prelude::*;
use crate::protocol::{InstanceId, StreamId};
use crate::rescale::{RESCALED, Rescale};
use std::collections::BTreeSet;

/// The instances of the operator, if this node belongs to it.
fn instances<'a>(cx: &'a Cx) -> Option<(Rescale, &'a [InstanceId])> {
    let own = cx.plan.instance(cx.instance()).operator;
    let rescale = cx.plan.rescale.filter(|rescale| rescale.operator == own)?;
    Some((rescale, &cx.plan.operator(own).instances))
}

impl RegionTask {
    /// Whether this task's operator gets another parallelism.
    pub(super) fn is_rescaled(&self, cx: &Cx) -> bool {
        instances(cx).is_some()
    }

    /// Whether this task's region is to stop with its next checkpoint.
    pub(super) fn is_savepoint_due(&self, cx: &Cx) -> bool {
        self.term < RESCALED && rescale_of(cx).is_some_and(|rescale| rescale.at <= cx.now)
    }

    /// Restores the keys of this instance from the parts of all instances.
    pub(super) fn restore_keys(&mut self, replica: &mut Replica, stored: &Stored) {
        let cx = replica.cx;
        let Some((rescale, instances)) = instances(cx) else { return };
        let me = usize::from(cx.plan.instance(cx.instance()).index);
        let part = |(number, instance): (usize, &InstanceId)| {
            let (_, blob) = stored.newest(instance.slot())?;
            Some((number, Part::read(cx.plan, blob).snapshot))
        };
        let parts: Vec<_> = instances.iter().enumerate().filter_map(part).collect();
        // An instance without keys continues where it was.
        let gives = |number: usize| rescale.moves(number, me);
        let has_keys = parts.iter().any(|(number, _)| gives(*number));
        let of_keys = |number: usize| if has_keys { gives(number) } else { number == me };
        let relevant: Vec<_> = parts.into_iter().filter(|(number, _)| of_keys(*number)).collect();
        let received =
            |(number, snapshot): &(usize, Snapshot)| (*number, snapshot.covers().clone());
        self.covered_by_savepoint = relevant.iter().map(received).collect();
        let inputs = InboxState {
            wanted: earliest(&self.covered_by_savepoint),
            ended: ended(cx, instances, &relevant),
        };
        let states: Vec<_> = relevant.into_iter().map(|(_, snapshot)| snapshot.state).collect();
        replica.restore_keys(&states, &|key| rescale.owner(key, true) == me, inputs);
    }

    /// Whether the restored state contains an input that was asked for again.
    pub(super) fn is_covered_by_savepoint(&self, cx: &Cx, input: &Received) -> bool {
        let (Item::Tuple(tuple), false) = (&input.item, self.covered_by_savepoint.is_empty())
        else {
            return false;
        };
        let edge = cx.plan.edge(cx.plan.channel(input.channel).edge);
        let Partitioning::Keyed { column } = edge.partitioning else { return false };
        let key = tuple.payload.key(column).zip(cx.plan.rescale);
        key.is_some_and(|(key, rescale)| {
            let owner = rescale.owner(key, false);
            let part = self.covered_by_savepoint.iter().find(|(number, _)| *number == owner);
            part.is_some_and(|(_, inputs)| inputs.covers(tuple.id.stream, tuple.id.position))
        })
    }
}

/// The inputs that all of these parts contain.
fn earliest(parts: &[(usize, Positions)]) -> Positions {
    let streams: BTreeSet<StreamId> =
        parts.iter().flat_map(|(_, inputs)| inputs.iter().map(|(stream, _)| stream)).collect();
    let first = |stream: StreamId| parts.iter().map(|(_, inputs)| inputs.get(stream)).min();
    streams.into_iter().filter_map(|stream| Some((stream, first(stream)?))).collect()
}

/// The input channels of this instance whose senders have ended for all of these parts.
fn ended(cx: &Cx, instances: &[InstanceId], parts: &[(usize, Snapshot)]) -> Vec<ChannelId> {
    let ends = |channel: ChannelId| {
        let plan = cx.plan.channel(channel);
        (plan.edge, plan.from)
    };
    let has_ended = |channel: &ChannelId| {
        parts.iter().all(|(number, snapshot)| {
            let theirs = &cx.plan.instance(instances[*number]).inputs;
            let mut same = theirs.iter().filter(|other| ends(**other) == ends(*channel));
            same.all(|other| snapshot.inputs.ended.contains(other))
        })
    };
    let own = cx.plan.instance(cx.instance()).inputs.iter();
    own.copied().filter(has_ended).collect()
}
