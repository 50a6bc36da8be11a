//! The function of an operator, apart from how it survives a failure.

pub use aftermath_units::mix;

use crate::event_clock::EventClock;
use crate::protocol::{DeliveryId, Nanos, Payload, Positions, SemanticId, StreamId, Tuple};
use crate::provenance::{AdditionId, Tracker};
use std::num::NonZero;

mod state;

pub use crate::provenance::Aggregate;
pub use state::{Extent, State, StatePart, StateReader, StateWriter};

/// The determinism classes of Hwang et al. (ICDE 2005), each contained in the next.
/// A test probes every listed operator for its class: by replaying other interleavings and by
/// restarting it empty at every input.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum OperatorClass {
    /// When restarted empty at a suitable earlier input, the operator emits duplicates and then
    /// continues correctly.
    Repeatable,
    /// When restarted empty at any input, the operator matches the reference run after a bounded
    /// prefix.
    ConvergentCapable,
    /// Same inputs in the same order per stream give the same outputs.
    Deterministic,
    /// Outputs depend on arrival order, time or randomness.
    Arbitrary,
}

impl OperatorClass {
    /// The name used in tables.
    pub fn name(self) -> &'static str {
        match self {
            OperatorClass::Repeatable => "repeatable",
            OperatorClass::ConvergentCapable => "convergent-capable",
            OperatorClass::Deterministic => "deterministic",
            OperatorClass::Arbitrary => "arbitrary",
        }
    }
}

/// How far back an output may depend on inputs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Span {
    /// Each output depends on one input only.
    Stateless,
    /// Outputs depend on inputs scheduled at most this many nanoseconds earlier.
    Bounded(Nanos),
    /// Outputs depend on all inputs since the start.
    Unbounded,
}

/// The operator state that a node holds, for the judge.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Digest {
    /// Exclusive bounds of the inputs that the state has absorbed.
    pub position: Positions,
    /// Digest of the operator state.
    pub state: u64,
}

/// One output of an operator.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Output {
    /// Its identity for the judge.
    pub semantic: SemanticId,
    /// Its value.
    pub payload: Payload,
    /// The input that has caused it, if that is not the input being handled: an operator that puts
    /// streams in order releases earlier inputs.
    pub origin: Option<Release>,
    /// Its event time, if that is not the time of the input that has caused it, ns.
    pub(crate) event_time: Option<NonZero<Nanos>>,
}

/// An earlier input that an operator releases now.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Release {
    /// Where it is in its stream.
    pub id: DeliveryId,
    /// When the source was scheduled to emit it, ns.
    pub scheduled: Nanos,
    /// Number of inputs released before it while the same input was handled. It tells two releases
    /// of a duplicate apart, so that the outputs of each are counted from zero.
    pub(crate) number: usize,
}

/// The outputs of one input, in order.
#[derive(Default, Debug)]
pub struct Outputs {
    /// The outputs, in order.
    pub list: Vec<Output>,
    /// How many earlier inputs were released.
    released: usize,
    /// The most outputs that the list may have.
    limit: Option<usize>,
    /// Present only in a run that notes the provenance of its results.
    pub(crate) tracker: Option<Box<Tracker>>,
}

/// An operator has more outputs than the simulation can hold or number. The handler unwinds with
/// this value, and the world ends the run without blaming the operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TooManyOutputs {
    /// For one event.
    AtOnce,
    /// For one input, which is itself one of several outputs of an input.
    ToNumber,
}

impl TooManyOutputs {
    #[cold]
    pub(crate) fn unwind(self) -> ! {
        std::panic::resume_unwind(Box::new(self))
    }
}

impl Outputs {
    /// An empty list for at most `limit` outputs.
    pub(crate) fn at_most(limit: usize) -> Outputs {
        Outputs { limit: Some(limit), ..Outputs::default() }
    }

    /// An empty list with the same limit.
    pub(crate) fn emptied(&self) -> Outputs {
        Outputs { limit: self.limit, ..Outputs::default() }
    }

    #[inline]
    fn push(&mut self, output: Output) {
        if Some(self.list.len()) == self.limit {
            TooManyOutputs::AtOnce.unwind();
        }
        self.list.push(output);
    }

    /// Emits one output of the input being handled.
    pub fn emit(&mut self, semantic: SemanticId, payload: Payload) {
        self.push(Output { semantic, payload, origin: None, event_time: None });
    }

    /// Releases an earlier input. Its outputs have its position in the stream.
    pub fn release(&mut self, input: &Tuple) -> Release {
        self.released += 1;
        Release { id: input.id, scheduled: input.scheduled, number: self.released }
    }

