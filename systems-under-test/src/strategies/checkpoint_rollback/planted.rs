//! Deliberately wrong variants of checkpoint-rollback, to test the judge with.
//!
//! Each variant wraps the correct node, `honest`, and changes the event before it or the state and
//! the effects after it. [`Bug`] describes each bug.

use super::coordinator::Coordinator;
use super::lease::LeasedCoordinator;
use super::messages::RegionMessage;
use super::part::Cut;
use super::task::{RegionTask, internal_inputs};
use crate::context::Cx;
use crate::node::Node;
use crate::planted_bugs::Bug;
use crate::planted_nodes::WrongVariant;
use crate::protocol::{Effect, Effects, Event, Item, Link, Nanos, Stored, decode};
use crate::replica::ReplicaNode;
use std::collections::BTreeSet;

type TaskNode = ReplicaNode<RegionTask>;

pub(super) const TASK_VARIANTS: &[WrongVariant<TaskNode>] = &[
    WrongVariant::REFUSAL_IGNORED,
    WrongVariant::on(Bug::OldCommandObeyed, |honest, cx, event, fx| {
        if let Event::Message { bytes, .. } = &event
            && let RegionMessage::Restart { .. } | RegionMessage::Retire { .. } = decode(bytes)
        {
            honest.protocol.term = 0;
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::TrimBeforeComplete, |honest, cx, event, fx| {
        let cuts = honest.protocol.incomplete.len();
        honest.on(cx, event, fx);
        fx.list.retain(|effect| !matches!(effect, Effect::Link { link: Link::Trim { .. }, .. }));
        if honest.protocol.incomplete.len() > cuts {
            let covered = honest.protocol.incomplete.back().map(|(_, covered)| covered.clone());
            honest.replica(cx, fx).trim_upstream(&covered.unwrap_or_default());
        }
    }),
    WrongVariant::on(Bug::NoAlignment, |honest, cx, event, fx| {
        let is_tuple = matches!(event, Event::Data { item: Item::Tuple(_), .. });
        let arrived = honest.protocol.alignment.arrived.clone();
        if is_tuple {
            honest.protocol.alignment.arrived.clear();
        }
        honest.on(cx, event, fx);
        if is_tuple {
            honest.protocol.alignment.arrived = arrived;
        }
    }),
    // The first barrier is taken for the barriers of all channels.
    WrongVariant::on(Bug::CutAtFirstBarrier, |honest, cx, event, fx| match event {
        Event::Data { from, term, item: Item::Barrier(number), .. } => {
            for channel in internal_inputs(cx) {
                honest.on(cx, Event::Data { from, term, channel, item: Item::Barrier(number) }, fx);
            }
        }
        event => honest.on(cx, event, fx),
    }),
    WrongVariant::on(Bug::AbortedBarrierCounted, |honest, cx, mut event, fx| {
        let alignment = &honest.protocol.alignment;
        if let Event::Data { item: Item::Barrier(number), .. } = &mut event
            && *number > alignment.done
        {
            *number = alignment.number.max(*number);
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::PassedInputsForgotten, |honest, cx, mut event, fx| {
        if let Event::BarrierPasses { passed, .. } = &mut event {
            passed.clear();
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::KeysLeftBehind, |honest, cx, mut event, fx| {
        if let Event::Started { stored, .. } = &mut event {
            stored.0.retain(|(key, _)| key.slot == cx.instance().slot());
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::ContainedInputsTaken, |honest, cx, event, fx| {
        honest.on(cx, event, fx);
        honest.protocol.covered_by_savepoint.clear();
    }),
    WrongVariant::on(Bug::CommitWhenPrepared, |honest, cx, event, fx| {
        if let Event::Link { from, link: Link::Vote { channel, number, prepared: true } } = event {
            fx.link(from, Link::Commit { channel, number });
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::LocalCopyCutLate, |honest, cx, event, fx| {
        if let Event::Message { bytes, .. } = &event
            && let RegionMessage::Complete { number } = decode(bytes)
            && honest.protocol.local.parts.contains_key(&number)
        {
            let late = Cut::new(&mut honest.replica(cx, fx), number, true, BTreeSet::new());
            honest.protocol.local.keep(number, &late.blob(cx.plan));
        }
        honest.on(cx, event, fx);
    }),
    // `>=` in place of `>`: only the triggers of earlier checkpoints are ignored.
    WrongVariant::on(Bug::TriggerObeyedTwice, |honest, cx, event, fx| {
        if let Event::Message { bytes, .. } = &event
            && let RegionMessage::Trigger { term, number } = decode(bytes)
            && (term, number) == (honest.protocol.term, honest.protocol.last_checkpoint)
        {
            honest.protocol.last_checkpoint = number.saturating_sub(1);
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::OldGoObeyed, |honest, cx, event, fx| {
        if let Event::Message { bytes, .. } = &event
            && let RegionMessage::Resume { term, .. } = decode(bytes)
            && honest.protocol.awaits_resume
        {
            honest.protocol.term = term;
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::DUPLICATE_MOVES_POSITION,
    WrongVariant::on(Bug::RestartWithoutParking, process_before_resume).and_admits(
        |honest, cx, stamp, channel| {
            honest.protocol.awaits_resume || honest.admits(cx, stamp, channel)
        },
    ),
];

/// Lets a task that has restored its state process inputs as if it had been told to resume.
fn process_before_resume(honest: &mut TaskNode, cx: &Cx, event: Event, fx: &mut Effects) {
    if !honest.protocol.awaits_resume || !matches!(event, Event::Data { .. }) {
        return honest.on(cx, event, fx);
    }
    let member = honest.state.member.clone();
    let term = honest.protocol.term;
    honest.replica(cx, &mut Effects::default()).lead_region(term);
    honest.on(cx, event, fx);
    honest.state.member = member;
}

/// The variants for a region with two coordinators.
pub(super) const LEASE_VARIANTS: &[WrongVariant<LeasedCoordinator>] = &[
    WrongVariant::on(Bug::LeaseOutlived, |honest, cx, event, fx| {
        honest.until = Nanos::MAX;
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::TermForgotten, |honest, cx, mut event, fx| {
        if let Event::Leased { term, .. } = &mut event {
            *term = 2;
        }
        honest.on(cx, event, fx);
    }),
];

pub(super) const COORDINATOR_VARIANTS: &[WrongVariant<Coordinator>] = &[
    WrongVariant::REFUSAL_IGNORED,
    WrongVariant::on(Bug::PointerForgotten, |honest, cx, mut event, fx| {
        if let Event::Started { stored, .. } = &mut event {
            *stored = Stored::default();
        }
        honest.on(cx, event, fx);
    }),
    WrongVariant::on(Bug::PointerOvertaken, |honest, cx, event, fx| {
        honest.on(cx, event, fx);
        honest.unsaved_pointers = 0;
    }),
    WrongVariant::on(Bug::IncompleteCheckpoint, |honest, cx, event, fx| {
        honest.last_complete = honest.last_triggered;
        honest.on(cx, event, fx);
    }),
    // The coordinator takes dead spares for live ones.
    WrongVariant::on(Bug::RestartOntoDeadSpare, |honest, cx, event, fx| {
        let region = cx.plan.region_of(cx.me).expect("a coordinator has a region");
        let replicas =
            region.instances.iter().flat_map(|instance| &cx.plan.instance(*instance).replicas);
        let spares = replicas.copied().filter(|node| !honest.is_deployed(*node));
        let dead: Vec<_> = spares.filter(|node| !honest.alive.contains(node)).collect();
        honest.alive.extend(&dead);
        honest.on(cx, event, fx);
        honest.alive.retain(|node| !dead.contains(node));
    }),
];
