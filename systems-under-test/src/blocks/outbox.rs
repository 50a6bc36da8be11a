//! The sending side: routes, the output log, trimming and sending again.

use super::downstream::{Downstream, Handshake};
use super::log::Log;
use super::out_edge::OutEdge;
use crate::context::Cx;
use crate::plan::{Dedup, EdgePlan, Feed};
use crate::protocol::{
    Cause, ChannelId, Effects, InstanceId, Item, NodeId, Positions, Request, RequestId, Resend,
    SenderStamp, Term, Tuple,
};
use crate::rescale::RESCALED;
use std::collections::VecDeque;

/// The sending side of all output channels of one node.
#[derive(Clone)]
pub struct Outbox {
    downstream: Vec<Downstream>,
    edges: Vec<OutEdge>,
    /// A standby that computes retains its outputs and does not send them.
    pub muted: bool,
}

impl Outbox {
    /// The outbox of a node, as it is at the start of the run.
    pub fn new(cx: &Cx) -> Outbox {
        let mut outbox = Outbox { downstream: Vec::new(), edges: Vec::new(), muted: false };
        let channels = &cx.plan.instance(cx.instance()).outputs;
        for edge in &cx.plan.operator_of(cx.me).outputs {
            let mut indexes = Vec::new();
            for channel in channels.iter().filter(|c| cx.plan.channel(**c).edge == *edge) {
                let instance = cx.plan.channel(*channel).to;
                let contract = cx.plan.contract(*channel);
                indexes.push(outbox.downstream.len());
                outbox.downstream.push(Downstream {
                    channel: *channel,
                    instance,
                    primary: cx.plan.instance(instance).replicas[0],
                    term: 1,
                    is_term_unknown: false,
                    feed: contract.feed,
                    retain: contract.retain,
                    log: Log::default(),
                    trimmed: None,
                    moved: Positions::default(),
                    next: Positions::default(),
                    handshake: Handshake::None,
                    heard: RequestId::default(),
                    answered: RequestId::default(),
                });
            }
            let EdgePlan { partitioning, to, has_watermarks, .. } = *cx.plan.edge(*edge);
            let rescale = cx.plan.rescale.filter(|rescale| rescale.operator == to);
            let channels = indexes;
            let rescaled = false;
            outbox.edges.push(OutEdge {
                partitioning,
                rescale,
                rescaled,
                has_watermarks,
                channels,
            });
        }
        outbox
    }

    /// Sends a tuple down every output edge and keeps it where the contract says so.
    /// Calls `sent` with each channel that it went down.
    pub fn emit(
        &mut self,
        cx: &Cx,
        term: Term,
        tuple: &Tuple,
        fx: &mut Effects,
        mut sent: impl FnMut(ChannelId),
    ) {
        for edge in 0..self.edges.len() {
            for index in self.edges[edge].chosen(tuple) {
                let index = self.edges[edge].channels[index];
                let downstream = &mut self.downstream[index];
                sent(downstream.channel);
                if downstream.feed == Feed::AllReplicas {
                    downstream.next.advance(tuple.id.stream, tuple.id.position.next());
                }
                if downstream.retain {
                    downstream.log.push_back(tuple.clone());
                }
                if self.muted {
                    continue;
                }
                if downstream.may_send(tuple) {
                    downstream.send(cx, term, tuple, Cause::Tuple, fx);
                } else if downstream.is_known(tuple) {
                    downstream.send_to_others(cx, term, tuple, fx);
                }
            }
        }
    }

    /// Sends a tuple to one reader of a channel, if it goes down that channel.
    pub fn send_to(
        &self,
        reader: NodeId,
        channel: ChannelId,
        term: Term,
        tuple: &Tuple,
        fx: &mut Effects,
    ) {
        let chosen = |edge: &OutEdge| {
            let mut chosen = edge.chosen(tuple).map(|index| edge.channels[index]);
            chosen.find(|index| self.downstream[*index].channel == channel)
        };
        if let Some(index) = self.edges.iter().find_map(chosen) {
            let stamp = SenderStamp { term, answered: self.downstream[index].answered };
            fx.emit(reader, channel, stamp, Item::Tuple(tuple.clone()), Cause::Resend);
        }
    }

