//! What tumbling, hopping and session windows have in common: they merge their channels in
//! event-time order, pass watermarks on, and close every window at the end of the input.
//!
//! A result that is a pair has the last instant of its window as its event time, as in Flink. So the
//! results are in event-time order even if the inputs were not.

use super::keyed::CountAndSum;
use super::merge::{Merge, passes_watermark};
use super::reorder_buffer::ReorderBuffer;
use super::window_result::WindowResult;
use crate::event_clock::EventClock;
use crate::operator::{
    Aggregate, InputChannel, Operator, OperatorClass, Outputs, Release, Span, StatePart,
};
use crate::protocol::{Nanos, Payload, Position, Positions, SemanticId, StreamId, Tuple};
use std::collections::BTreeMap;

/// The semantic kind of the result of one key in one window.
const CLOSED_WINDOW: u16 = 1;

/// An event time after every input, ns. A duration can be added to it without an overflow.
pub(super) const END_OF_TIME: Nanos = Nanos::MAX / 2;

/// The outputs of one input of a window operator.
pub struct WindowOutputs<'a> {
    out: &'a mut Outputs,
    /// The input, if it has waited in a merge.
    release: Option<Release>,
    pub(super) result: WindowResult,
}

/// One window of one key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Window {
    /// The last instant that belongs to it, ns.
    pub(super) last_instant: Nanos,
    /// The index in the id of its result.
    pub(super) index: u64,
    pub(super) aggregate: Aggregate,
}

impl WindowOutputs<'_> {
    /// Declares that an input with this value has been added to a window.
    pub(super) fn added(&mut self, window: Aggregate, input: &Tuple, value: i64) {
        let result = self.result;
        self.out.added(window, input, |old| result.output_with(old, window.key(), value));
    }

    /// Emits the result of a window.
    pub(super) fn close(&mut self, window: Window, content: CountAndSum) {
        let key = window.aggregate.key();
        let semantic = SemanticId { kind: CLOSED_WINDOW, key, index: window.index };
        self.emit(semantic, self.result.output(key, content));
        if self.result != WindowResult::CountAndSum {
            self.out.set_event_time(window.last_instant);
        }
        self.out.reported(window.aggregate);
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
    /// By how much the last instant of an open window can be behind the watermark, ns.
    const TRAIL: Nanos = 0;

    /// Takes the next pair or watermark in event-time order. It first closes the windows that have
    /// ended by the time of that input.
    fn take(&mut self, input: &Tuple, out: &mut WindowOutputs);

    /// Takes a pair that is not ahead of the watermark, and drops it if its windows have closed.
    fn take_behind(&mut self, _watermark: Nanos, input: &Tuple, out: &mut WindowOutputs) {
        self.take(input, out);
    }

    /// The windows of a pair with this key and time that have closed by the watermark.
    fn missed(&self, watermark: Nanos, key: u32, time: Nanos) -> Vec<Window>;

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
    result: WindowResult,
}

impl<W: Windows> EventTimeWindow<W> {
    /// The semantic kind of the result of one key in one window.
    pub const CLOSED_WINDOW: u16 = CLOSED_WINDOW;

    pub(super) fn of(windows: W) -> Self {
        EventTimeWindow {
            windows,
            merge: Merge::default(),
            buffer: None,
            result: WindowResult::default(),
        }
    }

    /// The same windows with another result.
    #[must_use]
    pub fn with_result(self, result: WindowResult) -> Self {
        EventTimeWindow { result, ..self }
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
            if W::TRAIL > 0 && self.result != WindowResult::CountAndSum {
                let time = out.release.map_or(input.scheduled, |release| release.scheduled);
                out.out.set_event_time(time.saturating_sub(W::TRAIL));
            }
        }
    }

    fn release(&mut self, out: &mut Outputs) {
        while let Some((rank, input)) = self.merge.next() {
            let release = Some(out.release(&input));
            self.take(rank, &input, WindowOutputs { out, release, result: self.result });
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
    let before = buffer.watermark();
    let time = buffer.advance(input);
    let watermark = Tuple { scheduled: time, payload: Payload::Watermark, ..*input };
    // Results get the time of the watermark, so that their latency includes the wait for it.
    out.release = Some(out.out.release(&watermark));
    if buffer.is_blind() {
        buffer.insert(input);
        return;
    }
    reopen(windows, buffer, before, out);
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

/// Takes the events that came while the operator had no watermark, and are behind the one that it had
/// before. Each of their closed windows has a second result, of these events alone.
fn reopen(
    windows: &mut impl Windows,
    buffer: &mut ReorderBuffer,
    before: Nanos,
    out: &mut WindowOutputs,
) {
    let mut reopened: BTreeMap<Window, CountAndSum> = BTreeMap::new();
    while let Some(event) = buffer.pop_until(before) {
        let Payload::Pair { key, value } = event.payload else { continue };
        for missed in windows.missed(before, key, event.scheduled) {
            let window = Window { aggregate: missed.aggregate.reopened(missed.index), ..missed };
            reopened.insert(window, out.result.add(reopened.get(&window).copied(), value));
            out.added(window.aggregate, &event, value);
        }
        windows.take_behind(before, &event, out);
    }
    for (window, content) in reopened {
        out.close(window, content);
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

    fn forget_watermark(&mut self) {
        if let Some(buffer) = &mut self.buffer {
            buffer.go_blind();
        }
    }

    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        if let Some(buffer) = &mut self.buffer {
            buffer.pass_time(now);
        }
        if self.merge.is_connected() {
            self.merge.push(input);
            self.release(out);
        } else {
            self.take(0, input, WindowOutputs { out, release: None, result: self.result });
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
        let out = &mut WindowOutputs { out, release: None, result: self.result };
        if let Some(buffer) = &mut self.buffer {
            reopen(&mut self.windows, buffer, buffer.watermark(), out);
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
