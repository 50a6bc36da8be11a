//! The effects of a node, and the causes of network traffic.

use super::bytes::Bytes;
use super::event::{Blob, Item, RestartFrom, SaveKey, Scope, TimerId};
use super::ids::{ChannelId, Nanos, NodeId, Term};
use super::link::{Link, SenderStamp};
use super::tuple::{Positions, Tuple};
use serde::{Deserialize, Serialize};

/// The cause of network traffic. Reports break the network overhead down by cause. Sizes are those
/// that the scenario declares, so the harness's encoding does not affect results.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Cause {
    /// The dataflow itself: first transmission of a tuple.
    Tuple,
    /// A further copy for a replica.
    Copy,
    /// A retained tuple sent again.
    Resend,
    /// Operator state for a standby or a store.
    State,
    /// Output log shipped to a standby.
    Log,
    /// Level-0 acknowledgements and confirmations.
    Ack,
    /// Queue trimming.
    Trim,
    /// Barriers and end markers.
    Marker,
    /// Heartbeats.
    Heartbeat,
    /// Failover, hello and welcome messages, closed connections, and values piggybacked on tuples.
    Control,
}

impl Cause {
    /// All causes, in the order in which reports list them.
    pub const ALL: [Cause; 10] = [
        Cause::Tuple,
        Cause::Copy,
        Cause::Resend,
        Cause::State,
        Cause::Log,
        Cause::Ack,
        Cause::Trim,
        Cause::Marker,
        Cause::Heartbeat,
        Cause::Control,
    ];

    /// The name used in records.
    pub fn name(self) -> &'static str {
        match self {
            Cause::Tuple => "tuple",
            Cause::Copy => "copy",
            Cause::Resend => "resend",
            Cause::State => "state",
            Cause::Log => "log",
            Cause::Ack => "ack",
            Cause::Trim => "trim",
            Cause::Marker => "marker",
            Cause::Heartbeat => "heartbeat",
            Cause::Control => "control",
        }
    }
}

/// An action that a node requests. The world carries the effects of one event out in order, at the
/// instant of the event.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Effect {
    /// Send an item down a channel to one node.
    Emit {
        /// Receiver.
        to: NodeId,
        /// Channel.
        channel: ChannelId,
        /// The sender's term and the request that it has answered last.
        stamp: SenderStamp,
        /// A tuple or a barrier.
        item: Item,
        /// First transmission, copy or resend.
        cause: Cause,
    },
    /// Send a message that every strategy understands.
    Link {
        /// Receiver.
        to: NodeId,
        /// The message.
        link: Link,
    },
    /// Send a message of the strategy to another replica.
    Send {
        /// Receiver.
        to: NodeId,
        /// Encoded message.
        bytes: Bytes,
        /// Modelled size by cause, bytes.
        modelled_bytes: Vec<(Cause, u64)>,
    },
    /// Write to storage; [`Event::Saved`](super::Event::Saved) follows, or
    /// [`Event::SaveRefused`](super::Event::SaveRefused).
    Save {
        /// Name and version.
        key: SaveKey,
        /// Content.
        blob: Blob,
        /// Which store.
        scope: Scope,
        /// The input positions that this save makes durable. The judge checks them.
        covers: Positions,
    },
    /// Set a timer. If `at` is past, it is due at once.
    Timer {
        /// The same id replaces the timer.
        id: TimerId,
        /// When the timer fires, ns.
        at: Nanos,
    },
    /// Deliver a tuple to the outside world. Only sinks do.
    Deliver(Tuple),
    /// A named protocol point has been reached.
    Mark(&'static str),
    /// Stall data processing for this many nanoseconds.
    Busy(Nanos),
    /// Redirect the streams to this node. It keeps its memory, and
    /// [`Event::Activated`](super::Event::Activated) follows.
    Activate,
    /// Restart this process with the content of a store. [`Event::Started`](super::Event::Started)
    /// follows.
    Restart(RestartFrom),
    /// Versions of this slot of the shared store before `number` will not be read any more.
    Discard {
        /// The slot.
        slot: u32,
        /// The oldest version to keep.
        number: u64,
    },
    /// Send heartbeats of this term to these nodes from now on (none: stop). The world sends them
    /// on the node's heartbeat grid as long as the process lives, also while it loads a state.
    Heartbeats {
        /// Receivers.
        to: Vec<NodeId>,
        /// The term they carry.
        term: Term,
    },
    /// Change the transactions of the outside world. Only sinks do.
    Transact {
        /// The channel whose outputs they hold.
        writer: ChannelId,
        /// The change.
        step: Transaction,
    },
    /// Acquire or renew a lease in the shared store. [`Event::Leased`] or [`Event::LeaseRefused`]
    /// follows. A lease expires unless it is renewed; until then no other machine can acquire it.
    ///
    /// [`Event::Leased`]: super::Event::Leased
    /// [`Event::LeaseRefused`]: super::Event::LeaseRefused
    Lease {
        /// The lease's slot. Each slot of the store has one lease.
        slot: u32,
        /// The lease's duration from now, ns.
        for_ns: Nanos,
    },
}

