//! The promises of strategies.
//!
//! A claim describes the output after one fault in one situation. The claims of several faults, or
//! of several operators that one fault hits, are joined to the weakest, component by component. A
//! fault without a claim is *not covered*: that is the weakest of all and never counts as held.

use crate::operator::{OperatorClass, Span};
use crate::plan::Dedup;
use crate::planted_bugs::Bug;

/// Which tuples reach the sink, compared with the run without faults.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Delivery {
    /// Some may be missing.
    pub gap: bool,
    /// Some may come more than once.
    pub duplicates: bool,
}

impl Delivery {
    /// Each exactly once.
    pub const NONE: Delivery = Delivery { gap: false, duplicates: false };
    /// Some missing.
    pub const GAP: Delivery = Delivery { gap: true, duplicates: false };
    /// Some repeated.
    pub const DUPLICATES: Delivery = Delivery { gap: false, duplicates: true };

    /// Everything that either allows.
    pub fn join(self, other: Delivery) -> Delivery {
        Delivery { gap: self.gap || other.gap, duplicates: self.duplicates || other.duplicates }
    }
}

/// The values of the tuples that arrive, compared with the run without faults.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Value {
    /// Always the same value: the *repeating* recovery of Hwang et al., or no change at all.
    Same,
    /// Wrong for a bounded time, then the same for ever: *convergent*.
    Converges,
    /// Wrong for ever: *divergent*.
    Any,
}

/// A promise about one fault.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Claim {
    /// Missing and repeated outputs.
    pub delivery: Delivery,
    /// Values of outputs.
    pub value: Value,
    /// Whether the operator state ends up as without the fault.
    pub state_same: bool,
    /// Whether retained memory stays bounded while every pair is complete.
    pub memory_bounded: bool,
    /// Whether the stream drains after the fault has healed.
    pub settles: bool,
}

impl Claim {
    /// Exactly once, at the output and in the state.
    pub const PRECISE: Claim = Claim {
        delivery: Delivery::NONE,
        value: Value::Same,
        state_same: true,
        memory_bounded: true,
        settles: true,
    };

    /// The claim of a strategy that computes the same outputs again: exactly once if the receivers
    /// drop duplicates, otherwise repeated outputs with their consequences downstream.
    pub fn repeating(situation: &Situation) -> Claim {
        match situation.dedup {
            Dedup::Receiver | Dedup::Handshake => Claim::PRECISE,
            Dedup::Off => Claim {
                delivery: Delivery::DUPLICATES,
                value: situation.downstream.value(),
                state_same: situation.downstream == Downstream::Stateless,
                ..Claim::PRECISE
            },
        }
    }

    /// The claim of a strategy whose operator may process inputs again that its state contains.
    pub fn processed_twice(situation: &Situation) -> Claim {
        let memory = situation.downstream.max(Downstream::of(situation.span));
        Claim {
            delivery: Delivery::DUPLICATES,
            value: memory.value(),
            state_same: memory == Downstream::Stateless,
            ..Claim::PRECISE
        }
    }

    /// Component by component the weaker of two promises.
    pub fn join(self, other: Claim) -> Claim {
        Claim {
            delivery: self.delivery.join(other.delivery),
            value: self.value.max(other.value),
            state_same: self.state_same && other.state_same,
            memory_bounded: self.memory_bounded && other.memory_bounded,
            settles: self.settles && other.settles,
        }
    }
}

/// A strategy's answer: a promise, or why it promises nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// It promises this.
    Claim(Claim),
    /// It promises nothing, for this reason.
    NotCovered(&'static str),
}

impl Answer {
    /// The answer for two faults, or for two operators hit by one: *not covered* wins.
    pub fn join(self, other: Answer) -> Answer {
        match (self, other) {
            (Answer::Claim(a), Answer::Claim(b)) => Answer::Claim(a.join(b)),
            (Answer::NotCovered(why), _) | (_, Answer::NotCovered(why)) => Answer::NotCovered(why),
        }
    }
}

