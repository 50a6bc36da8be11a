//! The output of a machine: frames for other machines, and requests to the world.

use aftermath_systems::protocol::{
    Blob, Bytes, ChannelId, Item, Link, Nanos, NodeId, RestartFrom, SaveKey, SenderStamp, Stored,
};
use std::cell::RefCell;

/// The address of one handled event. The default, number 0, stands for the world itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct HandlerId {
    pub node: u16,
    pub incarnation: u32,
    /// Counts the node's events over all incarnations, from 1.
    pub number: u64,
}

/// The causes of an event or a frame.
#[derive(Clone, Copy, Debug, Default)]
pub struct Origin {
    /// The event that had it among its effects.
    pub handler: HandlerId,
    /// The latest instant at which a process among its causes was activated or restarted, ns; 0 if
    /// none was. The judge tells by it the first output after a recovery.
    pub lineage: Nanos,
}

/// A frame's place among all frames, heartbeats apart, from one machine to another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct SessionNumber {
    /// The sender's incarnation.
    pub incarnation: u32,
    /// From 1 in each incarnation.
    pub number: u64,
}

/// Frames stay in one box from the sender to the receiver, because moving them costs time.
pub type BoxedFrame = Box<Frame>;

/// A thread keeps at most so many empty boxes.
const EMPTY_MAX: usize = 1_024;

thread_local! {
    /// The boxes of handled frames, for new ones. Machines share them, because some only send.
    static EMPTY: RefCell<Vec<BoxedFrame>> = const { RefCell::new(Vec::new()) };
}

/// One message between two machines.
#[derive(Clone, Debug)]
pub struct Frame {
    pub from: NodeId,
    pub to: NodeId,
    pub sent: Nanos,
    /// When the sender's network card has sent it for the last time, ns: later than `sent` if the
    /// link was busy or a fault took the first transmission.
    pub left: Nanos,
    /// When it arrives, ns: at least a tick after it left.
    pub due: Nanos,
    /// The sender's own count, which orders frames that are due at one instant.
    pub count: u64,
    pub session: SessionNumber,
    pub origin: Origin,
    /// Whether a fault made this copy of a frame.
    pub is_copy: bool,
    pub body: Body,
}

impl Frame {
    /// A box to be filled.
    #[inline]
    pub fn blank() -> BoxedFrame {
        EMPTY.with_borrow_mut(Vec::pop).unwrap_or_else(Frame::new_box)
    }

    /// A box with this content, whose other fields are to be filled. The content is built last, so
    /// that it is written straight into the box.
    #[inline(always)]
    pub fn holding(body: impl FnOnce() -> Body) -> BoxedFrame {
        let mut frame = Frame::blank();
        frame.body = body();
        frame
    }

    /// Takes the content out, and keeps the box.
    #[inline]
    pub fn unbox(mut frame: BoxedFrame) -> Body {
        let body = std::mem::replace(&mut frame.body, Body::ConnectionLost);
        Frame::keep(frame);
        body
    }

    /// Keeps a box whose content has been taken, or is of no more use.
    #[inline(always)]
    pub fn keep(frame: BoxedFrame) {
        // Unlike `with`, `try_with` is inlined. It fails only in a thread that is ending.
        let _ = EMPTY.try_with(|empty| {
            let mut empty = empty.borrow_mut();
            if empty.len() < EMPTY_MAX {
                empty.push(frame);
            }
        });
    }

    #[cold]
    fn new_box() -> BoxedFrame {
        Box::new(Frame {
            from: NodeId(0),
            to: NodeId(0),
            sent: 0,
            left: 0,
            due: 0,
            count: 0,
            session: SessionNumber::default(),
            origin: Origin::default(),
            is_copy: false,
            body: Body::ConnectionLost,
        })
    }

    /// Whether an output may still follow from this frame. A run ends once all such frames are
    /// handled. Heartbeats, acknowledgements, trims and private messages are sent for ever, so a
    /// run does not wait for them. It does not wait for copies either: their originals arrive
    /// first.
    #[inline]
    pub fn may_cause_output(&self) -> bool {
        // Nearly all frames are items, and this test is cheaper than a `match` on every kind.
        !self.is_copy && (self.body.is_data() || self.body.is_awaited_message())
    }
}

