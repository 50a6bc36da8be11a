//! How long inputs wait until a machine processes them, for the peak lag of the source.
//!
//! Without `network.credits` no simulated source is ever late: a backlog lands in the queue of an
//! operator at once, whereas a real job would leave it in the source's log. So the lag is measured
//! where tuples are processed.

use super::{Body, Frame, Machine};
use aftermath_systems::protocol::{Item, MILLISECOND, Nanos};

/// Counting a backlog takes two searches in the input, so it is done at most this often, and only
/// for waits that are this long or the longest so far, ns.
const COUNT_EVERY: Nanos = 10 * MILLISECOND;

/// The time in which a tuple waited to be processed. Both ends are instants, ns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InputWait {
    pub from: Nanos,
    pub until: Nanos,
}

/// The worst waits at one machine while it led its instance.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InputWaits {
    /// The number of tuples that the machine has processed, in any role.
    pub tuples: u64,
    /// The length of the longest wait, ns.
    pub longest_ns: Nanos,
    /// The wait during which the most inputs of the job became due. With bursts of inputs, that
    /// need not be the longest one.
    pub fullest: InputWait,
    inputs_in_fullest: usize,
    next_count_at: Nanos,
}

impl Machine {
    /// Notes for how long the tuple in a frame has waited. The machine processes it now.
    #[inline]
    pub(super) fn note_input_wait(&mut self, now: Nanos, frame: &Frame) {
        let Body::Data { item: Item::Tuple(tuple), .. } = &frame.body else { return };
        if tuple.is_marker() {
            return;
        }
        let waits = &mut self.log.input_waits;
        waits.tuples += 1;
        let age = now.saturating_sub(tuple.scheduled);
        if age > waits.longest_ns || (age >= COUNT_EVERY && now >= waits.next_count_at) {
            self.note_long_wait(now, frame, tuple.scheduled);
        }
    }

    fn note_long_wait(&mut self, now: Nanos, frame: &Frame, scheduled: Nanos) {
        let systems = &self.plan.systems;
        // An operator upstream may have held the tuple on purpose, as a merge does, and that is no
        // lag. But a process that has just taken over is behind by the whole age of its replay.
        let is_replay = scheduled < self.process.lineage;
        let is_from_source = systems.is_source(systems.node(frame.from).instance);
        let from = if is_replay || is_from_source { scheduled } else { frame.sent };
        let waited = now.saturating_sub(from);
        let is_longest = waited > self.log.input_waits.longest_ns;
        let is_due = waited >= COUNT_EVERY && now >= self.log.input_waits.next_count_at;
        if !(is_longest || is_due) || !self.is_primary() {
            return;
        }
        let inputs = &systems.workload.inputs;
        let waiting = &inputs[inputs.partition_point(|input| input.scheduled < from)..];
        let count = waiting.partition_point(|input| input.scheduled <= now);
        let waits = &mut self.log.input_waits;
        waits.longest_ns = waits.longest_ns.max(waited);
        waits.next_count_at = now + COUNT_EVERY;
        if count > waits.inputs_in_fullest {
            waits.inputs_in_fullest = count;
            waits.fullest = InputWait { from, until: now };
        }
    }
}