/// The fault that hit the operator.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum FaultKind {
    /// The process died; its disk is intact and its connections closed.
    ProcessCrash,
    /// The machine went silent; its disk is gone.
    MachineLoss,
    /// The machine went silent; its disk kept what was synced.
    PowerLoss,
    /// The process stood still and went on, without knowing.
    Pause,
    /// Its services took longer.
    SlowNode,
    /// A link delivered nothing for some time, and its messages arrived late.
    Partition,
    /// Everything came late over a link.
    SlowLink,
    /// Messages were lost on a link, and sent again by the session.
    MessageLoss,
    /// Heartbeats were lost on a link.
    HeartbeatLoss,
    /// Connections between processes that lived were closed.
    ConnectionReset,
    /// Messages came twice on a link, below the session, which dropped the copies.
    Duplicate,
    /// Messages were overtaken on a link, and put in order by the session.
    Reorder,
    /// Old messages came again, above the session.
    Redelivery,
    /// Saves took longer.
    StorageSlow,
    /// Saves failed, and the process was told.
    StorageRefuse,
    /// Saves were reported durable and lost. The strategy is asked for its claim only after a
    /// replica has read the store and missed one.
    StorageLose,
    /// A kill destroyed the version that a save was overwriting. The strategy is asked for its
    /// claim only after a replica has read the store and missed that version.
    StorageTear,
}

impl FaultKind {
    /// Whether a process loses its memory.
    pub fn kills(self) -> bool {
        matches!(self, FaultKind::ProcessCrash | FaultKind::MachineLoss | FaultKind::PowerLoss)
    }

    /// Whether it hits a storage device.
    pub fn is_of_storage(self) -> bool {
        matches!(self, FaultKind::StorageSlow | FaultKind::StorageRefuse) || self.loses_saves()
    }

    /// Whether durable saves may be lost.
    pub fn loses_saves(self) -> bool {
        matches!(self, FaultKind::StorageLose | FaultKind::StorageTear)
    }
}

/// Operators that were still being repaired when the fault struck.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct UnderRepair {
    /// The same instance: its pair was not complete.
    pub own_pair: bool,
    /// An operator directly upstream whose new primary does not have all outputs of the old one.
    pub upstream: bool,
    /// Such an operator was hit at any time before. Its repair may be over, but those outputs are
    /// lost for ever.
    pub upstream_forgot: bool,
    /// An operator directly upstream that lost its leader at about the same time. Its new primary
    /// may send again what the old one had sent.
    pub upstream_repeats: bool,
    /// An operator directly downstream, which may still request outputs again.
    pub downstream: bool,
}

/// The longest memory among the operators that follow: so long do a gap or a repetition affect
/// them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Downstream {
    /// Only stateless operators follow.
    Stateless,
    /// State of a bounded span follows.
    BoundedSpan,
    /// State since the start follows.
    Unbounded,
}

impl Downstream {
    /// The class of one operator by its span.
    pub fn of(span: Span) -> Downstream {
        match span {
            Span::Stateless => Downstream::Stateless,
            Span::Bounded(_) => Downstream::BoundedSpan,
            Span::Unbounded => Downstream::Unbounded,
        }
    }

    /// The values behind an operator whose output has gaps or repetitions.
    pub fn value(self) -> Value {
        match self {
            Downstream::Stateless => Value::Same,
            Downstream::BoundedSpan => Value::Converges,
            Downstream::Unbounded => Value::Any,
        }
    }
}

/// Everything a promise may depend on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Situation {
    /// The fault.
    pub fault: FaultKind,
    /// Determinism class of the operator that was hit.
    pub class: OperatorClass,
    /// Its span.
    pub span: Span,
    /// Deduplication on its output edges.
    pub dedup: Dedup,
    /// Whether a living standby was there when the fault struck.
    pub spare_left: bool,
    /// Other repairs at the time of the fault.
    pub under_repair: UnderRepair,
    /// Whether outputs were lost on the way. They were still in the queue of a link when the
    /// successor took over, and the receiver refused them as items of a replaced leader. Or they
    /// had not left the machine that was lost.
    pub overtaken: bool,
    /// The operators that follow.
    pub downstream: Downstream,
    /// Whether an operator with several inputs processes duplicates from its own region.
    pub region_takes_duplicates: bool,
    /// Whether all outputs go to sinks that commit them with the checkpoints of the strategy.
    pub committed: bool,
    /// Whether such a sink has given up outputs that were prepared: their commit came too late.
    /// A gap in the claim then excuses these outputs only.
    pub expired: bool,
    /// A deliberately wrong variant may promise too much.
    pub planted: Option<Bug>,
}
