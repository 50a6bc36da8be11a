//! Several streams put into one order that does not depend on which of them was faster.

use super::queue::{Item, Queue};
use crate::event_clock::EventClock;
use crate::operator::{Extent, InputChannel, StatePart, StateReader, StateWriter, mix};
use crate::protocol::{Encoded, Field, Position, Positions, StreamId, Tuple};

/// Implements the named methods of `Operator` for a type that has the field `merge`, and a method
/// `release` that processes what [`Merge::next`] returns. It is a macro because a second blanket
/// implementation of `Operator` would conflict with that for `StatelessOperator`.
macro_rules! forward_to_merge {
    ($($method:ident),+) => { $(forward_to_merge!(@$method);)+ };
    (@connect) => {
        fn connect(&mut self, streams: &[StreamId]) {
            self.merge.connect(streams);
        }
    };
    (@apply) => {
        fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
            self.merge.push(input);
            self.release(out);
        }
    };
    (@watermark) => {
        fn watermark(&mut self, now: Nanos, watermark: &Tuple, out: &mut Outputs) {
            Operator::apply(self, now, watermark, out);
        }
    };
    (@streams_ended) => {
        fn streams_ended(&mut self, _now: Nanos, ended: &[StreamId], out: &mut Outputs) {
            self.merge.end(ended);
            self.release(out);
        }
    };
    (@end) => {
        fn end(&mut self, out: &mut Outputs) {
            self.merge.end_all();
            self.release(out);
        }
    };
}

pub(super) use forward_to_merge;

/// Whether an operator passes on a watermark that its merge has released. Those of one channel are
/// enough, and of equal ones the first channel's is released first.
pub(super) fn passes_watermark(rank: usize) -> bool {
    rank == 0
}

impl Item for Tuple {
    fn is_entry(&self) -> bool {
        !self.payload.is_watermark()
    }

    fn hash(&self) -> u64 {
        let semantic = self.semantic;
        let hash = mix(mix(u64::MAX, u64::from(semantic.kind)), u64::from(semantic.key));
        let hash = mix(mix(hash, semantic.index), self.scheduled);
        match self.payload.encoded() {
            Encoded::Pair { key, value } => mix(mix(hash, u64::from(key)), value as u64),
            Encoded::Record(fields) => fields.iter().fold(hash, |hash, field| match field {
                Field::Integer(number) => mix(hash, *number as u64),
                Field::Fixed { units, decimals } => {
                    mix(mix(hash, *units as u64), (*decimals).into())
                }
                Field::Text(symbol) => mix(hash, symbol.0.into()),
            }),
            Encoded::End => hash,
        }
    }
}

impl Queue<Tuple> {
    /// The position of the oldest tuple of a stream.
    pub(super) fn first_of(&self, stream: StreamId) -> Option<Position> {
        self.iter().find(|tuple| tuple.id.stream == stream).map(|tuple| tuple.id.position)
    }
}

/// One stream, or several that arrive on one channel in a fixed order.
#[derive(Clone, Debug)]
struct Side {
    streams: Vec<StreamId>,
    /// Inputs that wait for the other streams.
    waiting: Queue<Tuple>,
    ended: bool,
}

impl Side {
    fn new(streams: &[StreamId]) -> Side {
        Side { streams: streams.to_vec(), waiting: Queue::default(), ended: false }
    }
}

/// Releases inputs in the order of (schedule, rank of the stream). Each stream comes in the order
/// of schedule, so the smallest of the first waiting inputs is next as soon as every stream that
/// has not ended shows one: a stream that shows none has only released smaller ones, and its next
/// input may be smaller than all others.
#[derive(Clone, Debug, Default)]
pub(super) struct Merge {
    /// By rank.
    sides: Vec<Side>,
    /// Whether the streams are out of order, so that positions take the place of schedules. That is
    /// the order in which the sources delivered the inputs.
    is_by_position: bool,
}

impl Merge {
    /// The number of tuples that wait.
    pub(super) fn len(&self) -> usize {
        self.sides.iter().map(|side| side.waiting.len()).sum()
    }

