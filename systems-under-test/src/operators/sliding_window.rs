//! A window that ends at each input.

use super::queue::{Item, Queue};
use super::running::plus;
use crate::operator::{
    Aggregate, Extent, Operator, OperatorClass, Outputs, Span, StatePart, StateReader, StateWriter,
    mix,
};
use crate::protocol::{Nanos, Payload, Position, Positions, StreamId, Tuple};
use serde::{Deserialize, Serialize};

/// One input that is still in the window.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct WindowEntry {
    stream: StreamId,
    position: Position,
    scheduled: Nanos,
    value: i64,
}

impl Item for WindowEntry {
    /// Content only: where an input stands in its stream changes no output.
    fn hash(&self) -> u64 {
        mix(mix(u64::MAX, self.scheduled), self.value as u64)
    }
}

/// Answers each pair, scheduled at t, with its key and the sum over the pairs of all keys that are
/// scheduled in (t − span, t]; a pair always counts itself.
///
/// The class is *convergent-capable*: an instance that starts empty with the oldest input it needs
/// is right about all new outputs, but the outputs that it repeats lack the inputs before.
#[derive(Clone, Debug)]
pub struct SlidingWindow {
    span: Nanos,
    /// In the order of arrival, which is the order of time as long as there is one stream.
    window: Queue<WindowEntry>,
    sum: i64,
}

impl SlidingWindow {
    /// Windows of this length.
    pub fn new(span: Nanos) -> SlidingWindow {
        SlidingWindow { span, window: Queue::default(), sum: 0 }
    }

    fn evict_before(&mut self, now: Nanos) {
        while self.window.front().is_some_and(|entry| entry.scheduled + self.span <= now) {
            self.sum = self.sum.wrapping_sub(self.window.pop().map_or(0, |entry| entry.value));
        }
    }
}

/// The sum follows from the window.
impl StatePart for SlidingWindow {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        self.window.write(extent, to);
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        self.window.read(extent, from);
        self.sum = self.window.iter().map(|entry| entry.value).fold(0, i64::wrapping_add);
    }
}

impl Operator for SlidingWindow {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let before = self.sum;
        self.evict_before(input.scheduled);
        self.sum = self.sum.wrapping_add(value);
        self.window.push(WindowEntry {
            stream: input.id.stream,
            position: input.id.position,
            scheduled: input.scheduled,
            value,
        });
        // The judge knows from the span that old inputs leave this total.
        let change = self.sum.wrapping_sub(before);
        out.added(Aggregate::total(0), input, |total| plus(total, key, change));
        out.emit(input.semantic, Payload::Pair { key, value: self.sum });
        out.reported(Aggregate::total(0));
    }

    fn entries_held(&self) -> usize {
        self.window.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![self]
    }

    fn needs(&self, received: &Positions) -> Positions {
        let mut needs = received.clone();
        let mut missing: Vec<StreamId> = received.iter().map(|(stream, _)| stream).collect();
        for entry in self.window.iter() {
            // The oldest of each stream; with one stream that is the first look.
            if missing.is_empty() {
                break;
            }
            if let Some(index) = missing.iter().position(|stream| *stream == entry.stream) {
                missing.swap_remove(index);
                needs.set(entry.stream, entry.position);
            }
        }
        needs
    }

    fn span(&self) -> Span {
        Span::Bounded(self.span)
    }

    fn has_aggregates(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::ConvergentCapable
    }

    fn digest(&self) -> u64 {
        self.window.digest()
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{emitted, pair};
    use super::*;

    #[test]
    fn the_window_is_open_at_its_old_end_and_holds_all_keys() {
        let mut window = SlidingWindow::new(10);
        let mut out = Outputs::default();
        for input in [pair(0, 0, 0, 1, 1), pair(0, 1, 9, 2, 2), pair(0, 2, 10, 1, 4)] {
            window.apply(input.scheduled, &input, &mut out);
        }
        let payloads: Vec<_> = emitted(out).into_iter().map(|(_, payload)| payload).collect();
        let sums = [(1, 1), (2, 3), (1, 6)];
        assert_eq!(payloads, sums.map(|(key, value)| Payload::Pair { key, value }));
    }

    #[test]
    fn each_stream_is_needed_from_its_oldest_entry() {
        let mut window = SlidingWindow::new(10);
        let inputs = [(0, 0, 0), (1, 0, 3), (1, 1, 7), (0, 1, 12), (0, 2, 12)];
        for (stream, sequence, scheduled) in inputs {
            let input = pair(stream, sequence, scheduled, 0, 1);
            window.apply(scheduled, &input, &mut Outputs::default());
        }
        let of = |all: [(u16, Position); 3]| -> Positions {
            all.into_iter().map(|(stream, position)| (StreamId(stream), position)).collect()
        };
        let received = [(0, Position::of(3)), (1, Position::of(2)), (2, Position::of(9))];
        // Stream 2 has nothing in the window: none of its inputs is needed.
        let needs = of([(0, Position::of(1)), (1, Position::of(0)), (2, Position::of(9))]);
        assert_eq!(window.needs(&of(received)), needs);
    }
}
