//! The open window of an operator whose windows lie side by side.

use crate::protocol::{DeliveryId, Position, Positions, StreamId, Tuple};
use serde::{Deserialize, Serialize};

/// The window that is open, if one is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct OpenWindow {
    /// Its number.
    index: Option<u64>,
    /// The first input in it, for each stream that has one.
    firsts: Positions,
}

impl OpenWindow {
    /// The number of the window that is open.
    pub(super) fn index(&self) -> Option<u64> {
        self.index
    }

    /// Adds an input to the open window. If none is open, this opens window `index`.
    pub(super) fn add(&mut self, index: u64, input: &Tuple) {
        self.index.get_or_insert(index);
        let DeliveryId { stream, position } = input.id;
        if self.first(stream).is_none() {
            self.firsts.set(stream, position);
        }
    }

    /// Closes the open window and returns its number.
    pub(super) fn close(&mut self) -> Option<u64> {
        std::mem::take(self).index
    }

    /// The first input of a stream in the open window.
    pub(super) fn first(&self, stream: StreamId) -> Option<Position> {
        self.firsts.iter().find(|(known, _)| *known == stream).map(|(_, first)| first)
    }

    /// The first input in the open window of each stream that has one.
    pub(super) fn firsts(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.firsts.iter()
    }

    /// Exclusive bounds of the inputs before the open window: later outputs do not need them.
    pub(super) fn needs(&self, received: &Positions) -> Positions {
        let mut needs = received.clone();
        for (stream, first) in self.firsts.iter() {
            needs.set(stream, first);
        }
        needs
    }

    /// Without the first positions, which change no output.
    pub(super) fn digest(&self) -> u64 {
        self.index.map_or(0, |index| index + 1)
    }
}
