//! The part of a replay that a barrier has passed.
//!
//! After a rollback, a real source feeds its log only as fast as the slowest task reads it, so the
//! next barrier waits for a few buffers at most. Without `network.credits`, the simulated replay
//! instead runs through the fast tasks at once, and piles up before the first slow one. A barrier
//! that waited there would make a checkpoint last as long as the whole replay.
//!
//! So the barrier passes that queue, and the checkpoint carries the tuples that it has passed. They
//! stand for the unread part of the source's log: saving them costs no bytes, and after a restore
//! they return to the queue, where they cost their usual time.

use crate::context::Cx;
use crate::protocol::{ChannelId, Item, Term, Tuple};
use crate::rescale::RESCALED;
use std::collections::BTreeMap;

/// A restored input that waits to return to the processor's queue.
#[derive(Clone, Debug)]
pub struct QueuedInput {
    /// The sender's term.
    pub term: Term,
    /// The channel on which the input arrived.
    pub channel: ChannelId,
    /// A tuple or a barrier.
    pub item: Item,
}

/// The tuples on their way from a task's queue into a checkpoint, or back.
#[derive(Clone, Debug, Default)]
pub struct CarriedReplay {
    /// The passed tuples of each checkpoint that is not saved yet, by its term and number.
    passed: BTreeMap<(Term, u64), Vec<(ChannelId, Tuple)>>,
    /// The tuples of the restored checkpoint, until the task resumes.
    restored: Vec<(ChannelId, Tuple)>,
    /// The inputs that the machine is to put at the front of its queue.
    to_queue: Vec<QueuedInput>,
}

impl CarriedReplay {
    /// Whether a barrier of this term may pass. A savepoint carries no tuples, because their keys
    /// are about to move to other instances.
    pub fn may_pass(cx: &Cx, term: Term) -> bool {
        term >= RESCALED || cx.plan.rescale.is_none_or(|rescale| cx.now < rescale.at)
    }

    /// A barrier of checkpoint `number` has passed these tuples of its channel.
    pub fn note_passed(&mut self, term: Term, number: u64, channel: ChannelId, tuples: Vec<Tuple>) {
        let passed = self.passed.entry((term, number)).or_default();
        passed.extend(tuples.into_iter().map(|tuple| (channel, tuple)));
    }

    /// Takes the tuples that checkpoint `number` must carry, and forgets those of earlier ones.
    pub(crate) fn take_passed(&mut self, term: Term, number: u64) -> Vec<(ChannelId, Tuple)> {
        self.passed.retain(|checkpoint, _| *checkpoint >= (term, number));
        self.passed.remove(&(term, number)).unwrap_or_default()
    }

    /// Keeps the tuples of a restored checkpoint until the task resumes.
    pub(crate) fn restore(&mut self, tuples: Vec<(ChannelId, Tuple)>) {
        self.restored = tuples;
    }

    /// The task resumes in `term`, so the restored tuples return to the queue.
    pub(crate) fn resume(&mut self, term: Term) {
        for (channel, tuple) in std::mem::take(&mut self.restored) {
            self.to_queue.push(QueuedInput { term, channel, item: Item::Tuple(tuple) });
        }
    }

    /// Whether restored tuples are about to return to the queue. No newer input may be processed
    /// before them.
    pub fn is_returning(&self) -> bool {
        !self.to_queue.is_empty()
    }

    /// Lets an input that arrived before the task resumed wait behind the restored tuples.
    pub(crate) fn queue_behind(&mut self, term: Term, channel: ChannelId, item: Item) {
        self.to_queue.push(QueuedInput { term, channel, item });
    }

    /// Takes the inputs that belong at the front of the processor's queue, in order.
    pub fn take_returning(&mut self) -> Vec<QueuedInput> {
        std::mem::take(&mut self.to_queue)
    }
}
