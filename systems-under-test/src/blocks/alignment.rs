//! Barrier alignment for coordinated strategies. A task with several inputs takes its snapshot when
//! the barrier has arrived on all of them, and holds back each channel between its barrier and the
//! last one.

use crate::context::Cx;
use crate::protocol::{ChannelId, Item};

/// How a task handles an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Process the item.
    Take,
    /// The item is held back, or is a barrier other than the last.
    Wait,
    /// The last barrier of this checkpoint: take a snapshot, then call [`Alignment::release`].
    Cut(u64),
}

/// The alignment state of one task. `T` is what it keeps of an item that is held back.
#[derive(Clone, Debug)]
pub struct Alignment<T = (ChannelId, Item)> {
    /// The checkpoint being aligned.
    pub(crate) number: u64,
    /// The last checkpoint that was cut or restored.
    pub(crate) done: u64,
    /// Channels whose barrier has arrived.
    pub(crate) arrived: Vec<ChannelId>,
    held: Vec<T>,
}

impl Default for Alignment {
    fn default() -> Alignment {
        Alignment::after(0)
    }
}

impl Alignment {
    /// An alignment that ignores the barriers up to checkpoint `number`.
    pub fn after(number: u64) -> Alignment {
        Alignment::new(number)
    }

    /// Decides how to handle an item of `channel`.
    pub fn step(&mut self, cx: &Cx, channel: ChannelId, item: &Item) -> Step {
        self.step_with(cx, channel, item, || (channel, item.clone()))
    }
}

impl<T> Alignment<T> {
    /// As [`Alignment::after`], for any `T`.
    pub(crate) fn new(done: u64) -> Alignment<T> {
        Alignment { number: 0, done, arrived: Vec::new(), held: Vec::new() }
    }

    /// As [`Alignment::step`]. `keep` is called if the item is held back.
    pub(crate) fn step_with(
        &mut self,
        cx: &Cx,
        channel: ChannelId,
        item: &Item,
        keep: impl FnOnce() -> T,
    ) -> Step {
        match item {
            Item::Barrier(number) => self.barrier(cx, *number, channel),
            Item::Tuple(_) if self.arrived.contains(&channel) => {
                self.held.push(keep());
                Step::Wait
            }
            Item::Tuple(_) => Step::Take,
        }
    }

    fn barrier(&mut self, cx: &Cx, number: u64, channel: ChannelId) -> Step {
        // Old barriers may be redelivered.
        if number <= self.done || number < self.number {
            return Step::Wait;
        }
        if number > self.number {
            self.number = number;
            self.arrived.clear();
        }
        if !self.arrived.contains(&channel) {
            self.arrived.push(channel);
        }
        let inputs = &cx.plan.instance(cx.instance()).inputs;
        if self.arrived.len() < inputs.iter().filter(|it| cx.plan.brings_barriers(**it)).count() {
            return Step::Wait;
        }
        self.arrived.clear();
        self.done = number;
        Step::Cut(number)
    }

    /// Abandons the alignment of a checkpoint older than `number`. Returns the items that were held
    /// back, which must be processed before the new barrier.
    pub fn supersede(&mut self, number: u64) -> Vec<T> {
        if number <= self.number {
            return Vec::new();
        }
        self.arrived.clear();
        self.release()
    }

    /// Returns the items that were held back, in the order of arrival.
    pub fn release(&mut self) -> Vec<T> {
        std::mem::take(&mut self.held)
    }

    /// The number of items held back.
    pub fn held(&self) -> u64 {
        self.held.len() as u64
    }
}
