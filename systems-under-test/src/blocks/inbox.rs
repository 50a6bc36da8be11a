//! The receiving side: fencing by term, deduplication by position, acknowledgements.

use crate::context::Cx;
use crate::plan::{Dedup, Feed};
use crate::protocol::{
    ChannelId, EdgeId, Effects, InstanceId, Item, Link, Nanos, NodeId, Positions, Request,
    RequestId, Resend, SenderStamp, Term, TimerId,
};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// The timer of the first edge's acknowledgements; each input edge has its own.
const ACK_TIMERS: u16 = 0x8000;

/// The part of an inbox that belongs in a checkpoint. Without it, a restored operator would process
/// inputs again that its state already contains.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct InboxState {
    /// Next wanted position of each input stream.
    pub wanted: Positions,
    /// Which input channels have ended.
    pub ended: Vec<ChannelId>,
}

#[derive(Clone)]
struct Upstream {
    channel: ChannelId,
    instance: InstanceId,
    /// The node that leads `instance`, as far as this node knows.
    primary: NodeId,
    term: Term,
    dedup: Dedup,
    fences: bool,
    /// The inputs that were requested again, until the sender answers. Items that arrive before the
    /// answer are refused: they would advance `wanted` past the requested ones.
    rewinding: Option<Resend>,
    /// Exclusive bounds of the inputs that the last answer has announced.
    owed: Positions,
    /// The last request on this channel.
    request: RequestId,
    /// The last request that the present sender has answered. Items that carry another were sent
    /// before it, to this node or to its predecessor, and are refused for the same reason.
    answered: RequestId,
    /// If the last request gave up the earlier inputs: when, and which had been received by then.
    skipped: Option<(Nanos, Positions)>,
}

/// The receiving side of all input channels of one node.
#[derive(Clone)]
pub struct Inbox {
    upstream: Vec<Upstream>,
    state: InboxState,
}

impl Inbox {
    /// The inbox of a node, as it is at the start of the run.
    pub fn new(cx: &Cx) -> Inbox {
        let upstream = |channel: &ChannelId| {
            let instance = cx.plan.channel(*channel).from;
            let contract = cx.plan.contract(*channel);
            Upstream {
                channel: *channel,
                instance,
                primary: cx.plan.instance(instance).replicas[0],
                term: 1,
                dedup: contract.dedup,
                // A source has no rival: items of an earlier term come from a process that is dead.
                fences: contract.fences || cx.plan.is_source(instance),
                rewinding: None,
                owed: Positions::default(),
                request: RequestId::default(),
                answered: RequestId::default(),
                skipped: None,
            }
        };
        let inputs = &cx.plan.instance(cx.instance()).inputs;
        Inbox { upstream: inputs.iter().map(upstream).collect(), state: InboxState::default() }
    }

    /// Whether an item that arrives now may join the queue. Refused are items of a replaced leader,
    /// unless fencing is off, and items that were sent before the last request was answered.
    pub fn admits(&self, stamp: SenderStamp, channel: ChannelId) -> bool {
        let upstream = self.upstream.iter().find(|u| u.channel == channel);
        upstream.is_some_and(|u| {
            let fits = match stamp.term.cmp(&u.term) {
                Ordering::Less => !u.fences,
                Ordering::Equal => stamp.answered == u.answered,
                Ordering::Greater => true,
            };
            u.rewinding.is_none() && fits
        })
    }

    /// Whether an item has been received before, on a channel that drops duplicates.
    pub fn is_duplicate(&self, channel: ChannelId, item: &Item) -> bool {
        let Item::Tuple(tuple) = item else { return false };
        if tuple.is_end() {
            // A second end marker is dropped on every channel.
            return self.state.ended.contains(&channel);
        }
        let upstream = self.upstream.iter().find(|u| u.channel == channel);
        upstream.is_some_and(|u| u.dedup != Dedup::Off)
            && self.state.wanted.covers(tuple.id.stream, tuple.id.position)
    }

    /// Notes that an item has been received.
    pub fn take(&mut self, channel: ChannelId, item: &Item) {
        let Item::Tuple(tuple) = item else { return };
        self.state.wanted.advance(tuple.id.stream, tuple.id.position.next());
        if tuple.is_end() {
            self.state.ended.push(channel);
        }
    }

