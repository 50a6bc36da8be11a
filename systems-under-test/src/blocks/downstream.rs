//! One receiver of a node: what it retains for it, and what it sends.

use super::log::Log;
use crate::context::Cx;
use crate::plan::Feed;
use crate::protocol::{
    Cause, ChannelId, Effects, InstanceId, NodeId, Positions, RequestId, SenderStamp, Term, Tuple,
};
use std::collections::VecDeque;

/// A channel and its receiver, as the sender sees them.
#[derive(Clone)]
pub struct Downstream {
    pub channel: ChannelId,
    pub instance: InstanceId,
    /// The node that leads `instance`, as far as this node knows.
    pub primary: NodeId,
    pub term: Term,
    /// This node has restarted, and the receiver has not told it its term since.
    pub is_term_unknown: bool,
    pub feed: Feed,
    pub retain: bool,
    /// Retained tuples: sent and not trimmed yet, in the order of sending.
    pub log: Log,
    /// Since this node took over: the bounds before which the receiver needs nothing. A successor
    /// computes such outputs again, and from an incomplete state they have wrong values.
    pub trimmed: Option<Positions>,
    /// The end of the log when keys moved to the receiver from other instances.
    pub moved: Positions,
    /// Where the items to come begin. Only kept if all replicas are fed: a standby that joins needs
    /// to know it.
    pub next: Positions,
    pub handshake: Handshake,
    /// The newest request that has arrived.
    pub heard: RequestId,
    /// The last request that has been answered.
    pub answered: RequestId,
}

/// With deduplication by handshake, a new primary sends nothing before the receiver has said which
/// tuples it has.
#[derive(Clone)]
pub enum Handshake {
    /// There is nothing to ask.
    None,
    /// The question is under way. New tuples wait here, unless the log retains them.
    Asked(VecDeque<Tuple>),
    /// The receiver has everything before these bounds.
    Known(Positions),
}

impl Downstream {
    /// Whether a new output may be sent now. During the handshake it waits.
    pub fn may_send(&mut self, tuple: &Tuple) -> bool {
        match &mut self.handshake {
            Handshake::None => true,
            Handshake::Known(from) => !from.covers(tuple.id.stream, tuple.id.position),
            Handshake::Asked(held) => {
                if !self.retain {
                    held.push_back(tuple.clone());
                }
                false
            }
        }
    }

    /// Copies of the tuples that are retained, or wait for the handshake.
    pub fn kept(&self) -> impl Iterator<Item = (ChannelId, Tuple)> + '_ {
        let held = match &self.handshake {
            Handshake::Asked(held) => Some(held),
            Handshake::None | Handshake::Known(_) => None,
        };
        self.log.iter().chain(held.into_iter().flatten()).map(|tuple| (self.channel, tuple.clone()))
    }

    /// Whether the receiver's primary has said that it has this tuple.
    pub fn is_known(&self, tuple: &Tuple) -> bool {
        let covers = |from: &Positions| from.covers(tuple.id.stream, tuple.id.position);
        matches!(&self.handshake, Handshake::Known(from) if covers(from))
    }

    /// Sends a tuple that the receiver's primary has to its other replicas. Their copies may have
    /// been lost with this node's predecessor. Duplicates are dropped there.
    pub fn send_to_others(&self, cx: &Cx, term: Term, tuple: &Tuple, fx: &mut Effects) {
        if self.feed == Feed::Primary {
            return;
        }
        let stamp = SenderStamp { term, answered: self.answered };
        for replica in &cx.plan.instance(self.instance).replicas {
            if *replica != self.primary {
                fx.emit_copy(*replica, self.channel, stamp, tuple, Cause::Copy);
            }
        }
    }

    #[inline]
    pub fn send(&self, cx: &Cx, term: Term, tuple: &Tuple, cause: Cause, fx: &mut Effects) {
        let mark = |cause| if tuple.is_marker() { Cause::Marker } else { cause };
        let stamp = SenderStamp { term, answered: self.answered };
        match self.feed {
            Feed::Primary => fx.emit_copy(self.primary, self.channel, stamp, tuple, mark(cause)),
            Feed::AllReplicas => {
                for replica in &cx.plan.instance(self.instance).replicas {
                    let cause = if *replica == self.primary { cause } else { Cause::Copy };
                    fx.emit_copy(*replica, self.channel, stamp, tuple, mark(cause));
                }
            }
        }
    }
}
