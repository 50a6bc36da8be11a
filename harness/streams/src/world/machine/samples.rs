//! Samples of retained memory and of queues, at fixed intervals.
//!
//! A machine has more sampling instants than events when its input is slow, so samples are not in
//! the agenda. Its state changes only when it works: before it does, it records all samples that
//! are due from the state that it has.

use super::Machine;
use super::agenda::WorkKey;
use aftermath_systems::protocol::Nanos;

/// A machine makes room for at most so many samples in advance. Lists that double from nothing
/// would be copied about eight times in a short run, and in each fork of a sweep.
const SAMPLES_AHEAD: u64 = 1_024;

impl Machine {
    /// Records the samples that come before this work: at its own instant, that is only so for a
    /// fault.
    #[inline]
    pub(super) fn sample_before(&mut self, work: WorkKey) {
        if self.next_sample <= work.time {
            self.sample_until(work.time - u64::from(!work.is_fault()));
        }
    }

    /// Records the samples up to `until`. The machine must have done its work up to then.
    pub fn sample_until(&mut self, until: Nanos) {
        if self.next_sample > until || self.livelocked() {
            return;
        }
        let retained = self.retained();
        let free_at = self.free_at();
        if self.log.retained.len() == self.log.retained.capacity() {
            self.reserve_samples();
        }
        while self.next_sample <= until {
            self.log.retained.push(retained);
            self.log.waiting.push(free_at.saturating_sub(self.next_sample));
            self.next_sample += self.plan.sample_every_ns;
            // Redeliveries are drawn from the count, and recorded runs have counted samples.
            self.count += 1;
        }
    }

    /// Makes room for the samples until the end of the input.
    #[cold]
    fn reserve_samples(&mut self) {
        let left_ns = self.plan.systems.workload.end_at.saturating_sub(self.next_sample);
        // A run goes on for a while after its last input.
        let expected = left_ns / self.plan.sample_every_ns + SAMPLES_AHEAD / 8;
        let samples = expected.min(SAMPLES_AHEAD) as usize;
        self.log.retained.reserve(samples);
        self.log.waiting.reserve(samples);
    }

    /// Tuples held in the strategy's logs and among parked frames.
    fn retained(&self) -> u64 {
        self.process.node.as_ref().map_or(0, |node| node.retained()) + self.process.parked_items
    }

    /// When the last link and the storage device are free, ns.
    pub(super) fn free_at(&self) -> Nanos {
        self.connections.free_at().max(self.storage.free_at())
    }
}
