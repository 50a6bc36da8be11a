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
    /// How many effects were carried out before the process died or restarted itself.
    pub done: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct EventKind(pub &'static str);

impl EventKind {
    pub fn of(event: &Event) -> EventKind {
        EventKind(match event {
            Event::Started { .. } => "started",
            Event::Activated => "activated",
            Event::Data { item: Item::Tuple(tuple), .. } if tuple.is_end() => "end of stream",
            Event::Data { item: Item::Tuple(tuple), .. } if tuple.is_marker() => "watermark",
            Event::Data { item: Item::Tuple(_), .. } => "tuple",
            Event::Data { item: Item::Barrier(_), .. } => "barrier",
            Event::Link { link, .. } => talk(link),
            Event::Message { .. } => "message",
            Event::Timer(_) => "timer",
            Event::Saved(_) => "saved",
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
            Effect::Emit { cause: Cause::Copy, .. } => "emit a copy",
            Effect::Emit { .. } => "emit",
            Effect::Link { link, .. } => talk(link),
            Effect::Send { .. } => "message",
            Effect::Save { .. } => EffectKind::SAVE.0,
            Effect::Timer { .. } => EffectKind::TIMER.0,
            Effect::Deliver(_) => "deliver",
            Effect::Mark(name) => name,
            Effect::Busy(_) => EffectKind::BUSY.0,
            Effect::Activate => "activate",
            Effect::Restart(_) => "restart",
            Effect::Discard { .. } => "discard",
            Effect::Heartbeats { .. } => EffectKind::HEARTBEATS.0,
            Effect::Lease { .. } => "ask for the lease",
            Effect::Transact { step, .. } => match step {
                Transaction::Write(_) => "write",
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
    }
}