#[derive(Clone, PartialEq, Debug)]
pub enum Body {
    /// A tuple or barrier of the dataflow.
    Data { channel: ChannelId, stamp: SenderStamp, item: Item },
    /// A control message that every strategy understands.
    Link(Link),
    /// A private message of one strategy.
    Message(Bytes),
    /// The sender's operating system closes the connection of a crashed process.
    ConnectionLost,
    /// So many tuples of this channel have left the receiver's queue since the start of the run.
    Credits { channel: ChannelId, total: u64 },
}

impl Body {
    pub fn is_data(&self) -> bool {
        matches!(self, Body::Data { .. })
    }

    /// Whether this is a message from which an output may follow.
    #[inline(never)]
    fn is_awaited_message(&self) -> bool {
        match self {
            Body::Link(Link::Heartbeat { .. } | Link::Ack { .. } | Link::Trim { .. }) => false,
            Body::Link(_) | Body::ConnectionLost => true,
            Body::Data { .. } | Body::Message(_) | Body::Credits { .. } => false,
        }
    }

    /// The channel, if this is a tuple that needs a credit.
    pub fn tuple_channel(&self) -> Option<ChannelId> {
        match self {
            Body::Data { channel, item: Item::Tuple(tuple), .. } => {
                (!tuple.payload.is_watermark()).then_some(*channel)
            }
            _ => None,
        }
    }

    pub fn is_barrier(&self) -> bool {
        matches!(self, Body::Data { item: Item::Barrier(_), .. })
    }

    pub fn is_watermark(&self) -> bool {
        matches!(self, Body::Data { item: Item::Tuple(tuple), .. } if tuple.payload.is_watermark())
    }

    pub fn is_heartbeat(&self) -> bool {
        matches!(self, Body::Link(Link::Heartbeat { .. }))
    }
}

/// A request that concerns other machines. The world carries it out between two ticks, so that it
/// makes no difference which machine ran first.
#[derive(Clone, Debug)]
pub enum WorldRequest {
    /// Machine `from` was lost at `at`, and its frames on the wire are lost with it.
    LoseInFlight {
        from: NodeId,
        at: Nanos,
    },
    /// Machine `from` was lost at `at`, with all frames that had not left it.
    LoseUnsent {
        from: NodeId,
        at: Nanos,
    },
    /// The process on `from` ended at `at`, with the writes to `sink` that had not left it.
    LoseWrites {
        from: NodeId,
        sink: NodeId,
        at: Nanos,
    },
    /// A save to the shared store is durable since `at`.
    StoreSave {
        at: Nanos,
        key: SaveKey,
        blob: Blob,
        /// The fault that has lost the save although the store reported it durable.
        lost_by: Option<usize>,
    },
    ReadSave(SharedRead),
    /// The shared store may delete the versions of `slot` before `number`.
    DeleteSaves {
        slot: u32,
        number: u64,
    },
    FaultReached(FaultReached),
    Lease(LeaseRequest),
    /// The memory of a machine has changed much since the last census.
    Census,
    /// A machine keeps a trace, steps or messages, and has handled many events.
    CountObserved,
}

/// A restarting process reads a save from the shared store.
#[derive(Clone, Debug)]
pub struct SharedRead {
    pub node: NodeId,
    pub incarnation: u32,
    pub at: Nanos,
    /// What it reads.
    pub from: RestartFrom,
}

/// A process asks for a lease. Requests are decided in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LeaseRequest {
    pub at: Nanos,
    pub node: NodeId,
    pub incarnation: u32,
    pub slot: u32,
    pub for_ns: Nanos,
}

/// The shared store's answer.
pub struct StoreAnswer {
    pub read: SharedRead,
    pub stored: Stored,
    /// The fault that lost a newer version than the one found.
    pub lost_by: Option<usize>,
}

/// A machine has reached the protocol point or effect for which a fault waits.
#[derive(Clone, Debug)]
pub struct FaultReached {
    pub fault: usize,
    pub node: NodeId,
    pub at: Nanos,
    /// Whether the fault targets this very machine, and so has begun already.
    pub begun: bool,
}
