//! Two streams joined by key and time.

use super::keyed_queue::KeyedQueue;
use super::merge::{Merge, forward_to_merge, passes_watermark};
use crate::event_clock::EventClock;
use crate::operator::{InputChannel, Operator, OperatorClass, Outputs, Span, StatePart, mix};
use crate::protocol::{Nanos, Payload, Positions, SemanticId, StreamId, Tuple};

/// Takes the pairs of two streams in the order of (schedule, rank of the stream), and answers
/// each, scheduled at t, with one output for every earlier pair of the other stream that has the
/// same key and is scheduled in (t − window, t].
///
/// If pairs come out of order, one behind the watermark is dropped, as in Flink's interval join.
/// The others meet the same partners as they would in order.
///
/// The class is *repeatable*: whether two pairs meet depends on these two alone, so an instance
/// that starts empty with the oldest inputs it needs only repeats meetings that have been.
#[derive(Clone, Debug)]
pub struct WindowedJoin {
    window: Nanos,
    merge: Merge,
    /// The number of channels of the left input. They have the lowest ranks.
    left_ranks: usize,
    /// Whether each input is one stream, on which an id occurs only once.
    has_two_streams: bool,
    /// Released inputs that may still meet others, left and right. Inputs that are not pairs stay as long,
    /// because each lets the other stream advance.
    recent: [KeyedQueue; 2],
    /// Set if inputs can come out of order.
    clock: Option<EventClock>,
    /// The streams that have another name in the id of a match, each with that name.
    renamed: Vec<(StreamId, StreamId)>,
}

impl WindowedJoin {
    /// The semantic kind of a meeting; its key is that of both, and [`WindowedJoin::indexes`] reads
    /// the indexes of both from its index.
    pub const MEETING: u16 = 1;

    /// The semantic kind of a meeting of tuples that their indexes do not identify, such as the
    /// outputs of another join. Its id has the numbers of the two latest source tuples, and a hash
    /// of both ids and streams.
    const HASHED_MEETING: u16 = 2;

    /// Joins pairs that are less than this long apart.
    ///
    /// # Panics
    /// When the window is zero.
    pub fn new(window: Nanos) -> WindowedJoin {
        assert!(window > 0, "the window length must be positive");
        let (merge, recent, clock, renamed) = Default::default();
        WindowedJoin { window, merge, left_ranks: 1, has_two_streams: true, recent, clock, renamed }
    }

    /// The index of the meeting of two inputs that have these indexes. The later one counts more,
    /// so that meetings of a key are put out in the order of their indexes.
    ///
    /// # Panics
    /// When one of them has more than 31 bits.
    pub fn index(left: u64, right: u64, left_is_later: bool) -> u64 {
        assert!(left.max(right) < 1 << 31, "a stream has fewer than two billion inputs");
        let (later, earlier) = if left_is_later { (left, right) } else { (right, left) };
        later << 32 | earlier << 1 | u64::from(left_is_later)
    }

    /// The indexes of the inputs that met: left and right.
    pub fn indexes(index: u64) -> (u64, u64) {
        let later = index >> 32;
        let earlier = (index & u64::from(u32::MAX)) >> 1;
        if index & 1 == 1 { (later, earlier) } else { (earlier, later) }
    }

    /// Names an output for people.
    pub fn describe(id: &SemanticId) -> String {
        if id.kind == WindowedJoin::MEETING {
            let (left, right) = WindowedJoin::indexes(id.index);
            return format!("key {}, tuples {left} and {right}", id.key);
        }
        let earlier = (id.index >> HASH_BITS) % (1 << NUMBER_BITS);
        format!("match {:08x} of tuples {earlier} and {}", id.key, latest_number(id))
    }

    /// 0 for a channel of the left input, 1 for one of the right.
    fn side(&self, rank: usize) -> usize {
        usize::from(rank >= self.left_ranks)
    }

    fn release(&mut self, out: &mut Outputs) {
        while let Some((rank, input)) = self.merge.next() {
            let clock = self.clock.as_ref();
            let watermark = clock.map_or(input.scheduled, |clock| clock.watermark_at(&input));
            for side in &mut self.recent {
                side.expire(|old| old.scheduled.saturating_add(self.window) <= watermark);
            }
            let mut release = out.release(&input);
            if input.payload.is_watermark() {
                if passes_watermark(rank) {
                    out.emit_for(release, input.semantic, input.payload);
                }
                continue;
            }
            if input.scheduled < watermark {
                continue;
            }
            let side = self.side(rank);
            if let Payload::Pair { key, .. } = input.payload {
                for other in self.recent[1 - side].with_key(key) {
                    if clock.is_some() {
                        if other.scheduled.abs_diff(input.scheduled) >= self.window {
                            continue;
                        }
                        release.scheduled = other.scheduled.max(input.scheduled);
                    }
                    let both = if side == 0 { [&input, other] } else { [other, &input] };
                    if let Some((semantic, payload)) =
                        meeting(both, self.has_two_streams, &self.renamed)
                    {
                        out.emit_for(release, semantic, payload);
                        out.derived_from(&both);
                    }
                }
            }
            self.recent[side].push(input);
        }
    }
}

