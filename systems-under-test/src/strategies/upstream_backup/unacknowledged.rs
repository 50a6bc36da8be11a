//! The level-1 condition: when upstream may delete which inputs.

use crate::protocol::{ChannelId, DeliveryId, Positions};
use std::collections::VecDeque;

/// Outputs that downstream has not acknowledged yet.
#[derive(Clone, Default)]
pub(super) struct Unacknowledged {
    /// One entry for each input that has caused outputs, in the order of processing.
    batches: VecDeque<Batch>,
    /// Number of the first entry. Numbers stay valid when entries are removed.
    first_batch: u64,
    /// For each channel its outputs, each with the number of its entry.
    channels: Vec<(ChannelId, VecDeque<(DeliveryId, u64)>)>,
}

/// The outputs of one input.
#[derive(Clone)]
struct Batch {
    /// Exclusive bounds of the inputs that no later output needs.
    trimmable: Positions,
    /// Number of outputs that are not acknowledged.
    unacknowledged: usize,
}

impl Unacknowledged {
    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Adds the outputs of one input, and the bounds of the inputs that no output after them needs.
    pub(super) fn push(&mut self, outputs: &[(ChannelId, DeliveryId)], trimmable: Positions) {
        let number = self.first_batch + self.batches.len() as u64;
        for (channel, id) in outputs {
            let at = self.channels.iter().position(|(c, _)| c == channel).unwrap_or_else(|| {
                self.channels.push((*channel, VecDeque::new()));
                self.channels.len() - 1
            });
            self.channels[at].1.push_back((*id, number));
        }
        self.batches.push_back(Batch { trimmable, unacknowledged: outputs.len() });
    }

    /// Removes the outputs on `channel` before `received`. Returns new bounds of the inputs that
    /// upstream may delete, if there are any.
    pub(super) fn acknowledge(
        &mut self,
        channel: ChannelId,
        received: &Positions,
    ) -> Option<Positions> {
        let (_, outputs) = self.channels.iter_mut().find(|(c, _)| *c == channel)?;
        while let Some((id, number)) = outputs.front()
            && received.covers(id.stream, id.position)
        {
            self.batches[(number - self.first_batch) as usize].unacknowledged -= 1;
            outputs.pop_front();
        }
        let mut trimmable = None;
        while self.batches.front().is_some_and(|input| input.unacknowledged == 0) {
            trimmable = self.batches.pop_front().map(|input| input.trimmable);
            self.first_batch += 1;
        }
        trimmable
    }

    /// The newest entry's bounds, for planted bugs.
    pub(super) fn newest_trimmable(&mut self) -> Option<&mut Positions> {
        self.batches.back_mut().map(|input| &mut input.trimmable)
    }
}
