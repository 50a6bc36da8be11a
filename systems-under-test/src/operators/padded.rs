//! An operator whose state is modelled as larger than it is.

use super::wrapper::describe_inner;
use crate::event_clock::EventClock;
use crate::operator::{InputChannel, Operator, Outputs, State};
use crate::protocol::{Nanos, StreamId, Tuple};

/// Behaves as the operator inside, but every full snapshot has more entries. A delta has the share
/// of them that has changed, which grows with the event time of the inputs since the last cut.
pub struct Padded {
    inner: Box<dyn Operator>,
    /// The added entries of an instance that was not rescaled.
    given_entries: u64,
    /// The added entries of this instance.
    entries: u64,
    /// The share of the entries that changes, in ppm, and the time in which it does, ns.
    changes: (u32, Nanos),
    /// The schedules of the last input before the last cut, and of the latest input, ns.
    since_cut: Option<(Nanos, Nanos)>,
}

impl Padded {
    /// Adds `entries` entries to the state of `inner`. They never change.
    pub fn new(inner: Box<dyn Operator>, entries: u64) -> Padded {
        Padded { inner, given_entries: entries, entries, changes: (0, 1), since_cut: None }
    }

    /// Lets a share of the entries change in each `interval` of the stream.
    #[must_use]
    pub fn changing(self, millionths: u32, interval: Nanos) -> Padded {
        Padded { changes: (millionths, interval), ..self }
    }

    /// The number of entries that have changed since the last cut, which is now.
    fn cut(&mut self) -> u64 {
        let Some((cut, latest)) = &mut self.since_cut else { return 0 };
        let passed = *latest - std::mem::replace(cut, *latest);
        let (millionths, interval) = self.changes;
        let share = u128::from(millionths) * u128::from(passed) / u128::from(interval);
        (u128::from(self.entries) * share.min(1_000_000) / 1_000_000) as u64
    }
}

impl Clone for Padded {
    fn clone(&self) -> Padded {
        Padded { inner: self.inner.fork(), ..*self }
    }
}

impl Operator for Padded {
    describe_inner!();

    fn snapshot(&mut self) -> State {
        self.cut();
        let state = self.inner.snapshot();
        State { entries: state.entries + self.entries, ..state }
    }

    fn connect(&mut self, streams: &[StreamId]) {
        self.inner.connect(streams);
    }

    fn connect_channels(&mut self, channels: &[InputChannel]) {
        self.inner.connect_channels(channels);
    }

    fn follow_clock(&mut self, clock: &EventClock) {
        self.inner.follow_clock(clock);
    }

    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        let (_, latest) = self.since_cut.get_or_insert((input.scheduled, input.scheduled));
        *latest = input.scheduled.max(*latest);
        self.inner.apply(now, input, out);
    }

    fn watermark(&mut self, now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        self.inner.watermark(now, watermark, out);
    }

    fn streams_ended(&mut self, now: Nanos, ended: &[StreamId], out: &mut Outputs) {
        self.inner.streams_ended(now, ended, out);
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.inner.wake(now, out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.inner.end(out);
    }

    fn restore(&mut self, state: &State) {
        self.since_cut = None;
        self.inner.restore(state);
    }

    fn delta(&mut self) -> State {
        let delta = self.inner.delta();
        State { entries: delta.entries + self.cut(), ..delta }
    }

    fn apply_delta(&mut self, delta: &State) {
        self.inner.apply_delta(delta);
    }

    fn add_keys(&mut self, state: &State, keep: &dyn Fn(u32) -> bool) {
        self.inner.add_keys(state, keep);
    }

    fn resize_padding(&mut self, numerator: u64, denominator: u64) {
        self.entries = self.given_entries.saturating_mul(numerator) / denominator;
    }
}
