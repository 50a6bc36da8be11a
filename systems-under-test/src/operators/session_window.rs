//! Windows that last for as long as their key is active.

use super::event_time_window::{END_OF_TIME, EventTimeWindow, Window, WindowOutputs, Windows};
use super::keyed::{CountAndSum, Value};
use super::panes::Panes;
use crate::operator::{
    Aggregate, Extent, OperatorClass, Span, StatePart, StateReader, StateWriter, mix,
};
use crate::protocol::{Nanos, Payload, Position, StreamId, Tuple};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Counts and sums the pairs of a key until the key pauses for longer than a gap. As in Flink,
/// pairs that are exactly one gap apart share a session. The first pair or watermark after the gap
/// closes the session, whatever its key, and so does the end of the stream. A late pair joins the
/// open session of its key if it is within a gap of it, and is dropped if its own gap has passed.
///
/// The index of a result is the time of the session's last pair. A session that has lost its
/// beginning is therefore the same output with a wrong value.
///
/// The class is *convergent-capable*: an instance that starts empty with the first input of the
/// oldest open session is right about all new results, but repeats parts of other keys' sessions.
pub type SessionWindow = EventTimeWindow<Sessions>;

impl SessionWindow {
    /// Sessions with this gap. Their span is unbounded, because a key may never pause.
    ///
    /// # Panics
    /// When the gap is zero.
    pub fn new(gap: Nanos) -> SessionWindow {
        EventTimeWindow::of(Sessions::new(gap, Span::Unbounded))
    }

    /// Sessions with this gap, for an input in which at most `longest` passes between the first and
    /// the last pair of a session. This changes no result, but bounds the operator's span.
    ///
    /// # Panics
    /// When the gap is zero.
    pub fn with_longest_session(gap: Nanos, longest: Nanos) -> SessionWindow {
        // A session stays open for one gap, and its first pane starts up to one gap before it.
        let span = Span::Bounded(longest.saturating_add(gap.saturating_mul(2)));
        EventTimeWindow::of(Sessions::new(gap, span))
    }
}

/// The open sessions of a [`SessionWindow`].
#[derive(Clone, Debug)]
pub struct Sessions {
    gap: Nanos,
    span: Span,
    /// The latest event time of any input, ns.
    time: Nanos,
    open: SessionTable,
    /// A pane is one gap long.
    panes: Panes,
}

impl Sessions {
    fn new(gap: Nanos, span: Span) -> Sessions {
        assert!(gap > 0, "the gap must be positive");
        Sessions { gap, span, time: 0, open: SessionTable::default(), panes: Panes::default() }
    }

    /// Moves event time forward, and closes the sessions whose gap has passed by then.
    fn advance(&mut self, time: Nanos, out: &mut WindowOutputs) {
        self.time = self.time.max(time);
        while let Some((key, session)) = self.open.least_recent()
            && session.last + self.gap < self.time
        {
            self.open.update(key, None);
            out.close(self.window(key, session.last), session.content);
        }
    }

    /// The session of a key whose last pair has this time.
    fn window(&self, key: u32, last: Nanos) -> Window {
        Window { last_instant: last + self.gap - 1, index: last, aggregate: Aggregate::window(key) }
    }

    fn add(&mut self, input: &Tuple, key: u32, value: i64, out: &mut WindowOutputs) {
        let at = input.scheduled;
        let session = match self.open.by_key.get(&key) {
            Some(open) if at + self.gap >= open.first => Session {
                first: open.first.min(at),
                last: open.last.max(at),
                content: out.result.add(Some(open.content), value),
            },
            None if at + self.gap >= self.time => {
                Session { first: at, last: at, content: out.result.add(None, value) }
            }
            // The session of this pair has been closed.
            _ => return,
        };
        self.open.update(key, Some(session));
        out.added(Aggregate::window(key), input, value);
    }

    fn forget_closed_panes(&mut self) {
        let oldest = self.open.by_first.first();
        self.panes.forget_before(oldest.map_or(u64::MAX, |(first, _)| first / self.gap));
    }
}

impl Windows for Sessions {
    const CLASS: OperatorClass = OperatorClass::ConvergentCapable;
    /// A session is open at its end, where a pair can still prolong it.
    const TRAIL: Nanos = 1;

    fn take(&mut self, input: &Tuple, out: &mut WindowOutputs) {
        self.advance(input.scheduled, out);
        if let Payload::Pair { key, value } = input.payload {
            self.add(input, key, value, out);
        }
        self.panes.add(self.time / self.gap, input.id);
        self.forget_closed_panes();
    }

    fn missed(&self, watermark: Nanos, key: u32, time: Nanos) -> Vec<Window> {
        let next = self.open.by_key.get(&key).map_or(watermark, |open| open.first);
        Vec::from_iter((time + self.gap < next).then(|| self.window(key, time)))
    }

    fn close_all(&mut self, out: &mut WindowOutputs) {
        self.advance(END_OF_TIME, out);
        self.forget_closed_panes();
    }

    fn oldest_needed(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.panes.oldest()
    }

    fn entries_held(&self) -> usize {
        self.open.by_key.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.time, &mut self.panes, &mut self.open]
    }

    fn span(&self) -> Span {
        self.span
    }

    fn closes_every(&self) -> Option<Nanos> {
        None
    }

    fn digest(&self) -> u64 {
        self.open.digest
    }
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Session {
    /// The time of the first pair, ns.
    first: Nanos,
    /// The time of the last pair, ns.
    last: Nanos,
    content: CountAndSum,
}

