//! Communication-induced checkpoints with one bug, to test the judge with.

use super::task::IndexedTask;
use crate::node::Node;
use crate::planted_bugs::Bug;
use crate::planted_nodes::WrongVariant;
use crate::protocol::{Event, Item, Position};
use crate::replica::ReplicaNode;

pub(super) const VARIANTS: &[WrongVariant<ReplicaNode<IndexedTask>>] =
    &[WrongVariant::on(Bug::ForcingInputCovered, |honest, cx, event, fx| {
        let Event::Data { channel, item: Item::Barrier(_), .. } = event else {
            return honest.on(cx, event, fx);
        };
        let inputs = honest.state.task.ports.inbox.state();
        let mut with_next = inputs.clone();
        for stream in &cx.plan.channel(channel).streams {
            let next = Position::of(inputs.wanted.get(*stream).sequence + 1);
            with_next.wanted.advance(*stream, next.next());
        }
        honest.state.task.ports.inbox.restore(with_next);
        honest.on(cx, event, fx);
        honest.state.task.ports.inbox.restore(inputs);
    })];
