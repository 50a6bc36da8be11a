//! What tumbling, hopping and session windows have in common: they merge their channels in
//! event-time order, pass watermarks on, and close every window at the end of the input.

use super::keyed::CountAndSum;
use super::merge::{Merge, passes_watermark};
use crate::operator::{
    Aggregate, InputChannel, Operator, OperatorClass, Outputs, Release, Span, StatePart,
};
use crate::protocol::{Nanos, Payload, Position, Positions, SemanticId, StreamId, Tuple};

/// The semantic kind of the result of one key in one window.
const CLOSED_WINDOW: u16 = 1;

/// An event time after every input, ns. A duration can be added to it without an overflow.
pub(super) const END_OF_TIME: Nanos = Nanos::MAX / 2;

/// The outputs of one input of a window operator.
pub struct WindowOutputs<'a> {
    out: &'a mut Outputs,
    /// The input, if it has waited in a merge.
    release: Option<Release>,
}

impl WindowOutputs<'_> {
    /// Declares that an input with this value has been added to a window.
    pub(super) fn added(&mut self, window: Aggregate, input: &Tuple, value: i64) {
        self.out.added(window, input, |old| CountAndSum::record_with(old, value));
    }

    /// Emits the result of a window, with this index in its id.
    pub(super) fn close(&mut self, window: Aggregate, index: u64, content: CountAndSum) {
        self.emit(SemanticId { kind: CLOSED_WINDOW, key: window.key(), index }, content.record());
        self.out.reported(window);
    }

    fn emit(&mut self, semantic: SemanticId, payload: Payload) {
        match self.release {
            Some(release) => self.out.emit_for(release, semantic, payload),
            None => self.out.emit(semantic, payload),
        }
    }
}

/// The open windows of one kind, with their contents.
pub trait Windows: Clone + 'static {
    /// The value of [`Operator::class`].
    const CLASS: OperatorClass;

    /// Takes the next pair or watermark in event-time order. It first closes the windows that have
    /// ended by the time of that input.
    fn take(&mut self, input: &Tuple, out: &mut WindowOutputs);

    /// Closes all windows, because the input has ended.
    fn close_all(&mut self, out: &mut WindowOutputs);

    /// The oldest input of each stream that is needed to compute the open windows again. A stream
    /// of which no input is needed is left out.
    fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)>;

    /// The value of [`Operator::entries_held`], without the inputs that wait to be merged.
    fn entries_held(&self) -> usize;

    /// The value of [`Operator::state`], without the inputs that wait to be merged.
    fn state(&mut self) -> Vec<&mut dyn StatePart>;

    /// The value of [`Operator::span`].
    fn span(&self) -> Span;

    /// The value of [`Operator::closes_every`].
    fn closes_every(&self) -> Option<Nanos>;

    /// The value of [`Operator::closing_phase`].
    fn closing_phase(&self) -> Nanos {
        0
    }

    /// The value of [`Operator::digest`], without the inputs that wait to be merged.
    fn digest(&self) -> u64;
}

/// An operator that counts and sums pairs per key in windows of event time.
#[derive(Clone, Debug)]
pub struct EventTimeWindow<W> {
    windows: W,
    /// Connected only if there are several channels.
    merge: Merge,
}

impl<W: Windows> EventTimeWindow<W> {
    /// The semantic kind of the result of one key in one window.
    pub const CLOSED_WINDOW: u16 = CLOSED_WINDOW;

    pub(super) fn of(windows: W) -> Self {
        EventTimeWindow { windows, merge: Merge::default() }
    }

    /// Takes the next input in event-time order, from the channel with this rank.
    fn take(&mut self, rank: usize, input: &Tuple, mut out: WindowOutputs) {
        let is_watermark = input.payload.is_watermark();
        if is_watermark || matches!(input.payload, Payload::Pair { .. }) {
            self.windows.take(input, &mut out);
        }
        if is_watermark && passes_watermark(rank) {
            out.emit(input.semantic, input.payload.clone());
        }
    }

    fn release(&mut self, out: &mut Outputs) {
        while let Some((rank, input)) = self.merge.next() {
            let release = Some(out.release(&input));
            self.take(rank, &input, WindowOutputs { out, release });
        }
    }

    fn oldest_needed_of(&self, stream: StreamId) -> Option<Position> {
        let found = self.windows.oldest_needed().find(|(known, _)| *known == stream);
        found.map(|(_, position)| position)
    }
}

impl<W: Windows> Operator for EventTimeWindow<W> {
    fn connect_channels(&mut self, channels: &[InputChannel]) {
        if channels.len() > 1 {
            self.merge.connect_channels(channels);
        }
    }

    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        if self.merge.is_connected() {
            self.merge.push(input);
            self.release(out);
        } else {
            self.take(0, input, WindowOutputs { out, release: None });
        }
    }

    fn watermark(&mut self, now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        self.apply(now, watermark, out);
    }

    fn streams_ended(&mut self, _now: Nanos, ended: &[StreamId], out: &mut Outputs) {
        self.merge.end(ended);
        self.release(out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.merge.end_all();
        self.release(out);
        self.windows.close_all(&mut WindowOutputs { out, release: None });
    }

    fn entries_held(&self) -> usize {
        self.windows.entries_held() + self.merge.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts = self.windows.state();
        if self.merge.is_connected() {
            parts.push(&mut self.merge);
        }
        parts
    }

    fn needs(&self, received: &Positions) -> Positions {
        if self.merge.is_connected() {
            return self.merge.needs(received, |_, stream| self.oldest_needed_of(stream));
        }
        let mut needs = received.clone();
        for (stream, oldest) in self.windows.oldest_needed() {
            needs.set(stream, oldest);
        }
        needs
    }

    fn span(&self) -> Span {
        self.windows.span()
    }

    fn closes_every(&self) -> Option<Nanos> {
        self.windows.closes_every()
    }

    fn closing_phase(&self) -> Nanos {
        self.windows.closing_phase()
    }

    fn has_aggregates(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        W::CLASS
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        // The digest of a merge without channels is 0.
        self.windows.digest() ^ self.merge.digest()
    }
}
