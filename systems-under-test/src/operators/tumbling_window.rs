//! Windows side by side, aligned to time and not to where the stream happened to be entered.

use super::event_time_window::{EventTimeWindow, Window, WindowOutputs, Windows};
use super::keyed::{CountAndSum, Keyed};
use super::open_window::OpenWindow;
use crate::operator::{Aggregate, OperatorClass, Span, StatePart, mix};
use crate::protocol::{Nanos, Payload, Position, StreamId, Tuple};

/// Counts and sums pairs per key and window. The first input of a later window closes the open
/// one, which then answers with (count, sum) of every key in the order of keys; so do a
/// watermark and the end of the stream. The inputs of several channels are merged in event-time
/// order first. The index of a result is the number of its window.
///
/// The class is *repeatable*: an instance that starts empty with the first input of a window,
/// which `needs` asks for, only repeats whole windows. If it starts in the middle of a window, only
/// that window is wrong.
pub type TumblingWindow = EventTimeWindow<Tumbling>;

impl TumblingWindow {
    /// Windows of this length; window i begins at i spans.
    ///
    /// # Panics
    /// When the span is zero.
    pub fn new(span: Nanos) -> TumblingWindow {
        assert!(span > 0, "the window length must be positive");
        let window = OpenWindow::default();
        EventTimeWindow::of(Tumbling { span, window, contents: Keyed::default() })
    }
}

/// The open window of a [`TumblingWindow`].
#[derive(Clone, Debug)]
pub struct Tumbling {
    span: Nanos,
    /// Numbered by its start divided by the span.
    window: OpenWindow,
    contents: Keyed<CountAndSum>,
}

impl Tumbling {
    fn window(span: Nanos, key: u32, index: u64) -> Window {
        Window { last_instant: (index + 1) * span - 1, index, aggregate: Aggregate::window(key) }
    }
}

impl Windows for Tumbling {
    const CLASS: OperatorClass = OperatorClass::Repeatable;

    fn take(&mut self, input: &Tuple, out: &mut WindowOutputs) {
        let index = input.scheduled / self.span;
        if self.window.index().is_some_and(|open| index > open) {
            self.close_all(out);
        }
        if let Payload::Pair { key, value } = input.payload {
            // A late input of a second stream counts in the window that is open: nothing is dropped.
            self.window.add(index, input);
            self.contents.update(key, |old| out.result.add(old, value));
            out.added(Aggregate::window(key), input, value);
        }
    }

    fn take_behind(&mut self, watermark: Nanos, input: &Tuple, out: &mut WindowOutputs) {
        if input.scheduled / self.span == watermark / self.span {
            self.take(input, out);
        }
    }

    fn missed(&self, watermark: Nanos, key: u32, time: Nanos) -> Vec<Window> {
        let index = time / self.span;
        Vec::from_iter(
            (index < watermark / self.span).then(|| Tumbling::window(self.span, key, index)),
        )
    }

    fn close_all(&mut self, out: &mut WindowOutputs) {
        let Some(index) = self.window.close() else { return };
        for (key, content) in self.contents.drain() {
            out.close(Tumbling::window(self.span, key, index), content);
        }
    }

    fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.window.firsts()
    }

    fn entries_held(&self) -> usize {
        self.contents.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.contents]
    }

    fn closes_every(&self) -> Option<Nanos> {
        Some(self.span)
    }

    fn span(&self) -> Span {
        Span::Bounded(self.span)
    }

    fn digest(&self) -> u64 {
        mix(self.contents.digest(), self.window.digest())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{closed, emitted, pair};
    use super::*;
    use crate::operator::{Operator, Outputs};
    use crate::protocol::Positions;

    #[test]
    fn an_input_of_a_later_window_closes_the_open_one_and_opens_its_own() {
        let mut window = TumblingWindow::new(10);
        let mut put_out = |sequence, scheduled, key, value| {
            let input = pair(0, sequence, scheduled, key, value);
            let mut out = Outputs::default();
            window.apply(scheduled, &input, &mut out);
            (emitted(out), window.needs(&Positions::default()).get(StreamId(0)))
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
