//! Windows of one size that start at regular times, and may overlap. Flink's DataStream API calls
//! them sliding windows.
//!
//! A window starts at every multiple of the hop, also before time 0, so that the first inputs are
//! in as many windows as later ones. Windows are numbered from the first that ends after time 0.
//! With a size of 5 and a hop of 2:
//!
//! ```text
//! time      -4  -2   0   2   4   6
//! window 0   [---------)
//! window 1       [---------)
//! window 2           [---------)
//! window 3               [---------)
//! ```

use super::event_time_window::{END_OF_TIME, EventTimeWindow, Window, WindowOutputs, Windows};
use super::keyed::{CountAndSum, Keyed};
use super::panes::Panes;
use crate::operator::{Aggregate, OperatorClass, Span, StatePart, mix};
use crate::protocol::{Nanos, Payload, Position, StreamId, Tuple};
use std::ops::Range;

/// Counts and sums each pair in all windows that contain its time. The first pair or watermark at
/// or after the end of a window closes it, and so does the end of the stream. The window then
/// answers with (count, sum) of each of its keys, in the order of keys. A late pair counts only in
/// those of its windows that are still open.
///
/// The class is *convergent-capable*: an instance that starts empty with the first input of the
/// oldest open window is right about all new results, but repeats parts of earlier windows.
pub type HoppingWindow = EventTimeWindow<Hopping>;

impl HoppingWindow {
    /// The most windows that may be open at once. Each pair updates all of them.
    pub const OVERLAP_MAX: u64 = 2_000;

    /// Windows of length `size`, of which one starts every `hop`.
    ///
    /// # Panics
    /// When either is zero, or more than [`Self::OVERLAP_MAX`] windows would overlap.
    pub fn new(size: Nanos, hop: Nanos) -> HoppingWindow {
        assert!(size > 0 && hop > 0, "the size and the hop must be positive");
        let overlap = size.div_ceil(hop);
        assert!(overlap <= Self::OVERLAP_MAX, "too many windows would overlap");
        let contents = vec![Keyed::default(); overlap as usize];
        EventTimeWindow::of(Hopping { size, hop, time: 0, contents, panes: Panes::default() })
    }
}

/// The open windows of a [`HoppingWindow`]: those that contain the current event time.
#[derive(Clone, Debug)]
pub struct Hopping {
    size: Nanos,
    hop: Nanos,
    /// The latest event time of any input, ns.
    time: Nanos,
    /// A ring with one table for each open window. A new window reuses the table of a closed one.
    contents: Vec<Keyed<CountAndSum>>,
    /// A pane is one hop long, so each window starts with a pane.
    panes: Panes,
}

impl Hopping {
    /// The number of windows that start before time 0.
    fn windows_before_zero(&self) -> u64 {
        self.contents.len() as u64 - 1
    }

    /// The numbers of the windows that contain an instant. There may be none if the hop is longer
    /// than the size.
    fn windows_at(&self, time: Nanos) -> Range<u64> {
        let ended = (time + self.hop - self.end_of(0)) / self.hop;
        let started = time / self.hop + self.windows_before_zero() + 1;
        ended..started
    }

    /// The first instant after a window, ns.
    fn end_of(&self, window: u64) -> Nanos {
        self.size - self.windows_before_zero() * self.hop + window * self.hop
    }

    /// Where the table of an open window is in the ring.
    fn slot(&self, window: u64) -> usize {
        (window % self.contents.len() as u64) as usize
    }

    /// Moves event time forward, and closes the windows that have ended by then.
    fn advance(&mut self, time: Nanos, out: &mut WindowOutputs) {
        let was_open = self.windows_at(self.time);
        self.time = self.time.max(time);
        let oldest_open = self.windows_at(self.time).start;
        for index in was_open.start..was_open.end.min(oldest_open) {
            let slot = self.slot(index);
            let end = self.end_of(index);
            for (key, content) in self.contents[slot].drain() {
                out.close(window_of(key, index, end), content);
            }
        }
    }

    fn forget_closed_panes(&mut self) {
        let oldest_open = self.windows_at(self.time).start;
        self.panes.forget_before(oldest_open.saturating_sub(self.windows_before_zero()));
    }
}

fn window_of(key: u32, index: u64, end: Nanos) -> Window {
    Window { last_instant: end - 1, index, aggregate: Aggregate::window(key).numbered(index) }
}

impl Windows for Hopping {
    const CLASS: OperatorClass = OperatorClass::ConvergentCapable;