    /// Whether it has been connected to any stream.
    pub(super) fn is_connected(&self) -> bool {
        !self.sides.is_empty()
    }

    /// The streams to merge; a stream's rank is its place among them.
    pub(super) fn connect(&mut self, streams: &[StreamId]) {
        self.sides = streams.chunks(1).map(Side::new).collect();
    }

    /// As [`Merge::connect`], but the streams of one channel share a rank. No input then waits for
    /// a stream that is idle while its channel is not.
    pub(super) fn connect_channels(&mut self, channels: &[InputChannel]) {
        self.sides = channels.iter().map(|channel| Side::new(channel.streams)).collect();
    }

    pub(super) fn follow_clock(&mut self, clock: &EventClock) {
        self.is_by_position = clock.is_reordered;
    }

    /// Adds an input. [`Merge::next`] returns the inputs that can be released then.
    pub(super) fn push(&mut self, input: &Tuple) {
        let side = self.sides.iter_mut().find(|side| side.streams.contains(&input.id.stream));
        side.expect("inputs come on connected streams").waiting.push(input.clone());
    }

    /// These streams have ended, so no input waits for them.
    pub(super) fn end(&mut self, streams: &[StreamId]) {
        for side in self.sides.iter_mut().filter(|side| streams.contains(&side.streams[0])) {
            side.ended = true;
        }
    }

    /// All streams have ended.
    pub(super) fn end_all(&mut self) {
        self.sides.iter_mut().for_each(|side| side.ended = true);
    }

    /// The next input that can be released, and the rank of its stream.
    pub(super) fn next(&mut self) -> Option<(usize, Tuple)> {
        let place = |input: &Tuple| {
            if self.is_by_position { input.id.position.sequence } else { input.scheduled }
        };
        let mut next: Option<(u64, usize)> = None;
        for (rank, side) in self.sides.iter().enumerate() {
            match side.waiting.front() {
                Some(first) if next.is_none_or(|least| (place(first), rank) < least) => {
                    next = Some((place(first), rank));
                }
                None if !side.ended => return None,
                _ => {}
            }
        }
        let (_, rank) = next?;
        Some((rank, self.sides[rank].waiting.pop()?))
    }

    /// Exclusive bounds of the inputs that are not needed, if all before `received` have arrived.
    /// Needed are all inputs from the oldest on that waits or that `kept` returns for a rank. The
    /// end marker of a stream is needed, too: without it a successor would wait for that stream for
    /// ever.
    pub(super) fn needs(
        &self,
        received: &Positions,
        kept: impl Fn(usize, StreamId) -> Option<Position>,
    ) -> Positions {
        let mut needs = received.clone();
        for (rank, side) in self.sides.iter().enumerate() {
            // The end marker of a channel is on one of its streams, behind all of their tuples.
            let last = side.streams.iter().map(|stream| received.get(*stream).sequence).max();
            for &stream in &side.streams {
                if let Some(oldest) = kept(rank, stream).or_else(|| side.waiting.first_of(stream)) {
                    needs.set(stream, oldest);
                } else if side.ended && Some(received.get(stream).sequence) == last {
                    let Position { sequence, sub } = received.get(stream);
                    needs.set(stream, Position { sequence, sub: sub.saturating_sub(1) });
                }
            }
        }
        needs
    }

    /// Equal for equal states.
    pub(super) fn digest(&self) -> u64 {
        let side = |hash, side: &Side| mix(mix(hash, side.waiting.digest()), side.ended.into());
        self.sides.iter().fold(0, side)
    }
}

impl StatePart for Merge {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        to.write(&self.sides.len(), 0);
        for side in &mut self.sides {
            side.waiting.write(extent, to);
            to.write(&side.ended, 0);
        }
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        assert_eq!(from.read::<usize>(), self.sides.len(), "replicas have the same input streams");
        for side in &mut self.sides {
            side.waiting.read(extent, from);
            side.ended = from.read();
        }
    }
}
