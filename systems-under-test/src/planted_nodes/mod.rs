//! Plants a bug in a node without touching the honest code: functions of a wrong variant stand in
//! front of the node's own, call them and change the event, the state or the effects.

mod any_node;

use crate::blocks::{CarriedReplay, Task};
use crate::context::Cx;
use crate::node::Node;
use crate::operator::Digest;
use crate::plan::Plan;
use crate::planted_bugs::Bug;
use crate::protocol::{ChannelId, Effects, Event, Item, Nanos, SenderStamp};
use crate::replica::{ReplicaNode, ReplicaProtocol};

pub use any_node::plant_in_any_node;

/// Stands in front of [`Node::on`].
type WrongOn<N> = fn(&mut N, &Cx, Event, &mut Effects);
/// Stands in front of [`Node::admits`].
type WrongAdmits<N> = fn(&N, &Cx, SenderStamp, ChannelId) -> bool;

/// A wrong variant of the node `N`.
pub(crate) struct WrongVariant<N: ?Sized> {
    bug: Bug,
    on: WrongOn<N>,
    admits: WrongAdmits<N>,
}

impl<N: Node + ?Sized> WrongVariant<N> {
    /// A variant that handles events wrongly.
    pub(crate) const fn on(bug: Bug, on: WrongOn<N>) -> WrongVariant<N> {
        let admits = |honest: &N, cx: &Cx, stamp, channel| honest.admits(cx, stamp, channel);
        WrongVariant { bug, on, admits }
    }

    /// The same variant, which also admits wrong inputs.
    pub(crate) const fn and_admits(self, admits: WrongAdmits<N>) -> WrongVariant<N> {
        WrongVariant { admits, ..self }
    }

    /// A variant that only admits wrong inputs.
    pub(crate) const fn admits(bug: Bug, admits: WrongAdmits<N>) -> WrongVariant<N> {
        WrongVariant::on(bug, |honest: &mut N, cx, event, fx| honest.on(cx, event, fx))
            .and_admits(admits)
    }

    /// Takes a save that the storage has refused for a durable one.
    pub(crate) const REFUSAL_IGNORED: WrongVariant<N> =
        WrongVariant::on(Bug::RefusalIgnored, |honest, cx, event, fx| match event {
            Event::SaveRefused(key) => honest.on(cx, Event::Saved(key), fx),
            event => honest.on(cx, event, fx),
        });
}

impl<P: ReplicaProtocol> WrongVariant<ReplicaNode<P>> {
    /// Sets the input position after every tuple, even after one that is dropped as a duplicate.
    pub(crate) const DUPLICATE_MOVES_POSITION: WrongVariant<ReplicaNode<P>> =
        WrongVariant::on(Bug::DuplicateMovesPosition, |honest, cx, event, fx| {
            let duplicate = match &event {
                Event::Data { channel, item: item @ Item::Tuple(tuple), .. }
                    if !tuple.is_marker()
                        && honest.state.task.ports.inbox.is_duplicate(*channel, item) =>
                {
                    Some(tuple.id)
                }
                _ => None,
            };
            honest.on(cx, event, fx);
            if let Some(id) = duplicate {
                let inbox = &mut honest.state.task.ports.inbox;
                let mut state = inbox.state();
                state.wanted.set(id.stream, id.position.next());
                inbox.restore(state);
            }
        });
}

/// The honest node, or the variant of it that the plan asks for.
pub(crate) fn plant<N: Node + Clone + 'static>(
    plan: &Plan,
    honest: N,
    variants: &'static [WrongVariant<N>],
) -> Box<dyn Node> {
    match variants.iter().find(|variant| plan.bug == Some(variant.bug)) {
        Some(variant) => Box::new(PlantedNode { honest: Box::new(honest), variant }),
        None => Box::new(honest),
    }
}

/// As [`plant`], for bugs that any node can have.
fn plant_boxed(
    plan: &Plan,
    honest: Box<dyn Node>,
    variants: &'static [WrongVariant<dyn Node>],
) -> Box<dyn Node> {
    match variants.iter().find(|variant| plan.bug == Some(variant.bug)) {
        Some(variant) => Box::new(PlantedNode { honest, variant }),
        None => honest,
    }
}

struct PlantedNode<N: ?Sized + 'static> {
    honest: Box<N>,
    variant: &'static WrongVariant<N>,
}

impl<N: ?Sized> Clone for PlantedNode<N>
where
    Box<N>: Clone,
{
    fn clone(&self) -> Self {
        PlantedNode { honest: self.honest.clone(), variant: self.variant }
    }
}

impl<N: Node + ?Sized> Node for PlantedNode<N>
where
    Box<N>: Clone,
{
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        (self.variant.on)(&mut self.honest, cx, event, fx);
    }

    fn admits(&self, cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        (self.variant.admits)(&self.honest, cx, stamp, channel)
    }

    fn lets_barriers_pass(&self) -> bool {
        self.honest.lets_barriers_pass()
    }

    fn carried_replay(&mut self) -> Option<&mut CarriedReplay> {
        self.honest.carried_replay()
    }

    fn waits_behind_inputs(&self, cx: &Cx, message: &[u8]) -> bool {
        self.honest.waits_behind_inputs(cx, message)
    }

    fn holds_back(&self, channel: ChannelId) -> bool {
        self.honest.holds_back(channel)
    }

    fn cost(&self, cx: &Cx, channel: ChannelId, item: &Item) -> Nanos {
        self.honest.cost(cx, channel, item)
    }

    fn is_primary(&self) -> bool {
        self.honest.is_primary()
    }

    fn judged_task(&self) -> Option<&Task> {
        self.honest.judged_task()
    }

    fn digest(&self) -> Option<Digest> {
        self.honest.digest()
    }

    fn retained(&self) -> u64 {
        self.honest.retained()
    }

    fn settled(&self) -> bool {
        self.honest.settled()
    }
}