    /// `reader` continues without a request. If it leads, items no longer carry the request of one
    /// of its predecessors.
    pub fn forget_request(&mut self, reader: NodeId, channel: ChannelId) {
        let is_read = |d: &&mut Downstream| d.channel == channel && d.primary == reader;
        for downstream in self.downstream.iter_mut().filter(is_read) {
            downstream.answered = RequestId::default();
        }
    }

    /// The receiver of `channel` will never ask for anything before `safe` again.
    pub fn trim(&mut self, channel: ChannelId, safe: &Positions) {
        let Some(index) = self.downstream.iter().position(|d| d.channel == channel) else {
            return;
        };
        let downstream = &mut self.downstream[index];
        if downstream.moved.iter().any(|(stream, end)| safe.get(stream) < end) {
            // The receiver may speak of the keys that it had before.
            return;
        }
        if let Some(trimmed) = &mut downstream.trimmed {
            safe.iter().for_each(|(stream, bound)| trimmed.advance(stream, bound));
        }
        while let Some(oldest) = downstream.log.front() {
            if !safe.covers(oldest.id.stream, oldest.id.position) {
                break;
            }
            downstream.log.pop_front();
        }
        // The memory limit of a run counts tuples, so a backlog must give its room back.
        downstream.log.release_spare();
    }

    /// Sends a barrier down every channel that stays within the region, or leads into a sink that
    /// commits or flushes with it.
    pub fn emit_barrier(&self, cx: &Cx, term: Term, number: u64, fx: &mut Effects) {
        let passes = |channel| {
            let contract = cx.plan.contract(channel);
            cx.plan.is_internal(channel) || contract.commits || contract.flushes
        };
        self.emit_barrier_on(passes, term, number, fx);
    }

    /// Sends a barrier down the channels that `is_chosen` accepts.
    pub(crate) fn emit_barrier_on(
        &self,
        is_chosen: impl Fn(ChannelId) -> bool,
        term: Term,
        number: u64,
        fx: &mut Effects,
    ) {
        for downstream in self.downstream.iter().filter(|d| is_chosen(d.channel)) {
            let item = Item::Barrier(number);
            let stamp = SenderStamp { term, answered: downstream.answered };
            fx.emit(downstream.primary, downstream.channel, stamp, item, Cause::Marker);
        }
    }

    /// This node has taken over. With deduplication by handshake, `instance` is sent nothing before
    /// it has said what it wants.
    pub fn ask_first(&mut self, cx: &Cx, instance: InstanceId) {
        for downstream in self.downstream.iter_mut().filter(|d| d.instance == instance) {
            downstream.trimmed.get_or_insert_default();
            if cx.plan.contract(downstream.channel).dedup == Dedup::Handshake {
                // On a channel that retains nothing, the log has what a predecessor withheld.
                let held = (!downstream.retain).then(|| downstream.log.take());
                downstream.handshake = Handshake::Asked(held.unwrap_or_default());
            }
        }
    }

    /// Whether the handshake with `instance` is still open.
    pub fn is_asking(&self, instance: InstanceId) -> bool {
        let asked = |d: &Downstream| matches!(d.handshake, Handshake::Asked(_));
        self.downstream.iter().any(|d| d.instance == instance && asked(d))
    }

    /// The node `receiver` wants everything from these bounds on.
    pub fn wanted(
        &mut self,
        cx: &Cx,
        term: Term,
        receiver: NodeId,
        channel: ChannelId,
        from: &Positions,
        fx: &mut Effects,
    ) {
        let found = self.downstream.iter_mut().find(|d| d.channel == channel);
        let Some(downstream) = found.filter(|d| d.primary == receiver) else { return };
        // Without an open question this is an old answer that has been delivered again.
        let Handshake::Asked(held) = &mut downstream.handshake else { return };
        let held = std::mem::take(held);
        downstream.handshake = Handshake::Known(from.clone());
        let kept = if downstream.retain { VecDeque::clone(&downstream.log) } else { held };
        for tuple in &kept {
            if downstream.is_known(tuple) {
                downstream.send_to_others(cx, term, tuple, fx);
            } else {
                downstream.send(cx, term, tuple, Cause::Resend, fx);
            }
        }
    }

    /// Where the items to come for `instance` begin, if all its replicas are fed.
    pub fn next(&self, instance: InstanceId) -> Positions {
        let to = self.downstream.iter().filter(|d| d.instance == instance);
        to.filter(|d| d.feed == Feed::AllReplicas).flat_map(|d| d.next.iter()).collect()
    }