    /// Whether every input channel has ended.
    pub fn all_ended(&self) -> bool {
        self.state.ended.len() == self.upstream.len()
    }

    /// Exclusive bounds of the inputs that have been received.
    pub fn received(&self) -> &Positions {
        &self.state.wanted
    }

    /// As [`Inbox::received`], but the end marker of a channel that ended before the others does
    /// not count: a successor must receive it again, or it waits for that channel for ever.
    pub fn received_but_ends(&self, cx: &Cx) -> Positions {
        let mut received = self.state.wanted.clone();
        let early = if self.all_ended() { &[][..] } else { &self.state.ended };
        for stream in early.iter().flat_map(|channel| &cx.plan.channel(*channel).streams) {
            let mut bound = received.get(*stream);
            bound.sub = bound.sub.saturating_sub(1);
            received.set(*stream, bound);
        }
        received
    }

    /// The part that belongs in a checkpoint.
    pub fn state(&self) -> InboxState {
        self.state.clone()
    }

    /// Continues from a checkpoint.
    pub fn restore(&mut self, state: InboxState) {
        self.state = state;
    }

    /// Makes a request of the leader in `term` for a part of a channel's log, and refuses items of
    /// that channel until the answer arrives.
    pub fn request(&mut self, cx: &Cx, term: Term, channel: ChannelId, which: &Resend) -> Request {
        let which = match which {
            Resend::From(bounds) => Resend::From(self.on_channel(cx, channel, bounds)),
            other => other.clone(),
        };
        // A replica that was fed as a standby has missed nothing.
        let skips = which == Resend::Nothing && cx.plan.contract(channel).feed == Feed::Primary;
        let skipped = skips.then(|| (cx.now, self.on_channel(cx, channel, &self.state.wanted)));
        let found = self.upstream.iter_mut().find(|u| u.channel == channel);
        let upstream = found.expect("requests are about input channels");
        upstream.skipped = skipped;
        let number = if upstream.request.term == term { upstream.request.number + 1 } else { 1 };
        upstream.request = RequestId { term, number };
        // A request for nothing gets no answer.
        upstream.rewinding = (which != Resend::Nothing).then(|| which.clone());
        upstream.owed = Positions::default();
        Request { channel, which, id: upstream.request }
    }

    /// The node `from` answers a request: the requested items up to `until` follow. Returns whether
    /// the request must be repeated, because `from` has answered an older one and would stamp its
    /// items with that.
    pub fn rewound(
        &mut self,
        from: NodeId,
        channel: ChannelId,
        request: RequestId,
        until: &Positions,
    ) -> bool {
        let found = self.upstream.iter_mut().find(|u| u.channel == channel);
        let Some(upstream) = found.filter(|u| u.primary == from) else { return false };
        if upstream.request != request {
            // A sender answers no older request after a newer one, so this answer was redelivered.
            // Asking again would repeat the inputs that still wait for the processor.
            let would_repeat =
                upstream.answered == upstream.request && upstream.dedup == Dedup::Off;
            return upstream.rewinding.is_none() && !would_repeat;
        }
        if upstream.rewinding.is_none() {
            // The answer has been delivered twice, or comes from a new leader of the sender.
            return upstream.answered != request;
        }
        upstream.rewinding = None;
        upstream.answered = request;
        upstream.owed = until.clone();
        false
    }

    /// For a planted bug: takes a request with the number of the open one for that one.
    pub(crate) fn mistake_request(&mut self, channel: ChannelId, other: RequestId) {
        for upstream in self.upstream.iter_mut().filter(|u| u.channel == channel) {
            if upstream.rewinding.is_some() && upstream.request.number == other.number {
                upstream.request = other;
            }
        }
    }

    /// The channels from `instance`, each with the requested items that have not arrived. If a
    /// sender died in the middle of its answer, that is the rest of what it had announced.
    pub fn missing(&self, cx: &Cx, instance: InstanceId) -> Vec<(ChannelId, Option<Resend>)> {
        let from = self.upstream.iter().filter(|u| u.instance == instance);
        let open = |u: &Upstream| {
            let owed = cx
                .plan
                .channel(u.channel)
                .streams
                .iter()
                .any(|stream| self.state.wanted.get(*stream) < u.owed.get(*stream));
            let rest = || Resend::From(self.on_channel(cx, u.channel, &self.state.wanted));
            u.rewinding.clone().or_else(|| owed.then(rest))
        };
        from.map(|u| (u.channel, open(u))).collect()
    }