    /// Emits one output of an input that is being released.
    pub fn emit_for(&mut self, origin: Release, semantic: SemanticId, payload: Payload) {
        self.push(Output { semantic, payload, origin: Some(origin), event_time: None });
    }

    /// Gives the output that was just emitted an event time of its own.
    pub(crate) fn set_event_time(&mut self, time: Nanos) {
        if let Some(output) = self.list.last_mut() {
            output.event_time = NonZero::new(time);
        }
    }

    /// Declares that the operator has added `input` to an aggregate in its state.
    ///
    /// `fold` gets the output that the aggregate's earlier inputs give, or `None` if it had none,
    /// and returns the output with this input included. The judge uses it to check that a result is
    /// what its inputs give, so it must not read the operator's state.
    #[inline]
    pub fn added(
        &mut self,
        aggregate: Aggregate,
        input: &Tuple,
        fold: impl Fn(Option<&Payload>) -> Payload,
    ) {
        if let Some(tracker) = &mut self.tracker {
            tracker.add(aggregate, input, &fold);
        }
    }

    /// Declares that the output which was just emitted is the value of an aggregate.
    #[inline]
    pub fn reported(&mut self, aggregate: Aggregate) {
        if let Some(tracker) = &mut self.tracker {
            tracker.report(self.list.len(), aggregate);
        }
    }

    /// Declares that the output which was just emitted is a function of one or two inputs.
    #[inline]
    pub(crate) fn derived_from(&mut self, inputs: &[&Tuple]) {
        if let Some(tracker) = &mut self.tracker {
            tracker.derive(self.list.len(), inputs);
        }
    }

    /// Empty, and as new.
    pub fn clear(&mut self) {
        self.list.clear();
        self.released = 0;
    }
}

/// A channel into an operator.
#[derive(Clone, Copy, Debug)]
pub struct InputChannel<'a> {
    /// Which of the operator's inputs the channel belongs to, from 0.
    pub input: usize,
    /// The streams that it carries.
    pub streams: &'a [StreamId],
    /// See [`ChannelPlan::stable_streams`](crate::plan::ChannelPlan::stable_streams).
    #[doc(hidden)]
    pub stable_streams: &'a [StreamId],
}

/// Clones a boxed operator; implemented for every operator that is `Clone`.
#[doc(hidden)]
pub trait ForkOperator {
    /// A copy with the same state.
    fn fork(&self) -> Box<dyn Operator>;
}

impl<T: Operator + Clone + 'static> ForkOperator for T {
    fn fork(&self) -> Box<dyn Operator> {
        Box::new(self.clone())
    }
}

/// A function from inputs to outputs with state that can be saved, shipped and compared.
///
/// ```
/// # use aftermath_systems::{kinds::OperatorKind, operator::*, protocol::*};
/// # use std::collections::BTreeMap;
/// /// Emits the number of inputs of each key so far.
/// #[derive(Clone, Default)]
/// struct Count(BTreeMap<u32, i64>);
///
/// impl Operator for Count {
///     fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
///         let Payload::Pair { key, .. } = input.payload else { return };
///         let count = self.0.entry(key).or_default();
///         *count += 1;
///         out.emit(input.semantic, Payload::Pair { key, value: *count });
///     }
///
///     fn state(&mut self) -> Vec<&mut dyn StatePart> {
///         vec![&mut self.0]
///     }
///
///     fn class(&self) -> OperatorClass {
///         OperatorClass::Deterministic
///     }
///
///     fn digest(&self) -> u64 {
///         self.0.iter().fold(0, |hash, (key, count)| mix(mix(hash, (*key).into()), *count as u64))
///     }
/// }
/// ```
pub trait Operator: ForkOperator {
    /// Called once at the start, with the input streams.
    fn connect(&mut self, _streams: &[StreamId]) {}

    /// Called once at the start, with the input channels in the order of inputs. By default it
    /// passes all their streams to [`Operator::connect`].
    fn connect_channels(&mut self, channels: &[InputChannel]) {
        let mut streams: Vec<_> = channels.iter().flat_map(|it| it.streams).copied().collect();
        streams.sort_unstable();
        self.connect(&streams);
    }

    /// Called once at the start if inputs can come out of order. Only the built-in windows, the
    /// join and the union implement it.
    #[doc(hidden)]
    fn follow_clock(&mut self, _clock: &EventClock) {}

    /// Called after a restore. If its clock says so, a window then has no watermark for a while.
    #[doc(hidden)]
    fn forget_watermark(&mut self) {}

