//! Follows the replay that reaches a task of a region after a rollback.
//!
//! The replay piles up before the first slow task, wherever in the dataflow that is. A real source
//! would still have those tuples in its log, so two rules apply until the task has caught up:
//!
//! - The task serves its channels side by side, the oldest tuple first. Otherwise the result would
//!   depend on which channel's replay has arrived a tick earlier.
//! - Without credits, barriers pass the queue, and the checkpoint carries the passed tuples: see
//!   [`CarriedReplay`].

use crate::world::machine::{Body, BoxedFrame, Frame, Machine, Origin};
use aftermath_systems::blocks::{CarriedReplay, QueuedInput};
use aftermath_systems::context::Cx;
use aftermath_systems::protocol::{ChannelId, Item, Nanos, RequestId, SenderStamp, Term, Tuple};

/// How far one process is with its replay.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Replay {
    /// No item has arrived yet.
    #[default]
    Unknown,
    Running {
        /// When the first item arrived, ns. Tuples that were due earlier belong to the replay.
        since: Nanos,
        /// The term and the number of the newest checkpoint of which a barrier has arrived.
        checkpoint: (Term, u64),
        /// The number of its barriers that have arrived.
        barriers: usize,
    },
    /// The process has caught up, or was never rolled back.
    Over,
}

impl Replay {
    pub fn is_running(&self) -> bool {
        matches!(self, Replay::Running { .. })
    }

    /// The processor serves a tuple that was due at `scheduled`, and nothing else waits.
    pub fn note_empty_queue(&mut self, scheduled: Nanos) {
        if matches!(*self, Replay::Running { since, .. } if since <= scheduled) {
            *self = Replay::Over;
        }
    }

    /// Counts a barrier, and returns how many of its checkpoint have arrived. Returns `None` if the
    /// replay is over, or if the barrier is out of date.
    fn count_barrier(&mut self, term: Term, number: u64) -> Option<usize> {
        let Replay::Running { checkpoint, barriers, .. } = self else { return None };
        if (term, number) < *checkpoint {
            return None;
        }
        if (term, number) > *checkpoint {
            *checkpoint = (term, number);
            *barriers = 0;
        }
        *barriers += 1;
        Some(*barriers)
    }
}

/// A barrier that may pass the replay in the queue.
#[derive(Clone, Copy)]
pub(super) struct PassingBarrier {
    term: Term,
    number: u64,
    /// Whether the barriers of all other channels have arrived before it.
    pub is_last: bool,
}

impl Machine {
    /// An item has arrived. If it is the first of a task that was rolled back, the replay begins.
    #[inline]
    pub(super) fn begin_replay(&mut self, now: Nanos) {
        if !matches!(self.service.replay, Replay::Unknown) {
            return;
        }
        self.service.replay = if self.incarnation() > 1 && self.carried_replay().is_some() {
            Replay::Running { since: now, checkpoint: (0, 0), barriers: 0 }
        } else {
            Replay::Over
        };
    }

    fn carried_replay(&mut self) -> Option<&mut CarriedReplay> {
        self.process.node.as_mut()?.carried_replay()
    }

    /// Counts a frame if it is a barrier of the region, and returns it if it may pass the queue.
    #[inline]
    pub(super) fn passing_barrier(&mut self, now: Nanos, frame: &Frame) -> Option<PassingBarrier> {
        let Body::Data { channel, stamp, item: Item::Barrier(number) } = &frame.body else {
            return None;
        };
        let systems = &self.plan.systems;
        if frame.is_copy || self.plan.credits > 0 || !systems.is_internal(*channel) {
            return None;
        }
        let arrived = self.service.replay.count_barrier(stamp.term, *number)?;
        let is_last = arrived == self.internal_inputs().len();
        let cx = Cx { now, me: self.id, plan: systems };
        let may_pass = self.is_primary() && CarriedReplay::may_pass(&cx, stamp.term);
        may_pass.then_some(PassingBarrier { term: stamp.term, number: *number, is_last })
    }

    /// The input channels that come from tasks of the same region.
    fn internal_inputs(&self) -> Vec<ChannelId> {
        let systems = &self.plan.systems;
        let inputs = &systems.instance(systems.node(self.id).instance).inputs;
        inputs.iter().copied().filter(|channel| systems.is_internal(*channel)).collect()
    }

    /// Moves the barriers of one checkpoint to the front of the queue. They pass together, because
    /// a task would hold back the passed tuples of one channel while it waits for another barrier.
    #[cold]
    pub(super) fn pass_replay(&mut self, barrier: PassingBarrier) {
        for channel in self.internal_inputs() {
            let waiting = &mut self.service.waiting;
            let place = waiting.iter().position(|frame| is_barrier_of(frame, channel, barrier));
            let Some(place) = place else { continue };
            let passed = super::tuples_among(waiting.iter().take(place), channel, barrier.term);
            waiting.move_to_front(place);
            self.carry(barrier, channel, passed);
        }
    }

    /// Hands the task the tuples of a channel that a barrier has passed.
    pub(super) fn carry(
        &mut self,
        barrier: PassingBarrier,
        channel: ChannelId,
        passed: Vec<Tuple>,
    ) {
        if let Some(carried) = self.carried_replay() {
            carried.note_passed(barrier.term, barrier.number, channel, passed);
        }
    }

    /// If the task has just resumed from a checkpoint that carries a replay, puts that replay back
    /// into the queue. Whatever has arrived meanwhile is newer, and so starts again behind it.
    pub(in crate::world::machine) fn requeue_replay(&mut self, now: Nanos) {
        let Some(carried) = self.carried_replay().filter(|carried| carried.is_returning()) else {
            return;
        };
        let returning = carried.take_returning();
        self.service.replay = Replay::Unknown;
        self.begin_replay(now);
        let interleaves = self.interleaves();
        let mut newer = std::mem::take(&mut self.service.waiting);
        for input in returning {
            let frame = self.frame_to_self(now, input);
            self.service.waiting.push(frame, interleaves);
        }
        let serving = self.service.serving.take();
        for frame in serving.into_iter().chain(std::iter::from_fn(|| newer.pop())) {
            self.service.waiting.push(frame, interleaves);
        }
        self.serve_queue(now);
    }

    fn frame_to_self(&self, now: Nanos, input: QueuedInput) -> BoxedFrame {
        let QueuedInput { term, channel, item } = input;
        let stamp = SenderStamp { term, answered: RequestId::default() };
        Box::new(Frame {
            from: self.id,
            to: self.id,
            sent: now,
            left: now,
            due: now,
            count: 0,
            session: Default::default(),
            origin: Origin::default(),
            is_copy: false,
            body: Body::Data { channel, stamp, item },
        })
    }
}

/// Whether a frame is the first delivery of this checkpoint's barrier on `channel`.
fn is_barrier_of(frame: &Frame, channel: ChannelId, barrier: PassingBarrier) -> bool {
    let Body::Data { channel: of, stamp, item: Item::Barrier(number) } = &frame.body else {
        return false;
    };
    !frame.is_copy && *of == channel && stamp.term == barrier.term && *number == barrier.number
}
