//! The frames that wait for a processor, in the order in which they will be served.
//!
//! That is the order of arrival, unless sources have partitions or a region replays. Each partition
//! or source replays its log in one burst, and a real task would read all of them side by side, not
//! one after the other. So the tuples of different channels are then served in the order of their
//! schedules.

use super::{Body, BoxedFrame};
use aftermath_systems::protocol::{ChannelId, Item, Nanos};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    frames: VecDeque<BoxedFrame>,
    /// The rank of each frame, ascending; empty if they are served in the order of arrival.
    ranks: VecDeque<Nanos>,
    /// The rank of the last frame of each channel. No later frame of the channel may pass it.
    last: BTreeMap<ChannelId, Nanos>,
    watermarks: usize,
}

impl Backlog {
    pub fn len(&self) -> usize {
        self.frames.len()
    }

    /// The number of frames that are no watermarks.
    pub fn load(&self) -> usize {
        self.frames.len() - self.watermarks
    }

    pub fn is_empty(&self) -> bool {
        self.frames.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = &BoxedFrame> {
        self.frames.iter()
    }

    /// Adds an item. `interleaves` must be the same for all frames.
    pub fn push(&mut self, frame: BoxedFrame, interleaves: bool) {
        let (Body::Data { channel, item, .. }, true) = (&frame.body, interleaves) else {
            return self.insert(self.len(), frame, interleaves);
        };
        let last = self.last.entry(*channel).or_default();
        if let Item::Tuple(tuple) = item {
            *last = tuple.scheduled.max(*last);
        }
        let index = self.ranks.partition_point(|rank| rank <= last);
        self.ranks.insert(index, *last);
        self.put(index, frame);
    }

    /// Adds a frame behind at most so many others.
    pub fn insert(&mut self, behind: usize, frame: BoxedFrame, interleaves: bool) {
        let index = behind.min(self.len());
        if interleaves {
            let rank = index.checked_sub(1).map_or(0, |before| self.ranks[before]);
            self.ranks.insert(index, rank);
        }
        self.put(index, frame);
    }

    /// Lets the frame at `index` be served next.
    pub fn move_to_front(&mut self, index: usize) {
        if self.ranks.remove(index).is_some() {
            self.ranks.push_front(0);
        }
        if let Some(frame) = self.frames.remove(index) {
            self.frames.push_front(frame);
        }
    }

    pub fn pop(&mut self) -> Option<BoxedFrame> {
        if self.ranks.pop_front().is_some() && self.ranks.is_empty() {
            self.last.clear();
        }
        let frame = self.frames.pop_front()?;
        self.watermarks -= usize::from(frame.body.is_watermark());
        Some(frame)
    }

    fn put(&mut self, index: usize, frame: BoxedFrame) {
        self.watermarks += usize::from(frame.body.is_watermark());
        self.frames.insert(index, frame);
    }
}
