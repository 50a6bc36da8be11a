//! Messages that nodes of every strategy understand.
//!
//! The network may redeliver an old message (`redelivery`), even to a process that has restarted
//! since. Every response therefore identifies its request: items carry the id of the resend
//! request, and a welcome carries the incarnation that sent the hello. A command carries its
//! sender's term. No two replicas of an instance lead in the same term.

use super::ids::{ChannelId, InstanceId, NodeId, Term};
use super::tuple::Positions;

/// A message between neighbours, or between replicas, that does not depend on the strategy.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Link {
    /// From a primary to its standby: the sender is alive and leads in this term.
    Heartbeat {
        /// The sender's term.
        term: Term,
    },
    /// Level-0 acknowledgement: everything before `received` has arrived at the receiver.
    Ack {
        /// The channel that is acknowledged.
        channel: ChannelId,
        /// Exclusive bounds.
        received: Positions,
    },
    /// Queue trimming: the receiver will never request anything before `safe` again.
    Trim {
        /// The channel whose log is trimmed.
        channel: ChannelId,
        /// Exclusive bounds.
        safe: Positions,
    },
    /// To every replica of every neighbour: `node` leads `instance` from now on.
    Takeover {
        /// The instance with a new primary.
        instance: InstanceId,
        /// The new primary.
        node: NodeId,
        /// The new primary's term, larger than all earlier terms.
        term: Term,
        /// To an upstream neighbour: a request to send items again.
        resend: Option<Request>,
    },
    /// Answer to a [`Request`]: the requested items follow on this channel. Items that arrive
    /// before this answer were sent before the request. The receiver drops them: if it accepted
    /// them, it would take the requested items for duplicates.
    Rewound {
        /// The channel.
        channel: ChannelId,
        /// The request that is answered.
        request: RequestId,
        /// Exclusive bounds of the items that follow. If the sender dies before it has sent them
        /// all, the receiver knows what to request from its successor.
        until: Positions,
    },
    /// Answer to a failover upstream, with deduplication by handshake, or to the hello of a source:
    /// send everything from these positions on, and nothing before.
    Wanted {
        /// The channel.
        channel: ChannelId,
        /// The term of the sender that is answered.
        term: Term,
        /// Next wanted position of each stream.
        from: Positions,
    },
    /// To own replicas and all neighbours: the sender has restarted without memory. The primary of
    /// each instance answers with a welcome.
    Hello {
        /// The instance the sender belongs to.
        instance: InstanceId,
        /// The sender's incarnation, larger than all before.
        incarnation: u32,
    },
    /// Answer to [`Link::Hello`] from a primary.
    Welcome {
        /// The instance that the answering primary leads.
        instance: InstanceId,
        /// The answering primary's term.
        term: Term,
        /// The incarnation in the hello that is answered; 0 if a source only tells its term.
        answers: u32,
        /// To replicas of its own instance, and from a transactional sink: the incarnation of the
        /// answering primary; to others 0.
        incarnation: u32,
        /// Term and primary of the receiver's instance, as far as the answering primary knows.
        yours: (Term, NodeId),
        /// To a downstream instance whose replicas are all fed: the items to come begin at these
        /// positions.
        next: Positions,
    },
    /// From a sink, after the barrier of a checkpoint: whether it has written the outputs before the
    /// barrier, or can commit them whatever happens to it.
    Vote {
        /// The channel of the barrier.
        channel: ChannelId,
        /// The checkpoint.
        number: u64,
        /// Whether the sink has prepared the outputs.
        prepared: bool,
    },
    /// To a transactional sink: this checkpoint is complete. Commit all outputs up to it.
    Commit {
        /// The channel on which the outputs came.
        channel: ChannelId,
        /// The checkpoint.
        number: u64,
    },
    /// To a transactional sink, before any output of a new term: the writer has restored a
    /// checkpoint. Commit all outputs up to it and abort the rest, which will be recomputed.
    Resume {
        /// The channel on which the outputs come.
        channel: ChannelId,
        /// The new term of the writer.
        term: Term,
        /// The checkpoint; 0: the beginning of the stream.
        number: u64,
        /// The incarnation of the sink that this is for.
        answers: u32,
    },
    /// From a transactional sink: a transaction timed out and was aborted. The sink accepts no more
    /// outputs in this term.
    Expired {
        /// The channel on which the outputs came.
        channel: ChannelId,
        /// The term of the writer.
        term: Term,
    },
    /// From a coordinator to a source: send the barrier of a checkpoint.
    Trigger {
        /// The channel for the barrier.
        channel: ChannelId,
        /// The term in which the reader of that channel takes the checkpoint.
        term: Term,
        /// The checkpoint.
        number: u64,
    },
}

/// A new primary requests retained items of a channel.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Request {
    /// The channel whose items are requested.
    pub channel: ChannelId,
    /// The requested part of its log.
    pub which: Resend,
    /// The id that the response carries.
    pub id: RequestId,
}

/// The id of a request, unique across all primaries of an instance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct RequestId {
    /// The term of the primary that makes the request.
    pub term: Term,
    /// The sequence number of the request on its channel, from 1.
    pub number: u32,
}

/// The sender's state when it sent an item. The receiver uses it to reject items from a replaced
/// primary, and items that were sent before a request was answered.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct SenderStamp {
    /// The sender's term.
    pub term: Term,
    /// The last request on this channel that the sender has answered; the default before any.
    pub answered: RequestId,
}

/// The items that a new primary asks upstream to resend.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Resend {
    /// No items: the stream continues with the next one.
    Nothing,
    /// All retained items.
    All,
    /// All retained items from these positions on.
    From(Positions),
}
