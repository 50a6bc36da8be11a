//! The output log as changes from one checkpoint to the next. A log loses its oldest outputs and
//! gains new ones, so the standby needs the new ones, and the number of old ones that stay.

use crate::protocol::{ChannelId, Tuple};
use std::collections::BTreeMap;

/// How many outputs at the end of the previous log stay, by channel.
pub(super) type Kept = BTreeMap<ChannelId, usize>;

/// The output log of the last checkpoint that a replica has cut or applied.
#[derive(Clone, Default)]
pub(super) struct ShippedLog(BTreeMap<ChannelId, Vec<Tuple>>);

impl ShippedLog {
    /// Becomes `log`. Returns what stays of the previous log, and the outputs that follow it.
    pub(super) fn advance(
        &mut self,
        log: Vec<(ChannelId, Tuple)>,
    ) -> (Kept, Vec<(ChannelId, Tuple)>) {
        let previous = std::mem::take(&mut self.0);
        self.append(log);
        let mut kept = Kept::new();
        let mut new = Vec::new();
        for (channel, log) in &self.0 {
            let old = previous.get(channel).map_or(&[][..], Vec::as_slice);
            let trimmed = (0..old.len()).find(|trimmed| log.starts_with(&old[*trimmed..]));
            let stay = trimmed.map_or(0, |trimmed| old.len() - trimmed);
            if stay > 0 {
                kept.insert(*channel, stay);
            }
            new.extend(log[stay..].iter().map(|tuple| (*channel, tuple.clone())));
        }
        (kept, new)
    }

    /// Applies the result of [`ShippedLog::advance`], and returns the whole log.
    pub(super) fn apply(
        &mut self,
        kept: &Kept,
        new: Vec<(ChannelId, Tuple)>,
    ) -> Vec<(ChannelId, Tuple)> {
        for (channel, log) in &mut self.0 {
            let stay = kept.get(channel).copied().unwrap_or(0);
            log.drain(..log.len().saturating_sub(stay));
        }
        self.append(new);
        let logs = self.0.iter();
        logs.flat_map(|(channel, log)| log.iter().map(|tuple| (*channel, tuple.clone()))).collect()
    }

    fn append(&mut self, outputs: Vec<(ChannelId, Tuple)>) {
        for (channel, tuple) in outputs {
            self.0.entry(channel).or_default().push(tuple);
        }
    }
}
