//! Segments of TCP wait for earlier ones of their connection, as they do in a real receiver.

use crate::kernel::EndId;
use std::collections::BTreeMap;

/// The receiver of a segment, and a number that grows with each packet that is sent.
pub(super) type Place = (EndId, u64);

/// Segments that are late, as `None`, and those that wait behind them.
pub(super) struct Order<T>(BTreeMap<Place, Option<T>>);

impl<T> Order<T> {
    pub fn new() -> Order<T> {
        Order(BTreeMap::new())
    }

    /// Later segments must wait for this one.
    pub fn mark_late(&mut self, place: Place) {
        self.0.insert(place, None);
    }

    /// Adds to `ready` the segments that need not wait any more.
    pub fn arrive(&mut self, place: Place, segment: T, ready: &mut Vec<T>) {
        if self.0.is_empty() {
            return ready.push(segment);
        }
        self.0.insert(place, Some(segment));
        self.release(place.0, ready);
    }

    /// This segment will never come. The kernel sees the gap, and takes only a reset after it.
    pub fn give_up(&mut self, place: Place, ready: &mut Vec<T>) {
        self.0.remove(&place);
        self.release(place.0, ready);
    }

    fn release(&mut self, end: EndId, ready: &mut Vec<T>) {
        while let Some((&place, Some(_))) = self.0.range((end, 0)..=(end, u64::MAX)).next() {
            ready.extend(self.0.remove(&place).flatten());
        }
    }
}