/// A change of the transactions that the outside world keeps for one writer. It is atomic, and
/// survives the process and the machine of the sink.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Transaction {
    /// Write an output into the open transaction.
    Write(Tuple),
    /// End the open transaction. It belongs to this checkpoint, and the next output opens another.
    Prepare(u64),
    /// Readers see the outputs of all transactions up to this checkpoint.
    Commit(u64),
    /// The outputs of this checkpoint are deleted.
    Expire(u64),
    /// Everything that is not committed is deleted.
    Abort,
}

/// The list of effects of one handler, filled by the node.
#[derive(Clone, Default, Debug)]
pub struct Effects {
    /// In the order of execution.
    pub list: Vec<Effect>,
}

impl Effects {
    /// Adds an effect of a kind that nearly every event has. `Vec::push` builds its argument on the
    /// stack and then copies it, because the list may have to grow in between. With room made
    /// first, the effect is built in its place.
    #[inline(always)]
    fn push_in_place(&mut self, effect: impl FnOnce() -> Effect) {
        // A loop, because its condition tells the compiler that `push` will find room.
        while self.list.len() == self.list.capacity() {
            self.list.reserve(1);
        }
        self.list.push(effect());
    }

    /// Send `item` down `channel`.
    #[inline]
    #[doc(hidden)]
    pub fn emit(
        &mut self,
        to: NodeId,
        channel: ChannelId,
        stamp: SenderStamp,
        item: Item,
        cause: Cause,
    ) {
        self.list.push(Effect::Emit { to, channel, stamp, item, cause });
    }

    /// Sends a copy of `tuple`.
    #[inline(always)]
    pub(crate) fn emit_copy(
        &mut self,
        to: NodeId,
        channel: ChannelId,
        stamp: SenderStamp,
        tuple: &Tuple,
        cause: Cause,
    ) {
        let emit = || Effect::Emit { to, channel, stamp, item: Item::Tuple(tuple.clone()), cause };
        self.push_in_place(emit);
    }

    /// Send a link message.
    pub fn link(&mut self, to: NodeId, link: Link) {
        self.list.push(Effect::Link { to, link });
    }

    /// Send a message of the strategy to another replica. `modelled_bytes` is its size in the
    /// modelled system, by cause.
    pub fn send<M: Serialize>(
        &mut self,
        to: NodeId,
        message: &M,
        modelled_bytes: Vec<(Cause, u64)>,
    ) {
        self.list.push(Effect::Send { to, bytes: Bytes::encode(message), modelled_bytes });
    }

    /// Write `blob`; `covers` are the input positions it makes durable.
    #[doc(hidden)]
    pub fn save(&mut self, key: SaveKey, blob: Blob, scope: Scope, covers: Positions) {
        self.list.push(Effect::Save { key, blob, scope, covers });
    }

    /// Set a timer.
    #[inline]
    pub fn timer(&mut self, id: TimerId, at: Nanos) {
        self.push_in_place(|| Effect::Timer { id, at });
    }

    /// Deliver `tuple` to the outside world.
    #[inline]
    #[doc(hidden)]
    pub fn deliver(&mut self, tuple: Tuple) {
        self.push_in_place(|| Effect::Deliver(tuple));
    }

    /// Change the transactions that the outside world keeps for `writer`.
    #[doc(hidden)]
    pub fn transact(&mut self, writer: ChannelId, step: Transaction) {
        self.list.push(Effect::Transact { writer, step });
    }

    /// Mark a protocol point.
    pub fn mark(&mut self, name: &'static str) {
        self.list.push(Effect::Mark(name));
    }

    /// Stall data processing for `duration_ns`.
    pub fn busy(&mut self, duration_ns: Nanos) {
        self.list.push(Effect::Busy(duration_ns));
    }

    /// Request activation of this node.
    #[doc(hidden)]
    pub fn activate(&mut self) {
        self.list.push(Effect::Activate);
    }

    /// Request a restart of this process.
    #[doc(hidden)]
    pub fn restart(&mut self, from: RestartFrom) {
        self.list.push(Effect::Restart(from));
    }

    /// Allow the shared store to delete the versions of `slot` before `number`.
    #[doc(hidden)]
    pub fn discard(&mut self, slot: u32, number: u64) {
        self.list.push(Effect::Discard { slot, number });
    }

    /// Ask for the lease of `slot`, for `for_ns` from now on.
    #[doc(hidden)]
    pub fn lease(&mut self, slot: u32, for_ns: Nanos) {
        self.list.push(Effect::Lease { slot, for_ns });
    }

    /// Register heartbeats.
    #[doc(hidden)]
    pub fn heartbeats(&mut self, to: Vec<NodeId>, term: Term) {
        self.list.push(Effect::Heartbeats { to, term });
    }
}
