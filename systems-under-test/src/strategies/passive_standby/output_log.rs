//! Ships the output log as changes from one checkpoint to the next, so that each output is sent to
//! the standby once.
//!
//! A log loses its oldest outputs to trims, and gains new ones at its end. So the standby needs
//! only the new outputs, and the number of old ones to keep:
//!
//! ```text
//! previous checkpoint   1 2 3 4
//! this checkpoint           3 4 5 6     shipped as: keep 2, append 5 and 6
//! ```

use crate::protocol::{ChannelId, Tuple};
use std::collections::BTreeMap;

/// For each channel, how many outputs at the end of the previous log are kept. A channel that keeps
/// none is left out.
pub(super) type Kept = BTreeMap<ChannelId, usize>;

/// Outputs with their channels.
type Outputs = Vec<(ChannelId, Tuple)>;

/// The output log of the last checkpoint that a replica has taken or applied.
#[derive(Clone, Default)]
pub(super) struct ShippedLog {
    channels: BTreeMap<ChannelId, Vec<Tuple>>,
}

impl ShippedLog {
    /// On the primary: replaces the log by `current`. Returns what is kept of the previous log, and
    /// the new outputs.
    pub(super) fn advance(&mut self, current: Outputs) -> (Kept, Outputs) {
        let previous = std::mem::take(&mut self.channels);
        self.append(current);
        let mut kept = Kept::new();
        let mut new_outputs = Vec::new();
        for (channel, log) in &self.channels {
            let count = previous.get(channel).map_or(0, |old_log| overlap(old_log, log));
            if count > 0 {
                kept.insert(*channel, count);
            }
            new_outputs.extend(log[count..].iter().map(|tuple| (*channel, tuple.clone())));
        }
        (kept, new_outputs)
    }

    /// On the standby: applies the result of [`ShippedLog::advance`], and returns the whole log.
    pub(super) fn apply(&mut self, kept: &Kept, new_outputs: Outputs) -> Outputs {
        for (channel, log) in &mut self.channels {
            let count = kept.get(channel).copied().unwrap_or(0);
            let trimmed = log.len().saturating_sub(count);
            log.drain(..trimmed);
        }
        self.append(new_outputs);
        let mut whole = Vec::new();
        for (channel, log) in &self.channels {
            whole.extend(log.iter().map(|tuple| (*channel, tuple.clone())));
        }
        whole
    }

    fn append(&mut self, outputs: Outputs) {
        for (channel, tuple) in outputs {
            self.channels.entry(channel).or_default().push(tuple);
        }
    }
}

/// The length of the longest end of `old` with which `new` starts.
fn overlap(old: &[Tuple], new: &[Tuple]) -> usize {
    for trimmed in 0..old.len() {
        let rest = &old[trimmed..];
        if new.starts_with(rest) {
            return rest.len();
        }
    }
    0
}
