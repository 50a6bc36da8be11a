//! An operator with a merge in front of it, on the same machine.

use super::merge::{Merge, passes_watermark};
use super::wrapper::ask_inner;
use crate::event_clock::EventClock;
use crate::operator::{InputChannel, Operator, OperatorClass, Outputs, Span, StatePart, is_pure};
use crate::protocol::{Nanos, Positions, StreamId, Tuple};

/// Hands the operator inside the tuples of all channels in the order that a [`Union`](super::Union)
/// would give them, so that its outputs do not depend on which channel is faster.
pub struct InOrder {
    inner: Box<dyn Operator>,
    merge: Merge,
    is_pure: bool,
    /// The instant of the latest event, ns.
    now: Nanos,
}

impl InOrder {
    /// Wraps an empty operator.
    pub fn new(inner: Box<dyn Operator>) -> InOrder {
        InOrder { is_pure: is_pure(&*inner), inner, merge: Merge::default(), now: 0 }
    }

    fn release(&mut self, now: Nanos, out: &mut Outputs) {
        self.now = now;
        while let Some((rank, input)) = self.merge.next() {
            let earlier = out.list.len();
            if !input.payload.is_watermark() {
                self.inner.apply(now, &input, out);
            } else if passes_watermark(rank) {
                self.inner.watermark(now, &input, out);
            }
            let release = out.release(&input);
            for number in earlier..out.list.len() {
                out.list[number].origin.get_or_insert(release);
                if self.is_pure
                    && let Some(tracker) = &mut out.tracker
                {
                    tracker.derive(number + 1, &[&input]);
                }
            }
        }
    }
}

impl Clone for InOrder {
    fn clone(&self) -> InOrder {
        InOrder { inner: self.inner.fork(), merge: self.merge.clone(), ..*self }
    }
}

impl Operator for InOrder {
    ask_inner! {
        wakes_at() -> Option<Nanos>;
        span() -> Span;
        closes_every() -> Option<Nanos>;
        closing_phase() -> Nanos;
        has_aggregates() -> bool;
        class() -> OperatorClass;
        fans_out() -> bool;
    }

    fn connect(&mut self, streams: &[StreamId]) {
        self.merge.connect(streams);
        self.inner.connect(streams);
    }

    fn connect_channels(&mut self, channels: &[InputChannel]) {
        self.merge.connect_channels(channels);
        self.inner.connect_channels(channels);
    }

    fn follow_clock(&mut self, clock: &EventClock) {
        self.merge.follow_clock(clock);
    }

    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        self.merge.push(input);
        self.release(now, out);
    }

    fn watermark(&mut self, now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        self.apply(now, watermark, out);
    }

    fn streams_ended(&mut self, now: Nanos, ended: &[StreamId], out: &mut Outputs) {
        self.merge.end(ended);
        self.release(now, out);
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.inner.wake(now, out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.merge.end_all();
        self.release(self.now, out);
        self.inner.end(out);
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts = self.inner.state();
        parts.push(&mut self.merge);
        parts
    }

    fn entries_held(&self) -> usize {
        self.inner.entries_held() + self.merge.len()
    }

    fn is_split_by_key(&self) -> bool {
        false
    }

    fn needs(&self, received: &Positions) -> Positions {
        let released = self.merge.needs(received, |_, _| None);
        released.min(&self.inner.needs(&released))
    }

    fn derives_outputs(&self) -> bool {
        self.is_pure
    }

    fn digest(&self) -> u64 {
        self.inner.digest() ^ self.merge.digest()
    }
}