    /// When this node gave up the earlier inputs of a channel, ns, if nothing has come since. It
    /// then knows no position at which it continues.
    pub fn skipped_at(&self, cx: &Cx, channel: ChannelId) -> Option<Nanos> {
        let upstream = self.upstream.iter().find(|u| u.channel == channel)?;
        let (at, received) = upstream.skipped.as_ref()?;
        (*received == self.on_channel(cx, channel, &self.state.wanted)).then_some(*at)
    }

    /// A neighbour's leadership changed.
    pub fn repoint(&mut self, instance: InstanceId, primary: NodeId, term: Term) {
        for upstream in &mut self.upstream {
            if upstream.instance == instance && term >= upstream.term {
                if term > upstream.term {
                    // The new leader has not answered any request.
                    upstream.answered = RequestId::default();
                }
                upstream.primary = primary;
                upstream.term = term;
            }
        }
    }

    /// The term and the primary of an upstream neighbour, as far as this node knows.
    pub fn known(&self, instance: InstanceId) -> Option<(Term, NodeId)> {
        self.upstream.iter().find(|u| u.instance == instance).map(|u| (u.term, u.primary))
    }

    /// The input channels, each with the node that leads its sender.
    pub fn channels(&self) -> impl Iterator<Item = (ChannelId, NodeId)> + '_ {
        self.upstream.iter().map(|u| (u.channel, u.primary))
    }

    /// Sets the acknowledgement timers of all input edges whose contract asks for them.
    pub fn start_acks(&self, cx: &Cx, fx: &mut Effects) {
        for edge in &cx.plan.operator_of(cx.me).inputs {
            arm_ack(cx, *edge, fx);
        }
    }

    /// If `timer` says that acknowledgements are due on an edge: sets it again and returns the
    /// edge.
    pub fn on_ack_timer(&self, cx: &Cx, timer: TimerId, fx: &mut Effects) -> Option<EdgeId> {
        let edge = EdgeId(timer.0.checked_sub(ACK_TIMERS)?);
        arm_ack(cx, edge, fx);
        Some(edge)
    }

    /// Acknowledges the inputs of an edge that lie before `received` (level 0).
    pub fn acknowledge(&self, cx: &Cx, edge: EdgeId, received: &Positions, fx: &mut Effects) {
        for upstream in self.of_edge(cx, edge) {
            let received = self.on_channel(cx, upstream.channel, received);
            fx.link(upstream.primary, Link::Ack { channel: upstream.channel, received });
        }
    }

    /// Allows the senders of all retained input channels (of one edge only, if given) to delete
    /// what lies before `safe`.
    pub fn trim(&self, cx: &Cx, edge: Option<EdgeId>, safe: &Positions, fx: &mut Effects) {
        for upstream in &self.upstream {
            let of = cx.plan.channel(upstream.channel).edge;
            if edge.is_some_and(|edge| edge != of) || !cx.plan.edge(of).contract.retain {
                continue;
            }
            let safe = self.on_channel(cx, upstream.channel, safe);
            fx.link(upstream.primary, Link::Trim { channel: upstream.channel, safe });
        }
    }

    /// The bounds of the streams of one channel only.
    pub fn on_channel(&self, cx: &Cx, channel: ChannelId, positions: &Positions) -> Positions {
        let streams = &cx.plan.channel(channel).streams;
        positions.only(|stream| streams.contains(&stream))
    }

    fn of_edge<'a>(&'a self, cx: &'a Cx, edge: EdgeId) -> impl Iterator<Item = &'a Upstream> {
        self.upstream.iter().filter(move |u| cx.plan.channel(u.channel).edge == edge)
    }
}

fn arm_ack(cx: &Cx, edge: EdgeId, fx: &mut Effects) {
    let contract = &cx.plan.edge(edge).contract;
    if let Some(every) = contract.ack_every {
        let at = cx.next_on_grid(every, contract.ack_phase);
        fx.timer(TimerId(ACK_TIMERS + edge.0), at);
    }
}
