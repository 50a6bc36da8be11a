//! The guarantees that strategies claim.
//!
//! A [`Claim`] describes the output after one fault in one situation. Claims for several faults, or
//! for several operators that one fault affects, are joined by taking the weakest value of each
//! component. A fault without a claim is *not covered*, which is weaker than any claim and never
//! counts as held.

pub use aftermath_units::FaultKind;

use crate::operator::{OperatorClass, Span};
use crate::plan::Dedup;
use crate::planted_bugs::Bug;

/// The delivery guarantee: which outputs reach the sink, compared with the reference run.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Delivery {
    /// Outputs may be lost.
    pub gap: bool,
    /// Outputs may be duplicated.
    pub duplicates: bool,
}

impl Delivery {
    /// Exactly once.
    pub const NONE: Delivery = Delivery { gap: false, duplicates: false };
    /// At most once: outputs may be lost.
    pub const GAP: Delivery = Delivery { gap: true, duplicates: false };
    /// At least once: outputs may be duplicated.
    pub const DUPLICATES: Delivery = Delivery { gap: false, duplicates: true };

    /// The weaker guarantee, which allows everything that `self` or `other` allows.
    pub fn join(self, other: Delivery) -> Delivery {
        Delivery { gap: self.gap || other.gap, duplicates: self.duplicates || other.duplicates }
    }
}

/// The guarantee on the values of delivered outputs, compared with the reference run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Value {
    /// Values always match: the *repeating* recovery of Hwang et al., or no change at all.
    Same,
    /// Values are wrong for a bounded time and match afterwards: *convergent* recovery.
    Converges,
    /// Values may stay wrong forever: *divergent* recovery.
    Any,
}

/// The guarantee that a strategy claims for one fault.
///
/// ```
/// # use aftermath_systems::prelude::*;
/// let at_least_once = Claim { delivery: Delivery::DUPLICATES, ..Claim::PRECISE };
/// assert_eq!(Claim::PRECISE.join(at_least_once), at_least_once);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Claim {
    /// Whether outputs may be lost or duplicated.
    pub delivery: Delivery,
    /// Whether outputs may have wrong values.
    pub value: Value,
    /// Whether the final operator state matches that of the reference run.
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

    /// The guarantee of a strategy that recomputes the same outputs: exactly once if the receivers
    /// deduplicate, otherwise at least once, with the effects of the duplicates downstream.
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

    /// The guarantee of a strategy whose operator may reprocess inputs that its state already
    /// contains.
    pub fn processed_twice(situation: &Situation) -> Claim {
        let memory = situation.downstream.max(Downstream::of(situation.span));
        Claim {
            delivery: Delivery::DUPLICATES,
            value: memory.value(),
            state_same: memory == Downstream::Stateless,
            ..Claim::PRECISE
        }
    }

    /// The weaker of two guarantees, component by component.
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

/// A strategy's answer for one fault: a claimed guarantee, or the reason why it claims none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The strategy claims this guarantee.
    Claim(Claim),
    /// The fault is outside the strategy's fault model, for this reason.
    NotCovered(&'static str),
}

/// The reason of [`Answer::RECOMPUTES`].
pub(crate) const MAY_RECOMPUTE: &str = "a nondeterministic operator may recompute other values";

impl Answer {
    /// The answer of a strategy that replays all unsaved inputs of a nondeterministic operator. If the
    /// operator declares its aggregates, inputs around the failure may count twice. After a single
    /// crash none may be missing, unless a receiver deduplicates, and so takes new outputs for old
    /// ones. Behind any other operator, the failure is not covered.
    pub const RECOMPUTES: Answer = Answer::NotCovered(MAY_RECOMPUTE);

    /// As [`Answer::RECOMPUTES`], but a successor has other results than those that were sent, so
    /// inputs around the failure may also be missing.
    #[doc(hidden)]
    pub const DIVERGES: Answer =
        Answer::NotCovered("the replicas of a nondeterministic operator diverge");

    /// The combined answer for two faults, or for two operators that one fault affects. The result
    /// is *not covered* if either answer is.
    pub fn join(self, other: Answer) -> Answer {
        match (self, other) {
            (Answer::Claim(a), Answer::Claim(b)) => Answer::Claim(a.join(b)),
            (Answer::NotCovered(why), _) | (_, Answer::NotCovered(why)) => Answer::NotCovered(why),
        }
    }
}

/// The operators that were still recovering when the fault was injected.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct UnderRepair {
    /// The targeted instance itself: its redundancy was not yet restored.
    pub own_pair: bool,
    /// An operator directly upstream whose new primary does not have all outputs of the old one.
    pub upstream: bool,
    /// Such an upstream operator failed at any earlier time. It may have recovered, but those
    /// outputs are permanently lost.
    pub upstream_forgot: bool,
    /// An operator directly upstream that lost its leader at about the same time. Its new primary
    /// may send again what the old one had sent.
    pub upstream_repeats: bool,
    /// An operator directly downstream, which may still request outputs again.
    pub downstream: bool,
}

/// The longest span of state among the downstream operators. A lost or duplicated input affects
/// them for that long.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Downstream {
    /// All downstream operators are stateless.
    Stateless,
    /// A downstream operator has state of a bounded span, such as a window.
    BoundedSpan,
    /// A downstream operator has state that depends on all inputs since the start.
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

    /// The value guarantee downstream of an operator that loses or duplicates outputs.
    pub fn value(self) -> Value {
        match self {
            Downstream::Stateless => Value::Same,
            Downstream::BoundedSpan => Value::Converges,
            Downstream::Unbounded => Value::Any,
        }
    }
}

/// Everything that a claimed guarantee may depend on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Situation {
    /// The kind of the injected fault.
    pub fault: FaultKind,
    /// The determinism class of the targeted operator.
    pub class: OperatorClass,
    /// How far back the operator's outputs depend on its inputs.
    pub span: Span,
    /// The deduplication mode of the operator's output edges.
    pub dedup: Dedup,
    /// Whether a live standby existed when the fault was injected.
    pub spare_left: bool,
    /// Other recoveries in progress at the time of the fault.
    pub under_repair: UnderRepair,
    /// Whether outputs were lost in flight. Either they were still queued on a link at the failover
    /// and the receiver fenced them off, or they had not left the machine that was lost.
    pub overtaken: bool,
    /// The state of the downstream operators.
    pub downstream: Downstream,
    /// Whether an operator with several inputs processes duplicates from its own region.
    pub region_takes_duplicates: bool,
    /// Whether all outputs go to sinks that commit them with the checkpoints of the strategy.
    pub committed: bool,
    /// Whether a transactional sink aborted prepared outputs because their transaction timed out. A
    /// gap in the claim then excuses only those outputs.
    pub expired: bool,
    /// The planted bug of the run, if any. It may make a strategy claim too much.
    #[doc(hidden)]
    pub planted: Option<Bug>,
}
