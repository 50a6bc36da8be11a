//! Windows side by side, aligned to time and not to where the stream happened to be entered.

use super::keyed::{CountAndSum, Keyed};
use super::merge::{Merge, passes_watermark};
use super::open_window::OpenWindow;
use crate::operator::{InputChannel, Operator, OperatorClass, Outputs, Span, StatePart, mix};
use crate::protocol::{Nanos, Payload, Positions, SemanticId, StreamId, Tuple};

/// Counts and sums pairs per key and window. The first input of a later window closes the open
/// one, which then answers with (count, sum) of every key in the order of keys; so do a
/// watermark and the end of the stream. The inputs of several channels are merged in event-time
/// order first.
///
/// The class is *repeatable*: an instance that starts empty with the first input of a window,
/// which `needs` asks for, only repeats whole windows. If it starts in the middle of a window, only
/// that window is wrong.
#[derive(Clone, Debug)]
pub struct TumblingWindow {
    span: Nanos,
    /// Numbered by its start divided by the span.
    window: OpenWindow,
    contents: Keyed<CountAndSum>,
    /// Connected only if there are several channels.
    merge: Merge,
}

impl TumblingWindow {
    /// The semantic kind of a closed window of a key; its index is the window's.
    pub const CLOSED_WINDOW: u16 = 1;

    /// Windows of this length; window i begins at i spans.
    ///
    /// # Panics
    /// When the span is zero.
    pub fn new(span: Nanos) -> TumblingWindow {
        assert!(span > 0, "the window length must be positive");
        let (window, contents, merge) = Default::default();
        TumblingWindow { span, window, contents, merge }
    }

    fn close(&mut self, emit: &mut impl FnMut(SemanticId, Payload)) {
        let Some(index) = self.window.close() else { return };
        for (key, content) in self.contents.drain() {
            emit(SemanticId { kind: Self::CLOSED_WINDOW, key, index }, content.record());
        }
    }

    /// Takes the next input in event-time order, from the channel with this rank.
    fn take(&mut self, rank: usize, input: &Tuple, mut emit: impl FnMut(SemanticId, Payload)) {
        let index = input.scheduled / self.span;
        let is_watermark = input.payload.is_watermark();
        let is_pair = matches!(input.payload, Payload::Pair { .. });
        if (is_pair || is_watermark) && self.window.index().is_some_and(|open| index > open) {
            self.close(&mut emit);
        }
        if let Payload::Pair { key, value } = input.payload {
            // A late input of a second stream counts in the window that is open: nothing is dropped.
            self.window.add(index, input);
            self.contents.update(key, |old| CountAndSum::with(old, value));
        } else if is_watermark && passes_watermark(rank) {
            emit(input.semantic, input.payload.clone());
        }
    }

    fn release(&mut self, out: &mut Outputs) {
        while let Some((rank, input)) = self.merge.next() {
            let release = out.release(&input);
            self.take(rank, &input, |semantic, payload| out.emit_for(release, semantic, payload));
        }
    }
}

impl Operator for TumblingWindow {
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
            self.take(0, input, |semantic, payload| out.emit(semantic, payload));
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
        self.close(&mut |semantic, payload| out.emit(semantic, payload));
    }

    fn entries_held(&self) -> usize {
        self.contents.len() + self.merge.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts: Vec<&mut dyn StatePart> = vec![&mut self.window, &mut self.contents];
        if self.merge.is_connected() {
            parts.push(&mut self.merge);
        }
        parts
    }

    fn needs(&self, received: &Positions) -> Positions {
        if self.merge.is_connected() {
            self.merge.needs(received, |_, stream| self.window.first(stream))
        } else {
            self.window.needs(received)
        }
    }

    fn closes_every(&self) -> Option<Nanos> {
        Some(self.span)
    }

    fn span(&self) -> Span {
        Span::Bounded(self.span)
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Repeatable
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        // That of a merge without channels is 0.
        mix(self.contents.digest(), self.window.digest()) ^ self.merge.digest()
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{emitted, pair};
    use super::*;
    use crate::protocol::{Field, Position, StreamId};

    #[test]
    fn an_input_of_a_later_window_closes_the_open_one_and_opens_its_own() {
        let mut window = TumblingWindow::new(10);
        let mut put_out = |sequence, scheduled, key, value| {
            let input = pair(0, sequence, scheduled, key, value);
            let mut out = Outputs::default();
            window.apply(scheduled, &input, &mut out);
            (emitted(out), window.needs(&Positions::default()).get(StreamId(0)))
        };
        let closed = |index, key, count, sum| {
            let fields = [Field::Integer(count), Field::Integer(sum)];
            (SemanticId { kind: 1, key, index }, Payload::Record(fields.into()))
        };
        assert_eq!(put_out(0, 12, 5, 1), (vec![], Position::of(0)));
        assert_eq!(put_out(1, 15, 2, 7), (vec![], Position::of(0)));
        assert_eq!(put_out(2, 19, 5, 3), (vec![], Position::of(0)));
        let first = vec![closed(1, 2, 1, 7), closed(1, 5, 2, 4)];
        assert_eq!(put_out(3, 40, 2, 9), (first, Position::of(3)));
        let mut out = Outputs::default();
        window.end(&mut out);
        assert_eq!(emitted(out), [closed(4, 2, 1, 9)]);
    }
}