/// The output of a left and a right input with the same key; none unless both are pairs.
fn meeting(
    [left, right]: [&Tuple; 2],
    has_two_streams: bool,
    renamed: &[(StreamId, StreamId)],
) -> Option<(SemanticId, Payload)> {
    let (Payload::Pair { key, value: a }, Payload::Pair { value: b, .. }) =
        (&left.payload, &right.payload)
    else {
        return None;
    };
    // Of two that are scheduled at the same instant the right one is later: it has the higher rank.
    let left_is_later = left.scheduled > right.scheduled;
    let is_of_source = |id: SemanticId| (id.kind, id.key) == (0, 0) && id.index < 1 << 31;
    let semantic = if has_two_streams && is_of_source(left.semantic) && is_of_source(right.semantic)
    {
        let index = WindowedJoin::index(left.semantic.index, right.semantic.index, left_is_later);
        SemanticId { kind: WindowedJoin::MEETING, key: *key, index }
    } else {
        hashed_id([left, right], renamed)
    };
    Some((semantic, Payload::Pair { key: *key, value: a.wrapping_mul(1_000).wrapping_add(*b) }))
}

/// The bits of a source tuple's number in a hashed id; a run has at most five million tuples.
const NUMBER_BITS: u32 = 23;
/// The bits of the hash in the index of a hashed id. Its key holds 32 more.
const HASH_BITS: u32 = 64 - 2 * NUMBER_BITS;

/// The number of the latest source tuple that has contributed to the tuple with this id.
fn latest_number(id: &SemanticId) -> u64 {
    match id.kind {
        WindowedJoin::MEETING => (id.index >> 32) % (1 << NUMBER_BITS),
        WindowedJoin::HASHED_MEETING => id.index >> (NUMBER_BITS + HASH_BITS),
        _ => id.index % (1 << NUMBER_BITS),
    }
}

fn hashed_id(both: [&Tuple; 2], renamed: &[(StreamId, StreamId)]) -> SemanticId {
    let words = both.iter().flat_map(|Tuple { id, semantic, .. }| {
        let name = renamed.iter().find(|(stream, _)| *stream == id.stream);
        let stream = name.map_or(id.stream, |(_, name)| *name);
        [stream.0.into(), semantic.kind.into(), semantic.key.into(), semantic.index]
    });
    let hash = words.fold(u64::MAX, mix);
    let [a, b] = both.map(|tuple| latest_number(&tuple.semantic));
    let index = ((a.max(b) << NUMBER_BITS | a.min(b)) << HASH_BITS) | (hash >> (64 - HASH_BITS));
    SemanticId { kind: WindowedJoin::HASHED_MEETING, key: hash as u32, index }
}

impl Operator for WindowedJoin {
    forward_to_merge!(apply, watermark, streams_ended, end);

    /// # Panics
    /// When there are not two streams: with more, nothing would say which side each is on.
    fn connect(&mut self, streams: &[StreamId]) {
        assert_eq!(streams.len(), 2, "a join has two input streams");
        self.merge.connect(streams);
    }

    fn connect_channels(&mut self, channels: &[InputChannel]) {
        self.left_ranks = channels.iter().filter(|channel| channel.input == 0).count();
        self.has_two_streams = channels.iter().flat_map(|channel| channel.streams).count() == 2;
        let names = channels.iter().flat_map(|it| it.streams.iter().zip(it.stable_streams));
        self.renamed = names.map(|(stream, name)| (*stream, *name)).collect();
        self.merge.connect_channels(channels);
    }

    fn follow_clock(&mut self, clock: &EventClock) {
        self.merge.follow_clock(clock);
        self.clock = Some(clock.clone());
    }

    fn entries_held(&self) -> usize {
        self.merge.len() + self.recent.iter().map(|side| side.queue().len()).sum::<usize>()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let [left, right] = &mut self.recent;
        vec![left, right, &mut self.merge]
    }