    /// Processes one input at the instant `now`; never an end marker or a watermark. An operator
    /// that uses `now` is of class arbitrary.
    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs);

    /// No later input of the watermark's channel is scheduled before it. By default the operator
    /// passes it on.
    fn watermark(&mut self, _now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        out.emit(watermark.semantic, watermark.payload.clone());
    }

    /// Some input streams have ended, others continue.
    fn streams_ended(&mut self, _now: Nanos, _ended: &[StreamId], _out: &mut Outputs) {}

    /// The instant of its timer, ns, if it needs one.
    fn wakes_at(&self) -> Option<Nanos> {
        None
    }

    /// Its timer is due.
    fn wake(&mut self, _now: Nanos, _out: &mut Outputs) {}

    /// All input streams have ended. Open windows are emitted now.
    fn end(&mut self, _out: &mut Outputs) {}

    /// The parts of its state, always in the same order.
    fn state(&mut self) -> Vec<&mut dyn StatePart>;

    /// The number of keys and tuples in its state, which count towards the memory limit of a run.
    fn entries_held(&self) -> usize {
        0
    }

    /// The whole state. Later deltas are relative to this cut.
    fn snapshot(&mut self) -> State {
        State::write(self.state(), Extent::Whole)
    }

    /// Replaces the state by a snapshot.
    fn restore(&mut self, state: &State) {
        state.read(self.state(), Extent::Whole);
    }

    /// The changes since the last cut (snapshot or delta).
    fn delta(&mut self) -> State {
        State::write(self.state(), Extent::Changes)
    }

    /// Applies a delta to the state it is relative to.
    fn apply_delta(&mut self, delta: &State) {
        delta.read(self.state(), Extent::Changes);
    }

    /// Whether its state consists of tables by key, so that it can be split and put together.
    fn is_split_by_key(&self) -> bool {
        self.span() == Span::Stateless
    }

    /// Adds the entries of a state whose keys `keep` accepts.
    fn add_keys(&mut self, state: &State, keep: &dyn Fn(u32) -> bool) {
        state.read_keys(self.state(), keep);
    }

    /// Sets the size of the state that `pipeline.state_bytes` adds, as a fraction of that setting.
    /// Only the wrapper that adds this state implements it.
    #[doc(hidden)]
    fn resize_padding(&mut self, _numerator: u64, _denominator: u64) {}

    /// Exclusive bounds of the inputs that no later output needs, if all inputs before `received`
    /// have been processed. Upstream may delete them. By default all inputs are needed.
    fn needs(&self, _received: &Positions) -> Positions {
        Positions::default()
    }

    /// How far back outputs depend on inputs.
    fn span(&self) -> Span {
        Span::Unbounded
    }

    /// The period at which the operator closes windows, ns. A stepped fault is tried just before
    /// and after these instants.
    fn closes_every(&self) -> Option<Nanos> {
        None
    }

    /// The time after each multiple of [`Operator::closes_every`] at which a window closes, ns.
    fn closing_phase(&self) -> Nanos {
        0
    }

    /// Whether the operator calls [`Outputs::added`] for each input that it counts, and
    /// [`Outputs::reported`] for each output. The judge can then tell missing inputs from those
    /// that count twice. Otherwise every value that differs from the reference run is just wrong.
    fn has_aggregates(&self) -> bool {
        false
    }

    /// Whether the operator declares the inputs that each output is derived from, as a join does.
    #[doc(hidden)]
    fn derives_outputs(&self) -> bool {
        false
    }

    /// The aggregates in the state, each with its newest addition. Only the wrapper that tracks
    /// them implements it.
    #[doc(hidden)]
    fn tracked_aggregates(&self) -> Option<Vec<(Aggregate, AdditionId)>> {
        None
    }

    /// The determinism class.
    fn class(&self) -> OperatorClass;

    /// Whether one input can cause several outputs; such an operator takes 16 bits of the
    /// sub-index of its outputs' delivery ids.
    fn fans_out(&self) -> bool {
        false
    }

    /// A number that is equal for equal states, independent of the order of inputs.
    fn digest(&self) -> u64;
}

/// Whether each output of an operator is a function of the one input that it is handling.
pub fn is_pure(operator: &dyn Operator) -> bool {
    operator.span() == Span::Stateless
        && operator.class() != OperatorClass::Arbitrary
        && operator.fork().state().is_empty()
}

/// An operator whose outputs depend on one input only. It has no state to save.
pub trait StatelessOperator: Clone + 'static {
    /// Processes one input; never an end marker.
    fn apply(&self, input: &Tuple, out: &mut Outputs);
}

impl<T: StatelessOperator> Operator for T {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        StatelessOperator::apply(self, input, out);
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        Vec::new()
    }

    fn needs(&self, received: &Positions) -> Positions {
        received.clone()
    }

    fn span(&self) -> Span {
        Span::Stateless
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Repeatable
    }

    fn digest(&self) -> u64 {
        0
    }
}
