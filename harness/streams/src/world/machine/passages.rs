//! The messages that reached a machine, or found it dead. Only runs that are told keep them.

use super::{Body, Frame, Machine};
use aftermath_systems::protocol::{DeliveryId, Item, Link, Nanos, NodeId, Resend, SemanticId};

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Passages {
    /// In the order in which they were handled.
    pub arrived: Vec<Passage>,
    pub states: Vec<SentState>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Passage {
    pub from: NodeId,
    pub sent: Nanos,
    /// When the process had handled it; or when it arrived, if it was lost.
    pub at: Nanos,
    /// Whether it found no living process.
    pub lost: bool,
    /// Whether the receiver led its instance.
    pub led: bool,
    pub content: Content,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Content {
    Item {
        id: DeliveryId,
        semantic: SemanticId,
        scheduled: Nanos,
    },
    Heartbeat,
    /// A new leader asks for inputs to be sent again.
    ResendRequest,
    Other,
}

/// State that was sent to another machine, or saved.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SentState {
    pub at: Nanos,
    /// The machine that it was sent to; `None`: it was saved.
    pub to: Option<NodeId>,
    pub bytes: u64,
}

impl Content {
    fn of(body: &Body) -> Content {
        match body {
            Body::Data { item: Item::Tuple(tuple), .. } if !tuple.is_marker() => {
                Content::Item { id: tuple.id, semantic: tuple.semantic, scheduled: tuple.scheduled }
            }
            Body::Link(Link::Heartbeat { .. }) => Content::Heartbeat,
            Body::Link(Link::Takeover { resend: Some(request), .. })
                if request.which != Resend::Nothing =>
            {
                Content::ResendRequest
            }
            _ => Content::Other,
        }
    }
}

impl Machine {
    /// Notes a message that is handled now, or that is lost.
    #[inline]
    pub(super) fn note_passage(&mut self, now: Nanos, frame: &Frame, lost: bool) {
        if self.log.passages.is_some() && !matches!(frame.body, Body::Credits { .. }) {
            self.keep_passage(now, frame, lost);
        }
    }

    #[cold]
    fn keep_passage(&mut self, now: Nanos, frame: &Frame, lost: bool) {
        let led = self.is_primary();
        if let Some(passages) = &mut self.log.passages {
            let from = frame.from;
            let sent = frame.sent;
            let content = Content::of(&frame.body);
            passages.arrived.push(Passage { from, sent, at: now, lost, led, content });
        }
    }

    /// Notes state that is sent to another machine, or saved.
    pub(super) fn note_state(&mut self, now: Nanos, to: Option<NodeId>, bytes: u64) {
        if let Some(passages) = &mut self.log.passages {
            passages.states.push(SentState { at: now, to, bytes });
        }
    }
}