    fn needs(&self, received: &Positions) -> Positions {
        let kept = |rank, stream| self.recent[self.side(rank)].queue().first_of(stream);
        self.merge.needs(received, kept)
    }

    fn span(&self) -> Span {
        Span::Bounded(self.window + self.clock.as_ref().map_or(0, |clock| clock.lag_max))
    }

    fn derives_outputs(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Repeatable
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        let [left, right] = self.recent.each_ref().map(|side| side.queue().digest());
        mix(mix(left, right), self.merge.digest())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{emitted, pair};
    use super::*;
    use crate::protocol::Position;

    const LEFT: u16 = 3;
    const RIGHT: u16 = 7;

    fn join() -> WindowedJoin {
        let mut join = WindowedJoin::new(10);
        join.connect(&[StreamId(LEFT), StreamId(RIGHT)]);
        join
    }

    #[test]
    fn pairs_meet_that_share_a_key_and_are_less_than_a_window_apart() {
        let mut join = join();
        let mut out = Outputs::default();
        let left = [pair(LEFT, 0, 0, 1, 5), pair(LEFT, 1, 9, 1, 6), pair(LEFT, 2, 19, 1, 7)];
        let right = [pair(RIGHT, 0, 9, 1, 2), pair(RIGHT, 1, 10, 1, 3), pair(RIGHT, 2, 10, 2, 4)];
        for input in left.iter().chain(&right) {
            join.apply(0, input, &mut out);
        }
        join.end(&mut out);
        let origin =
            |output: &crate::operator::Output| output.origin.map(|it| (it.id, it.scheduled));
        let origins: Vec<_> = out.list.iter().map(origin).collect();
        let of = |input: &Tuple| Some((input.id, input.scheduled));
        // The one that comes later in the order of time has called them forth.
        assert_eq!(origins, [of(&right[0]), of(&right[0]), of(&right[1]), of(&left[2])]);
        let meeting = |left, right, left_is_later, value| {
            let index = WindowedJoin::index(left, right, left_is_later);
            (SemanticId { kind: 1, key: 1, index }, Payload::Pair { key: 1, value })
        };
        let meetings = [
            meeting(0, 0, false, 5_002),
            meeting(1, 0, false, 6_002),
            // Left 0 is ten before right 1: the window is open at its old end.
            meeting(1, 1, false, 6_003),
            meeting(2, 1, true, 7_003),
        ];
        assert_eq!(emitted(out), meetings);
    }

    #[test]
    fn the_index_of_a_meeting_tells_who_met_and_grows_with_the_later_one() {
        let largest = (1 << 31) - 1;
        for (left, right) in [(5, largest), (largest, 5), (5, 5)] {
            for left_is_later in [false, true] {
                let index = WindowedJoin::index(left, right, left_is_later);
                assert_eq!(WindowedJoin::indexes(index), (left, right));
            }
        }
        assert!(WindowedJoin::index(7, 900, false) < WindowedJoin::index(901, 3, true));
    }

    #[test]
    fn what_may_still_meet_and_the_end_of_a_stream_are_needed() {
        let mut join = join();
        let mut out = Outputs::default();
        let mut received = Positions::default();
        let mut take = |join: &mut WindowedJoin, input: Tuple| {
            received.advance(input.id.stream, input.id.position.next());
            join.apply(0, &input, &mut out);
            let needs = join.needs(&received);
            (needs.get(StreamId(LEFT)), needs.get(StreamId(RIGHT)))
        };
        assert_eq!(take(&mut join, pair(LEFT, 0, 0, 1, 5)), (Position::of(0), Position::START));
        assert_eq!(take(&mut join, pair(LEFT, 1, 5, 1, 5)), (Position::of(0), Position::START));
        assert_eq!(take(&mut join, pair(RIGHT, 0, 4, 1, 5)), (Position::of(0), Position::of(0)));
        // Right 1 is at 30 and waits; left 1 was released, and at 5 it is still recent.
        assert_eq!(take(&mut join, pair(RIGHT, 1, 30, 1, 5)), (Position::of(0), Position::of(0)));
        assert_eq!(take(&mut join, pair(LEFT, 2, 29, 1, 5)), (Position::of(2), Position::of(1)));

        // The end of the left stream is its input number 3.
        received.advance(StreamId(LEFT), Position::of(3).next());
        join.streams_ended(0, &[StreamId(LEFT)], &mut out);
        join.apply(0, &pair(RIGHT, 2, 90, 1, 5), &mut out);
        assert_eq!(join.needs(&received).get(StreamId(LEFT)), Position::of(3));
    }
}
