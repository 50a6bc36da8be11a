//! Lets a window that expects its inputs in order take them out of order.
//!
//! An event waits here until the watermark has reached it. Only late events, which are behind the
//! watermark already, then reach the window out of order.
//!
//! An operator that has forgotten its watermark in a restore is *blind* until the next one comes. All
//! events wait here meanwhile, and none counts as late.

use super::panes::Panes;
use crate::event_clock::EventClock;
use crate::operator::{Extent, Span, StatePart, StateReader, StateWriter, mix};
use crate::protocol::{Nanos, Position, StreamId, Tuple};
use std::collections::{BTreeSet, VecDeque};

/// The inputs that a replay needs are tracked in so many panes for each span of the window.
const PANES_PER_SPAN: u64 = 16;

#[derive(Clone, Debug)]
pub(super) struct ReorderBuffer {
    clock: EventClock,
    /// The span of the window when its inputs are in order.
    window_span: Span,
    /// The highest watermark so far, ns.
    watermark: Nanos,
    /// The highest event time so far, ns.
    newest: Nanos,
    /// The events ahead of the watermark, by event time.
    waiting: VecDeque<Tuple>,
    /// Each input is in the pane of `newest` at its arrival, so no pane has an event that is later
    /// than its end.
    panes: Panes,
    sight: Sight,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Sight {
    Clear,
    /// Blind, and no input has come since the restore.
    Restored,
    /// Blind until this instant, ns.
    BlindUntil(Nanos),
}

impl ReorderBuffer {
    pub(super) fn new(clock: &EventClock, window_span: Span) -> ReorderBuffer {
        let (waiting, panes) = Default::default();
        let clock = clock.clone();
        let sight = Sight::Clear;
        ReorderBuffer { clock, window_span, watermark: 0, newest: 0, waiting, panes, sight }
    }

    pub(super) fn watermark(&self) -> Nanos {
        self.watermark
    }

    /// Forgets the watermark, if the clock says so.
    pub(super) fn go_blind(&mut self) {
        if self.clock.blind_ns > 0 {
            self.sight = Sight::Restored;
        }
    }

    pub(super) fn is_blind(&self) -> bool {
        self.sight != Sight::Clear
    }

    /// An input arrives at `now`.
    pub(super) fn pass_time(&mut self, now: Nanos) {
        self.sight = match self.sight {
            Sight::Restored => Sight::BlindUntil(now + self.clock.blind_ns),
            Sight::BlindUntil(until) if now < until => self.sight,
            Sight::BlindUntil(_) | Sight::Clear => Sight::Clear,
        };
    }

    /// Notes the arrival of an input, and returns the watermark that it meets, ns.
    pub(super) fn advance(&mut self, input: &Tuple) -> Nanos {
        // Operators downstream count on the results that are due at each watermark of a source.
        if input.payload.is_watermark() {
            self.sight = Sight::Clear;
        }
        if !self.is_blind() {
            self.watermark = self.watermark.max(self.clock.watermark_at(input));
        }
        self.newest = self.newest.max(input.scheduled);
        let span = if let Span::Bounded(span) = self.window_span { span } else { Nanos::MAX };
        let pane = span.div_ceil(PANES_PER_SPAN);
        self.panes.add(self.newest / pane, input.id);
        self.panes.forget_before(self.watermark.saturating_sub(span) / pane);
        self.watermark
    }

    /// Keeps an event that is ahead of the watermark.
    pub(super) fn insert(&mut self, event: &Tuple) {
        let place = self.waiting.partition_point(|other| other.scheduled <= event.scheduled);
        self.waiting.insert(place, event.clone());
    }

    /// Removes the earliest event, unless it is later than `time`.
    pub(super) fn pop_until(&mut self, time: Nanos) -> Option<Tuple> {
        if self.waiting.front()?.scheduled <= time { self.waiting.pop_front() } else { None }
    }

    /// All windows are closed, so a replay needs no input.
    pub(super) fn forget_inputs(&mut self) {
        self.panes = Panes::default();
    }

    /// The oldest input of each stream that is needed to compute the open windows again.
    pub(super) fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.panes.oldest()
    }

    /// The span of the window, which stays open for as long as the watermark trails.
    pub(super) fn span(&self) -> Span {
        match self.window_span {
            Span::Bounded(span) => Span::Bounded(span + self.clock.lag_max),
            other => other,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Equal for equal events, and 0 if none waits.
    pub(super) fn digest(&self) -> u64 {
        self.waiting.iter().map(super::queue::Item::hash).fold(0, mix)
    }
}

/// A real window adds an early event to its aggregate at once. So the waiting events count as one
/// entry for each of their keys.
impl StatePart for ReorderBuffer {
    fn write(&mut self, _extent: Extent, to: &mut StateWriter) {
        let keys: BTreeSet<_> = self.waiting.iter().map(|event| event.payload.key(0)).collect();
        to.write(&(self.watermark, self.newest, &self.waiting, &self.panes), keys.len());
    }

    fn read(&mut self, _extent: Extent, from: &mut StateReader) {
        (self.watermark, self.newest, self.waiting, self.panes) = from.read();
    }
}
