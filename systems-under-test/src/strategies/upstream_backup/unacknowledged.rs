//! Tracks the outputs that downstream has not acknowledged, to decide which inputs upstream may
//! delete.
//!
//! The outputs of one input form a *batch*. Each batch records the inputs that no later output
//! needs. They may be trimmed once this batch and all earlier ones are acknowledged:
//!
//! ```text
//! batch   outputs         acknowledged   trimmable inputs
//!   0     a1              yes            before 4          <- upstream may trim these
//!   1     a2, b1          only a2        before 7
//!   2     a3              yes            before 10         waits for batch 1
//! ```

use crate::protocol::{ChannelId, DeliveryId, Positions};
use std::collections::VecDeque;

/// Outputs that downstream has not acknowledged yet.
#[derive(Clone, Default)]
pub(super) struct Unacknowledged {
    /// The batches in the order of processing, from the oldest that is not fully acknowledged.
    batches: VecDeque<Batch>,
    /// The number of the first of `batches`. A batch keeps its number when older ones are removed.
    first_batch: u64,
    /// The unacknowledged outputs of each channel, oldest first.
    channels: Vec<(ChannelId, VecDeque<Output>)>,
}

/// The outputs of one input.
#[derive(Clone)]
struct Batch {
    /// Exclusive bounds of the inputs that no output after this batch needs.
    trimmable: Positions,
    /// The number of its outputs that are not acknowledged.
    unacknowledged: usize,
}

#[derive(Clone)]
struct Output {
    id: DeliveryId,
    /// The number of the output's batch.
    batch: u64,
}

impl Unacknowledged {
    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Adds the outputs of one input as a batch.
    pub(super) fn push(&mut self, outputs: &[(ChannelId, DeliveryId)], trimmable: Positions) {
        let batch = self.first_batch + self.batches.len() as u64;
        for &(channel, id) in outputs {
            self.outputs_on(channel).push_back(Output { id, batch });
        }
        self.batches.push_back(Batch { trimmable, unacknowledged: outputs.len() });
    }

    /// The queue of `channel`, which is created on first use.
    fn outputs_on(&mut self, channel: ChannelId) -> &mut VecDeque<Output> {
        let index = match self.channels.iter().position(|(known, _)| *known == channel) {
            Some(index) => index,
            None => {
                self.channels.push((channel, VecDeque::new()));
                self.channels.len() - 1
            }
        };
        &mut self.channels[index].1
    }

    /// Notes that the outputs on `channel` before `received` are acknowledged. If that completes
    /// the oldest batches, returns the inputs that upstream may now delete.
    pub(super) fn acknowledge(
        &mut self,
        channel: ChannelId,
        received: &Positions,
    ) -> Option<Positions> {
        let (_, outputs) = self.channels.iter_mut().find(|(known, _)| *known == channel)?;
        while let Some(output) = outputs.front()
            && received.covers(output.id.stream, output.id.position)
        {
            let index = (output.batch - self.first_batch) as usize;
            self.batches[index].unacknowledged -= 1;
            outputs.pop_front();
        }
        let mut trimmable = None;
        while self.batches.front().is_some_and(|batch| batch.unacknowledged == 0) {
            trimmable = self.batches.pop_front().map(|batch| batch.trimmable);
            self.first_batch += 1;
        }
        trimmable
    }

    /// The trimmable inputs of the newest batch, for a planted bug to change.
    pub(super) fn newest_trimmable(&mut self) -> Option<&mut Positions> {
        self.batches.back_mut().map(|batch| &mut batch.trimmable)
    }
}