    /// Notes a request. Returns whether it is newer than all before: an old one may be delivered
    /// again.
    pub fn is_new(&mut self, request: &Request) -> bool {
        let found = self.downstream.iter_mut().find(|d| d.channel == request.channel);
        found.is_some_and(|downstream| {
            let is_new = request.id > downstream.heard;
            downstream.heard = downstream.heard.max(request.id);
            is_new
        })
    }

    /// Exclusive bounds of the retained log of a channel.
    pub fn log_until(&self, channel: ChannelId) -> Positions {
        let mut until = Positions::default();
        let found = self.downstream.iter().find(|d| d.channel == channel);
        for tuple in found.iter().flat_map(|downstream| downstream.log.iter()) {
            until.advance(tuple.id.stream, tuple.id.position.next());
        }
        until
    }

    /// Narrows a request to the tuples that were not trimmed. A receiver that starts empty could
    /// not tell the others from new ones, so they are not sent later either.
    pub fn without_trimmed(&mut self, request: &Request) -> Request {
        let mut from = match &request.which {
            Resend::Nothing => return request.clone(),
            Resend::All => Positions::default(),
            Resend::From(from) => from.clone(),
        };
        let found = self.downstream.iter_mut().find(|d| d.channel == request.channel);
        let Some(Downstream { trimmed: Some(trimmed), log, handshake, .. }) = found else {
            return request.clone();
        };
        if trimmed.iter().all(|(stream, bound)| bound <= from.get(stream)) {
            return request.clone();
        }
        trimmed.iter().for_each(|(stream, bound)| from.advance(stream, bound));
        log.retain(|tuple| !trimmed.covers(tuple.id.stream, tuple.id.position));
        *handshake = Handshake::Known(from.clone());
        Request { which: Resend::From(from), ..*request }
    }

    /// Sends a part of the retained log of a channel again.
    pub fn resend(&mut self, cx: &Cx, term: Term, request: &Request, fx: &mut Effects) {
        let Request { channel, which, id } = request;
        let found = self.downstream.iter_mut().find(|d| d.channel == *channel);
        let Some(downstream) = found else { return };
        downstream.answered = if *which == Resend::Nothing { RequestId::default() } else { *id };
        // The request also answers an open handshake.
        let wants = match which {
            Resend::Nothing => None,
            Resend::All => Some(Positions::default()),
            Resend::From(from) => Some(from.clone()),
        };
        if let (Handshake::Asked(_) | Handshake::Known(_), Some(from)) =
            (&downstream.handshake, wants)
        {
            downstream.handshake = Handshake::Known(from);
        }
        let wanted = |tuple: &&Tuple| match which {
            Resend::Nothing => false,
            Resend::All => true,
            Resend::From(from) => !from.covers(tuple.id.stream, tuple.id.position),
        };
        for tuple in downstream.log.iter().filter(wanted) {
            downstream.send(cx, term, tuple, Cause::Resend, fx);
        }
    }

    /// Sends all retained tuples again, to every receiver: after a take-over by a standby that has
    /// the log of its predecessor.
    pub fn resend_all(&self, cx: &Cx, term: Term, fx: &mut Effects) {
        let asked = |d: &&Downstream| matches!(d.handshake, Handshake::Asked(_));
        for downstream in self.downstream.iter().filter(|d| !asked(d)) {
            for tuple in downstream.log.iter() {
                downstream.send(cx, term, tuple, Cause::Resend, fx);
            }
        }
    }

    /// Whether this node has been sending to a replaced primary of `instance`, given that `primary`
    /// leads it in `term`. Replicas that are all fed miss nothing, unless items carry a request of
    /// the replaced one.
    pub fn is_misdirected(&self, instance: InstanceId, primary: NodeId, term: Term) -> bool {
        self.downstream.iter().any(|d| {
            let matters = d.feed == Feed::Primary || d.answered != RequestId::default();
            d.instance == instance && d.term < term && d.primary != primary && matters
        })
    }

    /// Sends all retained tuples for `instance` again, and forgets what its earlier primaries
    /// requested. An open handshake stays open.
    pub fn start_over(&mut self, cx: &Cx, term: Term, instance: InstanceId, fx: &mut Effects) {
        for downstream in self.downstream.iter_mut().filter(|d| d.instance == instance) {
            downstream.answered = RequestId::default();
            if matches!(downstream.handshake, Handshake::Asked(_)) {
                continue;
            }
            downstream.handshake = Handshake::None;
            for tuple in downstream.log.iter() {
                downstream.send(cx, term, tuple, Cause::Resend, fx);
            }
        }
    }

