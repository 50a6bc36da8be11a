//! Remembers where periods of event time begin in the input, so that overlapping windows can say
//! which inputs they still need.
//!
//! A spare that starts empty computes parts of windows that were closed long ago. Receivers drop
//! those results only if the same input closes them as before. So the needed inputs must be an
//! unbroken tail of the input, watermarks included.

use crate::protocol::{DeliveryId, Position, StreamId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The first input of each stream in each pane. A pane is a numbered period of event time.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Panes {
    /// The numbers of the panes in which a stream has inputs, ascending, each with the first input.
    firsts: BTreeMap<StreamId, VecDeque<(u64, Position)>>,
}

impl Panes {
    /// Notes an input in the newest pane.
    pub(super) fn add(&mut self, pane: u64, input: DeliveryId) {
        let firsts = self.firsts.entry(input.stream).or_default();
        if firsts.back().is_none_or(|(newest, _)| *newest < pane) {
            firsts.push_back((pane, input.position));
        }
    }

    /// Forgets the inputs of all panes before this one.
    pub(super) fn forget_before(&mut self, pane: u64) {
        self.firsts.retain(|_, firsts| {
            while firsts.front().is_some_and(|(oldest, _)| *oldest < pane) {
                firsts.pop_front();
            }
            !firsts.is_empty()
        });
    }

    /// The oldest input of each stream that is not forgotten.
    pub(super) fn oldest(&self) -> impl Iterator<Item = (StreamId, Position)> {
        self.firsts.iter().filter_map(|(stream, firsts)| Some((*stream, firsts.front()?.1)))
    }
}
