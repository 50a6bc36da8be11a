//! Transactions of the outside world, into which a sink writes. They outlive the process and the
//! machine of the sink, and each change is atomic and durable at once.

use super::Timeout;
use aftermath_judge::outputs::Delivery;
use aftermath_systems::protocol::{ChannelId, MILLISECOND, Nanos, Transaction};
use std::collections::BTreeMap;

/// Outputs that are not committed.
#[derive(Clone, Debug, Default)]
pub(super) struct Outside {
    /// Those of open transactions, by writer.
    open: BTreeMap<ChannelId, Vec<Delivery>>,
    /// The others, by writer and checkpoint.
    prepared: BTreeMap<(ChannelId, u64), Vec<Delivery>>,
    /// Prepared transactions that were deleted after their timeout.
    expired: BTreeMap<(ChannelId, u64), Vec<Delivery>>,
    /// When the open transaction of each writer began, ns.
    opened: BTreeMap<ChannelId, Nanos>,
}

impl Outside {
    /// The number of outputs.
    pub fn len(&self) -> u64 {
        let closed = self.prepared.values().chain(self.expired.values());
        self.open.values().chain(closed).map(|outputs| outputs.len() as u64).sum()
    }

    /// Writes an output into the open transaction.
    pub fn write(&mut self, writer: ChannelId, mut output: Delivery) {
        let age = output.at.saturating_sub(self.opened.get(&writer).copied().unwrap_or(0));
        output.transaction_age_ms = age.div_ceil(MILLISECOND).max(1).try_into().unwrap_or(u32::MAX);
        self.open.entry(writer).or_default().push(output);
    }

    /// The transactions that `step` is about to end after their timeout. A transaction that the
    /// sink deletes early has not timed out.
    pub fn time_out(
        &mut self,
        writer: ChannelId,
        step: &Transaction,
        now: Nanos,
        timeout_ns: Nanos,
    ) -> Vec<Timeout> {
        let expiry = |outputs: &Vec<Delivery>| {
            Some(outputs.first()?.at.saturating_add(timeout_ns)).filter(|at| *at <= now)
        };
        match step {
            Transaction::Expire(number) => {
                let key = (writer, *number);
                if self.prepared.get(&key).and_then(expiry).is_some() {
                    self.expired.extend(self.prepared.remove_entry(&key));
                }
                Vec::new()
            }
            Transaction::Commit(number) => {
                // The outside world has a clock of its own, also while the sink is down.
                let committed = (writer, 0)..=(writer, *number);
                let overdue = self
                    .prepared
                    .extract_if(committed, |_, it| expiry(it).is_some_and(|at| at < now));
                self.expired.extend(overdue);
                let too_late = self.take_expired(writer, *number).filter_map(|outputs| {
                    let lost = outputs.iter().map(|output| output.semantic).collect();
                    Some(Timeout { at: expiry(&outputs)?, writer, checkpoint: Some(*number), lost })
                });
                too_late.collect()
            }
            // The writer computes these outputs again, so none is lost.
            Transaction::Abort => {
                let open = self.open.get(&writer).and_then(expiry);
                let expired = self.take_expired(writer, u64::MAX).filter_map(|it| expiry(&it));
                expired
                    .chain(open)
                    .map(|at| Timeout { at, writer, checkpoint: None, lost: Vec::new() })
                    .collect()
            }
            Transaction::Write(_) | Transaction::Prepare(_) => Vec::new(),
        }
    }

    fn take_expired(
        &mut self,
        writer: ChannelId,
        last: u64,
    ) -> impl Iterator<Item = Vec<Delivery>> {
        let all = std::mem::take(&mut self.expired).into_iter();
        let (taken, kept) = all.partition(|((of, number), _)| *of == writer && *number <= last);
        self.expired = kept;
        BTreeMap::into_values(taken)
    }

    /// Carries out any other change. Returns the outputs that are committed, in order.
    pub fn change(&mut self, writer: ChannelId, step: &Transaction, now: Nanos) -> Vec<Delivery> {
        match step {
            Transaction::Write(_) => {}
            Transaction::Prepare(number) => {
                let outputs = self.open.remove(&writer).unwrap_or_default();
                self.prepared.insert((writer, *number), outputs);
                self.opened.insert(writer, now);
            }
            Transaction::Commit(number) => {
                let mut later = self.prepared.split_off(&(writer, number + 1));
                let committed = self.prepared.split_off(&(writer, 0));
                self.prepared.append(&mut later);
                return committed.into_values().flatten().collect();
            }
            Transaction::Expire(number) => drop(self.prepared.remove(&(writer, *number))),
            Transaction::Abort => {
                self.open.remove(&writer);
                self.prepared.retain(|(of, _), _| *of != writer);
            }
        }
        Vec::new()
    }
}

/// An output that readers see now. It descends from the event that made it and from the commit.
pub(super) fn committed(output: Delivery, now: Nanos, lineage: Nanos) -> Delivery {
    Delivery { at: now, lineage: output.lineage.max(lineage), ..output }
}
