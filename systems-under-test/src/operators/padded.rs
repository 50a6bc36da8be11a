//! An operator whose state is modelled as larger than it is.

use crate::operator::{InputChannel, Operator, OperatorClass, Outputs, Span, State, StatePart};
use crate::protocol::{Nanos, Positions, StreamId, Tuple};

/// Behaves as the operator inside, but every full snapshot has more entries. They never change, so
/// no delta contains them.
pub struct Padded {
    inner: Box<dyn Operator>,
    entries: u64,
}

impl Padded {
    /// Adds `entries` entries to the state of `inner`.
    pub fn new(inner: Box<dyn Operator>, entries: u64) -> Padded {
        Padded { inner, entries }
    }
}

impl Clone for Padded {
    fn clone(&self) -> Padded {
        Padded::new(self.inner.fork(), self.entries)
    }
}

impl Operator for Padded {
    fn snapshot(&mut self) -> State {
        let state = self.inner.snapshot();
        State { entries: state.entries + self.entries, ..state }
    }

    fn connect(&mut self, streams: &[StreamId]) {
        self.inner.connect(streams);
    }

    fn connect_channels(&mut self, channels: &[InputChannel]) {
        self.inner.connect_channels(channels);
    }

    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        self.inner.apply(now, input, out);
    }

    fn streams_ended(&mut self, now: Nanos, ended: &[StreamId], out: &mut Outputs) {
        self.inner.streams_ended(now, ended, out);
    }

    fn wakes_at(&self) -> Option<Nanos> {
        self.inner.wakes_at()
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.inner.wake(now, out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.inner.end(out);
    }

    fn entries_held(&self) -> usize {
        self.inner.entries_held()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        self.inner.state()
    }

    fn restore(&mut self, state: &State) {
        self.inner.restore(state);
    }

    fn delta(&mut self) -> State {
        self.inner.delta()
    }

    fn apply_delta(&mut self, delta: &State) {
        self.inner.apply_delta(delta);
    }

    fn is_split_by_key(&self) -> bool {
        self.inner.is_split_by_key()
    }

    fn add_keys(&mut self, state: &State, keep: &dyn Fn(u32) -> bool) {
        self.inner.add_keys(state, keep);
    }

    fn needs(&self, received: &Positions) -> Positions {
        self.inner.needs(received)
    }

    fn span(&self) -> Span {
        self.inner.span()
    }

    fn class(&self) -> OperatorClass {
        self.inner.class()
    }

    fn fans_out(&self) -> bool {
        self.inner.fans_out()
    }

    fn digest(&self) -> u64 {
        self.inner.digest()
    }
}