    /// All retained or withheld tuples. Acknowledged ones are among them: a receiver that is rolled
    /// back requests them again.
    pub fn log(&self) -> Vec<(ChannelId, Tuple)> {
        self.downstream.iter().flat_map(Downstream::kept).collect()
    }

    /// The tuples that wait for the answer to a handshake. No other machine has them.
    pub fn withheld(&self) -> Vec<(ChannelId, Tuple)> {
        let asked = |d: &&Downstream| matches!(d.handshake, Handshake::Asked(_));
        self.downstream.iter().filter(asked).flat_map(Downstream::kept).collect()
    }

    /// Replaces the retained tuples by those of a predecessor.
    pub fn adopt_log(&mut self, log: Vec<(ChannelId, Tuple)>) {
        for downstream in &mut self.downstream {
            downstream.log = Log::default();
        }
        for (channel, tuple) in log {
            if let Some(downstream) = self.downstream.iter_mut().find(|d| d.channel == channel) {
                downstream.log.push_back(tuple);
            }
        }
    }

    /// This node has restarted, and knows the term of no receiver.
    pub(crate) fn forget_terms(&mut self) {
        for downstream in &mut self.downstream {
            downstream.is_term_unknown = true;
        }
    }

    /// Whether the receiver of `channel` may have been rescaled without this node's knowledge. The
    /// log of the channel then has tuples of keys that have moved to other instances.
    pub(super) fn may_have_missed_rescaling(&self, cx: &Cx, channel: ChannelId) -> bool {
        let is_unknown = |index: &usize| {
            let downstream = &self.downstream[*index];
            downstream.channel == channel && downstream.is_term_unknown
        };
        self.edges.iter().any(|edge| {
            let is_due = edge.rescale.is_some_and(|rescale| rescale.at <= cx.now);
            is_due && !edge.rescaled && edge.channels.iter().any(is_unknown)
        })
    }

    /// A neighbour's leadership changed.
    pub fn repoint(&mut self, instance: InstanceId, primary: NodeId, term: Term) {
        for downstream in &mut self.downstream {
            if downstream.instance == instance && term >= downstream.term {
                downstream.primary = primary;
                downstream.term = term;
                downstream.is_term_unknown = false;
            }
        }
        if term >= RESCALED {
            self.redistribute(instance);
        }
    }

    /// The operator of `instance` has another parallelism: its instances have other keys, and get
    /// the retained tuples of these.
    fn redistribute(&mut self, instance: InstanceId) {
        let Outbox { downstream, edges, .. } = self;
        for edge in edges.iter_mut().filter(|edge| edge.rescale.is_some() && !edge.rescaled) {
            if !edge.channels.iter().any(|index| downstream[*index].instance == instance) {
                continue;
            }
            edge.rescaled = true;
            let logs = edge.channels.iter().map(|index| downstream[*index].log.take());
            let mut retained: Vec<Tuple> = logs.flatten().collect();
            retained.sort_by_key(|tuple| (tuple.id.position, tuple.id.stream));
            // Each log has the markers.
            retained.dedup_by_key(|tuple| tuple.id);
            let ends = retained.iter().map(|tuple| (tuple.id.stream, tuple.id.position.next()));
            let mut moved = Positions::default();
            ends.for_each(|(stream, end)| moved.advance(stream, end));
            edge.channels.iter().for_each(|index| downstream[*index].moved.clone_from(&moved));
            for tuple in retained {
                for index in edge.chosen(&tuple) {
                    downstream[edge.channels[index]].log.push_back(tuple.clone());
                }
            }
        }
    }

    /// The term and the primary of a downstream neighbour, as far as this node knows.
    pub fn known(&self, instance: InstanceId) -> Option<(Term, NodeId)> {
        self.downstream.iter().find(|d| d.instance == instance).map(|d| (d.term, d.primary))
    }

    /// Number of retained tuples.
    pub fn retained(&self) -> u64 {
        let held = |d: &Downstream| match &d.handshake {
            Handshake::Asked(held) => held.len() as u64,
            Handshake::None | Handshake::Known(_) => 0,
        };
        self.downstream.iter().map(|d| d.log.tuples() + held(d)).sum()
    }
}
