//! What tumbling, hopping and session windows have in common: they merge their channels in
//! event-time order, pass watermarks on, and close every window at the end of the input.

use super::keyed::CountAndSum;
use super::merge::{Merge, passes_watermark};
use super::reorder_buffer::ReorderBuffer;
use crate::event_clock::EventClock;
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

    /// Takes a pair that is not ahead of the watermark, and drops it if its windows have closed.
    fn take_behind(&mut self, _watermark: Nanos, input: &Tuple, out: &mut WindowOutputs) {
        self.take(input, out);
    }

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
    /// Present only if inputs can come out of order.
    buffer: Option<Box<ReorderBuffer>>,
}

impl<W: Windows> EventTimeWindow<W> {
    /// The semantic kind of the result of one key in one window.
    pub const CLOSED_WINDOW: u16 = CLOSED_WINDOW;

    pub(super) fn of(windows: W) -> Self {
        EventTimeWindow { windows, merge: Merge::default(), buffer: None }
    }

    /// Takes the next input, from the channel with this rank.
    fn take(&mut self, rank: usize, input: &Tuple, mut out: WindowOutputs) {
        let is_watermark = input.payload.is_watermark();
        if is_watermark || matches!(input.payload, Payload::Pair { .. }) {
            match &mut self.buffer {
                None => self.windows.take(input, &mut out),
                Some(buffer) => take_out_of_order(&mut self.windows, buffer, input, &mut out),
            }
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

    fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)> {
        let of_windows = self.windows.oldest_needed().filter(|_| self.buffer.is_none());
        of_windows.chain(self.buffer.iter().flat_map(|buffer| buffer.oldest_needed()))
    }

    fn oldest_needed_of(&self, stream: StreamId) -> Option<Position> {
        let found = self.oldest_needed().find(|(known, _)| *known == stream);
        found.map(|(_, position)| position)
    }
}

/// Moves the windows to the watermark that an input meets, and then adds the input.
fn take_out_of_order(
    windows: &mut impl Windows,
    buffer: &mut ReorderBuffer,
    input: &Tuple,
    out: &mut WindowOutputs,
) {
    let time = buffer.advance(input);
    let watermark = Tuple { scheduled: time, payload: Payload::Watermark, ..*input };
    // Results get the time of the watermark, so that their latency includes the wait for it.
    out.release = Some(out.out.release(&watermark));
    while let Some(event) = buffer.pop_until(time) {
        windows.take(&event, out);
    }
    windows.take(&watermark, out);
    if input.payload.is_watermark() {
        return;
    }
    if input.scheduled > time {
        buffer.insert(input);
    } else {
        windows.take_behind(time, input, out);
    }
}

impl<W: Windows> Operator for EventTimeWindow<W> {
    fn connect_channels(&mut self, channels: &[InputChannel]) {
        if channels.len() > 1 {
            self.merge.connect_channels(channels);
        }
    }

    fn follow_clock(&mut self, clock: &EventClock) {
        self.merge.follow_clock(clock);
        self.buffer = Some(Box::new(ReorderBuffer::new(clock, self.windows.span())));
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
        let out = &mut WindowOutputs { out, release: None };
        if let Some(buffer) = &mut self.buffer {
            while let Some(event) = buffer.pop_until(END_OF_TIME) {
                self.windows.take(&event, out);
            }
            buffer.forget_inputs();
        }
        self.windows.close_all(out);
    }

    fn entries_held(&self) -> usize {
        let buffered = self.buffer.as_ref().map_or(0, |buffer| buffer.len());
        self.windows.entries_held() + self.merge.len() + buffered
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts = self.windows.state();
        if self.merge.is_connected() {
            parts.push(&mut self.merge);
        }
        if let Some(buffer) = &mut self.buffer {
            parts.push(&mut **buffer);
        }
        parts
    }

    fn needs(&self, received: &Positions) -> Positions {
        if self.merge.is_connected() {
            return self.merge.needs(received, |_, stream| self.oldest_needed_of(stream));
        }
        let mut needs = received.clone();
        for (stream, oldest) in self.oldest_needed() {
            needs.set(stream, oldest);
        }
        needs
    }

    fn span(&self) -> Span {
        self.buffer.as_ref().map_or_else(|| self.windows.span(), |buffer| buffer.span())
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
        // Out of order, a replay of the open windows also has inputs of closed ones.
        if self.buffer.is_some() { OperatorClass::ConvergentCapable } else { W::CLASS }
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        let buffered = self.buffer.as_ref().map_or(0, |buffer| buffer.digest());
        // The digest of a merge without channels is 0.
        self.windows.digest() ^ self.merge.digest() ^ buffered
    }
}
