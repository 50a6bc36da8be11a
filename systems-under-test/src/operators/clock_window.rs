//! Windows side by side that the clock opens and closes.

use super::keyed::Keyed;
use super::open_window::OpenWindow;
use crate::nexmark::Event;
use crate::operator::{Aggregate, Operator, OperatorClass, Outputs, Span, StatePart, mix};
use crate::protocol::{Field, Nanos, Payload, Positions, SemanticId, Tuple};

/// NEXMark's q12: counts bids per bidder in windows of processing time. A bid counts in the window
/// in which it is handled. At the end of a window, and at the end of the stream, the operator emits
/// (bidder, count) for each bidder, in order. These windows are aligned to the clock, unlike those
/// of [`TimeoutWindow`](super::TimeoutWindow): a delay moves bids to the next window and does not
/// shift the later windows.
///
/// The class is *arbitrary*: the window of a bid depends on the instant at which it is handled. If
/// bids are processed again, they count in later windows, so single outputs cannot be exactly once.
/// The sum of a bidder's counts can: an instance that starts empty with the first bid of the open
/// window keeps it, and `needs` asks for that bid. An instance that starts earlier counts the bids
/// of closed windows twice.
#[derive(Clone, Debug)]
pub struct ClockWindow {
    length: Nanos,
    /// Numbered by its start divided by the length.
    window: OpenWindow,
    /// The bids of each bidder.
    counts: Keyed<i64>,
}

impl ClockWindow {
    /// The semantic kind of the count of a bidder; its index is the window.
    pub const CLOSED_WINDOW: u16 = 1;

    /// Windows of this length; window i begins at i lengths.
    ///
    /// # Panics
    /// When the length is zero.
    pub fn new(length: Nanos) -> ClockWindow {
        assert!(length > 0, "the window length must be positive");
        ClockWindow { length, window: OpenWindow::default(), counts: Keyed::default() }
    }

    fn close(&mut self, out: &mut Outputs) {
        let Some(index) = self.window.close() else { return };
        for (key, count) in self.counts.drain() {
            let semantic = SemanticId { kind: Self::CLOSED_WINDOW, key, index };
            out.emit(semantic, record(key, count));
            out.reported(Aggregate::window(key));
        }
    }

    fn close_if_over(&mut self, now: Nanos, out: &mut Outputs) {
        if self.window.index().is_some_and(|open| open < now / self.length) {
            self.close(out);
        }
    }
}

fn record(bidder: u32, count: i64) -> Payload {
    Payload::Record([Field::Integer(bidder.into()), Field::Integer(count)].into())
}

impl Operator for ClockWindow {
    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Some(Event::Bid { bidder, .. }) = Event::read(&input.payload) else { return };
        // A bid may be handled at the very instant of the wake-up, or instead of one that was lost
        // with a process.
        self.close_if_over(now, out);
        self.window.add(now / self.length, input);
        self.counts.update(bidder, |old| old.unwrap_or(0) + 1);
        out.added(Aggregate::window(bidder), input, |old| {
            record(bidder, old.and_then(|old| old.integer(1)).unwrap_or(0) + 1)
        });
    }

    fn wakes_at(&self) -> Option<Nanos> {
        Some((self.window.index()? + 1) * self.length)
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.close_if_over(now, out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.close(out);
    }

    fn entries_held(&self) -> usize {
        self.counts.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.counts]
    }

    fn needs(&self, received: &Positions) -> Positions {
        self.window.needs(received)
    }

    /// Of bids that come on time.
    fn span(&self) -> Span {
        Span::Bounded(self.length)
    }

    fn closes_every(&self) -> Option<Nanos> {
        Some(self.length)
    }

    fn has_aggregates(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Arbitrary
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        mix(self.counts.digest(), self.window.digest())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{emitted, event};
    use super::*;
    use crate::nexmark::Price;
    use crate::protocol::{Position, StreamId};

    fn bid(number: u64, bidder: u32) -> Tuple {
        let price = Price { units: 100, decimals: 2 };
        event(0, number, number, Event::Bid { auction: 1, bidder, price })
    }

    fn count(index: u64, key: u32, count: i64) -> (SemanticId, Payload) {
        let fields = [Field::Integer(key.into()), Field::Integer(count)];
        (SemanticId { kind: 1, key, index }, Payload::Record(fields.into()))
    }

    #[test]
    fn a_bid_counts_when_it_is_handled_and_the_clock_closes_its_window() {
        let mut window = ClockWindow::new(10);
        let mut out = Outputs::default();
        assert_eq!(window.wakes_at(), None);
        window.apply(103, &bid(4, 5), &mut out);
        window.apply(104, &bid(5, 2), &mut out);
        window.apply(109, &bid(6, 5), &mut out);
        assert_eq!(window.needs(&Positions::default()).get(StreamId(0)), Position::of(4));
        assert_eq!(window.wakes_at(), Some(110), "aligned to the clock, not to its first bid");
        window.wake(109, &mut out);
        assert!(out.list.is_empty(), "a wake-up that is out of date changes nothing");
        window.wake(110, &mut out);
        assert_eq!(emitted(std::mem::take(&mut out)), [count(10, 2, 1), count(10, 5, 2)]);
        // Two windows without a bid are not spoken of.
        window.apply(139, &bid(7, 5), &mut out);
        window.apply(140, &bid(8, 5), &mut out);
        window.end(&mut out);
        assert_eq!(emitted(out), [count(13, 5, 1), count(14, 5, 1)]);
    }
}