    fn take(&mut self, input: &Tuple, out: &mut WindowOutputs) {
        self.advance(input.scheduled, out);
        if let Payload::Pair { key, value } = input.payload {
            let oldest_open = self.windows_at(self.time).start;
            for window in oldest_open..self.windows_at(input.scheduled).end {
                let slot = self.slot(window);
                self.contents[slot].update(key, |old| out.result.add(old, value));
                out.added(Aggregate::window(key).numbered(window), input, value);
            }
        }
        self.panes.add(self.time / self.hop, input.id);
        self.forget_closed_panes();
    }

    fn missed(&self, watermark: Nanos, key: u32, time: Nanos) -> Vec<Window> {
        let closed = self.windows_at(time).filter(|index| self.end_of(*index) <= watermark);
        closed.map(|index| window_of(key, index, self.end_of(index))).collect()
    }

    fn close_all(&mut self, out: &mut WindowOutputs) {
        self.advance(END_OF_TIME, out);
        self.forget_closed_panes();
    }

    fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.panes.oldest()
    }

    fn entries_held(&self) -> usize {
        self.contents.iter().map(Keyed::len).sum()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts: Vec<&mut dyn StatePart> = vec![&mut self.time, &mut self.panes];
        for table in &mut self.contents {
            parts.push(table);
        }
        parts
    }

    fn span(&self) -> Span {
        Span::Bounded(self.size)
    }

    fn closes_every(&self) -> Option<Nanos> {
        Some(self.hop)
    }

    fn closing_phase(&self) -> Nanos {
        self.size % self.hop
    }

    /// Empty windows are left out, so an instance that has lost only watermarks has the same digest.
    fn digest(&self) -> u64 {
        let mut digest = 0;
        for window in self.windows_at(self.time) {
            let table = &self.contents[self.slot(window)];
            if table.len() > 0 {
                digest = mix(mix(digest, window), table.digest());
            }
        }
        digest
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{closed, emitted, pair, results_of, watermark};
    use super::*;
    use crate::operator::{Operator, Outputs};
    use crate::protocol::Positions;

    #[test]
    fn a_pair_counts_in_every_window_that_contains_its_time() {
        // The windows are [-4, 1), [-2, 3), [0, 5), [2, 7), [4, 9) and so on.
        let mut window = HoppingWindow::new(5, 2);
        assert_eq!(results_of(&mut window, &pair(0, 0, 0, 7, 1)), []);
        assert_eq!(results_of(&mut window, &pair(0, 1, 2, 7, 10)), [closed(0, 7, 1, 1)]);
        assert_eq!(results_of(&mut window, &pair(0, 2, 3, 4, 100)), [closed(1, 7, 2, 11)]);
        assert_eq!(window.entries_held(), 4);
        let both = [closed(2, 4, 1, 100), closed(2, 7, 2, 11)];
        assert_eq!(results_of(&mut window, &watermark(0, 3, 5)), both);
        assert_eq!(window.needs(&Positions::default()).get(StreamId(0)), Position::of(1));
        let mut out = Outputs::default();
        window.end(&mut out);
        assert_eq!(emitted(out), [closed(3, 4, 1, 100), closed(3, 7, 1, 10)]);
    }

    #[test]
    fn a_pair_between_two_windows_counts_in_none() {
        // The windows are [0, 2), [5, 7) and so on.
        let mut window = HoppingWindow::new(2, 5);
        assert_eq!(results_of(&mut window, &pair(0, 0, 1, 7, 1)), []);
        assert_eq!(results_of(&mut window, &pair(0, 1, 2, 7, 10)), [closed(0, 7, 1, 1)]);
        assert_eq!(results_of(&mut window, &pair(0, 2, 5, 7, 100)), []);
        assert_eq!(results_of(&mut window, &watermark(0, 3, 99)), [closed(1, 7, 1, 100)]);
    }

    #[test]
    fn a_late_pair_counts_only_in_its_open_windows() {
        // At time 5, the windows [2, 6) and [4, 8) are open.
        let mut window = HoppingWindow::new(4, 2);
        for input in [watermark(0, 0, 5), pair(0, 1, 3, 7, 1), pair(0, 2, 1, 7, 10)] {
            assert_eq!(results_of(&mut window, &input), []);
        }
        assert_eq!(results_of(&mut window, &watermark(0, 3, 99)), [closed(2, 7, 1, 1)]);
    }
}