impl Session {
    /// The part of this session in the digest of a table.
    fn hash(&self, key: u32) -> u64 {
        self.content.mix_into(mix(mix(mix(u64::MAX, key.into()), self.first), self.last))
    }
}

/// The open session of each key. Unlike the tables of other windows, it removes keys one by one.
#[derive(Clone, Debug, Default)]
struct SessionTable {
    by_key: BTreeMap<u32, Session>,
    /// The keys by the time of their first pair, to find the oldest input that is needed.
    by_first: BTreeSet<(Nanos, u32)>,
    /// The keys by the time of their last pair, which is the order in which they close.
    by_last: BTreeSet<(Nanos, u32)>,
    /// The keys whose session has opened, changed or closed since the last cut.
    changed: BTreeSet<u32>,
    /// The sum of the sessions' hashes.
    digest: u64,
}

impl SessionTable {
    /// The session that closes next.
    fn least_recent(&self) -> Option<(u32, Session)> {
        let (_, key) = self.by_last.first()?;
        Some((*key, self.by_key[key]))
    }

    /// Replaces or removes the session of a key, as a change for the next delta.
    fn update(&mut self, key: u32, session: Option<Session>) {
        self.set(key, session);
        self.changed.insert(key);
    }

    fn set(&mut self, key: u32, session: Option<Session>) {
        if let Some(old) = self.by_key.remove(&key) {
            self.by_first.remove(&(old.first, key));
            self.by_last.remove(&(old.last, key));
            self.digest = self.digest.wrapping_sub(old.hash(key));
        }
        if let Some(new) = session {
            self.by_key.insert(key, new);
            self.by_first.insert((new.first, key));
            self.by_last.insert((new.last, key));
            self.digest = self.digest.wrapping_add(new.hash(key));
        }
    }
}

/// A table is written as a list of keys with their sessions. A closed session is `None`, and counts
/// as no entry.
impl StatePart for SessionTable {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        let changed = std::mem::take(&mut self.changed);
        let sessions: Vec<(u32, Option<&Session>)> = match extent {
            Extent::Whole => self.by_key.iter().map(|(key, open)| (*key, Some(open))).collect(),
            Extent::Changes => changed.iter().map(|key| (*key, self.by_key.get(key))).collect(),
        };
        let entries = sessions.iter().filter(|(_, session)| session.is_some()).count();
        to.write(&sessions, entries);
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        if extent == Extent::Whole {
            *self = SessionTable::default();
        }
        for (key, session) in from.read::<Vec<(u32, Option<Session>)>>() {
            self.set(key, session);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{closed, emitted, pair, results_of, watermark};
    use super::*;
    use crate::operator::{Operator, Outputs};
    use crate::protocol::Positions;

    #[test]
    fn a_session_lasts_until_its_key_has_paused_for_longer_than_the_gap() {
        let mut window = SessionWindow::new(10);
        assert_eq!(results_of(&mut window, &pair(0, 0, 3, 7, 1)), []);
        assert_eq!(results_of(&mut window, &pair(0, 1, 12, 4, 10)), []);
        assert_eq!(results_of(&mut window, &watermark(0, 2, 13)), [], "a pair at 13 may follow");
        assert_eq!(results_of(&mut window, &pair(0, 3, 13, 7, 100)), []);
        assert_eq!(results_of(&mut window, &pair(0, 4, 23, 7, 1_000)), [closed(12, 4, 1, 10)]);
        assert_eq!(window.needs(&Positions::default()).get(StreamId(0)), Position::of(0));
        assert_eq!(results_of(&mut window, &pair(0, 5, 34, 7, 5)), [closed(23, 7, 3, 1_101)]);
        assert_eq!(window.needs(&Positions::default()).get(StreamId(0)), Position::of(5));
        let mut out = Outputs::default();
        window.end(&mut out);
        assert_eq!(emitted(out), [closed(34, 7, 1, 5)]);
    }

    #[test]
    fn a_late_pair_joins_an_open_session_but_reopens_no_closed_one() {
        let mut window = SessionWindow::new(10);
        let on_time = [pair(0, 0, 50, 7, 1), pair(0, 1, 58, 7, 2)];
        let late = [pair(0, 2, 39, 7, 10), pair(0, 3, 40, 7, 100), pair(0, 4, 40, 4, 1_000)];
        for input in on_time.iter().chain(&late) {
            assert_eq!(results_of(&mut window, input), []);
        }
        assert_eq!(results_of(&mut window, &watermark(0, 5, 69)), [closed(58, 7, 3, 103)]);
    }

    #[test]
    fn a_delta_has_only_the_open_sessions_that_have_changed() {
        let mut window = SessionWindow::new(10);
        for input in [pair(0, 0, 0, 1, 1), pair(0, 1, 5, 2, 1), pair(0, 2, 6, 3, 1)] {
            results_of(&mut window, &input);
        }
        assert_eq!(window.snapshot().entries, 3);
        assert_eq!(results_of(&mut window, &pair(0, 3, 11, 2, 1)), [closed(0, 1, 1, 1)]);
        assert_eq!(window.delta().entries, 1);
        assert_eq!(window.snapshot().entries, 2);
    }
}
