//! Handled events by the kinds of event and effects. A sweep lets a machine fail before each
//! effect, and groups these places by the kinds around them.

use super::frame::HandlerId;
use aftermath_systems::protocol::{Cause, Effect, Event, Item, Link, Nanos, Transaction};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Step {
    pub at: Nanos,
    pub handler: HandlerId,
    /// Whether the node led its instance afterwards.
    pub led: bool,
    pub event: EventKind,
    pub effects: Vec<EffectKind>,
    /// Whether it passed a tuple on that is no watermark.
    pub has_outputs: bool,
    /// How many effects were carried out before the process died or restarted itself.
    pub done: usize,
}

impl Step {
    /// Whether the step takes a protocol to its next stage, so that a failure before it differs from
    /// one after it by more than a tuple.
    pub fn begins_a_stage(&self) -> bool {
        let is_of_stream = [EventKind::TUPLE, EventKind::WATERMARK].contains(&self.event);
        let leaves_a_trace = |effect: &EffectKind| {
            let is_routine = is_of_stream && EffectKind::OF_STREAM.contains(effect);
            !is_routine && !effect.dies_with_the_process()
        };
        self.event == EventKind::SAVED || self.effects.iter().any(leaves_a_trace)
    }
}

/// Whether an effect passes a tuple on that is no watermark.
pub(super) fn is_output(effect: &Effect) -> bool {
    match effect {
        Effect::Emit { item: Item::Tuple(tuple), .. } => !tuple.is_marker(),
        Effect::Deliver(_) | Effect::Transact { step: Transaction::Write(_), .. } => true,
        _ => false,
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct EventKind(pub &'static str);

impl EventKind {
    const TUPLE: EventKind = EventKind("tuple");
    const WATERMARK: EventKind = EventKind("watermark");
    const SAVED: EventKind = EventKind("saved");

    pub fn of(event: &Event) -> EventKind {
        EventKind(match event {
            Event::Started { .. } => "started",
            Event::Activated => "activated",
            Event::Data { item: Item::Tuple(tuple), .. } if tuple.is_end() => "end of stream",
            Event::Data { item: Item::Tuple(tuple), .. } if tuple.is_marker() => {
                EventKind::WATERMARK.0
            }
            Event::Data { item: Item::Tuple(_), .. } => EventKind::TUPLE.0,
            Event::Data { item: Item::Barrier(_), .. } => "barrier",
            Event::Link { link, .. } => talk(link),
            Event::Message { .. } => "message",
            Event::Timer(_) => "timer",
            Event::Saved(_) => EventKind::SAVED.0,
            Event::ConnectionLost(_) => "connection lost",
            Event::SaveRefused(_) => "save rejected",
            Event::BarrierPasses { .. } => "barrier",
            Event::Leased { .. } => "leased",
            Event::LeaseRefused => "lease rejected",
        })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct EffectKind(pub &'static str);

impl EffectKind {
    /// A protocol point goes by its own name.
    pub fn of(effect: &Effect) -> EffectKind {
        EffectKind(match effect {
            Effect::Emit { item: Item::Barrier(_), .. } => "emit a barrier",
            Effect::Emit { cause: Cause::Resend, .. } => "emit again",
            Effect::Emit { cause: Cause::Copy, .. } => EffectKind::COPY.0,
            Effect::Emit { .. } => EffectKind::EMIT.0,
            Effect::Link { link, .. } => talk(link),
            Effect::Send { .. } => "message",
            Effect::Save { .. } => EffectKind::SAVE.0,
            Effect::Timer { .. } => EffectKind::TIMER.0,
            Effect::Deliver(_) => EffectKind::DELIVER.0,
            Effect::Mark(name) => name,
            Effect::Busy(_) => EffectKind::BUSY.0,
            Effect::Activate => "activate",
            Effect::Restart(_) => "restart",
            Effect::Discard { .. } => "discard",
            Effect::Heartbeats { .. } => EffectKind::HEARTBEATS.0,
            Effect::Lease { .. } => "ask for the lease",
            Effect::Transact { step, .. } => match step {
                Transaction::Write(_) => EffectKind::WRITE.0,
                Transaction::Prepare(_) => "prepare",
                Transaction::Commit(_) => "commit",
                Transaction::Expire(_) | Transaction::Abort => "abort",
            },
        })
    }

    pub const SAVE: EffectKind = EffectKind("save");
    const TIMER: EffectKind = EffectKind("set a timer");
    const BUSY: EffectKind = EffectKind("stall");
    const HEARTBEATS: EffectKind = EffectKind("begin heartbeats");
    const EMIT: EffectKind = EffectKind("emit");
    const COPY: EffectKind = EffectKind("emit a copy");
    const DELIVER: EffectKind = EffectKind("deliver");
    const WRITE: EffectKind = EffectKind("write");
    /// The effects that pass the stream on.
    const OF_STREAM: [EffectKind; 4] =
        [EffectKind::EMIT, EffectKind::COPY, EffectKind::DELIVER, EffectKind::WRITE];

    /// Whether the effect leaves no trace if the process dies at the same instant. A failure just
    /// before it then equals a failure just after it.
    pub fn dies_with_the_process(self) -> bool {
        [EffectKind::TIMER, EffectKind::BUSY, EffectKind::HEARTBEATS].contains(&self)
    }
}

fn talk(link: &Link) -> &'static str {
    match link {
        Link::Heartbeat { .. } => "heartbeat",
        Link::Ack { .. } => "acknowledgement",
        Link::Trim { .. } => "trim",
        Link::Takeover { .. } => "takeover",
        Link::Rewound { .. } => "rewound",
        Link::Wanted { .. } => "wanted",
        Link::Hello { .. } => "hello",
        Link::Welcome { .. } => "welcome",
        Link::Vote { .. } => "vote",
        Link::Commit { .. } => "commit",
        Link::Resume { .. } => "resume",
        Link::Expired { .. } => "expired",
        Link::Trigger { .. } => "trigger",
    }
}
